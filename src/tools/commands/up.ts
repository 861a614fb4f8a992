/** The launcher. No child outlives it: it stops its children, and they exit by themselves if it dies. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import {
  argument,
  flag,
  forbid,
  type Given,
  type Option,
  toggle,
  usageError,
  type Values,
} from '../../platform/flags/options.js';
import { wholeNumber } from '../../platform/flags/values.js';
import {
  checkStorageFlags,
  FRONTEND_FLAGS,
  REPLICA_FLAGS,
  serviceSettings,
} from '../../server/flags.js';
import { DEFAULT_SERVICE, SERVICE } from '../../server/service-flags.js';
import { createToken } from '../../platform/access/create-token.js';
import { openKeys } from '../../platform/access/key-files.js';
import { readUserClaims } from '../../platform/access/user-claims.js';
import type { Service } from '../../engine/service/define.js';
import { settingsOf } from '../../engine/contract/index.js';
import { checkReadiness, spawnChild } from '../cluster/child-process.js';
import { LocalCluster } from '../cluster/local-cluster.js';
import {
  type ClusterPlan,
  FRONTENDS_MAX,
  lockDataFolder,
  planCluster,
  REPLICAS_MAX,
} from '../cluster/plan.js';
import { REGION_ROUND_TRIP_MS, REGIONS_MAX, REPLICAS_A_REGION } from '../cluster/regions.js';
import { resetData } from '../cluster/reset.js';
import type { ProcessSpec } from '../cluster/runner.js';
import { ProcessSupervisor } from '../cluster/supervisor.js';
import { command } from '../cli/command.js';
import { defaultData } from '../cli/default-data.js';
import { Notices, showingProgress } from '../cli/notices.js';
import { loadService, sqlWarnings } from '../service-file/own-service.js';
import { isServiceFile } from '../../server/service-flags.js';
import { firstPortsOf, PortClaims } from '../cli/ports.js';
import { projectFolderOf } from '../cli/project-folder.js';
import { ClusterNote } from '../cli/running-clusters.js';
import type { Surroundings } from '../cli/surroundings.js';
import { jobNamesOf, openJobs } from '../jobs/open-jobs.js';
import { finishInterruptedRun } from '../reload/interrupted-run.js';
import type { Reloader } from '../reload/reloader.js';
import { followTypedLines } from '../reload/typed-lines.js';
import { checkUser, CLIENT_OPTIONS, interruption, serveClient } from './client.js';

/** The exit status after an interruption during the start. */
const NOT_READY = 3;

/** The client's token never leaves this process, and must outlast the cluster. */
const OWN_TOKEN_SECONDS = 365 * 86_400;

/** A hint for background jobs, containers and services, which have no input. */
const WITHOUT_INPUT =
  'there was no input for the client, so the client and the cluster stop; --no-client keeps a cluster running';

/**
 * A forced update takes four hops, a client leaves a front end after 3 s of silence, and a status that takes
 * more than 2 s shows as UNREACHABLE. The delay must keep all of these in time.
 */
export const SLOW_MAX_MS = 500;

/** Shows the usual default in the help, but leaves a missing value to `defaultsFor`. */
function size(
  name: string,
  about: string,
  most: number,
  usual: number,
): Option<number | undefined> {
  const count = argument(name, about, wholeNumber(1, most));
  return {
    syntax: count.default(usual).syntax,
    read: (given, environment) => count.read(given, environment),
    write: (value) => count.write(value),
  };
}

