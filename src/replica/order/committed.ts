/** Serves, stores and compacts committed entries, independently of views (rule B10). */

import { isReservedOrigin } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { asManyAsFit, FORCED_ORIGIN, type ForcedEntry, orderedIn } from '../../log/forced-log.js';
import { type Ballot, isLater, isSameBallot, laterBallot } from '../../timestamp/ballot.js';
import type { MissingRange } from '../../timestamp/vector-timestamp.js';
import { holdersOf } from '../gossip/compaction.js';
import { holdsPast } from './backup.js';
import { stepBack } from './follow.js';
import type { OrderState, OrderTurn } from './state.js';
import { commitTo, writeLog } from './write-log.js';

/** Returns the committed entries that a fetch requests, from the log or from a segment of the backlog. */
export function committedIn(
  { state }: OrderTurn,
  ranges: readonly MissingRange[],
  segment: readonly ForcedEntry[] = [],
): readonly ForcedEntry[] {
  const range = ranges.find(({ origin }) => isReservedOrigin(origin));
  if (range === undefined) return [];
  const { durable } = state.forced;
  const last = Math.min(range.to, durable.commit, range.from + LIMITS.gossipRecords - 1);
  const stored = segment.filter(({ seq }) => range.from <= seq && seq <= last);
  return asManyAsFit(stored.length > 0 ? stored : durable.slice(range.from, last));
}

/**
 * Stores committed entries from any peer. If a committed entry replaces a local entry, the local entry was never
 * committed. An entry from a later view proves that this view has started.
 */
export function storeCommitted(turn: OrderTurn, entries: readonly ForcedEntry[]): void {
  const { state } = turn;
  const { forced } = state;
  const { log } = forced;
  for (const entry of entries) {
    const { seq, born } = entry;
    if (seq <= log.commit || seq > log.op + 1) continue;
    const own = log.at(seq);
    if (own !== undefined && isSameBallot(own.born, born)) {
      commitTo(turn, seq);
      continue;
    }
    if (seq !== log.commit + 1) continue;
    if (!holdsPast(turn, entry)) return;
    const proof = proofOfLaterView(turn, entry, own);
    writeLog(turn, { keep: seq - 1, entries: [entry], commit: seq, ...proof });
    forced.early.clear();
    forced.greatestN = Math.max(forced.greatestN, born.n);
    if (proof.view !== undefined && forced.role !== 'asking') {
      stepBack(turn, 'a later view was started');
    }
  }
}

/**
 * Returns the view to promise if a committed entry proves that a later view has started. The proof is an entry from
 * a later view, or an entry that replaces a local one. Neither a bare commit number nor the old primary may then
 * treat this log as the old view's log. In the second case the later view is unknown, so this member promises its
 * own next ballot, which was never used.
 */
function proofOfLaterView(
  { state }: OrderTurn,
  { born }: ForcedEntry,
  replaced: ForcedEntry | undefined,
): { readonly view?: Ballot } {
  const { log } = state.forced;
  if (isLater(born, log.lnv)) return { view: laterBallot(log.view, born) };
  if (replaced === undefined) return {};
  if (!log.isNormal) return { view: log.view };
  return { view: { n: log.lnv.n + 1, owner: state.self.memberId } };
}

/** Compacts committed entries that all other members or the backlog hold, and a durable local snapshot reflects (rule A13). */
export function compactEntries({ state }: OrderTurn): void {
  const { forced } = state;
  const entry = Math.min(releasedEntries(state), forced.savedUpTo, forced.durable.commit);
  if (entry <= forced.log.base) return;
  forced.log.compact(entry);
  forced.durable.compact(entry);
}

/** Returns the last entry that all peers or the backlog hold durably, and that the local state reflects. */
export function releasedEntries(state: OrderState): number {
  let upTo = state.forced.executed;
  for (const { timestamp } of holdersOf(state)) upTo = Math.min(upTo, orderedIn(timestamp));
  const inBacklog = Math.min(state.backlog.upTo.get(FORCED_ORIGIN), state.forced.executed);
  return Math.max(upTo, inBacklog, state.forced.log.base);
}
