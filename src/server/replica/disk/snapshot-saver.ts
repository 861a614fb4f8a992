/**
 * Saves snapshots of the state now and then, so that a start need not execute the whole log again, and
 * lets go of what no start will read. A snapshot may hold records from elsewhere that are not on this disk
 * yet; it is saved once they are (rule A14: `valueTS <= replicaTS`). The two newest are kept, and the
 * journal from where the older one of them needs it.
 */

import type { Journal } from '../../../ports/journal.js';
import type { Reflected } from '../../../replica/snapshots.js';
import type { JournalPlace } from '../../../wire/journal-group.js';
import type { JournalMarks } from './journal-marks.js';

/** Updates executed between two snapshots, unless told: what a start after a crash has to execute again. */
const SNAPSHOT_EVERY = 50_000;

/** Items of the journal between two: an update has two records or three, and a forced one is two items. */
const ITEMS_AN_UPDATE = 4;

/** Bytes of arguments between two snapshots of a small state. A large state waits for as much as its own size. */
const BYTES_APART = 32 * 1024 * 1024;

export interface TakenSnapshot {
  /** Called once, when the log is durable as far as it goes: mostly some turns later. */
  readonly makeBytes: () => Uint8Array;
  /** Saves it where the state is kept. @default the journal has it */
  readonly save?: (bytes: Uint8Array) => Promise<void>;
  /** Items given to the journal when it was taken. */
  readonly items: number;
  /** A start that begins with it reads the journal from here on. */
  readonly place: JournalPlace;
  readonly reflected: Reflected;
}

export interface SnapshotSaverInit {
  readonly journal: Journal;
  readonly marks: JournalMarks;
  /** Updates executed between two snapshots. @default 50,000 */
  readonly every: number | undefined;
  /** The log is not to become longer than this: what a snapshot reflects may be collected. */
  readonly logLimit: number;
  readonly logBytesLimit: number;
  /** Bytes of the arguments that a snapshot would reflect now. */
  readonly reflectedBytes: () => number;
  /** Where the journal is read from after the snapshot of this start. */
  readonly place: JournalPlace;
  readonly take: () => TakenSnapshot;
  /** There is one to be taken, however little has happened. @default never */
  readonly isFull?: () => boolean;
  /** How much of the journal is durable: items, and the group that holds the last of them. */
  readonly durable: () => { readonly items: number; readonly group: number };
  readonly onSaved: (reflected: Reflected) => void;
  readonly onFailure: (error: unknown) => void;
}

export class SnapshotSaver {
  readonly #init: SnapshotSaverInit;
  readonly #every: number;
  #takenAt = 0;
  #takenAtItems = 0;
  #takenAtBytes = 0;
  #lastSize = 0;
  /** Snapshots in memory. Each is a copy of the state, so they must not queue up before a slow disk. */
  #unsaved = 0;
  /** Taken, and not saved until the log is durable as far as it goes. */
  #taken: TakenSnapshot | null = null;
  /** Of the newest that is saved. */
  #place: JournalPlace;
  #saving: Promise<void> = Promise.resolve();

  constructor(init: SnapshotSaverInit) {
    this.#init = init;
    this.#every = Math.min(init.every ?? SNAPSHOT_EVERY, Math.ceil(init.logLimit / 2));
    this.#place = init.place;
  }

  /** Takes one when enough has happened since the last; counts updates executed, and items of the journal. */
  saveWhenDue(executed: number, items: number): void {
    const { logBytesLimit, reflectedBytes } = this.#init;
    const bytesApart = Math.min(Math.max(BYTES_APART, this.#lastSize), logBytesLimit / 2);
    const isDue =
      reflectedBytes() - this.#takenAtBytes >= bytesApart ||
      executed - this.#takenAt >= this.#every ||
      items - this.#takenAtItems >= ITEMS_AN_UPDATE * this.#every ||
      this.#init.isFull?.() === true;
    if (this.#unsaved === 0 && isDue) this.#take(executed);
    this.#saveTaken();
  }

  /** Takes one if anything was executed since the last. The whole log must be durable. */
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
    const { makeBytes, place, reflected, save } = taken;
    const { journal, marks, onSaved } = this.#init;
    const bytes = makeBytes();
    if (save === undefined) await journal.saveSnapshot({ throughGroup, bytes });
    else await save(bytes);
    this.#lastSize = bytes.length;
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
