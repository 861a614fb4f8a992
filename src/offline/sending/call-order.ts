/**
 * Keeps a store's stamps in the order of its calls, in whatever order the updates are sent (rule A29). Each stamp leaves
 * one tick for every lower number that is still open. A late update takes its tick, and so loses to the later calls.
 */

import { countBelow } from '../../base/collections/count-below.js';
import { type ClusterTime, stampAfter } from '../../platform/runtime/update-issuer.js';
import { compareStamps, laterStamp, type Stamp } from '../../timestamp/stamp.js';
import {
  claimedOf,
  type Done,
  numberIn,
  type Pending,
  type Rank,
  type Reason,
  type Repeat,
  type StoreState,
} from '../log/state.js';

const HOUR_MS = 3_600_000;

/** A late update's stamp is about this old at most, which leaves some hours until replicas reject it (rule A32). */
const BACKDATED_MS = 20 * HOUR_MS;

const TICKS_A_MS = 2 ** 32;

export const SUPERSEDED: Reason = {
  code: 'EXPIRED',
  message:
    'the update was not sent, because it could undo a later update that went first: retry it only if it is still wanted',
};

export const BEHIND_RIVAL: Reason = {
  code: 'EXPIRED',
  message: 'the update waits for the outcome of a later update with the same `edits`',
};

function shifted({ physicalMs, logical }: Stamp, ticks: number): Stamp {
  const carry = Math.floor((logical + ticks) / TICKS_A_MS);
  return { physicalMs: physicalMs + carry, logical: logical + ticks - carry * TICKS_A_MS };
}

/** An update that has taken effect, or may have. */
interface Overtaker extends Pick<Pending, 'n' | 'edits'> {
  readonly stamp: Stamp;
}

const overtakerOf = ({ n, edits, stampMs = 0, logical = 0 }: Done): Overtaker => ({
  n,
  edits,
  stamp: { physicalMs: stampMs, logical },
});

/** Returns the function that ranks an update below those of these updates that were called later. */
function rankerOf(
  overtakers: readonly Overtaker[],
): (n: number, update: Pick<Pending, 'edits' | 'rank' | 'calledAfter'>) => Rank | undefined {
  const sorted = [...overtakers].sort((one, other) => one.n - other.n);
  const lastEdits = new Map(sorted.map(({ edits, n }) => [edits, n]));
  // For each overtaker, the tick of number 0 below this and all later overtakers.
  const bases = sorted.map(({ stamp, n }) => shifted(stamp, -n));
  for (let at = bases.length - 2; at >= 0; at--)
    bases[at] = earlier(bases[at] as Stamp, bases[at + 1]);
  return (n, { edits, rank, calledAfter = n }) => {
    const base = bases[countBelow(sorted, calledAfter + 1, (each) => each.n)];
    if (base === undefined) return rank;
    const hasRival =
      rank?.hasRival === true || (edits !== undefined && (lastEdits.get(edits) ?? 0) > calledAfter);
    return { least: rank?.least, most: earlier(shifted(base, n), rank?.most), hasRival };
  };
}

const earlier = (one: Stamp, other: Stamp = one): Stamp =>
  compareStamps(one, other) <= 0 ? one : other;

const stampedIn = (updates: readonly Pending[]): Overtaker[] =>
  updates.flatMap(({ n, edits, body, doubts }) =>
    body === null ? [] : [{ n, edits: doubts > 0 ? edits : undefined, stamp: body.stamp }],
  );

/** Ranks the pending and lost updates after these updates are done. `hasPassed`: they left the order of the queue, and may be rivals. */
export function noteDone(state: StoreState, done: readonly Pending[], hasPassed: boolean): void {
  const last = done.at(-1);
  if (last === undefined) return;
  const rankOf = rankerOf(stampedIn(done));
  const areNamed = done.every(({ edits }) => edits !== undefined);
  for (const pending of state.pending) {
    if (pending.n > last.n) break;
    pending.rank = rankOf(pending.n, pending);
    // The application relies on the queue's order, so any two updates may edit the same thing.
    if (hasPassed && !(areNamed && pending.edits !== undefined))
      pending.rank = { ...pending.rank, hasRival: true };
  }
  for (const [id, repeat] of state.repeats)
    if (repeat.rank !== undefined) repeat.rank = rankOf(numberIn(id), repeat);
  for (const each of done) keepSuccessorsAbove(state, each);
}

