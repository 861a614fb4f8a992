/**
 * Elects primaries (rule B8), following *Viewstamped Replication Revisited* section 4.2. Raft's vote restriction
 * (Ongaro, Ousterhout 2014, section 5.4) avoids merging logs. Raft's pre-vote and check-quorum keep members from
 * disturbing a working primary.
 */

import { trace } from '../../base/followed-requests.js';
import { assert } from '../../base/assert.js';
import type { Name } from '../../base/ids.js';
import { isLater, isSameBallot } from '../../timestamp/ballot.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Nack, PreVote, Vote, VoteAnswered } from '../../wire/messages/forced.js';
import { send, wakeBy } from '../gossip/turn.js';
import { become, hearsPrimary, stepBack, suspectLater } from './follow.js';
import { isElector, isQuorum, mayVote } from './quorum.js';
import { askForState } from './state-transfer.js';
import type { OrderPeer, OrderTurn } from './state.js';
import { BACK_OFF_MAX_MS, REFUSED_SPREAD_MS, ROUND_MS, SUSPECT_MS } from './timing.js';
import { writeLog } from './write-log.js';

/** Starts a pre-vote when the primary is suspected. Changes no durable state. */
export function ask(turn: OrderTurn): void {
  const { forced, self } = turn.state;
  become(turn, 'asking');
  beginRound(turn);
  forced.supporters.add(self.name);
  trace(turn, () => ({ event: 'asks for votes', detail: `log of ${forced.durable.op} entries` }));
  if (isQuorum(turn.state, forced.supporters)) return stand(turn);
  for (const peer of turn.state.membersAndLearners.values()) askPeer(turn, peer);
}

function beginRound(turn: OrderTurn): void {
  const { state, nowMs } = turn;
  const { forced } = state;
  forced.round++;
  forced.supporters.clear();
  forced.hasAsked = false;
  forced.isSuccessor = false;
  const spreadMs = Math.max(ROUND_MS, forced.backOffMs);
  forced.suspectAtMs = nowMs + ROUND_MS + state.random.below(spreadMs);
  forced.backOffMs = Math.min(BACK_OFF_MAX_MS, 2 * spreadMs);
  wakeBy(turn, forced.suspectAtMs);
}

/** Asks one member, also one whose connection has just come up. */
export function askPeer(turn: OrderTurn, peer: OrderPeer): void {
  const { role, round, durable, hasAsked, isSuccessor: handover } = turn.state.forced;
  if (peer.link === null || !hasVote(turn, peer)) return;
  const { view, lnv, op } = durable;
  if (role === 'asking') send(turn, peer.link, { kind: 'pre-vote', round, lnv, op });
  else if (role === 'candidate' && hasAsked) {
    send(turn, peer.link, { kind: 'vote', round, view, lnv, op, handover });
  }
}

/** Learners and former members have no part in elections. */
const hasVote = ({ state }: OrderTurn, { name }: OrderPeer): boolean => isElector(state, name);

/** Stands for election with a new ballot. Requests votes once its own promise is durable. */
export function stand(turn: OrderTurn): void {
  const { forced, self } = turn.state;
  const n = Math.max(forced.greatestN, forced.log.view.n) + 1;
  forced.greatestN = n;
  become(turn, 'candidate');
  beginRound(turn);
  writeLog(turn, { view: { n, owner: self.memberId } });
  trace(turn, () => ({ event: 'stands for election', detail: `view ${n}` }));
}

/** Requests votes, once the candidate's own promise is durable. */
export function askForVotes(turn: OrderTurn): void {
  const { state } = turn;
  const { forced } = state;
  const { durable, log } = forced;
  if (forced.role !== 'candidate' || forced.hasAsked) return;
  if (!isSameBallot(durable.view, log.view)) return;
  assert(log.view.owner === state.self.memberId, 'a candidate stands for its own ballot');
  forced.hasAsked = true;
  forced.supporters.add(state.self.name);
  for (const peer of state.membersAndLearners.values()) askPeer(turn, peer);
  beginView(turn);
}

/** Retired members cannot be elected. Learners do not stand for election. */
const isVotable = ({ state }: OrderTurn, { memberId }: OrderPeer): boolean =>
  memberId === null || !state.membership.isRetired(memberId);

export function onPreVote(turn: OrderTurn, peer: OrderPeer, { round, lnv, op }: PreVote): void {
  if (!isVotable(turn, peer)) return;
  const { log } = turn.state.forced;
  const isBehind = log.compareTo({ lnv, op }) > 0;
  const granted = mayVote(turn.state) && !hearsPrimary(turn) && !isBehind;
  answer(turn, peer, 'pre-vote', round, granted, isBehind);
  if (isBehind) askAtOnceIfDue(turn);
}

/** A spare backup is usually behind (rule B15). Its pre-vote shows that the random wait before this member's own has no use. */
function askAtOnceIfDue(turn: OrderTurn): void {
  const { forced } = turn.state;
  if (forced.role !== 'backup' || hearsPrimary(turn)) return;
  if (forced.suspectAtMs > turn.nowMs + REFUSED_SPREAD_MS) return;
  forced.suspectAtMs = Math.min(forced.suspectAtMs, turn.nowMs);
  wakeBy(turn, forced.suspectAtMs);
}

