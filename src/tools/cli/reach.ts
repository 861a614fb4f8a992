/**
 * Connects a command to a running cluster. Tries the named front ends, else the cluster of a local
 * `hearsay up` in this project, else the default address. Fails fast if no front end listens.
 */

import { resolve } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import { printable, printableJson } from '../../base/text/printable.js';
import type { BackupClient, ClientOptions, MembersChange } from '../../client/api.js';
import { readPlace } from '../../platform/discovery/place.js';
import {
  flag,
  forbid,
  type Given,
  group,
  type Option,
  type Values,
} from '../../platform/flags/options.js';
import { listOf, type ValueType, valueType } from '../../platform/flags/values.js';
import { pause } from '../../platform/runtime/retry.js';
import { isServiceFile, serviceName } from '../../server/service-flags.js';
import { BUILT_IN_NAMES, unknownService } from '../../services/names.js';
import { parseUrl, URL_FORM, webSocketUrl } from '../../platform/transport/address.js';
import { errorText, exitStatusOf } from './errors.js';
import { firstPortsOf } from './ports.js';
import { projectFolderOf } from './project-folder.js';
import type { RunningCluster } from './running-clusters.js';
import type { Surroundings } from './surroundings.js';

/** A `ws://` or `wss://` URL. */
const frontendUrl = valueType(URL_FORM, (typed) => {
  if (parseUrl(typed) === null) return undefined;
  return (typed.includes('://') ? webSocketUrl(typed) : `ws://${typed}`).replace(/\/$/, '');
});

