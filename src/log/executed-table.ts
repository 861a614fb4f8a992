/**
 * Records which updates of each session were executed, as intervals of n (rule A5). The table changes in the same
 * step as the service's state, and is saved in the same snapshot. Clients cannot advance it, so an update between
 * two intervals was certainly not executed. A session is dropped once its last stamp is below the horizon
 * (rule A32).
 */

import { countBelow } from '../base/collections/count-below.js';
import type { SessionId } from '../base/ids.js';
import { compareStamps, laterStamp, type Stamp } from '../timestamp/stamp.js';
import type { UpdateBody } from './record.js';

/** `[first, last]`, both included. */
export type Interval = readonly [number, number];

export type ExecutedEntries = readonly (readonly [
  session: SessionId,
  executed: readonly Interval[],
  latest: Stamp,
])[];

/** A set of numbers as disjoint intervals in ascending order, with a gap between neighbours. */
export class Intervals {
  readonly #intervals: [number, number][];

  constructor(intervals: readonly Interval[] = []) {
    this.#intervals = intervals.map(([first, last]) => [first, last]);
  }

  static union(...lists: (readonly Interval[])[]): Interval[] {
    const merged: [number, number][] = [];
    for (const [first, last] of lists.flat().sort(([one], [other]) => one - other)) {
      const before = merged.at(-1);
      if (before === undefined || before[1] + 1 < first) merged.push([first, last]);
      else before[1] = Math.max(before[1], last);
    }
    return merged;
  }

  has(n: number): boolean {
    const interval = this.#intervals[firstEndingAtOrAfter(this.#intervals, n)];
    return interval !== undefined && interval[0] <= n;
  }

  /** The greatest number, or 0. */
  get last(): number {
    return this.#intervals.at(-1)?.[1] ?? 0;
  }

  /** Adds a number, unless the set already has it. */
  add(n: number): void {
    const intervals = this.#intervals;
    const at = firstEndingAtOrAfter(intervals, n);
    const after = intervals[at];
    if (after !== undefined && after[0] <= n) return;
    const before = intervals[at - 1];
    const joinsBefore = before !== undefined && before[1] === n - 1;
    const joinsAfter = after !== undefined && after[0] === n + 1;
    if (joinsBefore && joinsAfter) {
      before[1] = after[1];
      intervals.splice(at, 1);
    } else if (joinsBefore) before[1] = n;
    else if (joinsAfter) after[0] = n;
    else intervals.splice(at, 0, [n, n]);
  }

  /** A copy. */
  entries(): readonly Interval[] {
    return this.#intervals.map(([first, last]) => [first, last] as const);
  }
}

interface Session {
  readonly executed: Intervals;
  latest: Stamp;
}

export class ExecutedTable {
  readonly #sessions = new Map<SessionId, Session>();

  constructor(entries: ExecutedEntries = []) {
    for (const [session, intervals, latest] of entries) {
      this.#sessions.set(session, { executed: new Intervals(intervals), latest });
    }
  }

  has(session: SessionId, n: number): boolean {
    return this.#sessions.get(session)?.executed.has(n) ?? false;
  }

  /** Whether another body has executed under this number. The stamp proves that without the digest (rule A6). */
  hasOtherBody({ session, n, stamp }: UpdateBody): boolean {
    const known = this.#sessions.get(session);
    return known?.executed.has(n) === true && compareStamps(stamp, known.latest) > 0;
  }

  /** The highest executed number of a session, or 0. */
  lastOf(session: SessionId): number {
    return this.#sessions.get(session)?.executed.last ?? 0;
  }

  /** Notes that update n of a session was executed. Noting it again changes nothing. */
  add(session: SessionId, n: number, stamp: Stamp): void {
    const known = this.#sessions.get(session);
    if (known === undefined) {
      this.#sessions.set(session, { executed: new Intervals([[n, n]]), latest: stamp });
    } else {
      known.executed.add(n);
      known.latest = laterStamp(known.latest, stamp);
    }
  }

  get sessions(): number {
    return this.#sessions.size;
  }

  /** Forgets the sessions whose last stamp is older than this, and returns them. */
  forgetBefore(physicalMs: number): ExecutedEntries {
    const forgotten: ExecutedEntries[number][] = [];
    for (const [session, { executed, latest }] of this.#sessions) {
      if (latest.physicalMs >= physicalMs) continue;
      forgotten.push([session, executed.entries(), latest]);
      this.#sessions.delete(session);
    }
    return forgotten;
  }

  /** A copy, for a snapshot. */
  entries(): ExecutedEntries {
    return [...this.#sessions].map(([session, { executed, latest }]) => [
      session,
      executed.entries(),
      latest,
    ]);
  }
}

const endOf = (interval: Interval): number => interval[1];

/** The index of the first interval whose end is at or after n. Most numbers follow the last interval. */
function firstEndingAtOrAfter(intervals: readonly Interval[], n: number): number {
  const last = intervals[intervals.length - 1];
  return last === undefined || last[1] < n ? intervals.length : countBelow(intervals, n, endOf);
}
