/** Creates the request for a group of causal updates, and divides it if their outcomes differ (rule A22). */

import { RECOUNT_PATIENCE_MS } from './copies.js';
import { sendUpdate } from './send-update.js';
import type { CausalCall, PendingUpdate } from '../state.js';
import { newAsking, nextRequestId, stopAsking, type Turn } from '../turn.js';

export function openUpdate(turn: Turn, calls: readonly CausalCall[]): PendingUpdate {
  const pending: PendingUpdate = {
    kind: 'update',
    calls,
    acknowledged: new Map(),
    fastestMs: Number.POSITIVE_INFINITY,
    recountAtMs: 0,
    recountUntilMs: turn.nowMs + RECOUNT_PATIENCE_MS,
    wasSent: false,
    unknown: false,
    doubtful: false,
    ...newAsking(turn, Math.min(...calls.map(({ deadlineMs }) => deadlineMs))),
  };
  nextRequestId(turn, pending);
  return pending;
}

/** Whether some replica has left this update out of its acknowledgement. */
export function isExcepted({ acknowledged }: PendingUpdate, index: number): boolean {
  for (const { except } of acknowledged.values()) if (except?.includes(index) === true) return true;
  return false;
}

/** Ends a group's request, and sends each unanswered update again as its own request, when the caller iterates. */
export function* separate(turn: Turn, group: PendingUpdate): Generator<PendingUpdate> {
  stopAsking(turn, group);
  for (const [index, call] of group.calls.entries()) {
    if (call.isOver) continue;
    const pending = detach(turn, group, index);
    // Another update's dependencies may have caused a TIMEOUT.
    for (const [name, { code }] of pending.declined) {
      if (code === 'TIMEOUT') pending.declined.delete(name);
    }
    for (const name of [...pending.acknowledged.keys(), ...pending.declined.keys()])
      pending.tried.add(name);
    const unanswered = [...group.outstanding.keys(), ...group.acknowledged.keys()].filter(
      (name) => !pending.acknowledged.has(name),
    );
    const reachable = [...turn.state.replicaByLink.values()].filter(({ name }) =>
      unanswered.includes(name),
    );
    if (reachable.length < new Set(unanswered).size) pending.doubtful = true;
    sendUpdate(turn, pending, reachable, 'alone, because its group was split');
    yield pending;
  }
}

/** Makes a request of one update, with the answers that its group has so far. */
export function detach(turn: Turn, group: PendingUpdate, index: number): PendingUpdate {
  const pending = openUpdate(turn, group.calls.slice(index, index + 1));
  pending.wasSent = group.wasSent;
  pending.unknown = group.unknown;
  // A replica may still accept the group after it has rejected the update.
  pending.doubtful = group.doubtful || group.outstanding.size > 0;
  for (const [name, { except, ...message }] of group.acknowledged) {
    if (except?.includes(index) !== true) pending.acknowledged.set(name, message);
  }
  for (const [name, message] of group.declined) pending.declined.set(name, message);
  return pending;
}