const frontendUrls = listOf(frontendUrl, (url) => [url.replace(/^wss?:\/\//, '')]);

/** A discovery source in the form that `connect` takes. A plain list of addresses becomes URLs. */
const frontendSource: ValueType<readonly string[]> = {
  parse(typed, label) {
    const source = readPlace(label, typed);
    if (source.kind !== 'seeds') return [typed];
    return source.addresses.map(
      (each) => `${typed.includes(`wss://${each}`) ? 'wss' : 'ws'}://${each}`,
    );
  },
};

const CLUSTER_FLAGS = {
  frontends: flag(
    '--frontend URL,…',
    'front ends to try, in this order (default: those of the local cluster)',
    frontendUrls,
  ),
  discover: flag(
    '--discover SOURCE',
    'look up the front ends in dns://NAME:PORT or etcd://HOST:PORT/PREFIX',
    frontendSource,
  ),
  service: flag(
    '--service NAME|FILE',
    'choose the local cluster that runs this service',
    serviceName,
  ),
  data: flag('--data DIR', 'choose the local cluster with this data folder'),
  token: flag('--token TOKEN|FILE', 'client token to authenticate with (default $HEARSAY_TOKEN)'),
  ca: flag('--tls-ca FILE', 'CA certificates to trust (default $HEARSAY_TLS_CA)'),
};

export type ClusterChoice = Values<typeof CLUSTER_FLAGS>;

/** The flags of every command that connects to a running cluster. */
export const CLUSTER: Option<ClusterChoice> = group(CLUSTER_FLAGS, (choice, given) =>
  checkedChoice(choice, given, ['--service', '--data']),
);

/** The same for a command that may also need the file of a remote cluster's service. */
export const CLUSTER_WITH_SERVICE: Option<ClusterChoice> = group(CLUSTER_FLAGS, (choice, given) =>
  checkedChoice(choice, given, ['--data']),
);

const { service: _service, data: _data, ...REMOTE_FLAGS } = CLUSTER_FLAGS;

/** The same for a command in which `--service` and `--data` have another meaning. */
export const REMOTE_CLUSTER: Option<ClusterChoice> = group(REMOTE_FLAGS, (choice, given) =>
  checkedChoice(choice, given, []),
);

function checkedChoice(
  choice: ClusterChoice,
  given: Given,
  localFlags: readonly string[],
): ClusterChoice {
  const why = 'use one way to find the front ends';
  forbid(given, '--frontend', ['--discover', ...localFlags], why);
  forbid(given, '--discover', localFlags, why);
  const { frontends, ca } = choice;
  if (frontends === undefined || ca === undefined) return choice;
  // As in the library, a CA turns TLS on for addresses that were typed without a scheme.
  const typed = String(given.get('--frontend')).split(',');
  return {
    ...choice,
    frontends: frontends.map((url, at) =>
      typed[at]?.includes('://') ? url : url.replace('ws://', 'wss://'),
    ),
  };
}

/** Selects among the clusters that `hearsay up` runs on this machine. Null matches every cluster. */
interface LocalFilter {
  readonly service: string | null;
  readonly serviceFile?: string;
  readonly data: string | null;
}

type WantedFrontends = readonly string[] | LocalFilter;

/** A front end that starts at the same time as the command gets this long to listen, ms. */
const PATIENCE_MS = 700;
/** The wait for a local cluster that is known to be starting. */
const START_PATIENCE_MS = 10_000;
const LOOK_AGAIN_MS = 50;

type World = Pick<
  Surroundings,
  'connect' | 'runningClusters' | 'problemAt' | 'scheduler' | 'stderr' | 'environment'
>;

const defaultFrontend = ({ environment }: World): string =>
  `ws://127.0.0.1:${firstPortsOf(environment).frontend}`;

/**
 * Returns a connected client. Rejects with UNAVAILABLE if no front end listens within `patienceMs`,
 * and with INVALID if the choice matches several clusters.
 */
export async function reach(
  choice: ClusterChoice,
  options: ClientOptions,
  world: World,
  patienceMs = PATIENCE_MS,
): Promise<BackupClient> {
  const wanted = choice.frontends ?? choice.discover ?? (await localFilter(choice));
  return world.connect(await findFrontends(wanted, world, patienceMs), options, choice);
}

async function localFilter(choice: ClusterChoice): Promise<LocalFilter> {
  const { service = null, data = null } = choice;
  if (service === null || !isServiceFile(service)) return { service, data };
  const { loadService } = await import('../service-file/own-service.js');
  return { service: (await loadService(service)).name, serviceFile: resolve(service), data };
}

async function findFrontends(
  wanted: WantedFrontends,
  world: World,
  patienceMs: number,
): Promise<readonly string[]> {
  const { scheduler, stderr } = world;
  const beganMs = scheduler.monotonicMs();
  let hasReported = false;
  for (;;) {
    const here = await world.runningClusters();
    const found = isNamed(wanted)
      ? await probeFrontends(wanted, here, world)
      : await findLocalCluster(wanted, here, world);
    if (found.kind === 'found') {
      if (found.notice !== null && stderr.isTTY === true) {
        stderr.write(`${printable(found.notice)}\n`);
      }
      return found.frontends;
    }
    const waitedMs = scheduler.monotonicMs() - beganMs;
    const mostMs = found.kind === 'starting' ? START_PATIENCE_MS : patienceMs;
    if (waitedMs >= mostMs) {
      if (!isNamed(wanted)) expectService(wanted, here);
      throw new HearsayError('UNAVAILABLE', found.why);
    }
    if (found.kind === 'starting' && waitedMs >= PATIENCE_MS && !hasReported) {
      stderr.write(`${printable(found.why)} …\n`);
      hasReported = true;
    }
    await pause(scheduler, LOOK_AGAIN_MS);
  }
}

type Found =
  | {
      readonly kind: 'found';
      readonly frontends: readonly string[];
      /** Explains an ambiguous choice, or is null. */
      readonly notice: string | null;
    }
  | { readonly kind: 'starting' | 'nobody'; readonly why: string };

/** Rejects a mistyped service: a name that is neither built in nor running locally. */
function expectService(
  { service, serviceFile }: LocalFilter,
  here: readonly RunningCluster[],
): void {
  if (service === null || serviceFile !== undefined || BUILT_IN_NAMES.includes(service)) return;
  if (!here.some((each) => each.service === service)) throw unknownService(service);
}

const isNamed = (wanted: WantedFrontends): wanted is readonly string[] => Array.isArray(wanted);

/** Succeeds if at least one of the front ends may be listening. */
async function probeFrontends(
  frontends: readonly string[],
  here: readonly RunningCluster[],
  { problemAt }: World,
): Promise<Found> {
  const problems = await Promise.all(frontends.map(problemAt));
  if (problems.includes(null)) return { kind: 'found', frontends, notice: null };
  const ready = here.filter((each) => each.frontends.length > 0);
  const remedy =
    ready.length === 0
      ? '"hearsay up" starts a cluster, --frontend URL names one elsewhere'
      : `running locally: ${ready.map(describe).join('; ')}`;
  return {
    kind: 'nobody',
    why: `no front end at ${frontends.join(', ')}: ${problems[0]}; ${remedy}`,
  };
}

/** Finds the matching local cluster. Without a filter, falls back to the default address. */
async function findLocalCluster(
  wanted: LocalFilter,
  here: readonly RunningCluster[],
  world: World,
): Promise<Found> {
  const service = wanted.service;
  const data = wanted.data === null ? null : resolve(wanted.data);
  const matching = here.filter(
    (each) => (service ?? each.service) === each.service && (data ?? each.data) === each.data,
  );
  const meant = data === null ? matching.filter((each) => !isOfOtherProject(each)) : matching;
  const answers = await Promise.all(
    meant.map(({ frontends }) => probeFrontends(frontends, [], world)),
  );
  const ready = meant.filter((_, index) => answers[index]?.kind === 'found');
  const [first] = ready;
  if (first !== undefined) return preferDefault(first, ready, world);
  const [starting] = meant;
  if (starting !== undefined) {
    const why = `the cluster of ${starting.service} that was started here does not answer yet`;
    return { kind: 'starting', why };
  }
  // The default address must not lead to such a cluster either.
  const other = matching.find(
    ({ frontends }) =>
      service !== null || frontends.length === 0 || frontends.includes(defaultFrontend(world)),
  );
  if (other !== undefined) throw otherProjectError(other);
  if (service === null && data === null)
    return probeFrontends([defaultFrontend(world)], here, world);
  const words = [
    ...(service === null ? [] : ['--service', wanted.serviceFile ?? service]),
    ...(data === null ? [] : ['--data', data]),
  ].join(' ');
  const why = `no cluster runs here with ${words}; "hearsay up ${words}" starts one`;
  return { kind: 'nobody', why };
}

/** A command outside any project may take every cluster. */
function isOfOtherProject({ projects = [] }: RunningCluster): boolean {
  const own = projects.length === 0 ? null : projectFolderOf('.');
  return own !== null && !projects.includes(own);
}

function otherProjectError({
  service,
  frontends: [url],
  projects = [],
}: RunningCluster): HearsayError {
  const cause = `the running cluster of ${service} belongs to the project in ${projects.at(-1)}`;
  const remedy = `start this project's cluster with "hearsay up", or choose that one with --frontend ${url ?? 'URL'}`;
  return new HearsayError('INVALID', `${cause}; ${remedy}`);
}

/** Among several running clusters, prefers the one at the default address. */
function preferDefault(
  first: RunningCluster,
  ready: readonly RunningCluster[],
  world: World,
): Found {
  if (ready.length === 1) return { kind: 'found', frontends: first.frontends, notice: null };
  const all = `several clusters run here: ${ready.map(describe).join('; ')}`;
  const usual = ready.find(({ frontends }) => frontends.includes(defaultFrontend(world)));
  if (usual === undefined) {
    throw new HearsayError('INVALID', `${all}; choose one with --service, --data or --frontend`);
  }
  const notice = `${all}; using ${usual.service} (choose with --service or --data)`;
  return { kind: 'found', frontends: usual.frontends, notice };
}

const describe = ({ service, data, frontends: [first = ''] }: RunningCluster): string =>
  `${service} at ${first}${data === null ? '' : ` with data in ${data}`}`;

interface Request {
  readonly cluster: ClusterChoice;
  readonly options?: ClientOptions;
  /** How long to wait for a front end to listen. @default PATIENCE_MS */
  readonly patienceMs?: number | undefined;
  readonly json: boolean;
}

/**
 * Connects, prints the answer of `ask` and returns the exit status. With `json`, errors go to stdout
 * as objects.
 */
export async function printAnswer(
  { cluster, options = {}, patienceMs, json }: Request,
  surroundings: Surroundings,
  ask: (client: BackupClient) => Promise<string>,
): Promise<number> {
  const { stdout, stderr } = surroundings;
  try {
    const client = await reach(cluster, options, surroundings, patienceMs);
    try {
      stdout.write(`${await ask(client)}\n`);
    } finally {
      await client.close();
    }
    return 0;
  } catch (error) {
    if (json && error instanceof HearsayError) {
      const { code, message, definite } = error;
      stdout.write(`${printableJson({ error: { code, message, definite } })}\n`);
    } else {
      stderr.write(`${errorText(error)}\n`);
    }
    return exitStatusOf(error);
  }
}

/** A membership change can take long: the replica hands over its updates, and its peers must answer. */
export const CHANGE_TIMEOUT_MS = 60_000;

/** Runs a membership change, prints its outcome and returns the exit status. */
export const changeMembers = (
  { cluster, json }: Request,
  surroundings: Surroundings,
  change: (client: BackupClient) => Promise<MembersChange>,
): Promise<number> =>
  printAnswer(
    { cluster, options: { timeoutMs: CHANGE_TIMEOUT_MS }, json },
    surroundings,
    async (client) => {
      const changed = await change(client);
      return json ? printableJson(changed) : printable(changed.message);
    },
  );
