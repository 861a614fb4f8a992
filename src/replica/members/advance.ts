/**
 * Advances the members layer after each step, whatever the event was. Announces what has become durable, and
 * continues any change in progress.
 */

import { isBranch } from '../gossip/branches/roles.js';
import { RECENT_MS } from '../order/timing.js';
import { updateCounted } from '../gossip/membership/counted.js';
import { fetchMissing } from '../gossip/fetch.js';
import { activateWhenReported, dropWhenHeld } from './activate.js';
import { advanceCredentials } from './credentials.js';
import { grantStarts, notePromises, updateFence } from './fence.js';
import {
  beginAnewWhenBehind,
  endIfIrreparable,
  endWhereVoid,
  haltWhenOutdated,
  leave,
} from './ending.js';
import { answerOperators } from './operators.js';
import { missingOfCut, propose } from './propose.js';
import { advanceRecovery, recoverPair } from './recover.js';
import { report } from './report.js';
import { advanceSeals } from './seal.js';
import type { MembersState, MembersTurn } from './state.js';
import { dismissRetired, tellNowAndThen, tellWhenChanged } from './tell.js';

/** Whether a change, a recovery or this replica's removal waits for records, here or at a peer. */
export const membersAwaitRecords = ({ membership, forced, self }: MembersState): boolean =>
  !membership.isActivated || forced.log.halted !== '' || membership.isRetired(self.memberId);

/**
 * Updates the label after a granted start or a newly durable configuration. Notifies front ends before answering
 * under the new label.
 */
export function raiseLabel(turn: MembersTurn): void {
  const { state } = turn;
  endIfIrreparable(turn);
  updateFence(turn);
  updateLabel(state);
  updateCounted(turn);
  grantStarts(turn);
  tellWhenChanged(turn);
}

/** Continues the change in progress, or starts the next change. */
export function advanceMembers(turn: MembersTurn): void {
  advanceCredentials(turn);
  report(turn);
  activateWhenReported(turn);
  propose(turn);
  advanceRecovery(turn);
  answerOperators(turn);
  leave(turn);
}

/** Runs background checks with each heartbeat. */
export function tendMembership(turn: MembersTurn): void {
  const { state } = turn;
  state.proposals.isDue = true;
  haltWhenOutdated(turn);
  // A branch that has restarted while it stood in has executed the settlement before.
  if (isBranch(state)) endWhereVoid(turn);
  tellNowAndThen(turn);
  dismissRetired(turn);
  notePromises(turn);
  dropWhenHeld(turn);
  advanceSeals(turn);
  const { proposals, durable, forced } = state;
  proposals.lookedBefore = proposals.looked;
  proposals.looked = { held: durable.value(), commit: forced.durable.commit };
  beginAnewWhenBehind(turn);
  recoverPair(turn);
  fetchCutToResubmit(turn);
}

/** Fetches the cut, for which a successor's updates wait (rule D7). Without gossip, nothing else would bring it. */
function fetchCutToResubmit(turn: MembersTurn): void {
  const { state, nowMs } = turn;
  if (state.gossip === 'off' && !state.compaction.hasResubmitted)
    fetchMissing(turn, missingOfCut(state), nowMs + RECENT_MS);
}

/** Raises the label once the newest configuration is durably known to be committed. */
function updateLabel(state: MembersState): void {
  const { label, membership, forced } = state;
  const { epoch } = membership.configuration;
  if (label.epoch === epoch || forced.durable.commit < forced.configuredSeq) return;
  state.label = { ...label, epoch };
}
