/** The identity in a data directory: created by founding or joining, then checked and counted at each start. */

import { clusterIdAfter, memberIdOf } from '../../../base/ids.js';
import type { Random } from '../../../base/random.js';
import { NO_FORCED } from '../../../log/forced-log.js';
import { founded, type Member } from '../../../log/membership.js';
import type { Journal } from '../../../platform/ports/journal.js';
import type {
  Beginning,
  ReplicaStorage,
  OpenStorage,
} from '../../../platform/ports/replica-storage.js';
import { EMPTY_SNAPSHOT, type SnapshotState } from '../../../replica/state.js';
import { ZERO_BALLOT } from '../../../timestamp/ballot.js';
import type { Boot } from '../../../wire/messages/membership.js';
import { foundersHash } from '../../shared/initial-hash.js';
import { withPast } from '../disk/restored-past.js';
import { packSnapshot } from '../disk/snapshot.js';
import type { BeginningState, LifecycleComponents, LifecycleInit } from './components.js';
import type { Joined } from './join.js';
import { readMetadata, writeMetadata } from '../metadata.js';

/** Characters of an identity's nonce: 36^8, so that no two are ever the same by chance. */
const MEMBER_NONCE = 8;

/** Characters of the id of a cluster. */
const CLUSTER_NONCE = 16;

interface Founder {
  readonly storage: ReplicaStorage;
  readonly random: Random;
  readonly address: string;
  readonly wallMs: number;
  /** The cluster to found; null: a new one. */
  readonly clusterId: string | null;
}

/** Makes an identity that begins with the initial state. */
export async function makeFirstIdentity(
  { name, versions, initial }: Pick<LifecycleInit, 'name' | 'versions' | 'initial'>,
  { storage, random, address, wallMs, clusterId: wanted }: Founder,
): Promise<OpenStorage> {
  const { stateHash, filesHash, database, restored, verify } = await initial();
  await verify?.();
  const clusterId = wanted ?? newClusterId(random, restored, wallMs);
  const nonce = random.nonce(MEMBER_NONCE);
  const founder = { name, id: memberIdOf(name, nonce), address };
  const begun = foundedState(founder, versions[1]);
  const state = restored === undefined ? begun : withPast(begun, restored.past, wallMs);
  const recordsFiles = restored === undefined && filesHash !== undefined;
  const initialHash = recordsFiles ? foundersHash(stateHash, filesHash) : stateHash;
  return storage.begin({
    identity: { nonce, initialHash, clusterId, generation: 0 },
    snapshot: packSnapshot(state, database),
    metadata: new Map(),
  });
}

/** Stores a downloaded snapshot under a new identity. */
export function makeJoinedIdentity(
  { storage, random }: LifecycleComponents,
  { hello, snapshot }: Joined,
  metadata: Beginning['metadata'],
): Promise<OpenStorage> {
  const nonce = random.nonce(MEMBER_NONCE);
  const { clusterId, generation } = hello.cluster;
  const identity = { nonce, initialHash: hello.initialHash, clusterId, generation };
  return storage.begin({ identity, snapshot, metadata });
}

/** The id of a restored cluster derives from the old id, so that clients recognise it. */
function newClusterId(
  random: Random,
  restored: BeginningState['restored'],
  wallMs: number,
): string {
  const nonce = random.nonce(CLUSTER_NONCE);
  return restored === undefined
    ? nonce
    : clusterIdAfter(restored.clusterId, nonce, wallMs, restored.refills);
}

/** The first state of a cluster: its founder is the only member, and has forgotten nothing. */
const foundedState = (founder: Member, version: number): SnapshotState => ({
  ...EMPTY_SNAPSHOT,
  membership: founded([founder], version),
  forced: { ...NO_FORCED, executed: 0, executedView: ZERO_BALLOT, mayVote: true },
});

/** Length of the nonce that distinguishes two starts with the same number, and names the origin (rule A1). */
const START_NONCE = 6;

/**
 * Counts this start durably, before the replica contacts any peer. The count exposes a data directory that was
 * restored from a copy or started twice.
 */
export async function nextBoot(journal: Journal, random: Random): Promise<Boot> {
  const number = ((await readMetadata(journal, 'boot')) ?? 0) + 1;
  await writeMetadata(journal, 'boot', number);
  return { number, nonce: random.nonce(START_NONCE) };
}

const STARTS_KEPT = 1000;

/** Adds a start to the latest starts, durably. A branch that has seen another start exposes a copy (rule L5). */
export async function noteStart(journal: Journal, boot: Boot): Promise<readonly Boot[]> {
  // Without the list, a copy is only detected later.
  const earlier = (await readMetadata(journal, 'starts').catch(() => null)) ?? [];
  const starts = [...earlier.filter(({ number }) => number < boot.number), boot].slice(
    -STARTS_KEPT,
  );
  await writeMetadata(journal, 'starts', starts);
  return starts;
}
