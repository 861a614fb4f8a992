/**
 * Replicates entries in the normal case (rule B3; *Viewstamped Replication Revisited* section 4.1). The primary
 * sends its durable entries to all members. A backup appends them in order, requests any that it lacks, and answers
 * once they are durable. An entry that a quorum holds is committed.
 */

import { trace } from '../../base/followed-requests.js';
import { LIMITS } from '../../base/limits.js';
import { asManyAsFit, type ForcedEntry } from '../../log/forced-log.js';
import { isSameBallot } from '../../timestamp/ballot.js';
import type { Prepare, PrepareOk } from '../../wire/messages/forced.js';
import { isBranch } from '../gossip/branches/roles.js';
import { send, wakeBy } from '../gossip/turn.js';
import type { LinkId } from '../interface/events.js';
import { appendEarly, owe } from './backup.js';
import { mayPrepareWait } from './batches.js';
import { follow } from './follow.js';
import { heldByQuorum } from './quorum.js';
import { askForState, shouldPullEntries } from './state-transfer.js';
import type { OrderPeer, OrderTurn } from './state.js';
import { commitTo } from './write-log.js';

/** The primary sends what has become durable, and the commit number once it moves. */
export function prepareAll(turn: OrderTurn): void {
  const { forced, membersAndLearners } = turn.state;
  for (const peer of membersAndLearners.values()) {
    if (peer.link === null) continue;
    if (peer.sentEntries >= forced.durable.op && peer.sentCommit >= forced.log.commit) continue;
    if (turn.nowMs < peer.prepareAtMs && mayPrepareWait(turn, peer)) wakeBy(turn, peer.prepareAtMs);
    else prepare(turn, peer, peer.link);
  }
}

/** Sends a waiting batch. Otherwise the heartbeat's `op` would make the backup request those entries. */
export function prepareBeforeHeartbeat(turn: OrderTurn, { name }: OrderPeer): void {
  const { forced, membersAndLearners } = turn.state;
  const peer = forced.role === 'primary' ? membersAndLearners.get(name) : undefined;
  if (peer?.link != null && peer.sentEntries < forced.durable.op) prepare(turn, peer, peer.link);
}

function prepare(turn: OrderTurn, peer: OrderPeer, link: LinkId): void {
  const { forced, tuning } = turn.state;
  const { view, op, base } = forced.durable;
  const { commit } = forced.log;
  peer.sentCommit = commit;
  if (shouldPullEntries(turn, peer, Math.max(peer.match, peer.standing?.commit ?? 0))) {
    // A majority commits faster than this peer's link carries. The next heartbeat makes the peer catch up.
    peer.sentEntries = op;
    return;
  }
  const after = Math.max(peer.sentEntries, base);
  const entries = asManyAsFit(forced.durable.slice(after + 1, op));
  peer.sentEntries = after + entries.length;
  peer.prepareAtMs = turn.nowMs + (peer.sentEntries < op ? 0 : tuning.lazyPauseMs);
  trace(turn, () => ({
    event: 'prepare sent',
    to: peer.name,
    detail: `${describeEntries(after, entries)}, ${commit} committed, view ${view.n}`,
  }));
  send(turn, link, { kind: 'prepare', view, after, entries, op, commit });
}

const describeEntries = (after: number, { length }: readonly ForcedEntry[]): string =>
  length === 0
    ? 'nothing new'
    : length === 1
      ? `entry ${after + 1}`
      : `entries ${after + 1} to ${after + length}`;

export function onPrepare(turn: OrderTurn, peer: OrderPeer, message: Prepare): void {
  const { forced } = turn.state;
  const { log } = forced;
  const { view, entries, op, commit } = message;
  if (isBranch(turn.state) || view.owner !== peer.memberId || !follow(turn, peer, view)) return;
  owe(turn, peer, view);
  if (!isSameBallot(log.lnv, view)) return askForState(turn, peer, false);
  commitTo(turn, commit);
  for (const entry of entries) {
    const isAhead = entry.seq > log.op && entry.seq <= log.op + LIMITS.uncommittedEntries;
    if (isAhead) forced.early.set(entry.seq, entry);
  }
  appendEarly(turn);
  commitTo(turn, commit);
  if (log.op < op && !forced.early.has(log.op + 1)) askForState(turn, peer, false);
}

export function onPrepareOk(turn: OrderTurn, peer: OrderPeer, { view, op }: PrepareOk): void {
  const { state, nowMs } = turn;
  const { forced } = state;
  if (forced.role !== 'primary') return;
  if (!isSameBallot(view, forced.log.view)) return;
  peer.answeredAtMs = nowMs;
  if (op === null || op <= peer.match) return;
  peer.match = op;
  peer.sentEntries = Math.max(peer.sentEntries, op);
  commitWhatQuorumHolds(turn);
}

/** An entry is committed when a quorum holds it durably in this view; this disk counts like any other. */
export function commitWhatQuorumHolds(turn: OrderTurn): void {
  const { forced, membersAndLearners, self } = turn.state;
  const { log, durable } = forced;
  if (forced.role !== 'primary' || log.commit === log.op) return;
  const held = new Map([...membersAndLearners].map(([name, { match }]) => [name, match]));
  const seq = heldByQuorum(turn.state, held.set(self.name, durable.op));
  if (seq <= log.commit) return;
  trace(turn, () => ({ event: 'committed', detail: `up to entry ${seq}, view ${log.view.n}` }));
  commitTo(turn, seq);
  for (const pending of forced.blocked) forced.ready.add(pending);
  forced.blocked.clear();
}
