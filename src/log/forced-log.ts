/**
 * The forced log: totally ordered operations, and the view state that protects them (rule B1). The log changes only
 * by transitions, which reach the disk atomically. A replica keeps one log for its memory and one for its disk, and
 * applies the same transitions to both.
 *
 * Invariants:
 * - `view`, `lnv` and `commit` never decrease (I12).
 * - `lnv <= view` and `commit <= op`.
 * - An entry at or below `commit` is never replaced.
 * - (seq, born) identifies one entry for ever (I21).
 */

import { assert } from '../base/assert.js';
import { isReservedOrigin, type MemberId, type Origin } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import { type Ballot, compareBallots, isLater, ZERO_BALLOT } from '../timestamp/ballot.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { type MembershipChange, replicasIn } from './membership.js';
import { bytesOfUpdate, type UpdateBody } from './record.js';
import { weightOf, weightOfPast } from './update-log.js';

/** The entry of timestamps that counts forced operations: `!g`, g the recovery generation (rule F3). */
export const FORCED_ORIGIN = '!0' as Origin;

/** The last forced operation that a timestamp counts, of whatever generation; 0 = none. */
export function orderedIn(timestamp: VectorTimestamp): number {
  let last = 0;
  for (const [origin, count] of timestamp.entries()) {
    if (isReservedOrigin(origin)) last = Math.max(last, count);
  }
  return last;
}

interface EntryPlace {
  /** The entry's position in the order: 1, 2, 3 … */
  readonly seq: number;
  /** The view that first ordered the entry. */
  readonly born: Ballot;
  /**
   * The primary's commit number when it ordered the entry. Every holder of the entry knows this much to be
   * committed.
   */
  readonly committed: number;
  /** The entry executes once the state covers `prev`. */
  readonly prev: VectorTimestamp;
}

export type ForcedEntry =
  | (EntryPlace & {
      readonly kind: 'update';
      readonly body: UpdateBody;
      /** Updates 1 to `answered` of the session have been answered: their results may be freed. */
      readonly answered: number;
    })
  /** A new primary begins its view with a no-op; it changes no state. */
  | (EntryPlace & { readonly kind: 'no-op' })
  /** A change of the members; it depends on nothing. */
  | (EntryPlace & { readonly kind: 'change'; readonly change: MembershipChange });

/** Another member's known starts and promises. They expose a disk that was restored from an older copy (rule E). */
export interface MemberNote {
  readonly member: MemberId;
  readonly boot: { readonly number: number; readonly nonce: string };
  readonly promises: number;
}

/** One change of a forced log. Parts that are left out stay as they are. */
export interface ForcedTransition {
  /** The highest ballot promised. */
  readonly view?: Ballot;
  /** The last normal view: the view whose log this is. */
  readonly lnv?: Ballot;
  /** Truncates the log to this many entries first. */
  readonly keep?: number;
  readonly entries?: readonly ForcedEntry[];
  /** The number of committed entries. */
  readonly commit?: number;
  /** The member remembers all its promises and acknowledgements, so it may vote. */
  readonly mayVote?: boolean;
  readonly note?: MemberNote;
  /** The recovery plan for which the member is paused (rule F1), or empty. */
  readonly halted?: string;
  /** The replica creates no record with a stamp older than this, ms (rule A32). */
  readonly floorMs?: number;
}

/** A forced log as plain data, for snapshots. */
export interface KeptForced {
  /** Entries 1 to `base` are compacted. */
  readonly base: number;
  /** The last update among the compacted entries, or 0. `baseBorn` is the view of the last compacted entry. */
  readonly baseUpdate: number;
  readonly baseBorn: Ballot;
  readonly entries: readonly ForcedEntry[];
  readonly view: Ballot;
  readonly lnv: Ballot;
  readonly commit: number;
  readonly mayVote: boolean;
  readonly promises: number;
  readonly notes: readonly MemberNote[];
  readonly floorMs: number;
  readonly halted: string;
}

/** A KeptForced with the last executed entry and its view. */
export interface KeptOrder extends KeptForced {
  readonly executed: number;
  readonly executedView: Ballot;
}

