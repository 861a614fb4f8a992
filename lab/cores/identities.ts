/** Who replicas are: where the members are given once for all, and where some have founded a cluster. */

import type { MemberId, Name, Origin } from '../../src/base/ids.js';
import { NO_FORCED } from '../../src/log/forced-log.js';
import { founded, type Member } from '../../src/log/membership.js';
import { retirementOf } from '../../src/server/replica/handshake.js';
import type { Counterpart } from '../../src/replica/events.js';
import {
  EMPTY_SNAPSHOT,
  type ReplicaIdentity,
  type ReplicaState,
  type SnapshotState,
} from '../../src/replica/state.js';
import { ZERO_BALLOT } from '../../src/timestamp/ballot.js';
import type { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Retired } from '../../src/wire/membership-messages.js';

interface Who {
  readonly name: Name;
  readonly memberId: MemberId;
  readonly origin: Origin;
}

/** A first start that says nothing else of itself. */
const START = {
  address: '',
  boot: { number: 1, nonce: 'start-1' },
  versions: [1, 1],
  joins: null,
} as const;

/** Who a replica is in a cluster whose members are given once for all. */
export const identityAmong = (members: readonly Name[], who: Who): ReplicaIdentity => ({
  ...who,
  ...START,
  members,
});

/** The same as a peer that such a replica meets. */
export const counterpartOf = (who: Who, replicaTimestamp: VectorTimestamp): Counterpart => ({
  role: 'replica',
  ...who,
  ...START,
  epoch: 1,
  promises: 0,
  replicaTimestamp,
});

export const frontendNamed = (name: string): Counterpart => ({
  role: 'frontend',
  name: name as Name,
  address: '',
});

/** What a replica has in its directory when these have founded a cluster. */
export function foundation(members: readonly Member[]) {
  const forced = { ...NO_FORCED, mayVote: true, executed: 0, executedView: ZERO_BALLOT };
  return { ...EMPTY_SNAPSHOT, membership: founded(members, 1), forced } satisfies SnapshotState;
}

/** What hellos say of such a cluster. */
const CLUSTER = {
  ...{ clusterId: 'c', generation: 0, epoch: 1, service: 'kv' },
  serviceVersion: [1, 1],
  schemaHash: '',
} as const;

/** What a replica that says hello is told where it is a member no more, else null. */
export const retirementFor = (state: ReplicaState, counterpart: Counterpart): Retired | null =>
  counterpart.role === 'replica' ? retirementOf(state, { ...counterpart, cluster: CLUSTER }) : null;
