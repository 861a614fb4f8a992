/**
 * Keeps enough of the disk free for deletes, snapshots and transfers (rule A18). A replica whose write fails must
 * exit, and could then delete nothing.
 */

import { bytesOf, describeBytes } from '../../../base/bytes.js';
import { diskMarginOf } from '../../../base/limits.js';
import type { UpdateBody } from '../../../log/record.js';
import type { DiskSpace } from '../../../platform/ports/disk-space.js';
import type { EventSink } from '../../../platform/ports/event-sink.js';
import type { Scheduler } from '../../../platform/ports/scheduler.js';
import type { ServiceState } from '../state/service-state.js';

const GIB = 2 ** 30;
const MEASURED_FOR_MS = 100;
/** With this much room the measurement of each second is enough, and no update waits for the file system. */
const AMPLE_ROOM_BYTES = 2 * GIB;

/** While space is low, a snapshot is due after this share of the margin. The journal holds three such intervals. */
const SNAPSHOT_SHARE = 0.125;
/** The journal keeps two snapshots while it writes a third. */
const SNAPSHOT_COPIES = 3;
/** A checkpoint writes at most this much, either as new pages or as copies of changed pages. */
const CHECKPOINT_BYTES = 96 * 1024 * 1024;
/** Allows for tombstones, and for the pages that change during a join or backup. */
const CHANGING_SHARE = 0.1;
const CHANGING_BYTES_MAX = 4 * GIB;
/** An argument enters the journal, LevelDB's compaction and the copies of the state. */
const COPIES_OF_ARGUMENTS = 2 + SNAPSHOT_COPIES;

/** The warning comes when the room above the reserve is less than this share of the disk. */
const WARNING_SHARE = 0.2;
/** On a large disk, the warning waits until the room is less than 1 GiB or this share of the state. */
const WARNING_STATE_SHARE = 0.25;

export interface DiskReading {
  /** `full`: updates that add data are refused. */
  readonly level: 'ok' | 'low' | 'full';
  readonly freeBytes: number;
  readonly sizeBytes: number;
  readonly reserveBytes: number;
}

export interface DiskReserveInit {
  readonly name: string;
  /** Returns null if the space is unknown. */
  readonly measure: () => DiskSpace | null;
  readonly service: Pick<ServiceState, 'usedBytes' | 'fileBytes' | 'isInMemory'>;
  readonly scheduler: Pick<Scheduler, 'monotonicMs'>;
  readonly sink: Pick<EventSink, 'say'>;
  /** Called when the replica begins or ceases to refuse growth. */
  readonly onFullChange: (isFull: boolean) => void;
}

export class DiskReserve {
  readonly #init: DiskReserveInit;
  #space: DiskSpace | null = null;
  #measuredAtMs = Number.NEGATIVE_INFINITY;
  /** The space that updates may need which have arrived since the measurement. */
  #promisedBytes = 0;
  #reading: DiskReading | null = null;
  /** The worst level that was logged since there was enough room. */
  #logged: DiskReading['level'] = 'ok';

  constructor(init: DiskReserveInit) {
    this.#init = init;
  }

  /** The latest reading, about a second old at most; null if the space is unknown. */
  get reading(): DiskReading | null {
    return this.#reading;
  }

  /** The bytes of arguments after which a snapshot must let the journal shrink. */
  get snapshotAfterBytes(): number {
    const reading = this.#reading;
    if (reading === null || reading.level === 'ok') return Number.POSITIVE_INFINITY;
    return diskMarginOf(reading.sizeBytes) * SNAPSHOT_SHARE;
  }

  /** The bytes that optional files must free. The journal grows in bursts, so the room must fit a second margin. */
  get shortfallBytes(): number {
    const reading = this.#reading;
    return reading === null ? 0 : Math.max(0, diskMarginOf(reading.sizeBytes) - this.#roomBytes);
  }

  eachSecond(): void {
    this.#measureIfDue();
    this.#assess();
  }

  /** Explains why the disk has no room if this update adds data; null if it has. */
  shortageFor({ args }: Pick<UpdateBody, 'args'>): string | null {
    if (this.#reading !== null && this.#roomBytes >= AMPLE_ROOM_BYTES) return null;
    const isNew = this.#measureIfDue();
    // Assessing takes three statements.
    if (isNew || this.#roomBytes < GIB) this.#assess();
    const reading = this.#reading;
    if (reading === null) return null;
    if (this.#roomBytes <= this.#promisedBytes) return this.#describe(reading);
    this.#promisedBytes += COPIES_OF_ARGUMENTS * bytesOf(args);
    return null;
  }

  get #roomBytes(): number {
    const reading = this.#reading;
    return reading === null ? Number.POSITIVE_INFINITY : reading.freeBytes - reading.reserveBytes;
  }

  #measureIfDue(): boolean {
    const nowMs = this.#init.scheduler.monotonicMs();
    if (nowMs - this.#measuredAtMs < MEASURED_FOR_MS) return false;
    this.#measuredAtMs = nowMs;
    this.#space = this.#init.measure();
    this.#promisedBytes = 0;
    return true;
  }

  #assess(): void {
    const wasFull = this.#reading?.level === 'full';
    const reading = this.#space && this.#readingOf(this.#space);
    this.#reading = reading;
    if ((reading?.level === 'full') !== wasFull) this.#init.onFullChange(!wasFull);
    if (reading !== null) this.#log(reading);
  }

  #readingOf({ freeBytes, sizeBytes, snapshotBytes }: DiskSpace): DiskReading {
    const { usedBytes, fileBytes, isInMemory } = this.#init.service;
    // The file lacks the pages of the open transaction.
    const stateBytes = Math.max(usedBytes, fileBytes);
    const changingBytes = Math.min(stateBytes * CHANGING_SHARE, CHANGING_BYTES_MAX);
    const savingBytes = isInMemory
      ? Math.max(SNAPSHOT_COPIES * (stateBytes + changingBytes) - snapshotBytes, 0)
      : Math.min(stateBytes, CHECKPOINT_BYTES) + changingBytes;
    const reserveBytes = Math.ceil(diskMarginOf(sizeBytes) + savingBytes);
    const roomBytes = freeBytes - reserveBytes;
    const warningBytes = Math.min(
      sizeBytes * WARNING_SHARE,
      Math.max(GIB, stateBytes * WARNING_STATE_SHARE),
    );
    const level = roomBytes <= 0 ? 'full' : roomBytes < warningBytes ? 'low' : 'ok';
    return { level, freeBytes, sizeBytes, reserveBytes };
  }

  /** The room varies with every snapshot, so a change from `full` to `low` is not logged. */
  #log(reading: DiskReading): void {
    const { sink, name } = this.#init;
    const { level } = reading;
    if (level === this.#logged || (level === 'low' && this.#logged === 'full')) return;
    this.#logged = level;
    if (level === 'ok') sink.say('info', `the disk of ${name} has enough free space again`);
    else if (level === 'low') sink.say('warn', this.#describe(reading));
    else sink.say('error', `refuses updates that add data: ${this.#describe(reading)}`);
  }

  #describe({ freeBytes, reserveBytes }: DiskReading): string {
    return (
      `the disk of ${this.#init.name} is nearly full: ${describeBytes(freeBytes)} are free, and the replica ` +
      `reserves ${describeBytes(reserveBytes)}; delete data, free space or enlarge the disk`
    );
  }
}
