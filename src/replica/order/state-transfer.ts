/** Catches up with the primary's log (rule B9). A candidate that lost because of its log copies a better log. */

import { trace } from '../../base/followed-requests.js';
import { LIMITS } from '../../base/limits.js';
import { asManyAsFit, type ForcedEntry, orderedIn } from '../../log/forced-log.js';
import { isLater, isSameBallot, laterBallot } from '../../timestamp/ballot.js';
import type { GetState, State } from '../../wire/messages/forced.js';
import { fetchMissing } from '../gossip/fetch.js';
import { offer, prefersOffers } from '../gossip/links/offers.js';
import { isDistant } from '../gossip/state.js';
import { batchWeightFor, isReceiving, isUnderWay } from '../gossip/links/transfers.js';
import { send, wakeBy } from '../gossip/turn.js';
import { appendEarly, holdsPast, owe } from './backup.js';
import { storeCommitted } from './committed.js';
import { become } from './follow.js';
import type { OrderPeer, OrderTurn } from './state.js';
import { RECENT_MS, RETRY_SPREAD_MS, STATE_PAUSE_MS } from './timing.js';
import { commitTo, writeLog } from './write-log.js';

export function askForState(turn: OrderTurn, peer: OrderPeer, takeOver: boolean): void {
  const { state, nowMs } = turn;
  const { forced } = state;
  if (peer.link === null || nowMs - forced.stateAskedAtMs < STATE_PAUSE_MS) return;
  if (isStateUnderWay(turn, peer)) return;
  requestState(turn, peer, takeOver);
}

/** Whether the entries, or records that they wait for, are in transit. Heartbeats overtake both (rule A36). */
function isStateUnderWay(turn: OrderTurn, peer: OrderPeer): boolean {
  const { forced, membership, received } = turn.state;
  if (turn.nowMs < peer.stateDueAtMs || isReceiving(turn, peer)) return true;
  if (!isDistant(peer)) return false;
  const needed = forced.stateNeeds?.missingFrom(received) ?? [];
  return (
    isUnderWay(turn, membership.order) || needed.some(({ origin }) => isUnderWay(turn, origin))
  );
}

function requestState(turn: OrderTurn, peer: OrderPeer, takeOver: boolean): void {
  const { state, nowMs } = turn;
  const { forced } = state;
  if (peer.link === null) return;
  forced.stateAskedAtMs = nowMs;
  if (isDistant(peer)) peer.stateDueAtMs = nowMs + 3 * (peer.roundTripMs ?? 0);
  send(turn, peer.link, { kind: 'get-state', after: forced.log.commit, takeOver });
}

/** Whether a distant peer with the entries up to `held` lacks more than a batch of committed entries (rule A36). */
export function shouldPullEntries(turn: OrderTurn, peer: OrderPeer, held: number): boolean {
  if (!prefersOffers(turn, peer)) return false;
  const { durable } = turn.state.forced;
  const last = Math.min(durable.commit, orderedIn(turn.state.durable.value()));
  if (held < durable.base || held >= last) return false;
  return durable.bytesUpTo(last) - durable.bytesUpTo(held) > batchWeightFor(peer);
}

/** Answers from what is durable: committed entries first, the rest only as a whole. */
export function onGetState(turn: OrderTurn, peer: OrderPeer, { after, takeOver }: GetState): void {
  const { durable, role } = turn.state.forced;
  if (peer.link === null) return;
  if (!takeOver && shouldPullEntries(turn, peer, after))
    return offer(turn, peer, turn.state.durable.value());
  const { lnv, op, commit } = durable;
  let entries = asManyAsFit(durable.slice(after + 1, after + LIMITS.gossipRecords));
  const end = after + entries.length;
  if (end < op && end > commit) entries = entries.slice(0, Math.max(0, commit - after));
  const isPrimary = role === 'primary';
  send(turn, peer.link, { kind: 'state', after, takeOver, isPrimary, lnv, op, commit, entries });
}

export function onState(turn: OrderTurn, peer: OrderPeer, message: State): void {
  const { state } = turn;
  const { forced } = state;
  const { log } = forced;
  const { after, entries, op, lnv, commit, takeOver, isPrimary } = message;
  peer.stateDueAtMs = Number.NEGATIVE_INFINITY;
  forced.stateNeeds = null;
  if (commit > Math.max(after, log.commit) && entries[0]?.seq !== after + 1) {
    // The peer joined with a snapshot above these entries. Older members still have them.
    const missing = { origin: state.membership.order, from: log.commit + 1, to: commit };
    fetchMissing(turn, [missing], turn.nowMs + RECENT_MS);
  }
  if (!isSequence(after, entries)) return;
  const commitBefore = log.commit;
  storeCommitted(
    turn,
    entries.filter(({ seq }) => seq <= commit),
  );
  const isWhole = after + entries.length >= op;
  if (isLater(log.lnv, lnv)) return;
  if (isSameBallot(log.lnv, lnv)) {
    if (isPrimary && isSameBallot(log.view, lnv)) owe(turn, peer, lnv);
    if (after > log.op) return;
    // Logs of one view are prefixes of each other.
    for (const entry of entries) if (entry.seq > log.op) forced.early.set(entry.seq, entry);
    appendEarly(turn);
    if (takeOver) tryAgainSoon(turn);
  } else if (isWhole) adopt(turn, peer, message);
  if (!isWhole && log.commit > commitBefore) requestState(turn, peer, takeOver);
}

const isSequence = (after: number, entries: readonly ForcedEntry[]): boolean =>
  entries.every(({ seq }, index) => seq === after + index + 1);

/** Adopts the log of a later view. Replaces all uncommitted entries in one transition (rule B9). */
function adopt(turn: OrderTurn, peer: OrderPeer, message: State): void {
  const { forced } = turn.state;
  const { log } = forced;
  const { after, entries, lnv, takeOver } = message;
  if (takeOver) {
    const isWanted = forced.role === 'asking' || forced.role === 'candidate';
    if (!isWanted && log.mayVote && !forced.wantsBestLog) return;
  } else if (isLater(log.view, lnv) || lnv.owner !== peer.memberId) return;
  if (after > log.commit) return;
  const tail = entries.filter(({ seq }) => seq > log.commit);
  forced.stateNeeds = tail.find((entry) => !holdsPast(turn, entry))?.prev ?? null;
  if (forced.stateNeeds !== null) return;
  const { op } = log;
  writeLog(turn, {
    keep: log.commit,
    entries: tail,
    lnv,
    view: laterBallot(log.view, lnv),
  });
  commitTo(
    turn,
    tail.reduce((most, { committed }) => Math.max(most, committed), 0),
  );
  forced.early.clear();
  trace(turn, () => ({
    event: takeOver ? 'took a log over' : 'took the log of a view',
    from: peer.name,
    detail: `view ${lnv.n}, ${log.op} entries instead of ${op}`,
  }));
  if (takeOver) tryAgainSoon(turn);
  else if (message.isPrimary) owe(turn, peer, lnv);
}

/** Stands for election again with the better log. Uses a new ballot, because that log may belong to a later view. */
function tryAgainSoon(turn: OrderTurn): void {
  const { forced, random } = turn.state;
  if (forced.role === 'candidate') become(turn, 'backup');
  if (forced.role !== 'asking' && forced.role !== 'backup') return;
  forced.suspectAtMs = Math.min(forced.suspectAtMs, turn.nowMs + random.below(RETRY_SPREAD_MS));
  wakeBy(turn, forced.suspectAtMs);
}
