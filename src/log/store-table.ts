/**
 * Remembers for months which updates of each offline store were executed (rule A39). The table only answers the
 * questions of stores. It decides no execution, so replicas may differ in it.
 */

import type { SessionId } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import { openingOf, storeOf } from '../base/session-owner.js';
import type { Stamp } from '../timestamp/stamp.js';
import { type Interval, Intervals } from './executed-table.js';
import type { UpdateBody, UpdateId } from './record.js';
import { type ForcedResult, withoutWritten } from './results-table.js';

const DAY_MS = 24 * 3_600_000;

/** So many runs stay exact however old they are. */
const LATEST_RUNS = 8;
const VAGUE_INTERVALS = 8;

/** Consecutive numbers that one session has executed, and the record's `latestMs` at the last of them. */
type Run = [opening: string, first: number, last: number, atMs: number];

/** `position` is the update's position in the forced log. */
type KeptResult = [opening: string, n: number, position: number, result: ForcedResult];

/** The JSON of a record is a stored format. */
type StoreRecord = [
  store: string,
  user: string,
  latestMs: number,
  runs: Run[],
  /** Ascending intervals of numbers that may have had an effect. */
  vague: Interval[],
  results: KeptResult[],
];

export interface KeptStores {
  /** The table has every executed update of a store with a stamp from this time on. */
  readonly sinceMs: number;
  /** That time for the users who had too many stores. */
  readonly crowded: readonly (readonly [user: string, sinceMs: number])[];
  /** Each record as JSON. */
  readonly records: readonly string[];
}

type Id = Pick<UpdateId, 'session' | 'n'>;
type Executed = Id & Pick<UpdateBody, 'stamp' | 'user'>;

export type Recollection =
  | { readonly kind: 'executed' | 'absent' | 'unknown' }
  | { readonly kind: 'ordered'; readonly position: number; readonly result: ForcedResult };

const parsed = (record: StoreRecord | string): StoreRecord =>
  typeof record === 'string' ? (JSON.parse(record) as StoreRecord) : record;

export class StoreTable {
  /** A record stays JSON from one snapshot to its next change, which saves memory and the next snapshot's time. */
  readonly #records = new Map<string, StoreRecord | string>();
  readonly #storesOfUser = new Map<string, number>();
  readonly #crowded: Map<string, number>;
  #sinceMs: number;

  /** A snapshot of an earlier release has no table, so nothing is known up to its greatest stamp. */
  constructor({ stores, latest }: { readonly stores?: KeptStores; readonly latest: Stamp }) {
    this.#sinceMs = stores?.sinceMs ?? latest.physicalMs + 1;
    this.#crowded = new Map(stores?.crowded);
    for (const text of stores?.records ?? []) {
      const [store, user] = parsed(text);
      this.#records.set(store, text);
      this.#count(user, 1);
    }
  }

