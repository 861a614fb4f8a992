/** The identity with which a cluster begins, and whether data that are there are those that are wanted. */

import { FatalError, HearsayError } from '../../../base/errors.js';
import { clusterIdAfter, memberIdOf } from '../../../base/ids.js';
import type { Random } from '../../../base/random.js';
import { NO_FORCED } from '../../../log/forced-log.js';
import { founded, type Member } from '../../../log/membership.js';
import type { Identity, ReplicaPlace, Residence } from '../../../ports/replica-place.js';
import { EMPTY_SNAPSHOT, type SnapshotState } from '../../../replica/state.js';
import { ZERO_BALLOT } from '../../../timestamp/ballot.js';
import { withPast } from '../disk/restored-past.js';
import { encodeSnapshot } from '../disk/snapshot.js';
import type { LifeInit } from './components.js';

/** Characters of an identity's nonce: 36^8, so that no two are ever the same by chance. */
const MEMBER_NONCE = 8;

export const newNonce = (random: Random): string => random.nonce(MEMBER_NONCE);

/** Characters of the id of a cluster. */
const CLUSTER_NONCE = 16;

interface Founder {
  readonly place: ReplicaPlace;
  readonly random: Random;
  readonly address: string;
  /** The cluster to found; undefined: a new one; null: the members are given. */
  readonly clusterId: string | null | undefined;
}

/** Makes an identity that begins with the initial state. */
export async function makeFirstIdentity(
  { name, versions, initial }: Pick<LifeInit, 'name' | 'versions' | 'initial'>,
  { place, random, address, clusterId: wanted }: Founder,
): Promise<Residence> {
  const { stateHash, database, restored } = await initial();
  if (wanted === null && restored !== undefined) throw new FatalError(NOT_FIXED);
  const clusterId = wanted === undefined ? newClusterId(random, restored?.clusterId) : wanted;
  const nonce = newNonce(random);
  const founder = { name, id: memberIdOf(name, nonce), address };
  const begun = clusterId === null ? EMPTY_SNAPSHOT : foundedState(founder, versions[1]);
  const state = restored === undefined ? begun : withPast(begun, restored.past);
  return place.begin({
    identity: { nonce, initialHash: stateHash, clusterId, generation: 0 },
    snapshot: encodeSnapshot(state, database),
    metadata: new Map(),
  });
}

/** Clients know by its beginning a cluster that goes on with a backup of theirs. */
function newClusterId(random: Random, earlier: string | undefined): string {
  const nonce = random.nonce(CLUSTER_NONCE);
  return earlier === undefined ? nonce : clusterIdAfter(earlier, nonce);
}

const NOT_FIXED =
  'a backup was restored here, and a cluster whose members are given by --members cannot begin with one: ' +
  'start the first replica with --init, and the others with --join';

/** The first state of a cluster: its founder is the only member, and has forgotten nothing. */
const foundedState = (founder: Member, version: number): SnapshotState => ({
  ...EMPTY_SNAPSHOT,
  membership: founded([founder], version),
  forced: { ...NO_FORCED, executed: 0, executedView: ZERO_BALLOT, mayVote: true },
});

/** Rejects with FatalError or HearsayError INVALID where data were made otherwise than is wanted now. */
export async function expectSuitable(
  { cluster, expectsInitial, initial }: Pick<LifeInit, 'cluster' | 'expectsInitial' | 'initial'>,
  { initialHash, clusterId }: Identity,
  where: string,
): Promise<void> {
  if ((clusterId === null) !== (cluster.kind === 'fixed')) {
    const made =
      clusterId === null ? 'with --members' : `for cluster ${clusterId}, without --members`;
    throw new FatalError(`${where} was made ${made}: start it as it was, or choose another --data`);
  }
  if (!expectsInitial) return;
  const { stateHash } = await initial();
  if (stateHash === initialHash) return;
  const message =
    `${where} began with another initial state (${initialHash}) than the one wanted now ` +
    `(${stateHash}): choose another --data, or leave --import out to go on with what is there`;
  throw new HearsayError('INVALID', message);
}
