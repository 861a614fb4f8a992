/** Sends an update to replicas. Causal and forced updates use the same request. */

import { traceRequest } from '../base/followed-requests.js';
import type { Name } from '../base/ids.js';
import { mayForward } from './bursts.js';
import type { PendingForced, PendingUpdate, Replica } from './state.js';
import { isOver, type Turn } from './turn.js';

/** Share of the time left that a replica may use, so that its answer still reaches the client. */
const REPLICA_SHARE = 0.9;

export const replicaTimeoutMs = (deadlineMs: number, nowMs: number): number =>
  Math.max(1, Math.floor((deadlineMs - nowMs) * REPLICA_SHARE));

/** Sends an update to these replicas, unless it returns to its client first. `detail` is for the event log. */
export function sendUpdate(
  turn: Turn,
  pending: PendingUpdate | PendingForced,
  asked: readonly Replica[],
  detail?: string,
): void {
  if (asked.length === 0 || isOver(turn, pending)) return;
  if (!mayForward(turn, pending, asked)) return;
  const { request } = pending;
  const names: Name[] = asked.map(({ name }) => name);
  const message = {
    kind: 'update',
    requestId: pending.requestIds[0] as number,
    session: request.session,
    n: request.n,
    answered: request.answered,
    stamp: request.stamp,
    prev: request.prev,
    operation: request.operation,
    args: request.args,
    user: request.user,
    timeoutMs: replicaTimeoutMs(pending.deadlineMs, turn.nowMs),
    // A forced update has no holders, because the primary distributes its body.
    holders: pending.kind === 'update' ? names : [],
    ...(request.alternative === undefined ? {} : { alternative: request.alternative }),
    ...(request.repeats === undefined ? {} : { repeats: request.repeats }),
    ...(request.follows === undefined ? {} : { follows: request.follows }),
  } as const;
  pending.wasSent = true;
  for (const replica of asked) {
    if (replica.link === null) continue;
    pending.tried.add(replica.name);
    // The replica is asked again after reconnecting, so its earlier refusal does not count.
    pending.declined.delete(replica.name);
    pending.outstanding.set(replica.name, { link: replica.link, atMs: turn.nowMs });
    turn.effects.push({ kind: 'send', link: replica.link, message });
  }
  traceRequest(turn, request, () => ({
    event: `update ${request.operation}`,
    id: `${request.session}:${request.n}`,
    to: names.join(' '),
    before: request.prev,
    ...(detail === undefined ? {} : { detail }),
  }));
}
