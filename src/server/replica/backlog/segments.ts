/** The segments of the backlog (rule A38): their heads in memory, and their contents on disk. */

import { isReservedOrigin, type Origin } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import { FORCED_ORIGIN } from '../../../log/forced-log.js';
import type { SegmentStore, StoredSegment } from '../../../platform/ports/segment-store.js';
import type { BacklogExtent } from '../../../replica/interface/events.js';
import type { SnapshotState } from '../../../replica/state.js';
import { type MissingRange, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import {
  type BacklogContents,
  type BacklogHead,
  decodeContents,
  decodeHead,
  encodeContents,
  encodeHead,
  headOf,
} from '../../../wire/backlog.js';

export interface Segment extends BacklogHead {
  readonly number: number;
  readonly bytes: number;
  isDamaged: boolean;
}

/** Returns the origin under which segments list a record or entry. */
export const listedAs = (origin: Origin): Origin =>
  isReservedOrigin(origin) ? FORCED_ORIGIN : origin;

/** Segments are numbered without gaps, so a gap counts as a damaged segment. */
const withMissing = (stored: readonly StoredSegment[]): StoredSegment[] =>
  stored.flatMap((segment, index) => {
    const number = segment.number - 1;
    const hasGap = index > 0 && stored[index - 1]?.number !== number;
    return hasGap ? [{ number, head: null, bytes: 0 }, segment] : [segment];
  });

export class BacklogSegments {
  readonly #store: SegmentStore;
  #all: readonly Segment[];
  #nextNumber: number;
  /** The most recently read segment comes last. */
  readonly #cache = new Map<Segment, BacklogContents>();

  /** Reads the heads. `snapshot` is the snapshot of this start. */
  static async open(store: SegmentStore, snapshot: SnapshotState): Promise<BacklogSegments> {
    // A segment without a head may hold any compacted record that precedes the later segments.
    const limits = new Map(snapshot.log.collected).set(FORCED_ORIGIN, snapshot.forced?.base ?? 0);
    const unknownHead = (): BacklogHead => ({
      ranges: VectorTimestamp.of(limits).missingFrom(VectorTimestamp.zero),
      oldestMs: Number.POSITIVE_INFINITY,
      newestMs: 0,
    });
    const newestFirst = withMissing(await store.list())
      .toReversed()
      .map(({ number, head, bytes }) => {
        if (head === null) return { number, bytes, isDamaged: true, ...unknownHead() };
        const decoded = decodeHead(head);
        for (const { origin, from } of decoded.ranges)
          limits.set(origin, Math.min(limits.get(origin) ?? 0, from - 1));
        return { number, bytes, isDamaged: false, ...decoded };
      });
    return new BacklogSegments(store, newestFirst.toReversed());
  }

  private constructor(store: SegmentStore, all: readonly Segment[]) {
    this.#store = store;
    this.#all = all;
    this.#nextNumber = (all.at(-1)?.number ?? 0) + 1;
  }

  /** Oldest first. A change replaces the list. */
  get all(): readonly Segment[] {
    return this.#all;
  }

  get bytes(): number {
    return this.#all.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get extent(): BacklogExtent {
    const [after, upTo] = [new Map<Origin, number>(), new Map<Origin, number>()];
    for (const { ranges } of this.#all) {
      for (const { origin, from, to } of ranges) {
        after.set(origin, Math.min(after.get(origin) ?? from, from - 1));
        upTo.set(origin, Math.max(upTo.get(origin) ?? 0, to));
      }
    }
    return { after: VectorTimestamp.of(after), upTo: VectorTimestamp.of(upTo) };
  }

  /** Returns the oldest segment in which one of the ranges begins. */
  find(wanted: readonly MissingRange[]): Segment | undefined {
    const starts = new Map(wanted.map(({ origin, from }) => [listedAs(origin), from]));
    return this.#all.find(({ ranges }) =>
      ranges.some(({ origin, from, to }) => {
        const seq = starts.get(origin) ?? 0;
        return from <= seq && seq <= to;
      }),
    );
  }

  /** Reads the segment of each log in which a fetch begins. Returns null if one of them is damaged. */
  async readFor(wanted: readonly MissingRange[]): Promise<BacklogContents | null> {
    const read = async (isForced: boolean): Promise<BacklogContents | null> => {
      const ranges = wanted.filter(({ origin }) => isReservedOrigin(origin) === isForced);
      const segment = this.find(ranges);
      return segment === undefined ? { records: [], entries: [] } : this.read(segment);
    };
    const [ofRecords, ofEntries] = [await read(false), await read(true)];
    return ofRecords && ofEntries && { records: ofRecords.records, entries: ofEntries.entries };
  }

  /** Resolves once the segment is durable. */
  async append(contents: BacklogContents): Promise<void> {
    const [number, head, encoded] = [
      this.#nextNumber++,
      headOf(contents),
      encodeContents(contents),
    ];
    await this.#store.write(number, encodeHead(head), encoded);
    this.#all = [...this.#all, { number, bytes: encoded.length, isDamaged: false, ...head }];
  }

  async removeOldest(): Promise<void> {
    const [oldest] = this.#all;
    if (oldest === undefined) return;
    this.#all = this.#all.slice(1);
    this.#cache.delete(oldest);
    await this.#store.remove(oldest.number);
  }

  /** Returns null if the segment is damaged or has been removed. */
  async read(segment: Segment): Promise<BacklogContents | null> {
    const contents = this.#cache.get(segment) ?? (await this.#load(segment));
    if (contents === null) return null;
    this.#cache.delete(segment);
    this.#cache.set(segment, contents);
    for (const oldest of this.#cache.keys())
      if (this.#cache.size > LIMITS.backlogSegmentsRead) this.#cache.delete(oldest);
    return contents;
  }

  async #load(segment: Segment): Promise<BacklogContents | null> {
    const bytes = await this.#store.read(segment.number);
    if (bytes === null) segment.isDamaged = true;
    return bytes && decodeContents(bytes);
  }

  /** Yields the intact segments, oldest first. Also works after the replica has stopped. */
  async *contents(): AsyncGenerator<BacklogContents> {
    for (const segment of this.#all) {
      const contents = await this.#load(segment);
      if (contents !== null) yield contents;
    }
  }

  emptyCache(): void {
    this.#cache.clear();
  }
}
