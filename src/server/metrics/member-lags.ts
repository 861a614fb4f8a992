/** How far other members are behind this replica, by what they said last. */

import { isReservedOrigin, type Name } from '../../base/ids.js';
import type { ReplicaState } from '../../replica/state.js';
import type { MissingRange } from '../../timestamp/vector-timestamp.js';

export interface MemberLag {
  readonly name: Name;
  readonly isConnected: boolean;
  /** Records, and entries of the forced log, that are durable here and not known to be there. */
  readonly records: number;
  /** Age of the oldest update among them. */
  readonly seconds: number;
}

export function memberLags(state: ReplicaState, wallMs: number): MemberLag[] {
  const durable = state.durable.value();
  return state.membership.configuration.members.flatMap(({ name }) => {
    const peer = state.peers.get(name);
    if (peer === undefined) return [];
    const missing = durable.missingFrom(peer.timestamp);
    const records = missing.reduce((sum, { from, to }) => sum + to - from + 1, 0);
    const oldestMs = Math.min(wallMs, ...missing.map((range) => stampMsOf(state, range)));
    const seconds = (wallMs - oldestMs) / 1000;
    return [{ name, isConnected: peer.link !== null, records, seconds }];
  });
}

/** When the first update of a range was made, by its stamp; Infinity where the logs have let go of it. */
function stampMsOf({ log, forced }: ReplicaState, { origin, from, to }: MissingRange): number {
  if (!isReservedOrigin(origin)) {
    if (!log.contains(origin, from)) return Number.POSITIVE_INFINITY;
    return log.heldBy(origin, from).body.stamp.physicalMs;
  }
  for (let seq = Math.max(from, forced.log.base + 1); seq <= to; seq++) {
    const entry = forced.log.at(seq);
    if (entry?.kind === 'update') return entry.body.stamp.physicalMs;
  }
  return Number.POSITIVE_INFINITY;
}
