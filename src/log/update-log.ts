/**
 * The update log (Ladin et al., section 2.4): this replica's records, in the order in which it stored them. The
 * order is causal, because a record is stored only after all that its `prev` names (rule A3). The disk and gossip
 * use the same order. Every prefix is therefore causally closed.
 *
 * The durable records are a prefix, and so are the compacted records (A13). A position names the same record for
 * ever, and the first remaining record is at `base`.
 *
 * Invariant: the log keeps a body as long as it keeps a record with that body. A reader of the journal from `base`
 * on finds the body there or in `keptAt(base).bodies`.
 */

import { assert, InvariantError } from '../base/assert.js';
import { UTF8_BYTES_MAX } from '../base/bytes.js';
import { countBelow } from '../base/collections/count-below.js';
import type { Origin, SessionId } from '../base/ids.js';
import {
  type MissingRange,
  type TimestampView,
  VectorTimestamp,
} from '../timestamp/vector-timestamp.js';
import {
  bytesOfBody,
  isGroup,
  type LogRecord,
  type RecordBody,
  type UpdateBody,
  type UpdateId,
  updatesIn,
} from './record.js';

/** What a snapshot keeps of the compacted part of a log. */
export interface KeptLog {
  /** Positions below `base` are compacted. */
  readonly base: number;
  /** The number of compacted records of each origin. */
  readonly collected: VectorTimestamp;
  /** The bodies of compacted records that later records share. Their updates are executed. */
  readonly bodies: readonly RecordBody[];
}

export const NOTHING_COMPACTED: KeptLog = {
  base: 0,
  collected: VectorTimestamp.zero,
  bodies: [],
};

/** A body in the log, and the positions of its one or two records. */
export interface HeldBody {
  readonly body: RecordBody;
  /** The positions of the remaining records, ascending. */
  positions: readonly number[];
  /** True once one record was executed. Further records do not execute the body again. */
  executed: boolean;
  /** An upper bound on the encoded size of the body, in bytes. */
  readonly weight: number;
  /**
   * The position of the record that has the body on disk, or NOWHERE if a snapshot has it. Later records are
   * aliases.
   */
  bodyAt: number;
}

const NOWHERE = -1;

const NONE: readonly HeldBody[] = [];

/** The records of one origin. */
interface OriginRecords {
  /** The number of compacted records. */
  compacted: number;
  /** The positions of the remaining records. Record s has the index s - compacted - 1. */
  readonly positions: number[];
  /** The origin has left the timestamps, so only a branch can lack its records (rules D9, K6). */
  isForgotten: boolean;
}

/** What a replica holds. It holds all records of a forgotten origin, unless `mayLack` is true. */
export interface Holding extends TimestampView {
  mayLack?(origin: Origin): boolean;
}

export class UpdateLog {
  #base: number;
  /**
   * The highest base given to a snapshot. That snapshot may lack earlier bodies, so a new record stores its body
   * again.
   */
  #givenOut = Number.NEGATIVE_INFINITY;
  /** Both from `#base` on: the record at each position, and its body. */
  readonly #records: LogRecord[] = [];
  readonly #held: HeldBody[] = [];
  /** `bytesBefore` of each position from `#base` to `length`. */
  readonly #offsets: number[] = [0];
  /** The same for the number of updates, in which every record counts. */
  readonly #counts: number[] = [0];
  readonly #origins = new Map<Origin, OriginRecords>();
  /** The bodies with an update, by its session and n. Several if a retry joined another group, or a client lied (A6). */
  readonly #updates = new Map<SessionId, Map<number, readonly HeldBody[]>>();
  /** Bodies whose records were all compacted when this log began. Null once no further record of them can arrive. */
  #begunWith: { readonly collected: VectorTimestamp; readonly updates: HeldBody[] } | null;

