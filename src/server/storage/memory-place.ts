/**
 * A ReplicaPlace in memory, for simulations and replicas without a directory. A crash discards unfinished work.
 *
 * A simulator creates one place per host and injects faults into `disk`. It simulates a lost disk with `lose()`,
 * and a restored or cloned disk by setting `present` to an earlier copy.
 */

import { assert } from '../../base/assert.js';
import { MemorySpool, type Spool } from '../../base/byte-source.js';
import { keyOf, type UpdateBody } from '../../log/record.js';
import type {
  Beginning,
  Identity,
  KeptForPeople,
  ReplicaPlace,
  Residence,
} from '../../platform/ports/replica-place.js';
import { MemorySegments } from './memory-segments.js';
import { MemoryDisk, MemoryJournal } from '../../platform/journal/memory-journal.js';

/** An identity and its disk. */
export interface MemoryResidence {
  readonly identity: Identity;
  readonly disk: MemoryDisk;
  /** Updates that nobody will execute. */
  readonly unsettled: Map<string, UpdateBody>;
}

export class MemoryPlace implements ReplicaPlace {
  readonly where = 'memory';
  present: MemoryResidence | null = null;
  /** Residences that are over, oldest first. */
  readonly retired: MemoryResidence[] = [];
  readonly #newDisk: () => MemoryDisk;
  /** The disk that the next identity is made on. */
  #next: MemoryDisk | null = null;

  constructor(newDisk: () => MemoryDisk = () => new MemoryDisk()) {
    this.#newDisk = newDisk;
  }

  /** The disk that the present process writes to. */
  get disk(): MemoryDisk | null {
    return this.#next ?? this.present?.disk ?? null;
  }

  /** Everything is gone, as with a new machine under an old name. No process may use it. */
  lose(): void {
    this.present = null;
    this.#next = null;
  }

  async open(): Promise<Residence | null> {
    this.#next = null;
    return this.#opened();
  }

  async begin({ identity, snapshot, metadata }: Beginning): Promise<Residence> {
    const disk = this.#newDisk();
    this.#next = disk;
    const journal = new MemoryJournal(disk);
    await journal.saveSnapshot({ throughGroup: 0, bytes: snapshot });
    for (const [key, value] of metadata) await journal.writeMeta(key, value);
    await journal.close();
    if (this.present !== null) this.retired.push(this.present);
    this.present = { identity, disk, unsettled: new Map() };
    this.#next = null;
    const opened = this.#opened();
    assert(opened !== null, 'what was made is there');
    return opened;
  }

  newSpool(): Spool {
    return new MemorySpool();
  }

  async putAway(): Promise<string> {
    if (this.present !== null) this.retired.push(this.present);
    this.present = null;
    return `memory, as number ${this.retired.length} of those that are over`;
  }

  async release(): Promise<void> {}

  async keep(_: KeptForPeople, updates: readonly UpdateBody[]): Promise<string> {
    for (const update of updates) this.present?.unsettled.set(keyOf(update), update);
    return 'memory';
  }

  #opened(): Residence | null {
    if (this.present === null) return null;
    const { identity, disk } = this.present;
    return {
      identity,
      journal: new MemoryJournal(disk),
      history: new MemorySegments(disk, disk.segments),
      backlog: new MemorySegments(disk, disk.backlog),
    };
  }
}
