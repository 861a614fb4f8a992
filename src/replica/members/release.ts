/**
 * Aborts an incomplete recovery, so that the replicas paused for its plan resume (rule F1). A peer may be
 * disconnected at that time, so the replica repeats the abort to each peer that connects.
 */

import type { ErrorCode } from '../../base/errors.js';
import { compareNames, type Name } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Recover } from '../../wire/messages/membership.js';
import type { LinkId } from '../interface/events.js';
import { isMemberIn } from '../gossip/membership/label.js';
import { send } from '../gossip/turn.js';
import { writeLog } from '../order/write-log.js';
import type { MembersState, MembersTurn, Recovery } from './state.js';

/** Sets or clears the recovery that this replica leads. During a recovery it adopts the best log that it receives. */
export function setRecovery({ recoveries, forced }: MembersState, next: Recovery | null): void {
  recoveries.recovery = next;
  forced.wantsBestLog = next !== null;
}

/** Aborts a plan here and at all peers. Peers that are not paused for the plan ignore the message. */
export function release(turn: MembersTurn, plan: string, why: string): void {
  const { state } = turn;
  const { recoveries, forced, peerByLink } = state;
  if (!recoveries.givenUp.includes(plan)) recoveries.givenUp.push(plan);
  if (recoveries.givenUp.length > LIMITS.plansGivenUp) recoveries.givenUp.shift();
  const { recovery } = recoveries;
  if (recovery?.plan === plan) {
    const { link, requestId } = recovery;
    setRecovery(state, null);
    send(turn, link, { kind: 'declined', requestId, code: 'UNAVAILABLE', message: why });
  }
  if (recoveries.owesHalted?.plan === plan) recoveries.owesHalted = null;
  if (forced.log.halted === plan) writeLog(turn, { halted: '' });
  for (const link of peerByLink.keys()) send(turn, link, { kind: 'recover-release', plan });
}

/** Handles a peer's abort of a plan. A replica paused for the plan may have paused other replicas too. */
export function onRelease(turn: MembersTurn, plan: string): void {
  if (turn.state.forced.log.halted !== plan) return;
  release(turn, plan, `the recovery ${plan} was ended meanwhile; nothing was changed`);
}

/** Reports the aborted plans to a connecting peer, which may have missed them. */
export function tellGivenUp(turn: MembersTurn, link: LinkId): void {
  for (const plan of turn.state.recoveries.givenUp) {
    send(turn, link, { kind: 'recover-release', plan });
  }
}

/** Aborts a recovery for an operator. Any replica that reaches the paused replicas can do so. */
export function abortRecovery(turn: MembersTurn, link: LinkId, { requestId, plan }: Recover): void {
  const { state } = turn;
  const { membership, self, recoveries, forced } = state;
  const decline = (code: ErrorCode, message: string): void =>
    send(turn, link, { kind: 'declined', requestId, code, message });
  if (isCompleted(state, plan)) {
    return decline('INVALID', `the recovery ${plan} is completed and cannot be aborted`);
  }
  const isKnown = forced.log.halted === plan || recoveries.givenUp.includes(plan);
  const still = countForNothing(state);
  if (!isKnown && still.length === 0) {
    return decline('INVALID', `no replica that ${self.name} reaches is paused for ${plan}`);
  }
  release(turn, plan, `the recovery ${plan} was ended by --abort; nothing was changed`);
  const { epoch } = membership.configuration;
  const message = isKnown
    ? `${self.name} and the replicas it reaches are no longer paused for ${plan}`
    : `${self.name} is not paused for ${plan}; ${still.join(', ')} may be, and will resume`;
  send(turn, link, { kind: 'members-changed', requestId, epoch, message });
}

/** Whether this plan created the current generation. */
export const isCompleted = ({ membership }: MembersState, plan: string): boolean =>
  membership.generation > 0 && membership.plan === plan;

/** Returns the connected members that report no epoch. They include the paused members. */
const countForNothing = (state: MembersState): Name[] =>
  [...state.peers.values()]
    .filter(({ link, epoch }) => link !== null && epoch === 0)
    .map(({ name }) => name)
    .filter((name) => isMemberIn(state, state.membership.configuration, name))
    .toSorted(compareNames);