  constructor({ base, collected, bodies }: KeptLog = NOTHING_COMPACTED) {
    this.#base = base;
    for (const [origin, count] of collected) {
      this.#origins.set(origin, { compacted: count, positions: [], isForgotten: false });
    }
    const updates = bodies.map((body) => this.#hold(body, { executed: true, position: NOWHERE }));
    this.#begunWith = updates.length === 0 ? null : { collected, updates };
  }

  /** Positions below `base` are compacted. */
  get base(): number {
    return this.#base;
  }

  /** The position of the next record. */
  get length(): number {
    return this.#base + this.#records.length;
  }

  /** The number of updates in the records that are not compacted. An update with two records counts twice. */
  get size(): number {
    return this.sizeFrom(this.#base);
  }

  /** The same for the records from a position on, `base` to `length`. */
  sizeFrom(position: number): number {
    const before = this.#counts[position - this.#base];
    assert(before !== undefined, 'the position is outside the log');
    return (this.#counts.at(-1) as number) - before;
  }

  /** The compacted records of the origins that timestamps still name. */
  get collected(): VectorTimestamp {
    const named = [...this.#origins].filter(([, { isForgotten }]) => !isForgotten);
    return VectorTimestamp.of(named.map(([origin, { compacted }]) => [origin, compacted] as const));
  }

  /** Bytes of the arguments appended below a position, `base` to `length`. Compaction does not lower it. */
  bytesBefore(position: number): number {
    const offset = this.#offsets[position - this.#base];
    assert(offset !== undefined, 'the position is outside the log');
    return offset;
  }

  /** Bytes of the arguments from a position on. */
  bytesFrom(position: number): number {
    return this.bytesBefore(this.length) - this.bytesBefore(position);
  }

  /** The record at a position, `base` to `length` - 1. */
  at(position: number): LogRecord {
    const record = this.#records[position - this.#base];
    assert(record !== undefined, 'the position is outside the log');
    return record;
  }

  /** The body of the record at a position. */
  heldAt(position: number): HeldBody {
    const held = this.#held[position - this.#base];
    assert(held !== undefined, 'the position is outside the log');
    return held;
  }

  /** Returns the origins that timestamps still name, including those of compacted records. */
  origins(): Origin[] {
    return [...this.#origins].flatMap(([origin, { isForgotten }]) => (isForgotten ? [] : [origin]));
  }

  /** Whether the record is in the log. False for a compacted record. */
  contains(origin: Origin, seq: number): boolean {
    return this.#findPosition(origin, seq) !== undefined;
  }

  /** The body of the record with this name, which must be in the log. */
  heldBy(origin: Origin, seq: number): HeldBody {
    return this.heldAt(this.positionOf(origin, seq));
  }

  /** The record must be in the log. */
  positionOf(origin: Origin, seq: number): number {
    const position = this.#findPosition(origin, seq);
    assert(position !== undefined, 'the record is not in the log');
    return position;
  }

  /** Appends the next record of its origin, and returns the record's body. */
  append(record: LogRecord): HeldBody {
    let records = this.#origins.get(record.origin);
    if (records === undefined) {
      records = { compacted: 0, positions: [], isForgotten: false };
      this.#origins.set(record.origin, records);
    }
    const last = records.compacted + records.positions.length;
    if (record.seq !== last + 1)
      throw new InvariantError(`${record.origin}:${record.seq} does not follow ${last}`);
    const position = this.length;
    records.positions.push(position);
    const known = this.find(record.body);
    if (known !== undefined) known.positions = withOneMore(known.positions, position);
    const held = known ?? this.#hold(record.body, { executed: false, position });
    if (held.bodyAt < this.#givenOut) held.bodyAt = position;
    this.#held.push(held);
    const bytes = known === undefined ? bytesOfBody(record.body) : 0;
    this.#counts.push((this.#counts.at(-1) as number) + updatesIn(record.body).length);
    this.#offsets.push(this.bytesBefore(position) + bytes);
    // A second record shares the body of the first: it is kept once.
    this.#records.push(held.body === record.body ? record : { ...record, body: held.body });
    return held;
  }

  /** The body with this id, if the log holds a record of it. */
  find(id: UpdateId): HeldBody | undefined {
    return this.withNumber(id.session, id.n).find((held) => held.body.digest === id.digest);
  }

  /** The bodies that contain exactly this update. */
  holding(id: UpdateId): readonly HeldBody[] {
    const bodies = this.withNumber(id.session, id.n);
    return bodies.filter(({ body }) => numberedIn(body, id)?.digest === id.digest);
  }

  /** The bodies that contain an update with this number, whatever its digest. */
  withNumber(session: SessionId, n: number): readonly HeldBody[] {
    return this.#updates.get(session)?.get(n) ?? NONE;
  }

  /** Whether the log has every record that a holder of `known` lacks, and will still have them after a restart. */
  reaches(known: TimestampView): boolean {
    if (this.firstUncovered(known) < this.#givenOut) return false;
    for (const [origin, { compacted, isForgotten }] of this.#origins) {
      if (!isForgotten && known.get(origin) < compacted) return false;
    }
    return true;
  }

  /** The first position that `known` does not cover; `length` when it covers all that is here. */
  firstUncovered(known: Holding): number {
    let first = this.length;
    for (const [origin, records] of this.#origins) {
      const position = firstUncoveredOf(origin, records, known);
      if (position !== undefined && position < first) first = position;
    }
    return first;
  }

  /** Whether `known` covers the record at a position, whatever the records of other origins. */
  isCovered(position: number, known: Holding): boolean {
    const { origin } = this.at(position);
    const records = this.#origins.get(origin);
    assert(records !== undefined, `no records of ${origin}`);
    return position < (firstUncoveredOf(origin, records, known) ?? this.length);
  }

  /** The number of an origin's records below a position, compacted or not. */
  countBefore(origin: Origin, position: number): number {
    const records = this.#origins.get(origin);
    return records === undefined ? 0 : records.compacted + countBelow(records.positions, position);
  }

  /** Returns up to `most` records in these ranges and before position `end`, in log order. */
  inRanges(ranges: readonly MissingRange[], end: number, most: number): LogRecord[] {
    const found: number[] = [];
    const seen = new Set<Origin>();
    for (const { origin, from, to } of ranges) {
      // Serve only the first range of each origin, since further ranges may overlap.
      if (seen.has(origin)) continue;
      seen.add(origin);
      const records = this.#origins.get(origin);
      // The receiver could not store records that follow a gap.
      if (records === undefined || from <= records.compacted) continue;
      const { compacted, positions } = records;
      const last = Math.min(to, compacted + positions.length, from + most - 1);
      for (let seq = from; seq <= last; seq++) {
        const position = positions[seq - compacted - 1] as number;
        if (position < end) found.push(position);
      }
    }
    found.sort((a, b) => a - b);
    return found.slice(0, most).map((position) => this.at(position));
  }

  /** Compacts the records below a position, which must all be executed, and frees bodies that only they need. */
  compact(upTo: number): void {
    const count = upTo - this.#base;
    if (count <= 0) return;
    assert(count <= this.#records.length, `there is no record at position ${upTo - 1}`);
    const ends = new Map<Origin, number>();
    for (let at = 0; at < count; at++) {
      const { origin, seq } = this.#records[at] as LogRecord;
      ends.set(origin, seq);
    }
    this.#records.splice(0, count);
    this.#offsets.splice(0, count);
    this.#counts.splice(0, count);
    for (const [origin, seq] of ends) {
      const records = this.#origins.get(origin);
      assert(records !== undefined, `no records of ${origin}`);
      records.positions.splice(0, seq - records.compacted);
      records.compacted = seq;
      if (records.isForgotten && records.positions.length === 0) this.#origins.delete(origin);
    }
    this.#base = upTo;
    for (const held of this.#held.splice(0, count)) {
      // A body's records are usually compacted together. Dropping the body twice is harmless.
      if ((held.positions.at(-1) ?? upTo) < upTo) this.#drop(held);
      else held.positions = held.positions.filter((position) => position >= upTo);
    }
  }

  /** Notes that an origin has left the timestamps. Its records keep their positions until they are compacted. */
  forget(origin: Origin): void {
    const records = this.#origins.get(origin);
    if (records === undefined) return;
    if (records.positions.length === 0) this.#origins.delete(origin);
    else records.isForgotten = true;
  }

  /**
   * Notes that all other replicas hold, or once held, all that `known` covers. If that includes the snapshot's
   * updates, no further record of them can arrive, so bodies without a record are freed.
   */
  heldByAll(known: TimestampView): void {
    const begunWith = this.#begunWith;
    if (begunWith === null || !begunWith.collected.leq(known)) return;
    this.#begunWith = null;
    for (const held of begunWith.updates) if (held.positions.length === 0) this.#drop(held);
  }

  /** Returns what a log that begins at this position needs to know of the earlier records. */
  keptAt(base: number): KeptLog {
    assert(base >= this.#base && base <= this.length, `the log has no position ${base}`);
    this.#givenOut = Math.max(this.#givenOut, base);
    const collected: [Origin, number][] = [];
    for (const [origin, records] of this.#origins) {
      // The new log need not know a forgotten origin whose records all lie below `base`.
      const last = records.positions.at(-1) ?? -1;
      if (records.isForgotten && last < base) continue;
      collected.push([origin, this.countBefore(origin, base)]);
    }
    return { base, collected: VectorTimestamp.of(collected), bodies: this.#sharedAt(base) };
  }

  /** Returns the bodies stored below `base` that later records share, or may yet share. */
  #sharedAt(base: number): RecordBody[] {
    const bodies = new Set<RecordBody>();
    for (const { body, positions } of this.#begunWith?.updates ?? []) {
      if (positions.length === 0) bodies.add(body);
    }
    for (const { body, bodyAt, positions } of this.#held.slice(base - this.#base)) {
      // An alias may precede a record that has stored the body again.
      if (positions.find((position) => position >= base) !== bodyAt) bodies.add(body);
    }
    return [...bodies];
  }

  /** The bodies of all executed updates, except those that a compaction up to `base` would free. */
  executedBodies(base: number = this.#base): RecordBody[] {
    const bodies = new Set<RecordBody>();
    for (const updates of this.#updates.values()) {
      for (const held of updates.values()) {
        for (const { body, executed, positions } of held)
          if (executed && (positions.at(-1) ?? base) >= base) bodies.add(body);
      }
    }
    return [...bodies];
  }

  #findPosition(origin: Origin, seq: number): number | undefined {
    const records = this.#origins.get(origin);
    return records?.positions[seq - records.compacted - 1];
  }

  #hold(
    body: RecordBody,
    { executed, position }: { executed: boolean; position: number },
  ): HeldBody {
    const held: HeldBody = {
      body,
      positions: position === NOWHERE ? [] : [position],
      executed,
      weight: weightOf(body),
      bodyAt: position,
    };
    const alone = [held];
    for (const { session, n } of updatesIn(body)) {
      let updates = this.#updates.get(session);
      if (updates === undefined) {
        updates = new Map<number, readonly HeldBody[]>();
        this.#updates.set(session, updates);
      }
      const others = updates.get(n);
      updates.set(n, others === undefined ? alone : withOneMore(others, held));
    }
    return held;
  }

  #drop(held: HeldBody): void {
    for (const { session, n } of updatesIn(held.body)) {
      const updates = this.#updates.get(session);
      const all = updates?.get(n);
      if (updates === undefined || all?.includes(held) !== true) continue;
      if (all.length > 1) updates.set(n, all.toSpliced(all.indexOf(held), 1));
      else updates.delete(n);
      if (updates.size === 0) this.#updates.delete(session);
    }
  }
}

function firstUncoveredOf(
  origin: Origin,
  { compacted, positions, isForgotten }: OriginRecords,
  known: Holding,
): number | undefined {
  if (isForgotten && known.mayLack?.(origin) !== true) return undefined;
  return positions[Math.max(known.get(origin) - compacted, 0)];
}

/** Finds the update with this number in a body. */
export const numberedIn = (
  body: RecordBody,
  { session, n }: Pick<UpdateId, 'session' | 'n'>,
): UpdateBody | undefined =>
  updatesIn(body).find((update) => update.n === n && update.session === session);

/** `push` and `...` keep room for sixteen more, and these lists stay for a while. Nearly all have one or two elements. */
function withOneMore<Item>(list: readonly Item[], item: Item): readonly Item[] {
  if (list.length === 0) return [item];
  return list.length === 1 ? [list[0] as Item, item] : list.concat(item);
}

/** Greatest number of bytes that a timestamp takes in a frame for each of its entries, names apart. */
const ENTRY_BYTES = 8;

/** An upper bound on the encoded size of what an update depends on. */
export const weightOfPast = (prev: VectorTimestamp): number => ENTRY_BYTES * prev.size;

/** An upper bound on the encoded size of a body. */
export function weightOf(body: RecordBody): number {
  let weight = 0;
  for (const { operation, user, session } of updatesIn(body))
    weight += 64 + UTF8_BYTES_MAX * (operation.length + user.length + session.length);
  return weight + UTF8_BYTES_MAX * (isGroup(body) ? body.bytes : unitsOf(body));
}

/** A tighter bound than the memory of the arguments, which for one large update could exceed a message. */
function unitsOf({ args, writes, decision }: UpdateBody): number {
  let units = (writes?.length ?? 0) + (decision?.length ?? 0);
  for (const value of Object.values(args)) {
    units += 32 + (typeof value === 'string' ? value.length : (JSON.stringify(value) ?? '').length);
  }
  return units;
}
