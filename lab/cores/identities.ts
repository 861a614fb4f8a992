/** The identities of replicas and front ends in tests of cores, and the first state of their cluster. */

import type { MemberId, Name, Origin } from '../../src/base/ids.js';
import { CLUSTER_VERSIONS } from '../../src/compat/release.js';
import { NO_FORCED } from '../../src/log/forced-log.js';
import { founded, type Member } from '../../src/log/membership.js';
import type { Counterpart } from '../../src/replica/interface/events.js';
import {
  EMPTY_SNAPSHOT,
  type ReplicaIdentity,
  type ReplicaState,
  type SnapshotState,
} from '../../src/replica/state.js';
import { retirementOf } from '../../src/replica/members/newcomers.js';
import { ZERO_BALLOT } from '../../src/timestamp/ballot.js';
import type { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Retired } from '../../src/wire/messages/membership.js';

/** Identifies start number `start` of a member of a formed cluster, at the newest version. */
export const identityOf = (name: Name, memberId: MemberId, start = 1): ReplicaIdentity => ({
  ...{ name, memberId, origin: `${memberId}~s${start}` as Origin, address: '' },
  boot: { number: start, nonce: `start-${start}` },
  ...{ versions: CLUSTER_VERSIONS, joins: null },
});

/** Describes a replica to the peer that it greets. */
export const counterpartOf = (
  identity: ReplicaIdentity,
  replicaTimestamp: VectorTimestamp,
): Extract<Counterpart, { role: 'replica' }> => ({
  ...{ role: 'replica', ...identity },
  ...{ epoch: 1, promises: 0, replicaTimestamp },
});

export const frontendNamed = (name: string): Counterpart => ({
  role: 'frontend',
  name: name as Name,
  address: '',
});

/** The first snapshot of a formed cluster. */
export function foundation(members: readonly Member[], version: number = CLUSTER_VERSIONS[1]) {
  const forced = { ...NO_FORCED, mayVote: true, executed: 0, executedView: ZERO_BALLOT };
  const membership = founded(members, version);
  return { ...EMPTY_SNAPSHOT, membership, forced } satisfies SnapshotState;
}

const CLUSTER = {
  ...{ clusterId: 'c', generation: 0, epoch: 1, service: 'kv' },
  serviceVersion: [1, 1],
  schemaHash: '',
} as const;

/** Returns the answer to the greeting of a retired replica, or null. */
export const retirementFor = (state: ReplicaState, counterpart: Counterpart): Retired | null =>
  counterpart.role === 'replica' ? retirementOf(state, { ...counterpart, cluster: CLUSTER }) : null;