/** An option with the key of a replica's or front end's flag is passed on to those processes. */
const optionsFor = (service: Service) => ({
  frontends: size('FE', 'the number of front ends', FRONTENDS_MAX, 1),
  replicas: size('RM', 'the number of replicas', REPLICAS_MAX, 3),
  service: SERVICE.default(DEFAULT_SERVICE),
  watch: toggle(
    '--watch',
    'reload the service and its jobs whenever their files change; opens no client',
  ),
  reset: toggle('--reset', 'start without the existing data, which move to DIR/before-reset'),
  importFrom: REPLICA_FLAGS.importFrom,
  data: flag(
    '--data DIR',
    "data folder (default: data/SERVICE in a checkout, else in your user's data folder)",
  ),
  ephemeral: REPLICA_FLAGS.ephemeral,
  state: REPLICA_FLAGS.state,
  previousState: REPLICA_FLAGS.previousState,
  quotaBytes: REPLICA_FLAGS.quotaBytes,
  fileStore: REPLICA_FLAGS.fileStore,
  fileQuotaBytes: REPLICA_FLAGS.fileQuotaBytes,
  logLimit: REPLICA_FLAGS.logLimit,
  drop: REPLICA_FLAGS.drop,
  keepHistoryMs: REPLICA_FLAGS.keepHistoryMs,
  historyBytes: REPLICA_FLAGS.historyBytes,
  withClient: toggle('--no-client', 'open no client; run until SIGINT (Ctrl-C), SIGTERM or SIGHUP'),
  restart: toggle('--no-restart', 'do not restart a process that exits'),
  slowMs: flag(
    '--slow MS',
    'delay each message between processes, to watch them',
    wholeNumber(0, SLOW_MAX_MS),
  ).default(0),
  regions: flag(
    '--regions N',
    'spread the processes over this many simulated regions',
    wholeNumber(2, REGIONS_MAX),
  ),
  roundTripMs: flag(
    '--round-trip MS',
    `the round trip between regions (default: ${REGION_ROUND_TRIP_MS})`,
    wholeNumber(0, 2 * SLOW_MAX_MS),
  ),
  branches: flag(
    '--branches N',
    'also start this many branches, which only dial the replicas and have no vote',
    wholeNumber(0, LIMITS.branches),
  ).default(0),
  page: FRONTEND_FLAGS.page,
  allowOrigins: FRONTEND_FLAGS.allowOrigins,
  administrator: FRONTEND_FLAGS.administrator,
  userClaimsFile: FRONTEND_FLAGS.userClaimsFile,
  jobsFile: FRONTEND_FLAGS.jobsFile,
  hasJobsElsewhere: FRONTEND_FLAGS.hasJobsElsewhere,
  // The processes read $HEARSAY_TOKEN_KEY by themselves, and the client then needs $HEARSAY_TOKEN.
  tokenKey: flag('--token-key FILE', 'require client tokens signed with this key'),
  settings: serviceSettings(service),
  gossipLog: REPLICA_FLAGS.gossipLog,
  ...CLIENT_OPTIONS,
});

type UpOptions = Values<ReturnType<typeof optionsFor>>;

export const upCommand = command({
  about: 'starts a cluster on this machine and opens a client in this terminal',
  notes: [
    'With --regions, FE and RM default to 1 and 2 for each region.',
    'Branches that an earlier run has started on the same data count as away until you start them again.',
    'With --token-key, the client logs in as USER with the role admin, unless $HEARSAY_TOKEN has a token.',
    'The cluster stops when the client exits, unless you pass --no-client.',
  ],
  options: optionsFor,
  check(options, given) {
    checkUser(options);
    checkRegions(options);
    checkStorageFlags(given);
    if (options.userClaimsFile !== undefined) readUserClaims(options.userClaimsFile);
    forbid(given, '--token-key', ['--user-claims'], 'put the claims into the tokens');
    if (options.tokenKey !== undefined) openKeys(options.tokenKey, () => {});
    checkWatch(options, given);
  },
  run: (options, surroundings) => runUp(options, withOwnTokens(options, surroundings)),
});

function checkRegions({ regions, replicas, roundTripMs, slowMs }: UpOptions): void {
  if (regions === undefined) {
    if (roundTripMs !== undefined) throw usageError('--round-trip needs regions: add --regions 3');
  } else if (replicas !== undefined && replicas < regions) {
    throw usageError(
      `${regions} regions need at least ${regions} replicas: raise RM, or leave it out`,
    );
  } else if (slowMs + (roundTripMs ?? REGION_ROUND_TRIP_MS) / 2 > SLOW_MAX_MS) {
    throw usageError(
      `--slow plus half of --round-trip may be at most ${SLOW_MAX_MS} ms, or requests time out`,
    );
  }
}

