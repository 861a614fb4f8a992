/** Handles a causal update that waits too long: asks further replicas, splits its group, or ends it at its deadline. */

import {
  holders,
  isOnlyDeferred,
  leadOf,
  RECOUNT_PATIENCE_MS,
  uncounted,
  zonesWithCopy,
} from './copies.js';
import { mayDelayOthers } from './groups.js';
import { advanceUpdate, askMore, split, succeed } from './on-update.js';
import { detach, isExcepted } from './pending-update.js';
import { ASK_AGAIN_MS, forgiveDeclined } from '../routing.js';
import { sendUpdate } from './send-update.js';
import type { PendingUpdate } from '../state.js';
import { isInTransit } from '../transfers.js';
import { conclude, describeReach, fail, isOver, type Turn, updatesOf } from '../turn.js';
import { ZONES_WANTED } from '../zones.js';

/** The initial delay before a member that acknowledged in another epoch is asked again. */
const RECOUNT_MS = 50;

/** Handles a new epoch. Earlier acknowledgements count only once they are repeated. */
export function recount(turn: Turn, pending: PendingUpdate): void {
  pending.recountAtMs = turn.nowMs + RECOUNT_MS;
  pending.recountUntilMs = turn.nowMs + RECOUNT_PATIENCE_MS;
  advanceUpdate(turn, pending);
}

/** Handles an update's timers: asks more replicas, and asks again those whose acknowledgement did not count. */
export function tickUpdate(turn: Turn, pending: PendingUpdate): void {
  const { state, nowMs } = turn;
  if (nowMs >= pending.deadlineMs) expireDue(turn, pending);
  if (isOver(turn, pending)) return;
  if (nowMs >= pending.hedgeAtMs && isHeldUpByItsSize(turn, pending)) return split(turn, pending);
  forgiveDeclined(pending, nowMs);
  if (nowMs >= pending.recountAtMs) {
    const isHoped = nowMs < pending.recountUntilMs;
    pending.recountAtMs = nowMs + (isHoped ? RECOUNT_MS : ASK_AGAIN_MS);
    sendUpdate(
      turn,
      pending,
      uncounted(turn, pending),
      'the members changed, so its copies are counted again',
    );
  }
  if (nowMs >= pending.hedgeAtMs) {
    pending.hedgeAtMs = nowMs + state.hedgeAfterMs;
    if (!isInTransit(turn, pending)) askMore(turn, pending, 1);
  }
  advanceUpdate(turn, pending);
}

/** Whether some updates of a slow group would be answered sooner alone. */
function isHeldUpByItsSize(turn: Turn, pending: PendingUpdate): boolean {
  if (pending.calls.some((call, index) => !call.isOver && isExcepted(pending, index))) return true;
  const requests = updatesOf(pending).map(({ request }) => request);
  return mayDelayOthers(turn, requests, pending.outstanding.keys());
}

/** Ends the updates that have reached their deadlines. The other updates stay together, and are not sent again. */
function expireDue(turn: Turn, group: PendingUpdate): void {
  if (group.calls.length === 1) return expire(turn, group);
  for (const [index, { isOver: hasEnded, deadlineMs }] of group.calls.entries()) {
    if (!hasEnded && turn.nowMs >= deadlineMs) expire(turn, detach(turn, group, index));
  }
  const left = updatesOf(group);
  if (left.length === 0) conclude(turn, group);
  else group.deadlineMs = Math.min(...left.map(({ deadlineMs }) => deadlineMs));
}

/** Ends an update at its deadline. One durable copy is a success, unless the client demanded more. */
function expire(turn: Turn, pending: PendingUpdate): void {
  const { minCopies, durability, attempt } = leadOf(pending);
  const copies = isOnlyDeferred(pending) ? 0 : holders(turn, pending).length;
  const lacksZone = durability === 'two-zones' && zonesWithCopy(turn, pending).size < ZONES_WANTED;
  if (!lacksZone && copies >= Math.max(1, minCopies)) return succeed(turn, pending);
  const reach = describeReach(turn);
  const declined = [...pending.declined.values()];
  if (copies > 0) {
    // Replicas forget an id at different times. No retry gets a copy from a replica that has forgotten it.
    const expired = declined.find(({ code }) => code === 'EXPIRED');
    if (expired !== undefined) return fail(turn, pending, expired.code, expired.message);
    const held = lacksZone ? 'in 1 zone, 2' : `at ${copies} replica, ${minCopies}`;
    return fail(turn, pending, 'UNAVAILABLE', `durable ${held} were asked for; ${reach}`);
  }
  const told = declined.find(({ code }) => code !== 'UNAVAILABLE');
  if (told !== undefined) return fail(turn, pending, told.code, told.message, false);
  // Each replica that was sent the update has declined it, or its outcome is unknown.
  const neverSent = !pending.wasSent && !pending.unknown && attempt === 1;
  fail(turn, pending, 'UNAVAILABLE', `no replica accepted the update in time; ${reach}`, neverSent);
}
