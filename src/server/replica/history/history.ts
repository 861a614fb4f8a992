/**
 * The executed records of a replica, within its limits of time and size (rule A30). The newest entries are only in
 * memory, because the journal can repeat them. Each snapshot closes a segment, and waits until that is durable.
 */

import { LIMITS } from '../../../base/limits.js';
import { hasExecutions, type HistoryEntry, rangeOf } from '../../../wire/history/entry.js';
import { type Position, Positions } from '../../../wire/history/position.js';
import type { ReadableSegment } from './reader.js';
import { encodeSegment, type Segment, type SegmentHead } from '../../../wire/history/segment.js';
import type { SegmentStore } from '../../../platform/ports/segment-store.js';
import { TimestampBuilder } from '../../../timestamp/vector-timestamp.js';
import { trustedTime } from '../../../replica/questions.js';
import type { ReplicaContext } from '../components.js';
import { Recorder } from './recorder.js';
import { type ClosedSegment, Segments } from './segments.js';

/** The estimated memory at which a segment is closed. It also bounds a batch of the feed. */
const SEGMENT_BYTES = 1024 * 1024;

/** History leaves in whole segments, so a segment takes at most this share of either limit. */
const SEGMENT_SHARE = 1 / 16;

export interface HistoryInit {
  readonly keepMs: number;
  readonly store: SegmentStore;
  readonly snapshot: Position;
  readonly recovered: ClosedSegment[];
  /** Called after damage has shortened the history. */
  readonly onShortened: () => void;
}

export class History {
  readonly recorder: Recorder;
  readonly closed: Segments;
  readonly #context: ReplicaContext;
  readonly #keepMs: number;
  /** The size of the history when the disk became full. */
  #frozenBytes = Number.POSITIVE_INFINITY;
  #hasLoggedShortage = false;
  #positions = new Positions(new Map());
  /** The open segment. */
  #entries: HistoryEntry[] = [];
  #bytes = 0;
  #openedMs: number;
  #before: Position;
  #needed: Position;
  #counts: TimestampBuilder;

  constructor(context: ReplicaContext, init: HistoryInit) {
    const { store, snapshot, recovered } = init;
    this.#context = context;
    this.#keepMs = init.keepMs;
    this.#openedMs = this.#wallMs;
    this.#before = snapshot;
    this.#needed = snapshot;
    this.#counts = new TimestampBuilder(snapshot.counts);
    this.recorder = new Recorder(context.service);
    const onDamage = (segment: ClosedSegment): void => {
      this.#removeThrough(segment);
      init.onShortened();
    };
    this.closed = new Segments(
      { store, onWriteFailure: context.onWriteFailure, onDamage },
      recovered,
    );
    const last = recovered.at(-1)?.head;
    // An empty segment marks the snapshot, so that the next start keeps the segments copied before it.
    if (last === undefined) this.#close();
    else if (last.earliestMs > last.latestMs) this.#needed = last.needed;
  }