  /** `absent` holds only for an update of this user with a stamp from this time on. */
  sinceMsOf(user: string): number {
    return Math.max(this.#sinceMs, this.#crowded.get(user) ?? 0);
  }

  recall({ session, n }: Id): Recollection {
    if (storeOf(session) === null) return { kind: 'unknown' };
    const record = this.#recordOf(session);
    if (record === undefined) return { kind: 'absent' };
    const [, , , runs, vague, results] = record;
    const opening = openingOf(session);
    const kept = results.find(([by, number]) => by === opening && number === n);
    if (kept !== undefined) return { kind: 'ordered', position: kept[2], result: kept[3] };
    if (runs.some((run) => isIn(run, opening, n))) return { kind: 'executed' };
    return { kind: vague.some(([first, last]) => first <= n && n <= last) ? 'unknown' : 'absent' };
  }

  /** The highest number of a session that is known as executed, or 0. */
  lastOf(session: SessionId): number {
    const [, , , runs = []] = this.#recordOf(session) ?? [];
    const opening = openingOf(session);
    return runs.reduce((most, [by, , last]) => (by === opening ? Math.max(most, last) : most), 0);
  }

  /** `decided` is the result in the record of a branch's decision (rule Q5). It has no position in the forced log. */
  addCausal(update: Executed, decided?: ForcedResult): void {
    if (decided !== undefined) return this.addForced(update, decided, 0, 0);
    const record = this.#recordFor(update);
    if (record !== undefined) addToRuns(record, update);
  }

  /** The store has the results up to the number `answered`. */
  addForced(update: Executed, result: ForcedResult, position: number, answered: number): void {
    const record = this.#recordFor(update);
    if (record === undefined) return;
    const { session, n } = update;
    if (result.kind === 'value') addToRuns(record, update);
    else addVague(record, n, n);
    const results = record[5].filter(([, number]) => number > answered);
    const fits = (value: unknown): boolean =>
      JSON.stringify(value).length <= LIMITS.storeResultsBytes;
    if (fits(withoutWritten(result))) results.push([openingOf(session), n, position, result]);
    if (!fits(results)) for (const kept of results) kept[3] = withoutWritten(kept[3]);
    while (!fits(results)) results.shift();
    record[5] = results;
  }

  /** Notes that the `apply` of a causal update has failed. An operator may still retry or discard it (rule A19). */
  noteFailure({ session, n }: Id): void {
    const record = this.#recordOf(session);
    if (record === undefined) return;
    record[3] = record[3].flatMap((run) => {
      const [opening, first, last, atMs] = run;
      if (!isIn(run, openingOf(session), n)) return [run];
      const parts: Run[] = [
        [opening, first, n - 1, atMs],
        [opening, n + 1, last, atMs],
      ];
      return parts.filter(([, from, to]) => from <= to);
    });
    addVague(record, n, n);
  }

  /** Forgets the stores that were idle for `storeMemoryMs` before the horizon. Reads the table once a day. */
  forgetIdle(horizonMs: number): void {
    const beforeMs = horizonMs - LIMITS.storeMemoryMs;
    if (beforeMs < this.#sinceMs + DAY_MS) return;
    this.#sinceMs = beforeMs;
    for (const [user, sinceMs] of this.#crowded) if (sinceMs < beforeMs) this.#crowded.delete(user);
    for (const record of this.#records.values()) {
      const [store, user, latestMs] = parsed(record);
      if (latestMs >= beforeMs) continue;
      this.#records.delete(store);
      this.#count(user, -1);
    }
  }

  /** A copy, for a snapshot. */
  kept(): KeptStores {
    const records = Array.from(this.#records, ([store, record]) => {
      if (typeof record === 'string') return record;
      const text = JSON.stringify(record);
      this.#records.set(store, text);
      return text;
    });
    return { sinceMs: this.#sinceMs, crowded: [...this.#crowded], records };
  }

  #recordOf(session: SessionId): StoreRecord | undefined {
    const store = storeOf(session);
    const found = store === null ? undefined : this.#records.get(store);
    if (typeof found !== 'string') return found;
    const record = parsed(found);
    this.#records.set(record[0], record);
    return record;
  }

  /** No record ever makes room for another, so a user with too many stores harms only the further ones. */
  #recordFor({ session, user, stamp: { physicalMs } }: Executed): StoreRecord | undefined {
    const store = storeOf(session);
    if (store === null) return undefined;
    let record = this.#recordOf(session);
    if (record === undefined) {
      if ((this.#storesOfUser.get(user) ?? 0) >= LIMITS.userStores)
        return void this.#crowded.set(user, Math.max(this.sinceMsOf(user), physicalMs + 1));
      record = [store, user, 0, [], [], []];
      this.#records.set(store, record);
      this.#count(user, 1);
    }
    record[2] = Math.max(record[2], physicalMs);
    return record;
  }

  #count(user: string, change: number): void {
    const stores = (this.#storesOfUser.get(user) ?? 0) + change;
    if (stores === 0) this.#storesOfUser.delete(user);
    else this.#storesOfUser.set(user, stores);
  }
}

const isIn = ([by, first, last]: Run, opening: string, n: number): boolean =>
  by === opening && first <= n && n <= last;

/** The runs of the store's last day of work stay exact. A store that worked on has had the earlier replies. */
function addToRuns(record: StoreRecord, { session, n }: Id): void {
  const [, , latestMs, runs] = record;
  const opening = openingOf(session);
  const at = runs.findLastIndex(([by, , last]) => last === n - 1 && by === opening);
  const [continued] = at === -1 ? [] : runs.splice(at, 1);
  runs.push([opening, continued?.[1] ?? n, n, latestMs]);
  while (runs.length > LATEST_RUNS) {
    const [, first, last, atMs] = runs[0] as Run;
    if (runs.length <= LIMITS.soughtUpdates && atMs >= latestMs - DAY_MS) return;
    runs.shift();
    addVague(record, first, last);
  }
}

/** Closes the lowest gap if there are too many. */
function addVague(record: StoreRecord, first: number, last: number): void {
  const merged = Intervals.union(record[4], [[first, last]]);
  const [lowest, second] = merged;
  if (merged.length > VAGUE_INTERVALS && lowest && second)
    merged.splice(0, 2, [lowest[0], second[1]]);
  record[4] = merged;
}