export const NO_FORCED: KeptForced = {
  base: 0,
  baseUpdate: 0,
  baseBorn: ZERO_BALLOT,
  entries: [],
  view: ZERO_BALLOT,
  lnv: ZERO_BALLOT,
  commit: 0,
  mayVote: false,
  promises: 0,
  notes: [],
  floorMs: 0,
  halted: '',
};

export class ForcedLog {
  /** Entries 1 to `#base` are compacted. A later entry has the index `seq - #base - 1`. */
  #base: number;
  #baseUpdate: number;
  #baseBorn: Ballot;
  #entries: ForcedEntry[] = [];
  /** `bytesUpTo` of each entry from `#base` to `op`. */
  readonly #offsets: number[] = [0];
  #view: Ballot;
  #lnv: Ballot;
  #commit: number;
  #mayVote: boolean;
  #promises: number;
  readonly #notes: Map<MemberId, MemberNote>;
  #floorMs: number;
  #halted: string;

  constructor(kept: KeptForced = NO_FORCED) {
    this.#base = kept.base;
    this.#baseUpdate = kept.baseUpdate;
    this.#baseBorn = kept.baseBorn;
    for (const entry of kept.entries) this.#append(entry);
    this.#view = kept.view;
    this.#lnv = kept.lnv;
    this.#commit = kept.commit;
    this.#mayVote = kept.mayVote;
    this.#promises = kept.promises;
    this.#notes = new Map(kept.notes.map((note) => [note.member, note]));
    this.#floorMs = kept.floorMs;
    this.#halted = kept.halted;
  }

  get view(): Ballot {
    return this.#view;
  }

  get lnv(): Ballot {
    return this.#lnv;
  }

  get commit(): number {
    return this.#commit;
  }

  get mayVote(): boolean {
    return this.#mayVote;
  }

  /** The last compacted entry. Every member has the entries up to it, and a snapshot reflects them. */
  get base(): number {
    return this.#base;
  }

  /** Number of the last entry: `op` of the papers. */
  get op(): number {
    return this.#base + this.#entries.length;
  }

  /** Counts all changes of promises and entries. An older copy of the disk has a lower count. */
  get promises(): number {
    return this.#promises;
  }

  get floorMs(): number {
    return this.#floorMs;
  }

  /** The recovery plan for which the member is paused, or empty. */
  get halted(): string {
    return this.#halted;
  }

  /** Every identity that has a note. */
  get noted(): Iterable<MemberId> {
    return this.#notes.keys();
  }

  noteOf(member: MemberId): MemberNote | undefined {
    return this.#notes.get(member);
  }

