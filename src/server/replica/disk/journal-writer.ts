/**
 * Group commit: all items that wait when a write ends go into the next write, as one group with one sync (rule
 * A2.5). A failed write is final, so nothing is acknowledged that is not durable. Records from peers are durable
 * at those peers, and may wait a moment to share a write.
 */

import { bytesOfEntry, type ForcedTransition } from '../../../log/forced-log.js';
import { bytesOfRecord, type TravellingRecord } from '../../../log/record.js';
import type { Journal } from '../../../platform/ports/journal.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import { encodeGroup, type JournalPlace } from '../../../wire/journal-group.js';
import type { ReplicaMeter } from '../meter.js';

/** A group is read back as a whole: this bounds its size. */
const ITEMS_A_GROUP = 4096;
const BYTES_A_GROUP = 4 * 1024 * 1024;

/** How long a write is delayed if no request waits for it. Each write costs as much as executing ten updates. */
const LINGER_MS = 20;

/** Items are written as a whole. */
export type JournalItem =
  | { readonly kind: 'record'; readonly record: TravellingRecord }
  | { readonly kind: 'transition'; readonly transition: ForcedTransition };

export interface JournalWriterInit {
  readonly journal: Journal;
  readonly scheduler: Pick<Scheduler, 'after'>;
  /** Whether a request waits for a record to be durable. */
  readonly isAwaited: () => boolean;
  /** The end of the journal at the start. */
  readonly place: JournalPlace;
  readonly lastGroup: number;
  readonly marks: JournalMarks;
  /** Reports that the first `length` records are durable, and `transitions` further transitions. */
  readonly onDurable: (length: number, transitions: number) => void;
  readonly onFailure: (error: unknown) => void;
  readonly meter?: Pick<ReplicaMeter, 'startWrite'> | undefined;
}

/** Counts the items that go into the next group. */
function groupLength(waiting: readonly JournalItem[]): number {
  let length = 0;
  let bytes = 0;
  for (const item of waiting) {
    if (item.kind === 'record') bytes += bytesOfRecord(item.record);
    else for (const entry of item.transition.entries ?? []) bytes += bytesOfEntry(entry);
    if (++length === ITEMS_A_GROUP || bytes >= BYTES_A_GROUP) break;
  }
  return length;
}

export class JournalWriter {
  readonly #init: JournalWriterInit;
  /** Items since the start, and how many of them are durable. */
  #appended = 0;
  #durable = 0;
  #waiting: JournalItem[] = [];
  /** Records and transitions that are durable, since the directory was made. */
  #place: JournalPlace;
  /** Transitions since then, durable or not. */
  #transitions: number;
  /** The transitions up to this one are written at once. */
  #urgentTransitions = 0;
  #isWriting = false;
  #isGroupDue = false;
  #hasFailed = false;
  #timer: TimerHandle | null = null;
  #drains: { readonly appended: number; readonly resolve: () => void }[] = [];

  /** The number of the last durable group. */
  lastGroup: number;
  /** Groups and records written since the start, for metrics. */
  readonly written = { groups: 0, records: 0 };

  constructor(init: JournalWriterInit) {
    this.#init = init;
    this.#place = init.place;
    this.#transitions = init.place.transitions;
    this.lastGroup = init.lastGroup;
  }

  /** Items since the start, written or not. */
  get appended(): number {
    return this.#appended;
  }

  /** Durable items since the start. */
  get durable(): number {
    return this.#durable;
  }

  /** Changes of the forced log since the directory was made, written or not. */
  get transitions(): number {
    return this.#transitions;
  }

  append(item: JournalItem, mayLinger = false): void {
    this.#waiting.push(item);
    this.#appended++;
    if (item.kind !== 'transition') return;
    this.#transitions++;
    if (!mayLinger) this.#urgentTransitions = this.#transitions;
  }

  /**
   * Writes a group even if no item waits. Snapshots are named after their last group, and that group is never trimmed.
   * So an idle replica needs new groups to get rid of its old snapshots and records.
   */
  writeGroup(): void {
    this.#isGroupDue = true;
    this.#write();
  }