export function onVote(turn: OrderTurn, peer: OrderPeer, vote: Vote): void {
  if (!isVotable(turn, peer)) return;
  const { round, view, lnv, op, handover } = vote;
  const { forced } = turn.state;
  const { log } = forced;
  forced.greatestN = Math.max(forced.greatestN, view.n);
  const isBehind = log.compareTo({ lnv, op }) > 0;
  // A member that hears a primary votes in only two cases. The primary itself asks, because a member has promised a
  // view without a leader. Or the primary is handing over to the candidate.
  const isUndisturbed =
    !handover && hearsPrimary(turn) && (forced.role === 'primary' || forced.primary !== peer.name);
  const isNew = isLater(view, log.view);
  const isAgain = isSameBallot(view, log.view) && !log.isNormal;
  const isOwner = view.owner === peer.memberId;
  const canVote = mayVote(turn.state) && isOwner && (isNew || isAgain);
  if (!canVote || isUndisturbed || isBehind) {
    return answer(turn, peer, 'vote', round, false, isBehind);
  }
  stepBack(turn, `votes for ${peer.name}`);
  suspectLater(turn);
  if (isNew) {
    writeLog(turn, { view });
    trace(turn, () => ({ event: 'promises', to: peer.name, detail: `view ${view.n}` }));
  }
  forced.promise = { to: peer.name, round, view };
}

/** Sends the vote once the promise is durable. */
export function keepPromise(turn: OrderTurn): void {
  const { state } = turn;
  const { forced } = state;
  const { promise, durable, log } = forced;
  if (promise === null) return;
  if (!isSameBallot(log.view, promise.view) || log.isNormal) forced.promise = null;
  else if (isSameBallot(durable.view, promise.view)) {
    forced.promise = null;
    const peer = state.membersAndLearners.get(promise.to);
    if (peer !== undefined) answer(turn, peer, 'vote', promise.round, true, false);
  }
}

function answer(
  turn: OrderTurn,
  peer: OrderPeer,
  to: VoteAnswered['to'],
  round: number,
  granted: boolean,
  isBehind: boolean,
): void {
  const { view } = turn.state.forced.log;
  if (peer.link === null) return;
  send(turn, peer.link, { kind: 'vote-answered', to, round, granted, isBehind, view });
}

export function onVoteAnswered(turn: OrderTurn, peer: OrderPeer, message: VoteAnswered): void {
  const { forced } = turn.state;
  const { role, round } = forced;
  forced.greatestN = Math.max(forced.greatestN, message.view.n);
  if (message.round !== round || (role !== 'asking' && role !== 'candidate')) return;
  if (message.granted) {
    if (message.to !== (role === 'asking' ? 'pre-vote' : 'vote')) return;
    if (message.to === 'vote' && !isSameBallot(message.view, forced.log.view)) return;
    forced.supporters.add(peer.name);
    if (role === 'candidate') return beginView(turn);
    if (isQuorum(turn.state, forced.supporters)) stand(turn);
    return;
  }
  // Copy the better log first. Otherwise a star-shaped network whose centre is behind would never elect a primary.
  if (message.isBehind) askForState(turn, peer, true);
}

/** Starts the view after a quorum has voted. This member's log becomes the view's log, followed by a no-op. */
function beginView(turn: OrderTurn): void {
  const { state, nowMs } = turn;
  const { forced } = state;
  const { log } = forced;
  if (forced.role !== 'candidate' || !forced.hasAsked) return;
  if (!isQuorum(state, forced.supporters)) return;
  become(turn, 'starting');
  forced.suspectAtMs = Number.POSITIVE_INFINITY;
  forced.noOpSeq = log.op + 1;
  forced.uncommitted.length = 0;
  forced.early.clear();
  // Changes that an earlier view of this member had ordered may be gone from the log.
  forced.proposedUpTo = 0;
  for (const peer of state.membersAndLearners.values()) {
    peer.match = 0;
    peer.sentEntries = log.op;
    peer.sentCommit = log.commit;
    peer.answeredAtMs = nowMs;
  }
  const place = { seq: log.op + 1, born: log.view, committed: log.commit };
  const noOp = { kind: 'no-op', ...place, prev: VectorTimestamp.zero } as const;
  writeLog(turn, { lnv: log.view, entries: [noOp] });
}

/** Moves the primary to a higher ballot, because a member has promised a later view without a leader (rule B8.6). */
export function onNack(turn: OrderTurn, peer: OrderPeer, { view }: Nack): void {
  if (!hasVote(turn, peer)) return;
  const { state, nowMs } = turn;
  const { forced } = state;
  forced.greatestN = Math.max(forced.greatestN, view.n);
  if (forced.role !== 'primary' || isLater(forced.log.view, view)) return;
  // The later view may belong to the successor in a handover.
  if (forced.handover !== null) return;
  if (nowMs - forced.nackedAtMs < SUSPECT_MS) return;
  forced.nackedAtMs = nowMs;
  stand(turn);
}

/** Discards the votes and acknowledgements of a member's earlier start. */
export function forgetVotesOf(turn: OrderTurn, name: Name): void {
  const { forced, membersAndLearners } = turn.state;
  forced.supporters.delete(name);
  const peer = membersAndLearners.get(name);
  if (peer !== undefined) peer.match = 0;
}
