/**
 * Saves snapshots periodically, so that a start need not replay the whole log. A snapshot may reflect records that
 * are not yet on this disk, and is saved only once they are (rule A14: `valueTS <= replicaTS`). The two newest
 * snapshots are kept, and the journal is trimmed up to the older one.
 */

import { type HeldBytes, wholeOf } from '../../../base/byte-source.js';
import type { Journal } from '../../../platform/ports/journal.js';
import type { Reflected } from '../../../replica/snapshots.js';
import type { JournalPlace } from '../../../wire/journal-group.js';
import type { JournalMarks } from './journal-writer.js';

/** The number of updates between two snapshots of a small state. It bounds the replay after a crash. */
const SNAPSHOT_EVERY = 50_000;

/** A larger state waits for one update for each so many of its bytes, which keeps the cost of saving in proportion. */
const SAVED_BYTES_AN_UPDATE = 256;

/** Journal items allowed for each update: a causal update has two or three records, a forced one two items. */
const ITEMS_AN_UPDATE = 4;

/** Bytes of arguments between two snapshots of a small state. A large state waits for as much as its own size. */
const BYTES_APART = 32 * 1024 * 1024;

export interface TakenSnapshot {
  readonly bytes: HeldBytes;
  /** Saves the snapshot with the state's pages. @default in the journal */
  readonly save?: (bytes: Uint8Array) => Promise<void>;
  /** Resolves when the history up to this snapshot is durable. A start cannot record those updates again. */
  readonly historySaved?: (() => Promise<void>) | undefined;
  /** Items given to the journal when it was taken. */
  readonly items: number;
  /** A start from this snapshot reads the journal from this position. */
  readonly place: JournalPlace;
  readonly reflected: Reflected;
}

export interface SnapshotSaverInit {
  readonly journal: Journal;
  readonly marks: JournalMarks;
  /** Updates executed between two snapshots. @default 50,000, or more for a large state */
  readonly every: number | undefined;
  /** The log must stay within these limits, and only records that a snapshot reflects can be compacted. */
  readonly logLimit: number;
  readonly logBytesLimit: number;
  /** Bytes of the arguments that a snapshot would reflect now. */
  readonly reflectedBytes: () => number;
  /** Where the journal is read from after the snapshot of this start. */
  readonly place: JournalPlace;
  readonly take: () => TakenSnapshot;
  /** Whether a snapshot is due regardless of the counts. @default never */
  readonly isFull?: () => boolean;
  /** Shortens the interval in bytes of arguments. @default no bound */
  readonly bytesApartMost?: () => number;
  /** Asked while a snapshot is due. @default always */
  readonly mayTake?: () => boolean;
  /** How much of the journal is durable: items, and the group that holds the last of them. */
  readonly durable: () => { readonly items: number; readonly group: number };
  readonly onSaved: (reflected: Reflected) => void;
  readonly onFailure: (error: unknown) => void;
}

export class SnapshotSaver {
  readonly #init: SnapshotSaverInit;
  #takenAt = 0;
  #takenAtItems = 0;
  #takenAtBytes = 0;
  #lastSize = 0;
  #isWaiting = false;
  /** Snapshots in memory. Each may grow to the size of the state, so they must not queue up before a slow disk. */
  #unsaved = 0;
  /** A snapshot that waits for its log to become durable. */
  #taken: TakenSnapshot | null = null;
  /** The position of the newest saved snapshot. */
  #place: JournalPlace;
  #saving: Promise<void> = Promise.resolve();

  constructor(init: SnapshotSaverInit) {
    this.#init = init;
    this.#place = init.place;
  }

  /** Whether a snapshot is due or being saved. */
  get isBusy(): boolean {
    return this.#isWaiting || this.#unsaved > 0;
  }

  /** Takes a snapshot if enough has happened since the previous one. Both counts run from the start. */
  saveWhenDue(executed: number, items: number): void {
    const { logLimit, logBytesLimit, reflectedBytes } = this.#init;
    const every = Math.min(
      this.#init.every ?? Math.max(SNAPSHOT_EVERY, this.#lastSize / SAVED_BYTES_AN_UPDATE),
      Math.ceil(logLimit / 2),
    );
    const bytesApart = Math.min(
      Math.max(BYTES_APART, this.#lastSize),
      logBytesLimit / 2,
      this.#init.bytesApartMost?.() ?? Number.POSITIVE_INFINITY,
    );
    const isDue =
      reflectedBytes() - this.#takenAtBytes >= bytesApart ||
      executed - this.#takenAt >= every ||
      items - this.#takenAtItems >= ITEMS_AN_UPDATE * every ||
      this.#init.isFull?.() === true;
    this.#isWaiting = this.#unsaved === 0 && isDue && this.#init.mayTake?.() === false;
    if (this.#unsaved === 0 && isDue && !this.#isWaiting) this.#take(executed);
    this.#saveTaken();
  }

  /** Takes a last snapshot if any update was executed since the previous one. The whole log must be durable. */
  async finish(executed: number): Promise<void> {
    this.#saveTaken();
    if (executed > this.#takenAt) this.#take(executed);
    this.#saveTaken();
    await this.#saving;
  }

  #take(executed: number): void {
    this.#unsaved++;
    this.#takenAt = executed;
    this.#takenAtBytes = this.#init.reflectedBytes();
    this.#taken = this.#init.take();
    this.#takenAtItems = this.#taken.items;
  }

  #saveTaken(): void {
    const taken = this.#taken;
    const { durable, onFailure } = this.#init;
    const { items, group } = durable();
    if (taken === null || items < taken.items) return;
    this.#taken = null;
    this.#saving = this.#saving.then(() => this.#save(taken, group)).catch(onFailure);
  }

  async #save(taken: TakenSnapshot, throughGroup: number): Promise<void> {
    const { bytes, place, reflected, save } = taken;
    const { journal, marks, onSaved } = this.#init;
    if (taken.historySaved !== undefined) await taken.historySaved();
    if (save === undefined) await journal.saveSnapshot({ throughGroup, bytes });
    else await save(wholeOf(bytes));
    this.#lastSize = bytes.length;
    bytes.close();
    this.#unsaved--;
    onSaved(reflected);
    const needed = {
      records: Math.min(this.#place.records, place.records),
      transitions: Math.min(this.#place.transitions, place.transitions),
    };
    this.#place = place;
    const group = marks.takeBefore(needed, throughGroup);
    if (group > 0) await journal.trim(group);
  }
}
