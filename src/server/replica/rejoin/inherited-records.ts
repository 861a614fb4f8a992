/** Reads the records that an identity leaves to its successor: from its running driver, or from its files (rule L2). */

import { type MemberId, memberOf, type Origin } from '../../../base/ids.js';
import { Intervals } from '../../../log/executed-table.js';
import { isAlias, keyOf, type LogRecord, updatesIn } from '../../../log/record.js';
import type { Journal } from '../../../platform/ports/journal.js';
import type { OpenStorage } from '../../../platform/ports/replica-storage.js';
import type { SegmentStore } from '../../../platform/ports/segment-store.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { decodeContents } from '../../../wire/backlog.js';
import { recordsIn } from '../../../wire/history/entry.js';
import { type Position, Positions } from '../../../wire/history/position.js';
import { decodeSegment, type Segment } from '../../../wire/history/segment.js';
import { decodeGroup } from '../../../wire/journal-group.js';
import type { RejoinNote } from './rejoin-note.js';
import { type Parts, partsOf, RESUBMIT, SALVAGED } from './stored-updates.js';

/** An identity that is over. */
export interface Predecessor {
  readonly journal: Journal;
  /** The intact segments of executed records, oldest first. Forced updates have a reserved origin. */
  history(): AsyncIterable<Segment>;
  /** The records that the members may never have had. */
  unshared(): Parts;
  /** All records that the identity holds, or null if it does not run. */
  held(): VectorTimestamp | null;
  /** The dropped origins, which the history's positions omit. Empty if the identity does not run. */
  dropped(): ReadonlyMap<Origin, number>;
  /** Returns the time at which the history begins, if it lacks earlier records than these. */
  historyGap(counts: ReadonlyMap<Origin, number>): number | null;
  /** Passes on the time that the members have reported to the successor (rule K10). */
  hearTime(membersMs: number): void;
  /** Stops serving. The records stay readable until `close`. */
  stop(): void;
  close(): Promise<void>;
}

async function* intactSegments(store: SegmentStore): AsyncGenerator<Uint8Array> {
  for (const { number } of await store.list()) {
    const content = await store.read(number);
    if (content !== null) yield content;
  }
}

export async function* storedHistory(store: SegmentStore): AsyncGenerator<Segment> {
  for await (const content of intactSegments(store)) yield decodeSegment(content);
}

/** An identity that cannot start, because its state is damaged. */
export const predecessorInFiles = ({ journal, history, backlog }: OpenStorage): Predecessor => ({
  journal,
  history: () => storedHistory(history),
  async *unshared() {
    yield* partsOf(journal, RESUBMIT);
    for await (const content of intactSegments(backlog)) yield decodeContents(content).records;
    for await (const { bytes } of journal.groups())
      yield decodeGroup(bytes).records.flatMap((record) => (isAlias(record) ? [] : [record]));
  },
  held: () => null,
  dropped: () => new Map(),
  historyGap: () => null,
  hearTime() {},
  stop() {},
  close: () => journal.close(),
});

/** Yields a predecessor's records in an order in which they can execute, and counts those that are missing. */
export class InheritedRecords {
  readonly #predecessor: Predecessor;
  readonly #memberId: MemberId;
  readonly #note: RejoinNote;
  readonly #read = new Map<Origin, Intervals>();
  /** The first record of each salvaged update. Only that record shows whether the members have had the update. */
  readonly #originals = new Map<string, Pick<LogRecord, 'origin' | 'seq'>>();

  constructor(predecessor: Predecessor, memberId: MemberId, note: RejoinNote) {
    this.#predecessor = predecessor;
    this.#memberId = memberId;
    this.#note = note;
  }

  /** Yields the own records, and those of other sites that the cluster may lack. */
  async *history(mayLack: (record: LogRecord) => boolean): Parts {
    for await (const part of this.#salvaged()) {
      for (const { origin, seq, body } of part)
        for (const key of updatesIn(body).map(keyOf))
          if (!this.#originals.has(key)) this.#originals.set(key, { origin, seq });
    }
    const positions = new Positions(this.#predecessor.dropped());
    let reached: Position = { dropped: 0, counts: VectorTimestamp.zero };
    for await (const { head, entries } of this.#predecessor.history()) {
      yield* this.#unsharedBetween(positions, reached, head.before);
      // The history lists a second record without its body, which the first record has.
      for (const { record } of entries) if (isAlias(record)) this.#noteRead(record);
      const records = this.#take(recordsIn(entries));
      yield records.filter((record) => this.#isOwn(record.origin) || mayLack(record));
      reached = positions.merge(reached, head.after);
    }
  }

  /** Fills a gap of the history, so that a session's later updates do not overtake the updates in the gap (rule A27). */
  async *#unsharedBetween(positions: Positions, from: Position, to: Position): Parts {
    if (positions.covers(from, to)) return;
    const isInGap = ({ origin, seq }: LogRecord): boolean =>
      positions.includes(to, origin, seq) && !positions.includes(from, origin, seq);
    for await (const part of this.#unshared()) yield this.#take(part.filter(isInGap));
  }

  /** Call `history` first. */
  async *unshared(): Parts {
    for await (const part of this.#unshared()) yield this.#take(part);
  }

  /** Counts the own records that were not readable, and that the cluster lacks. `finalOf` says what it has. */
  countLost(finalOf: (origin: Origin) => number): number {
    const counts = new Map([...this.#read].map(([origin, { last }]) => [origin, last]));
    for (const [origin, count] of [...this.#note.counts, ...(this.#predecessor.held() ?? [])])
      if (this.#isOwn(origin)) counts.set(origin, Math.max(count, counts.get(origin) ?? 0));
    let lost = 0;
    for (const [origin, count] of counts) {
      const read = this.#read.get(origin);
      for (let seq = finalOf(origin) + 1; seq <= count; seq++) if (read?.has(seq) !== true) lost++;
    }
    for (const [after, writes] of this.#note.unreadable) {
      if (after === null) lost += writes;
      else {
        const before = this.#note.counts.findLast(([origin]) => origin === after)?.[1] ?? 0;
        const known = Math.max(counts.get(after) ?? 0, finalOf(after));
        // A write can hold several records, so the known records never prove that nothing followed them.
        lost += Math.max(Math.min(1, writes), writes - (known - before));
      }
    }
    return lost;
  }

  #isOwn(origin: Origin): boolean {
    return memberOf(origin) === this.#memberId;
  }

  async *#unshared(): Parts {
    yield* this.#predecessor.unshared();
    yield* this.#salvaged();
  }

  #salvaged(): Parts {
    return partsOf(this.#predecessor.journal, SALVAGED);
  }

  #noteRead({ origin, seq }: Pick<LogRecord, 'origin' | 'seq'>): void {
    if (!this.#isOwn(origin)) return;
    const read = this.#read.get(origin) ?? new Intervals();
    this.#read.set(origin, read);
    read.add(seq);
  }

  #take(records: readonly LogRecord[]): readonly LogRecord[] {
    for (const record of records) this.#noteRead(record);
    if (this.#originals.size === 0) return records;
    return records.flatMap((record) =>
      updatesIn(record.body).map((body) => ({
        ...{ ...record, body },
        ...this.#originals.get(keyOf(body)),
      })),
    );
  }
}
