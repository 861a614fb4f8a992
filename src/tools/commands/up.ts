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
  DEFAULT_SERVICE,
  FRONTEND_FLAGS,
  REPLICA_FLAGS,
  SERVICE,
  serviceSettings,
} from '../../server/flags.js';
import { createToken } from '../../platform/access/create-token.js';
import { openKeys } from '../../platform/access/key-files.js';
import { readUserClaims } from '../../platform/access/user-claims.js';
import type { Service } from '../../engine/contract/define.js';
import { settingsOf } from '../../engine/contract/settings.js';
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
import { isServiceFile, loadService, sqlWarnings } from '../service-file/own-service.js';
import { firstPortsOf, PortClaims } from '../cli/ports.js';
import { ClusterNote } from '../cli/running-clusters.js';
import type { Surroundings } from '../cli/surroundings.js';
import { finishInterruptedRun } from '../reload/interrupted-run.js';
import type { Reloader, ReloaderInit } from '../reload/reloader.js';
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
  watch: toggle('--watch', 'reload the service whenever its files change; opens no client'),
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
  logLimit: REPLICA_FLAGS.logLimit,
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
  const { scheduler, random, stdin, stderr } = surroundings;
  const firstPorts = firstPortsOf(surroundings.environment);
  const ports = new PortClaims();
  let service = await loadService(options.service);
  const interrupted = interruption(surroundings);
  const notices = new Notices(stderr);
  for (const warning of service.warnings) notices.say(`warning: ${warning}`);
  const { say } = notices;
  let activity = (): string => `reading the data of ${service.name} …`;
  const stopReporting = notices.breakSilence(scheduler, () => activity());
  const data = await dataFolder(options, service, say);
  const unlock = data === null ? null : await lockDataFolder(data);
  const note = new ClusterNote();
  await note.write({ service: service.name, data, frontends: [] });
  const importFrom = options.importFrom === null ? null : resolve(options.importFrom);
  const scratch =
    data === null && importFrom !== null ? await mkdtemp(join(tmpdir(), 'hearsay-import-')) : null;
  const removeScratch = async (): Promise<void> => {
    if (scratch !== null) await rm(scratch, { recursive: true, force: true });
  };
  const planFor = (planned: Service): Promise<ClusterPlan> => {
    const request = { ...options, service: planned, data, importFrom, scratch, onNotice: say };
    return showingProgress(importFrom ?? '', stderr, (onProgress) =>
      planCluster({ ...request, onProgress }, random),
    );
  };
  let cluster: LocalCluster<ProcessSupervisor> | undefined;
  let reloader: Reloader | undefined;
  let hasFailed = false;
  let isReady = false;
  const clusterFor = (running: Service, code: string, plan: ClusterPlan, isFinal = true) => {
    // The names of all settings decide how a front end's flags are spelled.
    const settings = settingsOf(running, options.settings);
    const pageUser = options.user ?? options.userArgument ?? '1';
    const branches = isFinal ? options.branches : 0;
    return new LocalCluster(
      { ...options, service: code, data, pageUser, settings, branches },
      plan,
      {
        ...surroundings,
        ports,
        firstPorts,
        newRunner: () =>
          new ProcessSupervisor(
            {
              spawnChild: reloader?.standbys.spawnChild ?? spawnChild,
              checkReadiness,
              scheduler,
              say,
            },
            {
              ...options,
              stateBytes: plan.stateBytes,
              announces: isFinal && !isReady,
              cluster: () => (isReady ? cluster : undefined),
            },
          ),
      },
    );
  };
  const settle = async (earlier: Service, code: string): Promise<boolean> => {
    const plan = await Promise.race([planFor(earlier), interrupted]);
    if (plan === 'interrupted') return false;
    cluster = clusterFor(earlier, code, plan, false);
    await cluster.start();
    return cluster.runner.stopSettled();
  };
  try {
    if (options.reset && data !== null) await resetData(data, say);
    if (options.watch && data !== null) {
      reloader = await newReloader({
        ...{ data, importFrom, scheduler, say, planFor },
        file: resolve(options.service),
        userClaimsFile: options.userClaimsFile,
        settings: options.settings,
        canReset: isInDataFolder(options.state),
        onRestarted: (name) => note.write({ service: name, data, frontends: cluster?.urls ?? [] }),
      });
      service = await reloader.open();
    } else if (isServiceFile(options.service)) {
      if (data !== null) {
        const finishing = finishInterruptedRun({ data, file: options.service, say, settle });
        if ((await Promise.race([finishing, interrupted])) === 'interrupted') return NOT_READY;
      }
      for (const warning of await sqlWarnings(service, options.service)) say(`warning: ${warning}`);
    }
    const plan = await Promise.race([planFor(service), interrupted]);
    if (plan === 'interrupted') return NOT_READY;

    cluster = clusterFor(service, reloader?.serviceFile ?? options.service, plan);
    activity = () => `starting ${cluster?.runner.notReady.join(', ') || 'the cluster'} …`;
    // A second signal ends the wait for a clean stop.
    void interrupted.then(() => surroundings.onEndSignal(() => cluster?.runner.kill()));
    const frontends = await Promise.race([cluster.start(), interrupted]);
    if (frontends === 'interrupted') return NOT_READY;
    await note.write({ service: service.name, data, frontends });
    await removeScratch();

    activity = () => `retiring ${plan.surplus.join(', ')} …`;
    const retiring = retireSurplus(cluster, plan.surplus, say);
    if ((await Promise.race([retiring, interrupted])) === 'interrupted') return NOT_READY;

    for (const line of describeRegions(cluster.processes)) say(line);
    if (options.page) say(`page ${(frontends[0] ?? '').replace('ws:', 'http:')}/`);
    stopReporting();
    isReady = true;
    if (reloader !== undefined) {
      const following = reloader.follow(cluster, plan);
      if ((await Promise.race([following, interrupted])) === 'interrupted') return NOT_READY;
      followTypedLines(surroundings, reloader.onLine);
      say(`watching ${options.service} and the files that it imports`);
    }
    say('ready');
    if (!options.withClient || options.watch) {
      await interrupted;
      return 0;
    }
    const client = { ...options, cluster: { frontends } };
    const status = await serveClient(client, interrupted, notices, surroundings);
    if (stdin.isTTY !== true && !stdin.readableDidRead) say(WITHOUT_INPUT);
    return status;
  } catch (error) {
    hasFailed = true;
    throw error;
  } finally {
    stopReporting();
    await reloader?.close(hasFailed);
    await cluster?.stop();
    note.remove();
    await removeScratch();
    await unlock?.();
  }
}

async function newReloader(init: ReloaderInit): Promise<Reloader> {
  const { Reloader } = await import('../reload/reloader.js');
  return new Reloader(init);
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
