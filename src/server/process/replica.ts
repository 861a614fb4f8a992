/**
 * Builds a replica out of the real adapters: sockets, files, clocks, SQLite. Everything below this file
 * takes them as ports.
 */

import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import { openScratchDatabase, openSqlDatabase } from '../../engine/sqlite/index.js';
import { type FatalError, HearsayError } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { CLUSTER_VERSIONS } from '../../compat/release.js';
import type { ReplicaStorage } from '../../platform/ports/replica-storage.js';
import { DEFAULT_TUNING, type ReplicaTuning } from '../../replica/state.js';
import type { Service } from '../../engine/service/define.js';
import { withHistoryLimits } from '../storage/history-limits.js';
import { hasInitialState, initialStateFile, readInitialState } from '../storage/initial-state.js';
import { MemoryStorage } from '../storage/memory-storage.js';
import { ReplicaDirectory } from '../storage/replica-directory.js';
import { spaceOfReplica } from '../../platform/files/disk-space.js';
import { Arithmetic } from '../../engine/environment/index.js';
import { buildOf } from './own-build.js';
import { openFormerStateIn, openStateIn } from '../../engine/sqlite/pages/state-places.js';
import { isBuiltIn } from '../../services/registry.js';
import { threadWatchdog } from '../../engine/limits/index.js';
import { processEndpoints } from '../shared/endpoints.js';
import { ReplicaMeter } from '../replica/meter.js';
import { REPLICA_METRICS } from '../replica/metrics.js';
import { StatementWarnings } from '../../engine/execution/index.js';
import { serveMetrics } from './serve-metrics.js';
import { announceReadiness } from '../shared/announce.js';
import type { ReplicaOptions, Running } from '../shared/options.js';
import { type Adapters, membersOf, openAdapters, readiness } from './adapters.js';
import {
  importOf,
  type InitialStateWanted,
  prepareInitialState,
  readImport,
} from './initial-state.js';
import type { LifecycleComponents, RestoredBackup } from '../replica/lifecycle/components.js';
import { wantedCluster } from '../replica/lifecycle/wanted-cluster.js';
import { ReplicaLifecycle } from '../replica/lifecycle/lifecycle.js';
import { quotaFrom } from '../replica/state/quota.js';
import { Resources } from './replica-resources.js';

/** Callbacks for a replica that stops by itself. */
export interface RunInit {
  /** The caller prints the error, and exits with the error's status. */
  readonly onHalt: (error: FatalError | HearsayError) => void;
  /** An operator removed this replica from its cluster: exit status 0. */
  readonly onRemoved: () => void;
  /** Lets `hearsay upgrade` choose the replica's database and its peers. */
  readonly adapt?: (components: LifecycleComponents) => LifecycleComponents;
}

/**
 * Starts a replica; resolves once it serves, or waits for a cluster that it can join.
 * Rejects with FatalError or HearsayError INVALID.
 */