  /** Whether the group of `writeGroup` is still to be written. */
  get isGroupDue(): boolean {
    return this.#isGroupDue;
  }

  /** Starts a write unless one is in flight: at once if a request waits for it, otherwise after a delay. */
  flush(): void {
    if (!this.#canWrite) return;
    const hasForced = this.#urgentTransitions > this.#place.transitions;
    if (hasForced || this.#drains.length > 0 || this.#init.isAwaited()) return this.#write();
    this.#timer ??= this.#init.scheduler.after(LINGER_MS, () => this.#write());
  }

  /** Cancels a delayed write. */
  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  get #canWrite(): boolean {
    return (this.#waiting.length > 0 || this.#isGroupDue) && !this.#isWriting && !this.#hasFailed;
  }

  #write(): void {
    // This write includes the delayed items, or the end of the running write flushes them.
    this.stop();
    if (!this.#canWrite) return;
    const items = this.#waiting.splice(0, groupLength(this.#waiting));
    const records: TravellingRecord[] = [];
    const transitions: ForcedTransition[] = [];
    for (const item of items) {
      if (item.kind === 'record') records.push(item.record);
      else transitions.push(item.transition);
    }
    this.#isWriting = true;
    const place = this.#place;
    const onWritten = this.#init.meter?.startWrite(items.length);
    const bytes = encodeGroup({ records, transitions, place });
    const isMarked = this.#isGroupDue || bytes.length >= MARKED_BYTES;
    this.#init.journal.append(bytes).then(
      () => {
        onWritten?.();
        this.#isWriting = false;
        this.#isGroupDue = false;
        this.#durable += items.length;
        this.#place = {
          records: place.records + records.length,
          transitions: place.transitions + transitions.length,
        };
        this.lastGroup++;
        this.#init.marks.note(this.lastGroup, this.#place, isMarked);
        this.written.groups++;
        this.written.records += records.length;
        this.#init.onDurable(this.#place.records, transitions.length);
        this.flush();
        this.#endDrains();
      },
      (error: unknown) => {
        this.#hasFailed = true;
        this.#init.onFailure(error);
        this.#endDrains();
      },
    );
  }

  /** Resolves when all items appended so far are durable, or a write has failed. */
  async drained(): Promise<void> {
    this.#write();
    if (this.#durable === this.#appended || this.#hasFailed) return;
    const appended = this.#appended;
    await new Promise<void>((resolve) => this.#drains.push({ appended, resolve }));
  }

  #endDrains(): void {
    const isOver = (appended: number): boolean => this.#hasFailed || this.#durable >= appended;
    for (const { appended, resolve } of this.#drains) if (isOver(appended)) resolve();
    this.#drains = this.#drains.filter(({ appended }) => !isOver(appended));
  }
}

/** Records and transitions between two marks, at least. */
const APART = 64;
/** A group of this size gets a mark of its own, so that a few large records are trimmed too. */
const MARKED_BYTES = 64 * 1024;

interface Mark extends JournalPlace {
  readonly group: number;
}

/** A sparse index from journal positions to group numbers, for trimming the journal. */
export class JournalMarks {
  /** In the order of the journal. */
  #marks: Mark[] = [];

  /** Records the position at which a group ends. */
  note(group: number, { records, transitions }: JournalPlace, isForced = false): void {
    const last = this.#marks.at(-1) ?? { records: 0, transitions: 0 };
    if (!isForced && records - last.records + transitions - last.transitions < APART) return;
    this.#marks.push({ group, records, transitions });
  }

  /**
   * The last group before `lastGroup` that is known to hold nothing from `place` on; 0 = none. Marks up to
   * it are forgotten.
   */
  takeBefore({ records, transitions }: JournalPlace, lastGroup: number): number {
    const isAfter = (mark: Mark) =>
      mark.group >= lastGroup || mark.records > records || mark.transitions > transitions;
    const first = this.#marks.findIndex(isAfter);
    const before = this.#marks.splice(0, first < 0 ? this.#marks.length : first);
    return before.at(-1)?.group ?? 0;
  }
}