  /** Whether this log is the log of the promised view. */
  get isNormal(): boolean {
    return compareBallots(this.#view, this.#lnv) === 0;
  }

  /** The last entry that timestamps count, committed or not; 0 = none. */
  get lastUpdate(): number {
    return this.lastUpdateUpTo(this.op);
  }

  /** The same among the entries up to `seq`. */
  lastUpdateUpTo(seq: number): number {
    for (let at = seq; at > this.#base; at--) if (isCounted(this.at(at))) return at;
    return this.#baseUpdate;
  }

  at(seq: number): ForcedEntry | undefined {
    return this.#entries[seq - this.#base - 1];
  }

  /** Bytes of the arguments appended up to an entry, or up to the nearest one here. Compaction does not lower it. */
  bytesUpTo(seq: number): number {
    return this.#offsets[Math.max(Math.min(seq, this.op) - this.#base, 0)] as number;
  }

  /** Bytes of the arguments in the entries after `seq`. */
  bytesAfter(seq: number): number {
    return this.bytesUpTo(this.op) - this.bytesUpTo(seq);
  }

  /** Returns the existing entries `from` to `to` inclusive, or none if part of the range is compacted. */
  slice(from: number, to: number): readonly ForcedEntry[] {
    if (from <= this.#base) return [];
    return this.#entries.slice(from - this.#base - 1, to - this.#base);
  }

  /** Compacts the entries up to `seq`, which must be committed. */
  compact(seq: number): void {
    assert(seq <= this.#commit, 'only committed entries are compacted');
    const last = this.at(seq);
    if (last === undefined) return;
    this.#baseUpdate = this.lastUpdateUpTo(seq);
    this.#baseBorn = last.born;
    this.#entries = this.#entries.slice(seq - this.#base);
    this.#offsets.splice(0, seq - this.#base);
    this.#base = seq;
  }

  /** Returns the log as plain data. The list of entries is shared, so encode or copy it at once. */
  kept(): KeptForced {
    return {
      base: this.#base,
      baseUpdate: this.#baseUpdate,
      baseBorn: this.#baseBorn,
      entries: this.#entries,
      view: this.#view,
      lnv: this.#lnv,
      commit: this.#commit,
      mayVote: this.#mayVote,
      promises: this.#promises,
      notes: [...this.#notes.values()],
      floorMs: this.#floorMs,
      halted: this.#halted,
    };
  }

  /** Compares logs for an election: by view, then by length (Raft's vote restriction). */
  compareTo({ lnv, op }: { readonly lnv: Ballot; readonly op: number }): number {
    return compareBallots(this.#lnv, lnv) || this.op - op;
  }

  apply(transition: ForcedTransition): void {
    const { view, lnv, keep, entries = [], commit, mayVote, note, floorMs, halted } = transition;
    if ([view, lnv, keep, transition.entries].some((part) => part !== undefined)) this.#promises++;
    if (note !== undefined) this.#notes.set(note.member, note);
    if (halted !== undefined) this.#halted = halted;
    if (floorMs !== undefined) this.#floorMs = floorMs;
    if (keep !== undefined) {
      assert(keep >= this.#commit && keep <= this.op, `the log cannot be cut to ${keep}`);
      this.#entries.length = keep - this.#base;
      this.#offsets.length = this.#entries.length + 1;
    }
    for (const entry of entries) {
      assert(entry.seq === this.op + 1, `entry ${entry.seq} does not follow ${this.op}`);
      this.#append(entry);
    }
    if (view !== undefined) {
      assert(!isLater(this.#view, view), 'the promised view cannot go back');
      this.#view = view;
    }
    if (lnv !== undefined) {
      assert(!isLater(this.#lnv, lnv), 'the last normal view cannot go back');
      this.#lnv = lnv;
    }
    assert(!isLater(this.#lnv, this.#view), 'the last normal view is one that was promised');
    if (commit !== undefined) {
      assert(commit >= this.#commit && commit <= this.op, `commit cannot become ${commit}`);
      this.#commit = commit;
    }
    if (mayVote !== undefined) this.#mayVote = mayVote;
  }

  #append(entry: ForcedEntry): void {
    this.#offsets.push(this.bytesUpTo(this.op) + bytesOfEntry(entry));
    this.#entries.push(entry);
  }
}

/** Estimates the memory of an entry's update. */
export const bytesOfEntry = (entry: ForcedEntry): number =>
  entry.kind === 'update' ? bytesOfUpdate(entry.body) : 0;

/** Returns as many entries as fit into one message, and at least one. */
export function asManyAsFit(
  entries: readonly ForcedEntry[],
  mostWeight: number = LIMITS.gossipBytes,
): readonly ForcedEntry[] {
  let bytes = 0;
  for (const [index, entry] of entries.entries()) {
    if (index === LIMITS.gossipRecords) return entries.slice(0, index);
    bytes += weightOfEntry(entry);
    if (index > 0 && bytes > mostWeight) return entries.slice(0, index);
  }
  return entries;
}

export function weightOfEntry(entry: ForcedEntry): number {
  const past = weightOfPast(entry.prev);
  if (entry.kind === 'change') return past + weightOfChange(entry.change);
  return entry.kind === 'update' ? past + weightOf(entry.body) : past;
}

/** A name with its count or address. */
const NAME_WEIGHT = 48;

/** An estimate. The restarts of branches make thousands of changes, which must not travel as one message. */
function weightOfChange(change: MembershipChange): number {
  const cut = 'cut' in change ? change.cut.size : 0;
  const replicas = 'configuration' in change ? replicasIn(change.configuration).length : 0;
  return NAME_WEIGHT * (2 + cut + replicas);
}

export const bodiesIn = (entries: readonly ForcedEntry[]): UpdateBody[] =>
  entries.flatMap((entry) => (entry.kind === 'update' ? [entry.body] : []));

/** Whether timestamps count an entry: an update, or a drop in a cluster with branches (rule K6). */
export const isCounted = (entry: ForcedEntry | undefined): boolean =>
  entry?.kind === 'change'
    ? entry.change.kind === 'drop' && entry.change.seq !== undefined
    : entry?.kind === 'update';