/** Drops the ranks that only lost updates have caused. Returns the function that ranks a lost update. */
export function rankAfterRestore(state: StoreState): (lost: Done) => Rank {
  const lastKept = Math.max(
    0,
    ...state.done.map(({ n }) => n),
    ...state.doneRuns.map(({ last }) => last),
  );
  const overtakers = [...state.olderLone, ...state.done].map(overtakerOf);
  for (const [n, open] of openIn(state)) {
    if (open.rank !== undefined && n > lastKept) open.rank = {};
    if (open.rank?.most !== undefined) overtakers.push({ n, stamp: open.rank.most });
  }
  const rankOf = rankerOf(overtakers);
  return (lost) => rankOf(lost.n, lost) ?? {};
}

/** Returns the pending and lost updates, with their numbers. */
const openIn = ({ pending, repeats }: StoreState): (readonly [number, Pending | Repeat])[] => [
  ...pending.map((each) => [each.n, each] as const),
  ...[...repeats].flatMap(([id, each]) => (each.rank ? [[numberIn(id), each] as const] : [])),
];

/** A forced update writes after all earlier forced updates, whatever its stamp (rule B4). Its successors must still win. */
function keepSuccessorsAbove(
  state: StoreState,
  { n, update, edits, body, rank, isOvertaken }: Pending,
): void {
  if (isOvertaken !== true || (body?.isForced !== true && rank?.least === undefined)) return;
  for (const [number, next] of openIn(state))
    if (
      number > n &&
      (next.dependsOn === update.id ||
        next.newKeys?.some(({ creator, mark }) => creator === update.id && mark !== undefined) ===
          true ||
        (edits !== undefined && next.edits === edits))
    )
      next.rank = { ...next.rank, least: shifted(state.stamp, number - n) };
}

/** Returns the stamps of a batch, up to the first update that would break the order among edits of the same thing. */
export function stampsFor(
  state: StoreState,
  batch: readonly Pending[],
  time: ClusterTime,
  isForced: boolean,
): Stamp[] {
  const rankOf = rankerOf(stampedIn(claimedOf(state)));
  const oldestMs = Math.max(0, Math.max(time.clockMs, time.latest.physicalMs) - BACKDATED_MS);
  // The bound moves in steps, so that the updates which meet it keep their order among themselves.
  const oldest = { physicalMs: oldestMs - (oldestMs % HOUR_MS), logical: 0 };
  const stamps: Stamp[] = [];
  const lateEdits = new Map<string | undefined, Stamp>();
  let last = { stamp: state.stamp, n: lowestOpen(state) - 1 };
  for (const pending of batch) {
    const { n, edits } = pending;
    const { least = oldest, most, hasRival } = rankOf(n, pending) ?? {};
    if (most === undefined) {
      last = { stamp: shifted(stampAfter(last.stamp, time), n - last.n - 1), n };
      stamps.push(last.stamp);
      continue;
    }
    const stamp = laterStamp(most, laterStamp(least, shifted(oldest, n)));
    if (hasRival === true && pending.isOvertaken === true && (isForced || stamp !== most)) break;
    // A forced update has raised the earlier edit. Once that edit is done, it raises this update too.
    const previous = lateEdits.get(edits);
    if (previous !== undefined && compareStamps(stamp, previous) <= 0) break;
    if (edits !== undefined) lateEdits.set(edits, stamp);
    stamps.push(stamp);
    last = { stamp: laterStamp(last.stamp, stamp), n: last.n };
  }
  return stamps;
}

/** Counts withdrawn numbers too, because a restore may reopen the numbers below them. */
function lowestOpen({ pending, repeats, lastClaimed }: StoreState): number {
  let lowest = Math.min(pending[0]?.n ?? Infinity, (lastClaimed?.n ?? 0) + 1);
  for (const [id, { rank }] of repeats)
    if (rank !== undefined) lowest = Math.min(lowest, numberIn(id));
  return lowest;
}
