/**
 * Decides which records of frozen and closed origins to accept (rules D2, D4). A frozen origin's records must come
 * from a member that has frozen it too, so that the reports name every record that can still spread. A closed
 * origin's records are accepted up to its final count.
 */

import type { Origin } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import { orderedIn } from '../../../log/forced-log.js';
import type { Membership } from '../../../log/membership.js';
import type { LogRecord } from '../../../log/record.js';
import { type MissingRange, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { isMemberIn } from './label.js';
import { assignRoles } from '../branches/roles.js';
import type { GossipState, Peer } from '../state.js';

/** Adopts a new membership. Stops accepting, awaiting and naming the records that it closes. */
export function followMembership(state: GossipState, next: Membership): void {
  const before = state.membership;
  state.membership = next;
  assignRoles(state);
  if (next.configuration !== before.configuration) dropFrozen(state);
  dropVoid(state);
  for (const [origin, final] of next.dropped) {
    if (before.dropped.has(origin)) continue;
    for (const entries of [state.received, state.durable, state.value])
      entries.close(origin, final);
    state.log.forget(origin);
    state.fetches.delete(origin);
  }
  if (next.dropped.size === before.dropped.size) return;
  // Reports are merged, so a long connection would collect every origin.
  for (const peer of state.peers.values()) {
    const ordered = orderedIn(peer.timestamp);
    peer.timestamp = VectorTimestamp.of(
      [...peer.timestamp].filter(
        ([each]) => !next.dropped.has(each) || next.mayLack(each, ordered),
      ),
    );
  }
}

/** Whether a record from this peer may be stored, given the peer's current epoch. */
export function mayStore(state: GossipState, from: Peer, origin: Origin, seq: number) {
  const { membership, peers } = state;
  const final = membership.finalOf(origin);
  if (final !== null && seq > final) return false;
  // A member that holds more than a seal never confirms it. No such proof exists for other replicas (rule D11).
  const isAboveSeal = seq > (membership.seals.of(origin)?.final ?? seq);
  if (isAboveSeal && !isMemberIn(state, membership.configuration, from.name)) return false;
  const { epoch } = membership.configuration;
  if (!membership.awaitsFinal(origin) || from.epoch >= epoch) return true;
  // A retired replica may be the only source of a record that members hold in their snapshots.
  return (
    final !== null &&
    [...peers.values()].some((peer) => peer.epoch >= epoch && peer.timestamp.get(origin) >= seq)
  );
}

/**
 * Returns how many records of an origin must execute before a record. Its creator may have dropped an origin that is
 * closing here, so its `prev` may omit that origin, and only the log shows their order (rule D9).
 */
export function omittedPast(
  { membership, log, self }: GossipState,
  record: LogRecord,
  origin: Origin,
): number {
  // This replica has executed the whole past of its own new records.
  if (record.origin === self.origin) return 0;
  const isClosing =
    membership.finalOf(origin) !== null ||
    membership.isFrozen(origin) ||
    membership.seals.of(origin) !== undefined;
  return isClosing ? log.countBefore(origin, log.positionOf(record.origin, record.seq)) : 0;
}

/**
 * Drops out-of-order records of frozen origins, since their sender may not have frozen them. They will arrive
 * again.
 */
function dropFrozen({ membership, early, missingBodies }: GossipState): void {
  for (const origin of early.origins()) {
    if (!membership.awaitsFinal(origin)) continue;
    early.drop(origin, 1);
    missingBodies.delete(origin);
  }
}

/** Stops waiting for the void records of closed origins. Records above a seal have to arrive again. */
function dropVoid({ membership, early, missingBodies, fetches }: GossipState): void {
  for (const origin of early.origins()) {
    const final = membership.finalOf(origin) ?? membership.seals.of(origin)?.final;
    if (final === undefined) continue;
    early.drop(origin, final + 1);
    if ((missingBodies.get(origin)?.seq ?? 0) > final) missingBodies.delete(origin);
  }
  for (const [origin, fetch] of fetches) {
    fetch.to = Math.min(fetch.to, membership.finalOf(origin) ?? fetch.to);
  }
}

/** Explains why this start must not add its origin to the timestamps, or returns null (rule D11). */
export function whyOriginsAreFull(state: GossipState): string | null {
  const { received, self, membersAndLearners } = state;
  if (received.get(self.origin) > 0 || received.value().size < LIMITS.openOrigins) return null;
  const away = [...membersAndLearners.values()]
    .filter(({ link }) => link === null)
    .map(({ name }) => name);
  const remedy = away.length === 0 ? 'try again in 10 s' : `reconnect or retire ${away.join(', ')}`;
  return `${self.name} accepts no updates until all members have confirmed ${received.value().size} earlier starts; ${remedy}`;
}

/** Caps each range at its origin's final count. */
export function withoutVoid(
  { membership }: GossipState,
  ranges: readonly MissingRange[],
): readonly MissingRange[] {
  return ranges.flatMap((range) => {
    const final = membership.finalOf(range.origin);
    if (final === null || range.to <= final) return [range];
    return range.from <= final ? [{ ...range, to: final }] : [];
  });
}
