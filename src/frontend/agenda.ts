/** Schedules the next check of each open request. A tick costs time only for the requests that are due. */

import { contentAtMs, isStuck, QUORUM_READ_AGAIN_MS } from './queries/quorum-read.js';
import { hasCandidate, silenceAtMs } from './routing.js';
import type { Pending, PendingQuery, PendingUpdate } from './state.js';
import { isOver, type Turn, wakeBy } from './turn.js';

/** The longest interval between ticks while requests are open. A late tick reveals a pause of this process. */
const TICK_MS = 100;

/** Removes and returns the due requests, oldest first. They are rescheduled at the end of the step. */
export function takeDue(turn: Turn): Pending[] {
  const { state, nowMs } = turn;
  const due = state.agenda.takeDue(nowMs).flatMap((id) => state.pending.get(id) ?? []);
  wakeBy(turn, state.agenda.nextMs);
  state.touched.push(...due);
  return due;
}

/** Reschedules the requests that this step has touched. */
export function putOff(turn: Turn): void {
  const { agenda, touched, pending: all } = turn.state;
  for (let pending = touched.pop(); pending !== undefined; pending = touched.pop()) {
    const [id] = pending.requestIds;
    if (id === undefined || isOver(turn, pending)) continue;
    wakeBy(turn, agenda.put(id, Math.max(dueAtMs(turn, pending), turn.nowMs + 1)));
  }
  if (all.size > 0) wakeBy(turn, turn.nowMs + TICK_MS);
}

/** Returns the earliest time at which a check may find something to do. */
function dueAtMs(turn: Turn, pending: Pending): number {
  const { state, nowMs } = turn;
  const { deadlineMs, hedgeAtMs, askAgainAtMs, declined, outstanding } = pending;
  return Math.min(
    deadlineMs,
    mayHedge(turn, pending) ? hedgeAtMs : Number.POSITIVE_INFINITY,
    declined.size > 0 ? askAgainAtMs : Number.POSITIVE_INFINITY,
    silenceAtMs(state, outstanding.keys(), nowMs),
    pending.kind === 'update' ? recountDueMs(turn, pending) : Number.POSITIVE_INFINITY,
    pending.kind === 'query' ? quorumReadDueMs(turn, pending) : Number.POSITIVE_INFINITY,
  );
}

/** Even if no further replica can be asked, a slow group of updates may split, and a standby may take over a query. The caller of a long query gets its notices. */
const mayHedge = ({ state }: Turn, pending: Pending): boolean =>
  hasCandidate(state, pending) ||
  (pending.kind === 'update' && pending.calls.length > 1) ||
  (pending.kind === 'query' && (pending.standbys.size > 0 || pending.long !== null));

/** Returns when to ask again, or stop waiting for, members that acknowledged in another epoch. */
function recountDueMs({ state, nowMs }: Turn, pending: PendingUpdate): number {
  const { acknowledged, recountAtMs, recountUntilMs } = pending;
  const epoch = state.known?.configuration.epoch;
  for (const message of acknowledged.values()) {
    if (message.epoch === epoch) continue;
    return nowMs < recountUntilMs ? Math.min(recountAtMs, recountUntilMs) : recountAtMs;
  }
  return Number.POSITIVE_INFINITY;
}

/** Returns when `auto` falls back to a causal answer, or a quorum read restarts because a member is silent. */
function quorumReadDueMs(turn: Turn, pending: PendingQuery): number {
  const { level, round, roundStartedAtMs, answers } = pending;
  const mayFallBack = level !== 'fresh' && (answers.size > 0 || round === 2);
  const contentMs = mayFallBack ? contentAtMs(pending) : Number.POSITIVE_INFINITY;
  if (level === 'causal') return contentMs;
  const againMs = roundStartedAtMs + QUORUM_READ_AGAIN_MS;
  const stuckMs = isStuck(turn, pending)
    ? againMs
    : silenceAtMs(turn.state, turn.state.replicas.keys(), turn.nowMs);
  return Math.min(contentMs, Math.max(againMs, stuckMs));
}
