/** Collects the updates that only this replica has when its identity ends (rule D7). */

import { memberOf } from '../../../base/ids.js';
import type { Final } from '../../../log/membership.js';
import type { UpdateBody } from '../../../log/record.js';
import type { ReplicaEffect } from '../../../replica/effects.js';
import type { ReplicaState } from '../../../replica/state.js';
import type { IdentityEnd } from '../components.js';

/** Describes the end of an identity, and what the next identity inherits. */
export function identityEnd(
  state: ReplicaState,
  { reason, message, finals }: Extract<ReplicaEffect, { kind: 'end' }>,
): IdentityEnd {
  const others = [...state.peers.values()].map(({ name, address }) => ({ name, address }));
  const bodies = unsharedUpdates(state, finals);
  return { reason, message, bodies, lost: lostForcedUpdates(state, finals), others };
}

/** Returns this replica's updates beyond the end offsets, in log order. An unlisted origin has offset 0. */
export function unsharedUpdates(
  { log, self }: Pick<ReplicaState, 'log' | 'self'>,
  finals: readonly Final[],
): UpdateBody[] {
  const counts = new Map(finals.map(({ origin, final }) => [origin, final]));
  const bodies: UpdateBody[] = [];
  for (let position = log.base; position < log.length; position++) {
    const { origin, seq, body } = log.at(position);
    const isOwn = memberOf(origin) === self.memberId;
    if (isOwn && seq > (counts.get(origin) ?? 0)) bodies.push(body);
  }
  return bodies;
}

/** Returns the forced updates that were committed here, but that the next generation does not have. */
function lostForcedUpdates(
  { forced, membership }: Pick<ReplicaState, 'forced' | 'membership'>,
  finals: readonly Final[],
): UpdateBody[] {
  const final = finals.find(({ origin }) => origin === membership.order)?.final;
  if (final === undefined) return [];
  const { log } = forced;
  return log
    .slice(Math.max(final, log.base) + 1, log.commit)
    .flatMap((entry) => (entry.kind === 'update' ? [entry.body] : []));
}