export async function runReplica(options: ReplicaOptions, init: RunInit): Promise<Running> {
  const tuning = tuningOf(options);
  let lifecycle: ReplicaLifecycle | null = null;
  const adapters = await openAdapters(
    options,
    'replica',
    () => lifecycle?.driver?.credentials ?? null,
  );
  const { name, service, sinks, discovery, components, listen } = adapters;
  const { scheduler } = components;
  for (const warning of [...service.warnings, ...(options.sqlWarnings ?? [])])
    sinks.sink.say('warn', warning);
  const meter = options.metrics ? new ReplicaMeter(scheduler) : null;
  let stopAnnouncing = (): void => {};
  let opened: { readonly waitsFor: string | null } | null = null;
  const waitsFor = (): string | null => (opened === null ? 'its start' : opened.waitsFor);
  const isReady = readiness(scheduler, waitsFor, () => lifecycle?.isOfUse === true);
  const resources = new Resources(options, adapters);
  const halt = async (error: FatalError | HearsayError): Promise<void> => {
    stopAnnouncing();
    sinks.keep('error', error.message);
    try {
      // Flush the log first: `onHalt` may exit the process.
      await sinks.close();
    } finally {
      init.onHalt(error);
      await resources.release();
    }
  };
  try {
    await resources.openFiles();
    const settings = await withHistoryLimits(options, (line) => sinks.sink.say('warn', line));
    const usual = componentsOf(options, adapters, resources, meter);
    lifecycle = await ReplicaLifecycle.start(init.adapt?.(usual) ?? usual, {
      ...settings,
      name,
      cluster: wantedCluster({ ...options, name, members: membersOf(options.members) }, discovery),
      versions: CLUSTER_VERSIONS,
      listen,
      pid: process.pid,
      ...initialSources(options, adapters),
      tuning,
      onHttp: processEndpoints(
        isReady,
        meter && metricsOf(adapters, meter, () => lifecycle),
        waitsFor,
      ),
      onOpen: (begun) => {
        opened = begun;
      },
      onRemoved: () => {
        stopAnnouncing();
        void resources.release();
        init.onRemoved();
      },
      onHalt: (error) => void halt(error),
    });
  } catch (error) {
    await resources.release();
    throw error;
  }
  const running = lifecycle;
  const address = options.advertise ?? running.address;
  discovery?.register({ kind: 'replica', name, address });
  const url = `${options.tls ? 'wss' : 'ws'}://${address}`;
  stopAnnouncing = announceReadiness({ url, isReady, waitsFor }, components);
  const ending = async (how: Promise<void>): Promise<void> => {
    stopAnnouncing();
    await how;
    await resources.release();
  };
  return {
    address: running.address,
    isReady,
    settledPosition: () => running.driver?.settledPosition ?? null,
    inspection: () => running.driver?.inspection ?? null,
    announceClock: () => running.driver?.announceClock(),
    progress: () => running.driver?.progress ?? null,
    close: () => ending(running.drain()),
    kill: () => ending(running.kill()),
  };
}

function componentsOf(
  options: ReplicaOptions,
  { name, service, sinks, components }: Adapters,
  { filesPart, loopDelay, readers }: Resources,
  meter: ReplicaMeter | null,
): LifecycleComponents {
  const { data } = options;
  return {
    ...components,
    storage: data === null ? new MemoryStorage() : storageIn(data, service, name),
    openScratch: () => openScratchDatabase(data ?? tmpdir()),
    measureDisk: () => (data === null ? null : spaceOfReplica(join(data, name))),
    ...stateStorage(options, (warning, topic) => sinks.sink.say('warn', warning, topic)),
    service,
    filesPart,
    watchdog: threadWatchdog(),
    readers,
    arithmetic: isBuiltIn(options.service) ? undefined : new Arithmetic(service),
    build: isBuiltIn(options.service) ? undefined : buildOf(service),
    loopDelayMs: () => loopDelay.sampleMs(),
    ...(options.followDisturbance === undefined
      ? {}
      : { followDisturbance: options.followDisturbance }),
    ...(meter === null ? {} : { meter }),
  };
}

/** Returns the readers of a new cluster's first state, which may come from a backup or an import. */
function initialSources({ data, importFrom }: ReplicaOptions, { service, sinks }: Adapters) {
  const wanted = (): InitialStateWanted => {
    const say = (words: string): void => sinks.sink.say('info', words);
    return { service, data, importFrom, onProgress: importProgress(say), onNotice: say };
  };
  return {
    initial: async () => {
      const state = await prepareInitialState(wanted());
      return { ...state, filesHash: importOf(state).filesHash };
    },
    restored: () => restoredBackupIn(data),
    readImport: importFrom === null ? null : () => readImport(wanted()),
  };
}

function metricsOf(
  { name, certificates }: Adapters,
  meter: ReplicaMeter,
  lifecycle: () => ReplicaLifecycle | null,
): ReturnType<typeof serveMetrics> {
  return serveMetrics(name, REPLICA_METRICS, async () => {
    const figures = lifecycle()?.driver?.figures;
    return figures === undefined ? null : { figures, meter, certificates: certificates() };
  });
}

