/**
 * Decides from a data folder which replicas a local cluster has and whether it must be founded (rule C1).
 *
 * `cluster.json` is written before the founder starts, and marked `founded` before any other process starts.
 * After that the folder is never founded again: two clusters with one id would each believe to hold all data.
 */

import { readdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { FatalError, HearsayError } from '../../base/errors.js';
import { jsonIn } from '../../base/or-else.js';
import type { Random } from '../../base/random.js';
import { importOf, prepareInitialState } from '../../server/process/initial-state.js';
import {
  compareImport,
  IGNORED_IMPORT,
  type Import,
  stateHashIn,
} from '../../server/shared/initial-hash.js';
import type { Service } from '../../engine/service/define.js';
import { ifMissing, makeDirectory, writeFileAtomically } from '../../platform/files/atomic-file.js';
import { hasIdentity, readIdentity } from '../../server/storage/replica-directory.js';
import { lockFolder } from '../../platform/journal/level-database.js';
import { attempt } from '../../platform/files/remedies.js';

/** More processes on one machine add no protection. */
export const FRONTENDS_MAX = 16;
export const REPLICAS_MAX = 16;

const CLUSTER_FILE = 'cluster.json';

/** 36^20 possible ids make a collision practically impossible. */
const CLUSTER_ID_LENGTH = 20;

const FOUNDER = 1;

export const replicaName = (number: number): string => `rm-${number}`;

export interface PlanRequest {
  readonly service: Service;
  readonly replicas: number;
  /** Null for an ephemeral cluster. */
  readonly data: string | null;
  readonly importFrom: string | null;
  /** A temporary folder in which to build the import of an ephemeral cluster. Without it the founder builds it. */
  readonly scratch?: string | null;
  readonly onProgress?: (done: number) => void;
  readonly onNotice?: (line: string) => void;
}

export interface ClusterPlan {
  readonly replicas: readonly string[];
  /** The replicas to retire after the start, highest number first. */
  readonly surplus: readonly string[];
  /** Called for each attempt to start, since each founds a new ephemeral cluster. Null for data from `--members`. */
  readonly founding: () => Founding | null;
  /** The founder's `--import`. Null if the initial state is in the data folder or ships with the service. */
  readonly founderImport: string | null;
  readonly stateBytes: number;
}

/** Builds the initial state and chooses the replicas. No other launcher may use the folder: see `lockDataFolder`. */
export async function planCluster(request: PlanRequest, random: Random): Promise<ClusterPlan> {
  const { data, importFrom, scratch = null } = request;
  const stateFolder = data ?? scratch;
  const state =
    stateFolder === null
      ? null
      : await prepareInitialState({ onProgress: () => {}, ...request, data: stateFolder });
  const folder =
    data === null
      ? { replicas: [], founding: Founding.ephemeral(random) }
      : await openClusterFolder(data, random);
  if (data !== null && importFrom !== null && state !== null) {
    await expectSameImport(request, data, folder.replicas, importOf(state));
  }
  const { replicas, surplus, notice } = chooseReplicas(request.replicas, folder, data ?? '');
  if (notice !== null) request.onNotice?.(notice);
  return {
    replicas: replicas.map(replicaName),
    surplus: surplus.map(replicaName),
    founding: () => (data === null ? Founding.ephemeral(random) : folder.founding),
    founderImport: data === null ? (scratch ?? importFrom) : null,
    stateBytes: state?.database.length ?? 0,
  };
}

interface ClusterFile {
  readonly clusterId: string;
  readonly founder: string;
  readonly founded: boolean;
}

/** The id and founder of a cluster, and whether the cluster exists yet. */
export class Founding {
  readonly clusterId: string;
  readonly founder: string;
  readonly #file: string | null;
  #isDone: boolean;

  /** `file` is the path of `cluster.json`, or null for an ephemeral cluster. */
  constructor({ clusterId, founder, founded }: ClusterFile, file: string | null) {
    this.clusterId = clusterId;
    this.founder = founder;
    this.#isDone = founded;
    this.#file = file;
  }

  static ephemeral(random: Random): Founding {
    return new Founding(newClusterFile(random), null);
  }

  /** The first configuration is durable, and no replica may found this cluster again. */
  get isDone(): boolean {
    return this.#isDone;
  }

  /** Records durably that the cluster exists. Call it when the founder is ready, before any update. */
  async finish(): Promise<void> {
    const { clusterId, founder } = this;
    if (this.#file !== null) await writeCluster(this.#file, { clusterId, founder, founded: true });
    this.#isDone = true;
  }
}

/** Creates and locks a data folder, and returns the function that unlocks it. Throws FatalError. */
export async function lockDataFolder(data: string): Promise<() => Promise<void>> {
  await attempt(`use the data directory ${data}`, () => makeDirectory(data));
  return lockFolder(data);
}

export interface ClusterFolder {
  /** Null for data from `--members`. */
  readonly founding: Founding | null;
  /** Numbers of the replicas that have a folder there, the lowest first. */
  readonly replicas: readonly number[];
}

/** Reads a data folder, and writes `cluster.json` if the folder holds no cluster. Throws FatalError. */
export async function openClusterFolder(data: string, random: Random): Promise<ClusterFolder> {
  const replicas = replicasIn(data);
  const file = join(data, CLUSTER_FILE);
  const found = await readCluster(file);
  if (found !== null) return { founding: new Founding(found, file), replicas };
  // A folder without an identity never belonged to a member.
  const isInitialized = (number: number): boolean => hasIdentity(join(data, replicaName(number)));
  if (replicas.some(isInitialized)) return { founding: null, replicas };
  const begun = newClusterFile(random);
  await writeCluster(file, begun);
  return { founding: new Founding(begun, file), replicas };
}

const newClusterFile = (random: Random): ClusterFile => ({
  clusterId: random.nonce(CLUSTER_ID_LENGTH),
  founder: replicaName(FOUNDER),
  founded: false,
});

/** Ignores the folders of retired replicas, which have a suffix. */
function replicasIn(data: string): number[] {
  const numbers = readdirSync(data).flatMap((name) => {
    const number = /^rm-([1-9][0-9]{0,3})$/.exec(name)?.[1];
    return number === undefined ? [] : [Number(number)];
  });
  return numbers.sort((one, other) => one - other);
}

/** Sets durably the id of the cluster that will be founded in `data`. */
export const nameCluster = (data: string, clusterId: string): Promise<void> =>
  writeCluster(join(data, CLUSTER_FILE), {
    clusterId,
    founder: replicaName(FOUNDER),
    founded: false,
  });

/** Returns null if the file does not exist. */
async function readCluster(file: string): Promise<ClusterFile | null> {
  const text = await attempt(`read ${file}`, () => readFile(file, 'utf8').catch(ifMissing(null)));
  if (text === null) return null;
  const found = parseCluster(text);
  if (found !== null) return found;
  throw new FatalError(
    `${file} is damaged: restore it from a copy, or write ` +
      '{"clusterId":"ID","founder":"rm-1","founded":true} to it, with the id in hearsay.json of a replica there',
  );
}

function parseCluster(text: string): ClusterFile | null {
  const value = jsonIn(text);
  if (typeof value !== 'object' || value === null) return null;
  const { clusterId, founder, founded } = value as Partial<Record<keyof ClusterFile, unknown>>;
  return typeof clusterId === 'string' &&
    typeof founder === 'string' &&
    typeof founded === 'boolean'
    ? { clusterId, founder, founded }
    : null;
}

async function writeCluster(file: string, cluster: ClusterFile): Promise<void> {
  const text = `${JSON.stringify(cluster, null, 2)}\n`;
  await attempt(`write ${file}`, () => writeFileAtomically(file, [Buffer.from(text)]));
}

export interface ChosenReplicas {
  /** Numbers of the replicas to start, lowest first. */
  readonly replicas: readonly number[];
  /** Numbers of the replicas to retire after the start, highest first. */
  readonly surplus: readonly number[];
  /** Explains a difference from the wanted number, or is null. */
  readonly notice: string | null;
}

/**
 * Chooses every replica that has a folder, and adds or retires replicas to reach `wanted`. Throws
 * FatalError if the folder holds too many.
 */
export function chooseReplicas(
  wanted: number,
  { replicas: earlier, founding }: ClusterFolder,
  folder: string,
): ChosenReplicas {
  const highest = earlier.at(-1) ?? 0;
  if (highest > REPLICAS_MAX) {
    throw new FatalError(
      `${folder} holds rm-${highest}, and at most ${REPLICAS_MAX} replicas can be started: choose another --data`,
    );
  }
  if (founding === null) {
    const replicas = numbersTo(highest);
    const members = replicas.map(replicaName).join(', ');
    const notice =
      `the members of the cluster in ${folder} were given by --members and stay ${members}; ` +
      'use another --data for a cluster that can grow and shrink';
    return { replicas, surplus: [], notice };
  }
  if (earlier.length > wanted) {
    const notice =
      `${folder} holds ${earlier.length} replicas: starting all of them, then retiring those with the ` +
      'highest numbers';
    return { replicas: earlier, surplus: earlier.slice(wanted).reverse(), notice };
  }
  const free = numbersTo(REPLICAS_MAX).filter((number) => !earlier.includes(number));
  const added = free.slice(0, wanted - earlier.length);
  const replicas = [...earlier, ...added].sort((one, other) => one - other);
  return { replicas, surplus: [], notice: null };
}

const numbersTo = (last: number): number[] => Array.from({ length: last }, (_, index) => index + 1);

/** Throws HearsayError INVALID if the replicas began with another import, because they would ignore this one. */
async function expectSameImport(
  { service, onNotice }: PlanRequest,
  data: string,
  replicas: readonly number[],
  imported: Import,
): Promise<void> {
  const notices = new Set<string>();
  for (const name of replicas.map(replicaName)) {
    const path = join(data, name);
    const identity = await readIdentity({ path, service: service.name, name });
    if (identity === null) continue;
    const verdict = compareImport(imported, identity);
    if (verdict === 'other') {
      throw new HearsayError(
        'INVALID',
        `${path} began with another initial state (${stateHashIn(identity.initialHash)}) than the import gives ` +
          `(${imported.stateHash}): choose another --data, or omit --import to keep the existing data`,
      );
    }
    if (verdict !== 'same state') notices.add(`${data} ${IGNORED_IMPORT[verdict]}`);
  }
  for (const notice of notices) onNotice?.(notice);
}
