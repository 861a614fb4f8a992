/**
 * A backup appends the primary's entries in order, each once it holds the entry's dependencies. It reports to the
 * primary how many entries are durable (rule B3).
 */

import { trace } from '../../base/followed-requests.js';
import { isReservedOrigin } from '../../base/ids.js';
import type { ForcedEntry } from '../../log/forced-log.js';
import { type Ballot, isSameBallot } from '../../timestamp/ballot.js';
import type { MissingRange } from '../../timestamp/vector-timestamp.js';
import { fetchMissing } from '../gossip/fetch.js';
import { send } from '../gossip/turn.js';
import { isDecision } from './batches.js';
import { mayAcknowledge } from './quorum.js';
import type { OrderPeer, OrderTurn } from './state.js';
import { commitTo, writeLog } from './write-log.js';

/**
 * Appends the current view's waiting entries. An entry's `prev` must be durable or in the same write, so a durable
 * entry never depends on records that its holder lacks (I15).
 */
export function appendEarly(turn: OrderTurn): void {
  const { early, log } = turn.state.forced;
  if (early.size === 0) return;
  for (;;) {
    const entry = early.get(log.op + 1);
    if (entry === undefined || !holdsPast(turn, entry)) break;
    const entries = withSameTrial(turn, entry);
    for (const { seq } of entries) early.delete(seq);
    writeLog(turn, { entries });
    // The entry carries the primary's commit number from when it was ordered.
    commitTo(turn, entry.committed);
  }
  for (const seq of early.keys()) if (seq <= log.op) early.delete(seq);
}

/** Adds the waiting decisions of the same trial, which share one transition. */
function withSameTrial(turn: OrderTurn, first: ForcedEntry): ForcedEntry[] {
  const entries = [first];
  while (isDecision(first)) {
    const next = turn.state.forced.early.get(first.seq + entries.length);
    if (next?.committed !== first.committed || !isDecision(next) || !holdsPast(turn, next)) break;
    entries.push(next);
  }
  return entries;
}

/** How long an entry's dependencies are fetched. The primary's next message restarts the fetch. */
const FETCH_FOR_MS = 2000;

/**
 * Whether this replica holds an entry's dependencies, as it must before appending (I15). Fetches any that are
 * missing.
 */
export function holdsPast(turn: OrderTurn, entry: ForcedEntry): boolean {
  const missing = missingBefore(turn, entry);
  if (missing.length > 0) fetchMissing(turn, missing, turn.nowMs + FETCH_FOR_MS);
  return missing.length === 0;
}

/** Returns an entry's missing causal dependencies. Forced dependencies precede the entry in the log. */
const missingBefore = ({ state }: OrderTurn, { prev }: ForcedEntry): MissingRange[] =>
  prev.missingFrom(state.received).filter(({ origin }) => !isReservedOrigin(origin));

/** Notes that the primary is owed an answer once the log is durable. */
export function owe(turn: OrderTurn, peer: OrderPeer, view: Ballot): void {
  turn.state.forced.owesAnswer = { to: peer.name, view };
}

/** Tells the primary how far this log is durable in its view. */
export function answerPrimary(turn: OrderTurn): void {
  const { state } = turn;
  const { forced } = state;
  const { owesAnswer, durable, log, underWay } = forced;
  if (owesAnswer === null || !mayAcknowledge(state)) return;
  if (underWay.length > 0 && !forced.hasReachedDisk) return;
  const peer = state.membersAndLearners.get(owesAnswer.to);
  const { view } = owesAnswer;
  if (underWay.length === 0 || !isSameBallot(log.view, view)) forced.owesAnswer = null;
  if (peer === undefined || peer.link === null || !isSameBallot(log.view, view)) return;
  const isInView = isSameBallot(durable.view, view) && isSameBallot(durable.lnv, view);
  if (isInView && durable.op > forced.answeredOp) {
    trace(turn, () => ({
      event: 'prepare answered',
      to: peer.name,
      detail: `durable up to entry ${durable.op}`,
    }));
  }
  forced.answeredOp = durable.op;
  send(turn, peer.link, { kind: 'prepare-ok', view, op: isInView ? durable.op : null });
}
