/**
 * Advances the order layer after each step, whatever the event was. Announces what has become durable, and does
 * what has become possible.
 */

import { trace } from '../../base/followed-requests.js';
import { isLater, isSameBallot } from '../../timestamp/ballot.js';
import { isBranch } from '../gossip/branches/roles.js';
import { answerPrimary, appendEarly } from './backup.js';
import { askForVotes, keepPromise } from './election.js';
import { become } from './follow.js';
import { advanceHandover } from './handover.js';
import { readyAll } from './pending.js';
import { commitWhatQuorumHolds, prepareAll } from './prepare.js';
import { advancePending } from './requests.js';
import type { OrderState, OrderTurn } from './state.js';
import { writeLog } from './write-log.js';
import { isTrialDue } from './trials.js';

/** Whether entries or unordered requests wait for causal records. */
export const orderAwaitsRecords = ({ forced }: OrderState): boolean =>
  forced.early.size > 0 || forced.ready.size > 0;

export function advanceOrder(turn: OrderTurn): void {
  const { state } = turn;
  const { forced } = state;
  regainVote(turn);
  appendEarly(turn);
  askForVotes(turn);
  keepPromise(turn);
  serve(turn);
  advanceHandover(turn);
  if (forced.role === 'primary') {
    commitWhatQuorumHolds(turn);
    prepareAll(turn);
  } else answerPrimary(turn);
  if (forced.hasReachedDisk && isBranch(state)) readyAll(turn);
  advancePending(turn);
  if (isTrialDue(state) || forced.atHome.size > 0) turn.effects.push({ kind: 'try' });
  forced.hasReachedDisk = false;
}

/** Makes this member primary, once the start of its view is durable. */
function serve(turn: OrderTurn): void {
  const { state } = turn;
  const { forced } = state;
  const { durable, log } = forced;
  if (forced.role !== 'starting' || !isSameBallot(durable.lnv, log.view)) return;
  become(turn, 'primary');
  forced.primary = state.self.name;
  forced.primaryView = log.view;
  forced.backOffMs = 0;
  trace(turn, () => ({ event: 'is primary', detail: `view ${log.view.n}` }));
  readyAll(turn);
}

/**
 * Restores the vote of a member that lost all or part of its log, and so forgot promises and acknowledgements. Two
 * conditions must hold:
 * - All other members know of this start, so messages from the earlier start do not count.
 * - This log has caught up with each of their logs as of then. The furthest of those logs has every committed
 *   entry.
 */
function regainVote(turn: OrderTurn): void {
  const { state } = turn;
  const { forced } = state;
  const { log, durable } = forced;
  if (log.mayVote) return;
  let { view } = log;
  for (const { name } of state.membership.configuration.members) {
    if (name === state.self.name) continue;
    const firstStanding = state.membersAndLearners.get(name)?.firstStanding ?? null;
    if (firstStanding === null || durable.compareTo(firstStanding) < 0) return;
    if (isLater(firstStanding.view, view)) view = firstStanding.view;
  }
  writeLog(turn, { view, mayVote: true });
  trace(turn, () => ({ event: 'may vote', detail: `log of ${log.op} entries` }));
}
