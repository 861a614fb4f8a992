/** Decides which records may leave a replica through its history. A record that only one member holds can become void. */

import { isReservedOrigin, type Origin } from '../base/ids.js';
import { copiesIn } from '../log/membership.js';
import type { ReplicaState } from './state.js';

/** Whether enough members hold an executed record durably. An executed forced update is committed. */
export function isShared(state: ReplicaState, origin: Origin, seq: number): boolean {
  const { membership, peers, durable, log, backlog, self } = state;
  if (isReservedOrigin(origin) || membership.dropped.has(origin)) return true;
  // Without gossip, records stay at one replica on purpose (rule A16).
  if (state.gossip === 'off') return true;
  const isInBacklog = backlog.after.get(origin) < seq && seq <= backlog.upTo.get(origin);
  if (seq <= log.collected.get(origin) && !isInBacklog) return true;
  let holders = 0;
  for (const { name, id } of membership.configuration.members) {
    const peer = peers.get(name);
    const held = name === self.name ? durable : peer?.memberId === id ? peer.timestamp : undefined;
    if (seq <= (held?.get(origin) ?? 0)) holders++;
  }
  return holders >= copiesIn(membership.configuration);
}
