/**
 * Transfers leadership from an unfit primary (rule H, Handing over; Ongaro 2014, section 3.10). The primary stops ordering until
 * a member has its whole log. It asks that member to stand for election, and steps down by voting for it. Members
 * vote although they hear a primary. All other conditions for a vote still apply, so safety is unaffected. If the
 * handover times out, the primary resumes.
 */

import { trace } from '../../base/followed-requests.js';
import type { Name } from '../../base/ids.js';
import { isSameBallot } from '../../timestamp/ballot.js';
import type { Handover } from '../../wire/messages/membership.js';
import type { StatusValue } from '../../wire/messages.js';
import { isMemberIn } from '../gossip/membership/label.js';
import { send, wakeBy } from '../gossip/turn.js';
import { stand } from './election.js';
import { readyAll } from './pending.js';
import type { OrderPeer, OrderTurn } from './state.js';
import {
  HANDOVER_LIMIT_MS,
  HANDOVER_PAUSE_MS,
  OVERLOADED_PATIENCE_MS,
  RECENT_MS,
} from './timing.js';

/**
 * Starts a handover if a successor exists, at most once in 10 s. Returns whether a handover is under way. It has
 * ended, with any outcome, when `state.forced.handover` is null again.
 */
export const handOver = (turn: OrderTurn, why: string, among?: readonly Name[]): boolean =>
  begin(turn, why, ['ACTIVE', 'OVERLOADED'], among);

/** Hands over if this primary is OFFLINE, or has been OVERLOADED for some time. */
export function handOverWhenUnfit(turn: OrderTurn): void {
  const { state, nowMs } = turn;
  const { value } = state.status;
  if (value === 'OFFLINE') handOver(turn, 'it is OFFLINE');
  else if (value === 'OVERLOADED' && nowMs - state.statusSinceMs >= OVERLOADED_PATIENCE_MS) {
    begin(turn, 'it is OVERLOADED', ['ACTIVE']);
  }
}

function begin(
  turn: OrderTurn,
  why: string,
  statuses: readonly StatusValue[],
  among?: readonly Name[],
): boolean {
  const { state, nowMs } = turn;
  const { forced } = state;
  if (forced.role !== 'primary') return false;
  if (forced.handover !== null) return true;
  if (nowMs - forced.handedOverAtMs < HANDOVER_PAUSE_MS) return false;
  if (successors(turn, statuses, among).length === 0) return false;
  const endsAtMs = nowMs + HANDOVER_LIMIT_MS;
  forced.handedOverAtMs = nowMs;
  forced.handover = { statuses, among, endsAtMs, to: null };
  trace(turn, () => ({ event: 'wants another primary', detail: why }));
  wakeBy(turn, endsAtMs);
  return true;
}

/** Checks after each step whether a successor has caught up or the handover has timed out. */
export function advanceHandover(turn: OrderTurn): void {
  const { state, nowMs } = turn;
  const { forced } = state;
  const { handover, log, durable } = forced;
  if (handover === null) return;
  if (forced.role !== 'primary') {
    forced.handover = null;
    return;
  }
  if (nowMs >= handover.endsAtMs) {
    forced.handover = null;
    trace(turn, () => ({
      event: 'goes on as primary',
      detail: 'no other replica took over in time',
    }));
    return readyAll(turn);
  }
  if (handover.to !== null || durable.op < log.op) return;
  const peer = successors(turn, handover.statuses, handover.among).find(
    ({ match }) => match === log.op,
  );
  if (peer === undefined || peer.link === null) return;
  handover.to = peer.name;
  trace(turn, () => ({ event: 'hands over', to: peer.name, detail: `view ${log.view.n}` }));
  send(turn, peer.link, { kind: 'handover', view: log.view });
}

/** Returns the members that can lead, in the order of `statuses`. */
function successors(
  turn: OrderTurn,
  statuses: readonly StatusValue[],
  among?: readonly Name[],
): OrderPeer[] {
  const { state } = turn;
  const isSound = (peer: OrderPeer): boolean =>
    isHeard(turn, peer) &&
    among?.includes(peer.name) !== false &&
    state.membership.electorates.every((each) => isMemberIn(state, each, peer.name));
  const sound = [...state.membersAndLearners.values()].filter(isSound);
  return statuses.flatMap((status) => sound.filter((peer) => peer.status === status));
}

const isHeard = ({ nowMs }: OrderTurn, { link, standing, answeredAtMs }: OrderPeer): boolean =>
  link !== null && standing?.mayVote === true && nowMs - answeredAtMs < RECENT_MS;

/** Stands for election at once, because this view's primary has asked for it. */
export function onHandover(turn: OrderTurn, peer: OrderPeer, { view }: Handover): void {
  const { forced, status } = turn.state;
  const { role, log } = forced;
  if (role !== 'backup' || status.value === 'OFFLINE' || !log.mayVote) return;
  if (view.owner !== peer.memberId || !isSameBallot(log.view, view) || !log.isNormal) return;
  stand(turn);
  forced.isSuccessor = true;
}