function checkWatch({ watch, reset, service, state }: UpOptions, given: Given): void {
  forbid(given, '--ephemeral', ['--watch', '--reset'], 'an ephemeral cluster keeps no data');
  forbid(given, '--watch', ['--branches'], 'a reload cannot stop the clients of a branch');
  if (watch && !isServiceFile(service))
    throw usageError('--watch needs the file of your own service: add --service FILE');
  if (reset && !isInDataFolder(state))
    throw usageError('--reset cannot empty PostgreSQL: choose another --data and --state');
}

const isInDataFolder = (state = 'memory'): boolean => state === 'memory' || state === 'disk';

/** The defaults that depend on `--regions`. */
export const defaultsFor = ({ regions }: Pick<UpOptions, 'regions'>) => ({
  frontends: regions ?? 1,
  replicas: regions === undefined ? 3 : regions * REPLICAS_A_REGION,
  roundTripMs: REGION_ROUND_TRIP_MS,
});

/** Returns a line for each region, with its processes and the address of its front end. */
function describeRegions(processes: readonly ProcessSpec[]): string[] {
  const regions = new Set(processes.flatMap(({ zone }) => zone ?? []));
  return [...regions].map((region) => {
    const here = processes.filter(({ zone }) => zone === region);
    const frontend = here.find(({ role }) => role === 'frontend');
    const url = frontend === undefined ? '' : ` at http://${frontend.address}/`;
    return `${region}: ${here.map(({ name }) => name).join(', ')}${url}`;
  });
}

/** Lets the launcher's own connections log in to a cluster with `--token-key`. */
function withOwnTokens({ tokenKey: keyFile }: UpOptions, surroundings: Surroundings): Surroundings {
  if (keyFile === undefined) return surroundings;
  const connect: Surroundings['connect'] = async (urls, options = {}, choice) => {
    const { user = 'admin' } = options;
    if (user === '') return surroundings.connect(urls, options, choice);
    const token = await createToken({
      keyFile,
      user,
      role: 'admin',
      ttlSeconds: OWN_TOKEN_SECONDS,
    });
    return surroundings.connect(urls, options, { ...choice, token });
  };
  return { ...surroundings, connect };
}

async function runUp(given: UpOptions, surroundings: Surroundings): Promise<number> {
  const options = { ...defaultsFor(given), ...given };
  const service = await loadService(options.service);
  // A mistake must show before any replica has started.
  (await openJobs(options, jobNamesOf(service)))[Symbol.dispose]();
  const launch = new Launch(options, surroundings, service);
  await launch.claimFolders();
  let hasFailed = false;
  try {
    const frontends = (await launch.prepareCode()) ? await launch.start() : null;
    return frontends === null ? NOT_READY : await launch.serve(frontends);
  } catch (error) {
    hasFailed = true;
    throw error;
  } finally {
    await launch.close(hasFailed);
  }
}

type LaunchOptions = UpOptions & ReturnType<typeof defaultsFor>;

/** The steps of one `hearsay up`, and what they have opened. */
class Launch {
  readonly #options: LaunchOptions;
  readonly #surroundings: Surroundings;
  readonly #firstPorts: ReturnType<typeof firstPortsOf>;
  readonly #ports = new PortClaims();
  readonly #note = new ClusterNote();
  readonly #projects: readonly string[];
  readonly #notices: Notices;
  readonly #interrupted: Promise<'interrupted'>;
  readonly #stopReporting: () => void;
  readonly #importFrom: string | null;
  #service: Service;
  #activity = (): string => `reading the data of ${this.#service.name} …`;
  #data: string | null = null;
  #scratch: string | null = null;
  #unlock: (() => Promise<void>) | undefined;
  #cluster: LocalCluster<ProcessSupervisor> | undefined;
  #reloader: Reloader | undefined;
  #isReady = false;

