/**
 * `hearsay up`: a cluster on this machine and a client for it in this terminal. Whatever happens to
 * this process, none of its parts outlives it: it ends them, or they see that it is gone.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { argument, flag, toggle, type Values } from '../../flags/options.js';
import { wholeNumber } from '../../flags/values.js';
import { prepareInitialState } from '../../node/initial-state.js';
import type { Service } from '../../service/define.js';
import { chooseReplicas, FRONTENDS_MAX, REPLICAS_MAX } from '../choose-replicas.js';
import { command } from '../command.js';
import { defaultData } from '../default-data.js';
import { Founding, openClusterFolder, replicaName, takeFolder } from '../founding.js';
import { LocalCluster } from '../local-cluster.js';
import { Notices } from '../notices.js';
import { isServiceFile, loadService } from '../own-service.js';
import { findFreePorts } from '../ports.js';
import {
  checkStorageFlags,
  DEFAULT_SERVICE,
  FRONTEND_FLAGS,
  REPLICA_FLAGS,
  SERVICE,
  serviceSettings,
} from '../process-flags.js';
import { showingProgress } from '../progress.js';
import { ClusterNote } from '../running-clusters.js';
import { expectSameBeginning } from '../same-beginning.js';
import { shrink } from '../shrink.js';
import { askWhetherReady, startPart } from '../start-part.js';
import type { Surroundings } from '../surroundings.js';
import { checkUser, CLIENT_OPTIONS, interruption, serveClient } from './client.js';

/** Ended before it was ready. */
const NOT_READY = 3;

/** Said in background jobs, containers and services, which have no input. */
const WITHOUT_INPUT =
  'there was no input for the client, so it ends, and the cluster with it; --no-client keeps a cluster running';

/**
 * A forced update takes four hops, a client leaves a front end after 3 s of silence, and a status that takes
 * more than 2 s shows as UNREACHABLE. The delay must keep all of these in time.
 */
export const SLOW_MAX_MS = 500;

/** An option with the key of a replica's or front end's flag is passed on to those processes. */
const optionsFor = (service: Service) => ({
  frontends: argument('FE', 'the number of front ends', wholeNumber(1, FRONTENDS_MAX)).default(1),
  replicas: argument('RM', 'the number of replicas', wholeNumber(1, REPLICAS_MAX)).default(3),
  service: SERVICE.default(DEFAULT_SERVICE),
  importFrom: REPLICA_FLAGS.importFrom,
  data: flag(
    '--data DIR',
    "data folder (default: data/SERVICE in a checkout, else in your user's data folder)",
  ),
  ephemeral: REPLICA_FLAGS.ephemeral,
  state: REPLICA_FLAGS.state,
  withClient: toggle('--no-client', 'open no client; run until SIGINT (Ctrl-C), SIGTERM or SIGHUP'),
  restart: toggle('--no-restart', 'do not restart a process that exits'),
  slowMs: flag(
    '--slow MS',
    'delay each message between processes, to watch them',
    wholeNumber(0, SLOW_MAX_MS),
  ).default(0),
  page: FRONTEND_FLAGS.page,
  administrator: FRONTEND_FLAGS.administrator,
  settings: serviceSettings(service),
  gossipLog: REPLICA_FLAGS.gossipLog,
  ...CLIENT_OPTIONS,
});

type UpOptions = Values<ReturnType<typeof optionsFor>>;

export const upCommand = command({
  about: 'starts a cluster on this machine and opens a client in this terminal',
  notes: ['The cluster stops when the client exits, unless you pass --no-client.'],
  options: optionsFor,
  check(options, given) {
    checkUser(options);
    checkStorageFlags(given);
  },
  run: runUp,
});

