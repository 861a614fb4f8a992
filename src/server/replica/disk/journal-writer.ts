/**
 * Group commit: whatever waits for the disk when a write ends goes into the next one, as one group with
 * one sync (rule A2.5). A write that fails is final: nothing is told that is not durable. Records that came from
 * other replicas are durable there, so they wait a while for some that a client waits for.
 */

import { bytesOfEntry, type ForcedTransition } from '../../../log/forced-log.js';
import { bytesOfRecord, type TravellingRecord } from '../../../log/record.js';
import type { Journal } from '../../../ports/journal.js';
import type { Scheduler, TimerHandle } from '../../../ports/scheduler.js';
import { encodeGroup, type JournalPlace } from '../../../wire/journal-group.js';
import type { JournalMarks } from './journal-marks.js';
import type { ReplicaMeter } from '../../metrics/replica-meter.js';

/** A group is read back as a whole: this bounds its size. */
const ITEMS_A_GROUP = 4096;
const BYTES_A_GROUP = 4 * 1024 * 1024;

/** So long a write waits for more where nobody waits for it, ms: each costs as much as executing ten updates. */
const COMPANY_MS = 20;

/** Items are written as a whole. */
export type JournalItem =
  | { readonly kind: 'record'; readonly record: TravellingRecord }
  | { readonly kind: 'transition'; readonly transition: ForcedTransition };

export interface JournalWriterInit {
  readonly journal: Journal;
  readonly scheduler: Pick<Scheduler, 'after'>;
  /** Somebody waits for a record to be durable. Forced operations always are waited for. */
  readonly isAwaited: () => boolean;
  /** How much the journal has got by now, in this many groups. */
  readonly place: JournalPlace;
  readonly lastGroup: number;
  readonly marks: JournalMarks;
  /** The first `length` records of the log are durable, and so many more transitions. */
  readonly onDurable: (length: number, transitions: number) => void;
  readonly onFailure: (error: unknown) => void;
  readonly meter?: Pick<ReplicaMeter, 'writes'> | undefined;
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
  #isWriting = false;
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

  /** Of those, the ones that are durable. */
  get durable(): number {
    return this.#durable;
  }

  /** Changes of the forced log since the directory was made, written or not. */
  get transitions(): number {
    return this.#transitions;
  }

  append(item: JournalItem): void {
    this.#waiting.push(item);
    this.#appended++;
    if (item.kind === 'transition') this.#transitions++;
  }

  /** Begins a write if there is something to write and no write under way: now, or soon where nobody waits for it. */
  flush(): void {
    if (!this.#canWrite) return;
    const hasForced = this.#transitions > this.#place.transitions;
    if (hasForced || this.#drains.length > 0 || this.#init.isAwaited()) return this.#write();
    this.#timer ??= this.#init.scheduler.after(COMPANY_MS, () => {
      this.#timer = null;
      this.#write();
    });
  }

  /** Writes nothing more by itself. */
  stop(): void {
    this.#timer?.cancel();
  }

  get #canWrite(): boolean {
    return this.#waiting.length > 0 && !this.#isWriting && !this.#hasFailed;
  }

  #write(): void {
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
    const isWritten = this.#init.meter?.writes(items.length);
    this.#init.journal.append(encodeGroup({ records, transitions, place })).then(
      () => {
        isWritten?.();
        this.#isWriting = false;
        this.#durable += items.length;
        this.#place = {
          records: place.records + records.length,
          transitions: place.transitions + transitions.length,
        };
        this.lastGroup++;
        this.#init.marks.note(this.lastGroup, this.#place);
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

  /** Resolves when all that was appended by now is durable, or cannot be: more may come meanwhile. */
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