  constructor(options: LaunchOptions, surroundings: Surroundings, service: Service) {
    this.#options = options;
    this.#surroundings = surroundings;
    this.#service = service;
    const paths = isServiceFile(options.service) ? ['.', options.service] : ['.'];
    this.#projects = paths.flatMap((path) => projectFolderOf(path) ?? []);
    this.#firstPorts = firstPortsOf(surroundings.environment);
    this.#importFrom = options.importFrom === null ? null : resolve(options.importFrom);
    this.#interrupted = interruption(surroundings);
    this.#notices = new Notices(surroundings.stderr);
    for (const warning of service.warnings) this.#notices.say(`warning: ${warning}`);
    this.#stopReporting = this.#notices.breakSilence(surroundings.scheduler, () =>
      this.#activity(),
    );
  }

  #writeNote(service: string, frontends: readonly string[]): Promise<boolean> {
    return this.#note.write({ service, data: this.#data, frontends, projects: this.#projects });
  }

  async claimFolders(): Promise<void> {
    const data = await dataFolder(this.#options, this.#service, this.#notices.say);
    this.#data = data;
    if (data !== null) this.#unlock = await lockDataFolder(data);
    await this.#writeNote(this.#service.name, []);
    if (data === null && this.#importFrom !== null)
      this.#scratch = await mkdtemp(join(tmpdir(), 'hearsay-import-'));
  }

  /** Makes the data ready for the code that starts first. Returns false after an interruption. */
  async prepareCode(): Promise<boolean> {
    const { reset, watch, service: file } = this.#options;
    const { say } = this.#notices;
    const data = this.#data;
    if (reset && data !== null) await resetData(data, say);
    if (watch && data !== null) {
      this.#reloader = await this.#newReloader(data);
      this.#service = await this.#reloader.open();
    } else if (isServiceFile(file)) {
      if (data !== null) {
        const finishing = finishInterruptedRun({ data, file, say, settle: this.#settle });
        if ((await this.#race(finishing)) === 'interrupted') return false;
      }
      for (const warning of await sqlWarnings(this.#service, file)) say(`warning: ${warning}`);
    }
    return true;
  }

  /** Returns the addresses of the front ends, or null after an interruption. */
  async start(): Promise<readonly string[] | null> {
    const [options, service, reloader] = [this.#options, this.#service, this.#reloader];
    const { say } = this.#notices;
    const plan = await this.#race(this.#planFor(service));
    if (plan === 'interrupted') return null;

    const cluster = this.#newCluster(service, reloader?.serviceFile ?? options.service, plan);
    this.#activity = () => `starting ${cluster.runner.notReady.join(', ') || 'the cluster'} …`;
    // A second signal ends the wait for a clean stop.
    void this.#interrupted.then(() => this.#surroundings.onEndSignal(() => cluster.runner.kill()));
    const frontends = await this.#race(cluster.start());
    if (frontends === 'interrupted') return null;
    await this.#writeNote(service.name, frontends);
    await this.#removeScratch();

    this.#activity = () => `retiring ${plan.surplus.join(', ')} …`;
    if ((await this.#race(retireSurplus(cluster, plan.surplus, say))) === 'interrupted')
      return null;

    for (const line of describeRegions(cluster.processes)) say(line);
    if (options.page) say(`page ${(frontends[0] ?? '').replace('ws:', 'http:')}/`);
    this.#stopReporting();
    this.#isReady = true;
    if (reloader !== undefined) {
      if ((await this.#race(reloader.follow(cluster, plan))) === 'interrupted') return null;
      followTypedLines(this.#surroundings, reloader.onLine);
      say(`watching ${options.service} and the files that it imports`);
    }
    say('ready');
    return frontends;
  }

  /** Returns the exit status once the client has ended, or a signal has arrived. */
  async serve(frontends: readonly string[]): Promise<number> {
    if (!this.#options.withClient || this.#options.watch) {
      await this.#interrupted;
      return 0;
    }
    const client = { ...this.#options, cluster: { frontends } };
    const status = await serveClient(client, this.#interrupted, this.#notices, this.#surroundings);
    const { stdin } = this.#surroundings;
    if (stdin.isTTY !== true && !stdin.readableDidRead) this.#notices.say(WITHOUT_INPUT);
    return status;
  }

  async close(hasFailed: boolean): Promise<void> {
    this.#stopReporting();
    await this.#reloader?.close(hasFailed);
    await this.#cluster?.stop();
    this.#note.remove();
    await this.#removeScratch();
    await this.#unlock?.();
  }

  #race<Value>(work: Promise<Value>): Promise<Value | 'interrupted'> {
    return Promise.race([work, this.#interrupted]);
  }

  async #removeScratch(): Promise<void> {
    if (this.#scratch !== null) await rm(this.#scratch, { recursive: true, force: true });
  }

  readonly #planFor = (service: Service): Promise<ClusterPlan> => {
    const { random, stderr } = this.#surroundings;
    const folders = { data: this.#data, importFrom: this.#importFrom, scratch: this.#scratch };
    const request = { ...this.#options, ...folders, service, onNotice: this.#notices.say };
    return showingProgress(this.#importFrom ?? '', stderr, (onProgress) =>
      planCluster({ ...request, onProgress }, random),
    );
  };

  readonly #settle = async (earlier: Service, code: string): Promise<boolean> => {
    const plan = await this.#race(this.#planFor(earlier));
    if (plan === 'interrupted') return false;
    const cluster = this.#newCluster(earlier, code, plan, false);
    await cluster.start();
    return cluster.runner.stopSettled();
  };

  #newCluster(
    running: Service,
    code: string,
    plan: ClusterPlan,
    isFinal = true,
  ): LocalCluster<ProcessSupervisor> {
    const options = this.#options;
    // The names of all settings decide how a front end's flags are spelled.
    const settings = settingsOf(running, options.settings);
    const pageUser = options.user ?? options.userArgument ?? '1';
    const branches = isFinal ? options.branches : 0;
    // A cluster that only executes its logs with earlier code must run no job.
    const { jobsFile: _, ...withoutJobs } = options;
    const flags = isFinal ? options : { ...withoutJobs, hasJobsElsewhere: true };
    const newRunner = (): ProcessSupervisor =>
      new ProcessSupervisor(
        {
          spawnChild: this.#reloader?.standbys.spawnChild ?? spawnChild,
          checkReadiness,
          scheduler: this.#surroundings.scheduler,
          say: this.#notices.say,
        },
        {
          ...options,
          stateBytes: plan.stateBytes,
          announces: isFinal && !this.#isReady,
          cluster: () => (this.#isReady ? this.#cluster : undefined),
        },
      );
    this.#cluster = new LocalCluster(
      { ...flags, service: code, data: this.#data, pageUser, settings, branches },
      plan,
      { ...this.#surroundings, ports: this.#ports, firstPorts: this.#firstPorts, newRunner },
    );
    return this.#cluster;
  }

  async #newReloader(data: string): Promise<Reloader> {
    const { Reloader } = await import('../reload/reloader.js');
    const { service, userClaimsFile, settings, state } = this.#options;
    return new Reloader({
      data,
      userClaimsFile,
      settings,
      jobs: this.#options,
      file: resolve(service),
      importFrom: this.#importFrom,
      canReset: isInDataFolder(state),
      scheduler: this.#surroundings.scheduler,
      say: this.#notices.say,
      planFor: this.#planFor,
      onRestarted: (name) => this.#writeNote(name, this.#cluster?.urls ?? []),
    });
  }
}

async function dataFolder(
  { data, ephemeral }: UpOptions,
  { name }: Service,
  say: Notices['say'],
): Promise<string | null> {
  if (ephemeral) return null;
  return data === undefined ? defaultData(name, say) : resolve(data);
}

/** A replica that cannot leave stays in the cluster, and the next `up` tries again. */
export async function retireSurplus(
  cluster: LocalCluster,
  surplus: readonly string[],
  say: Notices['say'],
): Promise<void> {
  try {
    await cluster.retire(surplus);
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    say(`could not retire all of ${surplus.join(', ')}: ${error.message}`);
  }
}