async function runUp(options: UpOptions, surroundings: Surroundings): Promise<number> {
  const service = await loadService(options.service);
  const interrupted = interruption(surroundings);
  const notices = new Notices(surroundings.stderr);
  let whatGoesOn = (): string => `looks at the data of ${service.name} …`;
  const isReady = notices.breakSilence(surroundings.scheduler, () => whatGoesOn());
  const data = await folderOf(options, service, notices);
  const unlock = data === null ? null : await takeFolder(data);
  const note = new ClusterNote();
  const told = { service: service.name, data };
  await note.write({ ...told, frontends: [] });
  const initial = data ?? (await scratchFolder(options));
  const forget = async (): Promise<void> => {
    if (initial !== null && initial !== data) await rm(initial, { recursive: true, force: true });
  };
  try {
    const places = { data, initial };
    const preparing = prepareCluster(options, service, places, notices, surroundings);
    const prepared = await Promise.race([preparing, interrupted]);
    if (prepared === 'interrupted') return NOT_READY;
    const { cluster, surplus } = prepared;
    whatGoesOn = () => `${cluster.progress} …`;
    try {
      void interrupted.then(() => surroundings.onEndSignal(() => cluster.kill()));
      const frontends = await Promise.race([cluster.start(), interrupted]);
      if (frontends === 'interrupted') return NOT_READY;
      await note.write({ ...told, frontends });
      await forget();
      whatGoesOn = () => `takes ${surplus.join(', ')} out of the cluster …`;
      const shrunk = shrink({ surplus, frontends, cluster, say: notices.say }, surroundings);
      if ((await Promise.race([shrunk, interrupted])) === 'interrupted') return NOT_READY;
      if (options.page) notices.say(`page ${(frontends[0] ?? '').replace('ws:', 'http:')}/`);
      isReady();
      notices.say('ready');
      if (!options.withClient) {
        await interrupted;
        return 0;
      }
      const client = { ...options, cluster: { frontends } };
      const status = await serveClient(client, interrupted, notices, surroundings);
      const { stdin } = surroundings;
      if (stdin.isTTY !== true && !stdin.readableDidRead) notices.say(WITHOUT_INPUT);
      return status;
    } finally {
      await cluster.stop();
    }
  } finally {
    isReady();
    note.remove();
    await forget();
    await unlock?.();
  }
}

/** Where an import is kept until a cluster has begun with it that keeps nothing; null: there is none. */
async function scratchFolder({ importFrom }: UpOptions): Promise<string | null> {
  return importFrom === null ? null : mkdtemp(join(tmpdir(), 'hearsay-import-'));
}

/** Null: nothing is kept. */
async function folderOf(
  { data, ephemeral }: UpOptions,
  { name }: Service,
  { say }: Notices,
): Promise<string | null> {
  if (ephemeral) return null;
  return data === undefined ? defaultData(name, say) : resolve(data);
}

interface Prepared {
  readonly cluster: LocalCluster;
  /** Replicas to be taken out once they are all there, the highest number first. */
  readonly surplus: readonly string[];
}

interface Places {
  /** Null: nothing is kept. */
  readonly data: string | null;
  /** The folder of the initial state; null: the founder takes the shipped one. */
  readonly initial: string | null;
}

/** Sees to what all replicas begin with, and which there are; starts nothing yet. */
async function prepareCluster(
  options: UpOptions,
  service: Service,
  { data, initial }: Places,
  notices: Notices,
  { scheduler, random, stderr }: Surroundings,
): Promise<Prepared> {
  const importFrom = options.importFrom === null ? null : resolve(options.importFrom);
  const onNotice = notices.say;
  const prepare = (onProgress: (done: number) => void) =>
    prepareInitialState({ service, data: initial, importFrom, onProgress, onNotice });
  const begun = initial === null ? null : await showingProgress(importFrom ?? '', stderr, prepare);
  const folder = data === null ? null : await openClusterFolder(data, random);
  const found = folder ?? { replicas: [], founding: Founding.ephemeral(random) };
  if (data !== null && importFrom !== null && begun !== null) {
    const { stateHash } = begun;
    const beginning = { data, service: service.name, replicas: found.replicas, stateHash };
    await expectSameBeginning(beginning);
  }
  const { replicas, surplus, notice } = chooseReplicas(options.replicas, found, data ?? '');
  if (notice !== null) notices.say(notice);
  const cluster = new LocalCluster(
    {
      ...options,
      replicas,
      founding: () => (folder === null ? Founding.ephemeral(random) : folder.founding),
      service: isServiceFile(options.service) ? resolve(options.service) : service.name,
      data,
      initial: data === null ? initial : null,
      stateBytes: begun?.database.length ?? 0,
    },
    { startPart, askWhetherReady, findFreePorts, scheduler, random, say: notices.say },
  );
  return { cluster, surplus: surplus.map(replicaName) };
}
