/** The closed segments of a replica's history: their heads in memory, and their entries in the store. */

import { FatalError, HearsayError, thrownText } from '../../../base/errors.js';
import type { HistoryEntry } from '../../../wire/history/entry.js';
import type { Position, Positions } from '../../../wire/history/position.js';
import {
  decodeHead,
  decodeSegment,
  encodeHead,
  type Segment,
  type SegmentHead,
} from '../../../wire/history/segment.js';
import type { SegmentStore } from '../../../platform/ports/segment-store.js';

/** Segments that are copied from a peer get the numbers below the first. */
const FIRST_NUMBER = 1_000_000_000;

/** Decoded segments in memory. A reader needs the segment of its batch, and often the next segments. */
const CACHED = 3;

export interface ClosedSegment {
  readonly number: number;
  readonly head: SegmentHead;
  readonly bytes: number;
}

/**
 * Returns the stored segments that lead up to the snapshot without a gap, and removes all others. The replay of the
 * log records the later updates again, perhaps in another order. Without a snapshot, removes all segments.
 */
export async function recoverSegments(
  store: SegmentStore,
  positions: Positions,
  snapshot: Position | null,
): Promise<ClosedSegment[]> {
  const kept: ClosedSegment[] = [];
  try {
    const stored = (await store.list()).map(({ head, ...rest }) => ({
      ...rest,
      head: head === null || snapshot === null ? null : decodeHead(head),
    }));
    for (const { number, head, bytes } of stored.reverse()) {
      const next = kept.at(-1);
      const fits =
        head !== null &&
        snapshot !== null &&
        head.after.dropped <= positions.known &&
        (next === undefined
          ? positions.covers(head.after, snapshot) && positions.covers(snapshot, head.after)
          : number === next.number - 1 && positions.covers(head.after, next.head.before));
      if (fits) kept.push({ number, head, bytes });
      else await store.remove(number);
    }
  } catch (cause) {
    throw new FatalError(`cannot open the folder "history" of this replica: ${thrownText(cause)}`, {
      cause,
    });
  }
  return kept.reverse();
}

export interface SegmentsInit {
  readonly store: SegmentStore;
  readonly onWriteFailure: (error: unknown) => void;
  readonly onDamage: (segment: ClosedSegment) => void;
}

export class Segments {
  readonly #init: SegmentsInit;
  readonly #all: ClosedSegment[];
  readonly #cache = new Map<ClosedSegment, readonly HistoryEntry[]>();
  #bytes: number;
  /** Ends when the store has done all calls so far. It stays rejected after a failed write. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(init: SegmentsInit, recovered: ClosedSegment[]) {
    this.#init = init;
    this.#all = recovered;
    this.#bytes = recovered.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Oldest first. */
  get all(): readonly ClosedSegment[] {
    return this.#all;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Resolves when all segments so far are durable. */
  async saved(): Promise<void> {
    await this.#queue;
  }

  append({ head, entries }: Segment, content: Uint8Array): void {
    const segment = this.#write((this.#all.at(-1)?.number ?? FIRST_NUMBER) + 1, head, content);
    this.#all.push(segment);
    this.#remember(segment, entries);
  }

  prepend(head: SegmentHead, content: Uint8Array): void {
    this.#all.unshift(this.#write((this.#all[0]?.number ?? FIRST_NUMBER) - 1, head, content));
  }

  removeOldest(): void {
    const segment = this.#all.shift();
    if (segment === undefined) return;
    this.#bytes -= segment.bytes;
    this.#cache.delete(segment);
    this.#enqueue(() => this.#init.store.remove(segment.number));
  }

  /** Rejects with HearsayError UNAVAILABLE if the segment has been removed, or is damaged. */
  async read(segment: ClosedSegment): Promise<Uint8Array> {
    const reading = this.#queue.then(() => this.#init.store.read(segment.number));
    this.#enqueue(() => reading.catch(() => {}));
    const content = await reading.catch((cause: unknown) => {
      throw new HearsayError('UNAVAILABLE', `cannot read the history: ${thrownText(cause)}`, {
        cause,
      });
    });
    const isKept = this.#all.includes(segment);
    if (content !== null && isKept) return content;
    if (isKept) this.#init.onDamage(segment);
    throw new HearsayError('UNAVAILABLE', 'a part of the history has just been removed');
  }

  /** Rejects like `read`. */
  async load(segment: ClosedSegment): Promise<readonly HistoryEntry[]> {
    const entries = this.#cache.get(segment) ?? decodeSegment(await this.read(segment)).entries;
    this.#remember(segment, entries);
    return entries;
  }

  #remember(segment: ClosedSegment, entries: readonly HistoryEntry[]): void {
    this.#cache.delete(segment);
    this.#cache.set(segment, entries);
    const [oldest] = this.#cache.keys();
    if (oldest !== undefined && this.#cache.size > CACHED) this.#cache.delete(oldest);
  }

  #write(number: number, head: SegmentHead, content: Uint8Array): ClosedSegment {
    this.#bytes += content.length;
    this.#enqueue(() => this.#init.store.write(number, encodeHead(head), content));
    return { number, head, bytes: content.length };
  }

  #enqueue(call: () => Promise<unknown>): void {
    this.#queue = this.#queue.then(call);
    this.#queue.catch(this.#init.onWriteFailure);
  }
}
