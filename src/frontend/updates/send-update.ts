/** Sends updates to replicas. Causal and forced updates use the same request. */

import { traceRequest } from '../../base/followed-requests.js';
import type { Name } from '../../base/ids.js';
import { numberOf } from '../../log/record.js';
import { TimestampBuilder } from '../../timestamp/vector-timestamp.js';
import { fieldsOf } from '../../log/update-form.js';
import type { OfferedUpdate } from '../../wire/log-fields.js';
import { isAtBranch } from '../branch.js';
import { primaryOf } from '../primary.js';
import { mayForward } from './bursts.js';
import { leadOf } from './copies.js';
import {
  type CausalCall,
  type CheckedUpdate,
  formOf,
  type PendingForced,
  type PendingUpdate,
  type Replica,
} from '../state.js';
import { closeCall, conclude, isOver, type Turn } from '../turn.js';

/** Share of the time left that a replica may use, so that its answer still reaches the client. */
const REPLICA_SHARE = 0.9;

export const replicaTimeoutMs = (deadlineMs: number, nowMs: number): number =>
  Math.max(1, Math.floor((deadlineMs - nowMs) * REPLICA_SHARE));

/** Sends a request's updates to these replicas, except those that return to their clients. `detail` is for the event log. */
export function sendUpdate(
  turn: Turn,
  pending: PendingUpdate | PendingForced,
  asked: readonly Replica[],
  detail?: string,
): void {
  if (asked.length === 0 || isOver(turn, pending)) return;
  if (!keepsAnyUpdate(turn, pending)) return conclude(turn, pending);
  const names: Name[] = asked.map(({ name }) => name);
  const calls = pending.kind === 'forced' ? [pending] : pending.calls;
  const requests = calls.map((call) => call.request);
  const [request, ...more] = requests as [CheckedUpdate, ...CheckedUpdate[]];
  const { prev, alternative } = more.length === 0 ? request : mergedDependencies(requests);
  const message = {
    kind: 'update',
    requestId: pending.requestIds[0] as number,
    session: request.session,
    n: request.n,
    answered: request.answered,
    stamp: request.stamp,
    prev,
    operation: request.operation,
    args: request.args,
    user: request.user,
    timeoutMs: replicaTimeoutMs(Math.max(...calls.map((call) => call.deadlineMs)), turn.nowMs),
    // A forced update has no holders, because the primary distributes its body.
    holders: pending.kind === 'update' ? names : [],
    ...fieldsOf(formOf(request), 'update'),
    ...(alternative === undefined ? {} : { alternative }),
    ...(request.repeats === undefined ? {} : { repeats: request.repeats }),
    ...(request.follows === undefined ? {} : { follows: request.follows }),
    ...(more.length > 0
      ? { more: more.map(offerOf) }
      : request.isStored === true
        ? { isStored: true }
        : {}),
    ...(asked.length > 1 && !pending.wasSent && isPair(turn, pending, asked)
      ? { isPaired: true }
      : {}),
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
  for (const each of requests) {
    traceRequest(turn, each, () => ({
      event: `update ${each.operation}`,
      id: numberOf(each),
      to: names.join(' '),
      before: each.prev,
      ...(detail === undefined ? {} : { detail }),
    }));
  }
}

function offerOf(request: CheckedUpdate): OfferedUpdate {
  const { session, n, stamp, operation, args, user, follows } = request;
  const { made } = fieldsOf(formOf(request), 'update');
  return { session, n, stamp, operation, args, user, follows, made };
}

/** Whether the front end awaits both copies of a causal update (rule A48), or gives the primary its own copy (rule B15). */
function isPair(
  { state, nowMs }: Turn,
  pending: PendingUpdate | PendingForced,
  asked: readonly Replica[],
): boolean {
  if (isAtBranch(state)) return false;
  if (pending.kind === 'forced') return asked[0] === primaryOf(state, nowMs);
  return leadOf(pending).durability !== 'one-copy';
}

/** Returns to their clients the updates that may not be forwarded. False if no update is left. */
function keepsAnyUpdate(turn: Turn, pending: PendingUpdate | PendingForced): boolean {
  if (pending.kind === 'forced') return pending.wasSent || mayForward(turn, pending);
  for (const call of pending.calls) judge(turn, call);
  if (!pending.wasSent) pending.calls = pending.calls.filter((call) => !call.isOver);
  return pending.calls.some((call) => !call.isOver);
}

/** Checks a causal update's stamp and turn once, and ends the update if it returns to its client. */
export function judge(turn: Turn, call: CausalCall): void {
  if (call.isJudged || call.isOver) return;
  call.isJudged = true;
  if (!mayForward(turn, call)) closeCall(turn, call);
}

/** Merges each form by itself, so that each stays complete at one replica of the pair (rule A7). */
function mergedDependencies(
  requests: readonly CheckedUpdate[],
): Pick<CheckedUpdate, 'prev' | 'alternative'> {
  const first = new TimestampBuilder();
  const second = new TimestampBuilder();
  for (const { prev, alternative = prev } of requests) {
    first.mergeIn(prev);
    second.mergeIn(alternative);
  }
  const [prev, alternative] = [first.value(), second.value()];
  return prev.equals(alternative) ? { prev } : { prev, alternative };
}
