/**
 * When the requests under way are looked at again, if nothing happens to them before: a tick costs what those cost
 * that are due, however many there are.
 */

import { COLLECT_AGAIN_MS, contentAtMs, isStuck } from './on-query.js';
import { hasCandidate, silenceAtMs } from './routing.js';
import type { Pending, PendingQuery, PendingUpdate } from './state.js';
import { isOver, type Turn, wakeBy } from './turn.js';

/** While requests are under way ticks come at least so often: a late one tells of a pause of this process. */
const TICK_MS = 100;

/** Takes out the requests that are due, oldest first; they are put off again at the end of the step. */
export function takeDue(turn: Turn): Pending[] {
  const { state, nowMs } = turn;
  const due = state.agenda.takeDue(nowMs).flatMap((id) => state.pending.get(id) ?? []);
  wakeBy(turn, state.agenda.nextMs);
  state.touched.push(...due);
  return due;
}

/** At the end of a step: finds the next time for the requests to which something has happened. */
export function putOff(turn: Turn): void {
  const { agenda, touched, pending: all } = turn.state;
  for (let pending = touched.pop(); pending !== undefined; pending = touched.pop()) {
    const [id] = pending.requestIds;
    if (id === undefined || isOver(turn, pending)) continue;
    wakeBy(turn, agenda.put(id, Math.max(dueAtMs(turn, pending), turn.nowMs + 1)));
  }
  if (all.size > 0) wakeBy(turn, turn.nowMs + TICK_MS);
}

/** The first time at which a look may find something new. */
function dueAtMs(turn: Turn, pending: Pending): number {
  const { state, nowMs } = turn;
  const { deadlineMs, hedgeAtMs, askAgainAtMs, declined, outstanding } = pending;
  return Math.min(
    deadlineMs,
    hasCandidate(state, pending) ? hedgeAtMs : Number.POSITIVE_INFINITY,
    declined.size > 0 ? askAgainAtMs : Number.POSITIVE_INFINITY,
    silenceAtMs(state, outstanding.keys(), nowMs),
    pending.kind === 'update' ? recountDueMs(turn, pending) : Number.POSITIVE_INFINITY,
    pending.kind === 'query' ? collectionDueMs(turn, pending) : Number.POSITIVE_INFINITY,
  );
}

/** Whoever acknowledged under another epoch is asked again, and hoped for until some time. */
function recountDueMs({ state, nowMs }: Turn, pending: PendingUpdate): number {
  const { acknowledged, recountAtMs, recountUntilMs } = pending;
  const epoch = state.known?.configuration.epoch;
  for (const message of acknowledged.values()) {
    if (message.epoch === epoch) continue;
    return nowMs < recountUntilMs ? Math.min(recountAtMs, recountUntilMs) : recountAtMs;
  }
  return Number.POSITIVE_INFINITY;
}

/** `auto` is content with less after a while; a collection begins anew when a member of it has fallen silent. */
function collectionDueMs(turn: Turn, pending: PendingQuery): number {
  const { level, roundStartedAtMs, answers } = pending;
  const contentMs =
    level !== 'fresh' && answers.size > 0 ? contentAtMs(pending) : Number.POSITIVE_INFINITY;
  if (level === 'causal') return contentMs;
  const againMs = roundStartedAtMs + COLLECT_AGAIN_MS;
  const stuckMs = isStuck(turn, pending)
    ? againMs
    : silenceAtMs(turn.state, turn.state.replicas.keys(), turn.nowMs);
  return Math.min(contentMs, Math.max(againMs, stuckMs));
}