function tuningOf(options: ReplicaOptions): ReplicaTuning {
  const logLimit = logLimitFrom(options.logLimit);
  const quotaBytes = quotaFrom(options.quotaBytes, (options.state ?? 'memory') === 'memory');
  return {
    ...DEFAULT_TUNING,
    logLimit,
    logBytesLimit: logBytesLimit(),
    keepsBacklog: options.data !== null,
    quotaBytes,
    gossip: options.gossip,
    gossipIntervalMs: options.gossipIntervalMs,
    maxDowntimeMs: options.maxDowntimeMs ?? DEFAULT_TUNING.maxDowntimeMs,
    recoversPair: options.ownsAll || options.members.length > 0,
    trace: options.gossipLog === 'on',
  };
}

/** The logs grow to twice this limit, and a healed partition can bring as much again: half of the heap. */
const logBytesLimit = (): number =>
  Math.min(LIMITS.logBytes, Math.floor(getHeapStatistics().heap_size_limit / 8));

/** Opens a member's state as `--state` asks. The code for pages is loaded only if it is used. */
function stateStorage(
  { state = 'memory', previousState, data }: ReplicaOptions,
  warn: (warning: string, topic?: 'service') => void,
): Pick<LifecycleComponents, 'openDatabase' | 'openFormerState'> {
  const warnings = new StatementWarnings(warn);
  const openInMemory = async () =>
    warnings.observe(await openSqlDatabase({ isInterruptible: true }));
  if (data === null) return { openDatabase: openInMemory };
  const folderIn = ({ where }: ReplicaStorage): string => join(where, 'state');
  return {
    openDatabase: async (member, storage) =>
      state === 'memory'
        ? openInMemory()
        : warnings.observe(await openStateIn(state, { folder: folderIn(storage), member })),
    async openFormerState(member, storage) {
      const folder = folderIn(storage);
      const candidates = [existsSync(folder) ? 'disk' : undefined, previousState];
      for (const candidate of candidates) {
        if (candidate === undefined || candidate === state) continue;
        const former = await openFormerStateIn(candidate, { folder, member });
        if (former !== null) return former;
      }
      return null;
    },
  };
}

function storageIn(data: string, service: Service, name: Name): ReplicaStorage {
  const path = join(data, name);
  if (hasInitialState(path)) {
    const cause = `${path} is the folder of replica ${name}, but a backup was restored or data were imported there`;
    throw new HearsayError('INVALID', `${cause}: start with --data ${path}`);
  }
  return new ReplicaDirectory({ path, service: service.name, name });
}

async function restoredBackupIn(data: string | null): Promise<RestoredBackup | null> {
  const state = data === null ? null : await readInitialState(data);
  if (data === null || state?.restored === undefined) return null;
  const { stateHash, restored } = state;
  return { stateHash, takenAt: restored.takenAt, file: initialStateFile(data) };
}

/** A line at the beginning of an import, and at each quarter of it. */
function importProgress(say: (words: string) => void): (done: number) => void {
  let quarters = -1;
  return (done) => {
    if (Math.floor(done * 4) <= quarters) return;
    quarters = Math.floor(done * 4);
    say(`imports its initial data: ${quarters * 25} %`);
  };
}

/** A record takes 600 bytes. After a partition, a log may hold four times its limit, and gets half of the heap. */
const HEAP_BYTES_A_RECORD = 600 * 4 * 2;

function logLimitFrom(given: number = LIMITS.logRecords): number {
  const neededBytes = given * HEAP_BYTES_A_RECORD;
  if (given <= LIMITS.logRecords || neededBytes <= getHeapStatistics().heap_size_limit)
    return given;
  const remedy = `lower it, or set NODE_OPTIONS=--max-old-space-size=${Math.ceil(neededBytes / 2 ** 20)}`;
  throw new HearsayError('INVALID', `--log-limit ${given} needs a larger heap: ${remedy}`);
}