  get positions(): Positions {
    const { dropped } = this.#context.state.membership;
    if (dropped.size !== this.#positions.known) this.#positions = new Positions(dropped);
    return this.#positions;
  }

  /** The head of the oldest segment. */
  get oldest(): SegmentHead {
    return this.closed.all[0]?.head ?? this.#head();
  }

  /** All records in the history, and before it. */
  get end(): Position {
    return this.positions.shorten({ dropped: this.#before.dropped, counts: this.#counts.value() });
  }

  /** All segments as they are now, the open segment last. */
  get segments(): readonly ReadableSegment[] {
    const entries = this.#entries.slice();
    return [
      ...this.closed.all.map((each) => ({ head: each.head, load: () => this.closed.load(each) })),
      { head: this.#head(), load: async () => entries },
    ];
  }

  /** Adds the records that have executed since the last call, unless the service is still running their updates. */
  catchUp(): void {
    if (!this.#context.service.backlog.isCurrent) return;
    this.recorder.drain((entry, bytes) => {
      if (this.#entries.length === 0) this.#openedMs = this.#wallMs;
      this.#entries.push(entry);
      this.#counts.advance(entry.record.origin, entry.record.seq);
      this.#bytes += bytes;
      if (this.#bytes >= Math.min(SEGMENT_BYTES, this.#keepBytes * SEGMENT_SHARE)) this.#close();
    });
  }

  /** Ends the open segment at the present state. */
  cut(): void {
    this.catchUp();
    if (this.#entries.length > 0) this.#close();
  }

  /** Removes the segments that are too old. */
  expire(): void {
    const isOverdue = this.#wallMs - this.#openedMs >= this.#keepMs * SEGMENT_SHARE;
    if (isOverdue && this.#entries.length > 0) this.#close();
    const last = this.closed.all.at(-1)?.head;
    // The last segment always stays, so an empty segment takes its place.
    if (last !== undefined && last.earliestMs <= last.latestMs && this.#isExpired(last))
      this.#close();
    this.#trim();
  }

  /** Adds a peer's segment before the oldest segment. Returns false if the limits leave no room for it. */
  prepend({ head }: Segment, content: Uint8Array): boolean {
    if (this.#isExpired(head) || this.closed.bytes + content.length > this.#keepBytes) return false;
    this.closed.prepend(head, content);
    return true;
  }

  /** Keeps the history from growing while the disk is full. Deletes and overwrites would use up the disk's reserve. */
  setDiskFull(isFull: boolean): void {
    if (!isFull) this.#frozenBytes = Number.POSITIVE_INFINITY;
    else if (this.#frozenBytes === Number.POSITIVE_INFINITY)
      this.#frozenBytes = Math.max(this.closed.bytes, SEGMENT_BYTES);
  }

  /** Removes old segments that `--keep-history` does not ask for, so that a branch's disk keeps room for updates (rule L6). */
  free(bytes: number): void {
    const { init, sink, state } = this.#context;
    // A stand-in's successor needs room too, but is about to read this history.
    if (init.branch !== true || state.ending.standsIn !== null) return;
    const { closed } = this;
    const beforeBytes = closed.bytes;
    const isOptional = ({ closedMs }: SegmentHead): boolean =>
      init.keepHistoryMs === undefined || this.#ageMs(closedMs) > init.keepHistoryMs;
    while (closed.all.length > 1 && beforeBytes - closed.bytes < bytes && isOptional(this.oldest))
      closed.removeOldest();
    if (closed.bytes === beforeBytes || this.#hasLoggedShortage) return;
    this.#hasLoggedShortage = true;
    const loss = 'the oldest updates of its history, which a restored office may need';
    sink.say('warn', `lacks disk space, and drops ${loss}; free space or enlarge the disk`);
  }

  get #keepBytes(): number {
    return Math.min(this.#context.init.historyBytes ?? LIMITS.historyBytes, this.#frozenBytes);
  }

  get #wallMs(): number {
    return Math.max(...this.#timesMs);
  }

  /** A branch's clock may be wrong. So a segment counts as closed at the later time, and expires by the earlier time. */
  get #timesMs(): number[] {
    const { scheduler, state, loop } = this.#context;
    const wallMs = Math.floor(scheduler.wallMs());
    if (state.self.branch === undefined) return [wallMs];
    return [wallMs, trustedTime(state, loop.nowMs(), wallMs)];
  }

  /** A branch without a link cannot know whether its office has been restored, and needs the history (rule L6). */
  #isExpired({ closedMs }: SegmentHead): boolean {
    const { self, peerByLink } = this.#context.state;
    const isCutOff = self.branch !== undefined && peerByLink.size === 0;
    return !isCutOff && this.#ageMs(closedMs) > this.#keepMs;
  }

  #ageMs(closedMs: number): number {
    return Math.min(...this.#timesMs) - closedMs;
  }

  #head(): SegmentHead {
    return {
      ...rangeOf(this.#entries),
      before: this.#before,
      needed: this.#needed,
      after: this.end,
      openedMs: this.#openedMs,
      closedMs: this.#wallMs,
    };
  }

  #close(): void {
    const segment = { head: this.#head(), entries: this.#entries };
    const { before, after, closedMs } = segment.head;
    this.closed.append(segment, encodeSegment(segment));
    const withUpdates = segment.entries.slice(0, segment.entries.findLastIndex(hasExecutions) + 1);
    if (withUpdates.length > 0) {
      const counts = new TimestampBuilder(before.counts);
      for (const { record } of withUpdates) counts.advance(record.origin, record.seq);
      this.#needed = { dropped: before.dropped, counts: counts.value() };
    }
    this.#entries = [];
    this.#bytes = 0;
    this.#openedMs = closedMs;
    this.#before = after;
    this.#counts = new TimestampBuilder(after.counts);
    this.#trim();
  }

  #trim(): void {
    const { closed } = this;
    while (
      closed.all.length > 1 &&
      (closed.bytes > this.#keepBytes || this.#isExpired(this.oldest))
    )
      closed.removeOldest();
  }

  /** A history has no gaps, so the segments before a damaged segment are useless. */
  #removeThrough(damaged: ClosedSegment): void {
    const words = `segment ${damaged.number} of the history is damaged`;
    this.#context.sink.say(
      'error',
      `${words}; this replica copies the older history from its peers again`,
    );
    if (damaged === this.closed.all.at(-1)) this.#close();
    while (this.closed.all.includes(damaged)) this.closed.removeOldest();
  }
}
