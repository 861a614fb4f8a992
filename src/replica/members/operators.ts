/**
 * Handles `hearsay retire` at the primary, and answers once the change is in force. The primary waits for a live
 * member, so that none of its updates is lost, and settles a dead member.
 */

import type { ErrorCode } from '../../base/errors.js';
import { compareNames, nameOf } from '../../base/ids.js';
import { epochName } from '../../base/text/screen-names.js';
import { type Member, readQuorumIn, replicasIn } from '../../log/membership.js';
import type { ChangeMembers } from '../../wire/messages/membership.js';
import { isBranch } from '../gossip/branches/roles.js';
import type { LinkId } from '../interface/events.js';
import { describeRanges, send, wakeBy } from '../gossip/turn.js';
import { lostMajority } from './lost-majority.js';
import { branchWaitsFor, isResubmitting, missingOfCut, silentIn, without } from './propose.js';
import type { MembersTurn, Operator } from './state.js';

/** Less than a client's timeout of one minute, so that the client learns what the change waited for. */
export const OPERATOR_MS = 55_000;

/** How long the answer waits for the retired replica to disconnect, because a script may stop or restart that replica next. */
const LEAVING_MS = 500;

export function onChangeMembers(turn: MembersTurn, link: LinkId, message: ChangeMembers): void {
  const { state, nowMs } = turn;
  const { membership, forced, activation, proposals, self } = state;
  const { requestId, name, force } = message;
  const decline = (code: ErrorCode, words: string): void =>
    send(turn, link, { kind: 'declined', requestId, code, message: words });
  if (forced.role !== 'primary') {
    return decline(
      'UNAVAILABLE',
      `${self.name} is not the primary, which orders changes of the members`,
    );
  }
  const { members } = membership.configuration;
  const found = replicasIn(membership.configuration).find((each) => each.name === name);
  // A repeated request for a retired member gets the same answer.
  const id = found?.id ?? membership.retiredAs(name).at(-1);
  if (id === undefined) {
    const names = namesOf(replicasIn(membership.configuration));
    return decline('INVALID', `there is no member ${name}; there are ${names}`);
  }
  if (found !== undefined && members.length === 1 && !membership.isBranch(id)) {
    return decline('INVALID', `${name} is the last member and cannot be retired`);
  }
  // An activation that waits for a dead member blocks all later changes. Force ends the wait.
  if (force) activation.isForced = true;
  proposals.isDue = true;
  const deadlineMs = nowMs + OPERATOR_MS;
  proposals.operators.push({ link, requestId, name, id, force, deadlineMs });
  wakeBy(turn, deadlineMs);
}

const namesOf = (members: readonly Member[]): string =>
  members
    .map(({ name }) => name)
    .toSorted(compareNames)
    .join(', ');

/** Answers the operators whose change is in force, and drops the requests that this replica cannot complete. */
export function answerOperators(turn: MembersTurn): void {
  const { state } = turn;
  const { proposals, membership, forced, self } = state;
  for (const operator of proposals.operators.splice(0)) {
    const { link, requestId, name, id, force } = operator;
    const { configuration, isActivated } = membership;
    const isGone = !replicasIn(configuration).some((each) => each.id === id);
    const isPending = force ? membership.isAbsent(id) : membership.blocksSessions(id);
    if (isGone && isActivated && !isPending) {
      const { epoch } = configuration;
      const message = `${name} is no longer a member; the members are ${namesOf(configuration.members)}`;
      const answer = { kind: 'members-changed', requestId, epoch, message } as const;
      proposals.heldAnswers.push({ link, leaver: id, answer, dueMs: turn.nowMs + LEAVING_MS });
    } else if (forced.role !== 'primary') {
      const message = `${self.name} is no longer the primary; try again`;
      send(turn, link, { kind: 'declined', requestId, code: 'UNAVAILABLE', message });
    } else if (turn.nowMs >= operator.deadlineMs) {
      const message = tooLate(turn, operator);
      send(turn, link, { kind: 'declined', requestId, code: 'TIMEOUT', message });
    } else proposals.operators.push(operator);
  }
  sendHeldAnswers(turn);
}

function sendHeldAnswers(turn: MembersTurn): void {
  const { proposals, peers } = turn.state;
  for (const held of proposals.heldAnswers.splice(0)) {
    const peer = peers.get(nameOf(held.leaver));
    const isConnected = peer?.memberId === held.leaver && peer.link !== null;
    if (isConnected && turn.nowMs < held.dueMs) {
      wakeBy(turn, held.dueMs);
      proposals.heldAnswers.push(held);
    } else send(turn, held.link, held.answer);
  }
}

const FORCE = 'add --force, which loses the updates that only unreachable replicas hold';

/** Describes a change that timed out. The change is cancelled unless it is already ordered. */
function tooLate(turn: MembersTurn, { name, id }: Operator): string {
  const { state } = turn;
  const { proposed, configuration } = state.membership;
  const newest = proposed ?? configuration;
  const waited = proposed === null ? waitsFor(turn) : `${epochName(newest.epoch)} to be committed`;
  if (!replicasIn(newest).some((each) => each.id === id)) {
    const what = waited ?? 'the primary';
    return `${name} is being retired, which is not in force yet; it waits for ${what}. The retirement continues: repeat the command, or ${FORCE}`;
  }
  const silent = silentIn(turn, without(state, id)).join(', ');
  const missing = missingOfCut(state);
  const what =
    waited ??
    (state.membership.isBranch(id) ? branchWaitsFor(turn, id) : null) ??
    (isResubmitting(state, id) ? `the updates that ${name} is still resubmitting` : null) ??
    (silent === '' && missing.length > 0
      ? `${describeRanges(missing)}, which only absent replicas may hold; start those replicas, or ${FORCE}`
      : `a majority of the remaining members to answer${silent === '' ? '' : ` (no answer from ${silent})`}`);
  return `${name} was not retired in time; the primary waited for ${what}. The request is cancelled and will have no effect`;
}

export function dropOperatorsOf({ state }: MembersTurn, link: LinkId): void {
  const { operators, heldAnswers, credentials } = state.proposals;
  for (const requests of [operators, heldAnswers, credentials]) {
    for (let at = requests.length - 1; at >= 0; at--) {
      if (requests[at]?.link === link) requests.splice(at, 1);
    }
  }
}

/** Describes what the change in progress waits for, or returns null. */
export function waitsFor({ state }: Pick<MembersTurn, 'state'>): string | null {
  const { membership, activation, label, self } = state;
  const { halted } = state.forced.log;
  // A branch serves without the members.
  if (isBranch(state)) return null;
  if (halted !== '') {
    return `the recovery ${halted}, unless it is ended with: hearsay recover --abort ${halted}`;
  }
  const lost = lostMajority(state);
  if (lost !== null) return lost;
  if (!label.isStartGranted) return 'a majority of the members to grant its start';
  const { previous, configuration } = membership;
  if (previous === null) return null;
  const missing = previous.members.filter(({ id }) => !activation.reports.has(id));
  if (state.forced.role !== 'primary') return `${epochName(configuration.epoch)} to be in force`;
  const names = missing.map(({ name }) => name).filter((name) => name !== self.name);
  names.sort(compareNames);
  if (names.length === 0) return `${epochName(configuration.epoch)} to be in force`;
  const needed = readQuorumIn(previous);
  return (
    `${epochName(configuration.epoch)} to be in force: ${needed} of ${previous.members.length} members ` +
    `must report, and ${names.join(', ')} ${names.length > 1 ? 'have' : 'has'} not`
  );
}
