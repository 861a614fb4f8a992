/**
 * The end of a recovery that was not completed (rule F1): whoever stands still for its plan goes on. A
 * connection may be down when that is said: it is kept, and said again to each peer that connects.
 */

import type { ErrorCode } from '../../base/errors.js';
import { compareNames, type Name } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { Recover } from '../../wire/membership-messages.js';
import type { LinkId } from '../events.js';
import { isMemberIn } from '../gossip/label.js';
import { send } from '../gossip/turn.js';
import { writeLog } from '../order/write-log.js';
import type { MembersState, MembersTurn, Recovery } from './state.js';

/** Begins or ends carrying a recovery out; meanwhile this replica takes the best log that it is given. */
export function setRecovery({ recoveries, forced }: MembersState, next: Recovery | null): void {
  recoveries.recovery = next;
  forced.wantsBestLog = next !== null;
}

/** Ends a plan here and at all peers: those that do not stand still for it take no notice. */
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

/** A peer says that a plan is over; whoever was stopped by it may have stopped others. */
export function onRelease(turn: MembersTurn, plan: string): void {
  if (turn.state.forced.log.halted !== plan) return;
  release(turn, plan, `the recovery ${plan} was ended meanwhile; nothing was changed`);
}

/** A connection begins: its peer may have been away when it was said. */
export function tellGivenUp(turn: MembersTurn, link: LinkId): void {
  for (const plan of turn.state.recoveries.givenUp) {
    send(turn, link, { kind: 'recover-release', plan });
  }
}

/** An operator ends a recovery: any replica that reaches who stands still for it will do. */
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

/** The plan by which this generation came about. */
export const isCompleted = ({ membership }: MembersState, plan: string): boolean =>
  membership.generation > 0 && membership.plan === plan;

/** Members that are connected and speak under no label: who stands still is among them. */
const countForNothing = (state: MembersState): Name[] =>
  [...state.peers.values()]
    .filter(({ link, epoch }) => link !== null && epoch === 0)
    .map(({ name }) => name)
    .filter((name) => isMemberIn(state, state.membership.configuration, name))
    .toSorted(compareNames);
