/**
 * Reports what a member's log holds after it has frozen the closing origins (rules C4, D3). The new label is
 * durable first, so nothing is acknowledged under the old label afterwards.
 */

import { trace } from '../../base/followed-requests.js';
import type { MemberId, Name } from '../../base/ids.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Frozen } from '../../wire/messages/membership.js';
import { memberOf } from '../gossip/membership/label.js';
import { send, wakeBy } from '../gossip/turn.js';
import { primaryHeard } from '../order/follow.js';
import { HEARTBEAT_MS } from '../order/timing.js';
import type { MemberPeer, MembersState, MembersTurn } from './state.js';

/** Reports to the primary repeatedly, until the configuration is activated. */
export function report(turn: MembersTurn): void {
  const { state, nowMs } = turn;
  const { activation, membership, self } = state;
  const held = reportOf(state);
  if (held === null) return;
  const primary = primaryHeard(turn);
  if (primary === self.name) return void activation.reports.set(self.memberId, held);
  const link = primary === null ? null : (state.peers.get(primary)?.link ?? null);
  if (link === null) return;
  const dueMs = activation.reportedAtMs + HEARTBEAT_MS;
  if (nowMs < dueMs) return wakeBy(turn, dueMs);
  activation.reportedAtMs = nowMs;
  const { epoch } = membership.configuration;
  trace(turn, () => ({
    event: 'reports its log',
    to: primary ?? '?',
    after: held,
    detail: `epoch ${epoch}`,
  }));
  send(turn, link, { kind: 'frozen', epoch, replicaTimestamp: held });
}

/** The report that this member may make now, or null. */
function reportOf(state: MembersState): VectorTimestamp | null {
  const { label, membership, self, received, durable } = state;
  const { previous, configuration } = membership;
  if (previous === null || !label.isStartGranted || label.epoch !== configuration.epoch)
    return null;
  if (!reportsFor(state, self.name, self.memberId)) return null;
  // A record that is not on this disk yet would be held here and missing in the report.
  for (const [origin, count] of received.value().entries()) {
    if (membership.awaitsFinal(origin) && count > durable.get(origin)) return null;
  }
  return durable.value();
}

export function onFrozen(
  { state }: MembersTurn,
  peer: MemberPeer,
  { epoch, replicaTimestamp }: Frozen,
): void {
  const { activation, membership } = state;
  const { previous, configuration } = membership;
  if (previous === null || epoch !== configuration.epoch || peer.memberId === null) return;
  if (!reportsFor(state, peer.name, peer.memberId)) return;
  activation.reports.set(peer.memberId, replicaTimestamp);
}

/** The members of the previous configuration report, and so does a branch that leaves. */
function reportsFor({ membership }: MembersState, name: Name, id: MemberId): boolean {
  const { previous, configuration } = membership;
  if (previous === null) return false;
  if (memberOf(previous, name, id) !== undefined) return true;
  return previous.branches?.includes(id) === true && configuration.leaving.includes(id);
}
