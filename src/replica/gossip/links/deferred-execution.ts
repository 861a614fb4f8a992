/**
 * The second replica of a pair may acknowledge before it executes, if no client reads there (rule A48). The first
 * replica, the reporter, then reports a failed `apply`. A faulty `apply` may fail only after a concurrent update, so the
 * reporter must hold every other update that this replica holds.
 */

import type { Name } from '../../../base/ids.js';
import { storeOf } from '../../../base/session-owner.js';
import { orderedIn } from '../../../log/forced-log.js';
import { type RecordBody, updatesIn } from '../../../log/record.js';
import { weightOf } from '../../../log/update-log.js';
import type { Update } from '../../../wire/messages.js';
import type { GossipState } from '../state.js';
import type { Turn } from '../turn.js';
import { allowsBatches } from './laziness.js';

/** The quota sees only executed updates, and a larger update gains little from a batch. */
const DEFERRED_WEIGHT = 4096;

/** Returns the replica that will report whether the updates of a new record fail, or null if this replica must. */
export function reporterOf({ self }: GossipState, request: Update, body: RecordBody): Name | null {
  const [reporter = self.name] = request.holders;
  if (request.isPaired !== true || reporter === self.name || weightOf(body) > DEFERRED_WEIGHT)
    return null;
  // A store's receipts list its failed updates, and any replica may give them (rule A39).
  return updatesIn(body).some(({ session }) => storeOf(session) !== null) ? null : reporter;
}

/** Notes the record that brings an update into the log. */
export function noteReporter(state: GossipState, position: number, reporter: Name | null): void {
  if (reporter === null) state.reported = { reporter: null, from: position + 1 };
  else if (reporter !== state.reported.reporter) state.reported = { reporter, from: position };
}

export function mayDeferExecution(turn: Turn): boolean {
  const { reported, peers, log, value } = turn.state;
  const peer = reported.reporter === null ? undefined : peers.get(reported.reporter);
  return (
    peer?.link != null &&
    allowsBatches(turn, peer) &&
    log.firstUncovered(peer.timestamp) >= reported.from &&
    orderedIn(value.value()) <= orderedIn(peer.timestamp)
  );
}

export const mayAcknowledgeUnexecuted = (turn: Turn, { isPaired, holders }: Update): boolean =>
  isPaired === true && holders[0] === turn.state.reported.reporter && mayDeferExecution(turn);
