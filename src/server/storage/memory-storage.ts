/**
 * A ReplicaStorage in memory, for simulations and replicas without a directory. A crash discards unfinished work.
 *
 * A simulator creates one storage per host and injects faults into `disk`. It simulates a lost disk with `lose()`,
 * and a restored or cloned disk by setting `present` to an earlier copy.
 */

import { assert } from '../../base/assert.js';
import { MemorySpool, type Spool } from '../../base/byte-source.js';
import type { UpdateBody } from '../../log/record.js';
import type {
  Beginning,
  Identity,
  ReplicaStorage,
  OpenStorage,
} from '../../platform/ports/replica-storage.js';
import { MemorySegments } from './memory-segments.js';
import { MemoryDisk, MemoryJournal } from '../../platform/journal/memory-journal.js';

/** An identity and its disk. */
export interface StoredIdentity {
  readonly identity: Identity;
  readonly disk: MemoryDisk;
  readonly unsettled: readonly UpdateBody[];
}

export class MemoryStorage implements ReplicaStorage {
  readonly where = 'memory';
  present: StoredIdentity | null = null;
  /** The ended identities, oldest first. */
  readonly retired: StoredIdentity[] = [];
  readonly #newDisk: () => MemoryDisk;
  /** The disk that the next identity is made on. */
  #next: MemoryDisk | null = null;
  #successor: MemoryStorage | null = null;

  constructor(newDisk: () => MemoryDisk = () => new MemoryDisk()) {
    this.#newDisk = newDisk;
  }

  /** The disk that the present process writes to. */
  get disk(): MemoryDisk | null {
    return this.#next ?? this.present?.disk ?? null;
  }

  /** Includes the disk of a successor that runs beside the present identity. */
  get disks(): MemoryDisk[] {
    return [this.disk ?? [], this.#successor?.disk ?? []].flat();
  }

  /** Everything is gone, as with a new machine under an old name. No process may use it. */
  lose(): void {
    this.present = null;
    this.#next = null;
    this.#successor = null;
  }

  async open(): Promise<OpenStorage | null> {
    this.#next = null;
    return this.#opened();
  }

  async begin({ identity, snapshot, metadata }: Beginning): Promise<OpenStorage> {
    const disk = this.#newDisk();
    this.#next = disk;
    const journal = new MemoryJournal(disk);
    await journal.saveSnapshot({ throughGroup: 0, bytes: snapshot });
    for await (const [key, value] of metadata) await journal.writeMeta(key, value);
    await journal.close();
    return this.#install({ identity, disk });
  }

  successor(): MemoryStorage {
    this.#successor ??= this.newStorage();
    return this.#successor;
  }

  protected newStorage(): MemoryStorage {
    return new MemoryStorage(this.#newDisk);
  }

  async promote(): Promise<OpenStorage> {
    const { present } = this.successor();
    assert(present !== null, 'the successor has an identity');
    return this.#install(present);
  }

  #install(next: Omit<StoredIdentity, 'unsettled'>): OpenStorage {
    if (this.present !== null) this.retired.push(this.present);
    this.present = { ...next, unsettled: this.present?.unsettled ?? [] };
    this.#successor = null;
    this.#next = null;
    const opened = this.#opened();
    assert(opened !== null, 'what was made is there');
    return opened;
  }

  newSpool(): Spool {
    return new MemorySpool();
  }

  async putAway(): Promise<null> {
    if (this.present !== null) this.retired.push(this.present);
    this.present = null;
    return null;
  }

  async release(): Promise<void> {}

  async keep(): Promise<string> {
    return 'memory';
  }

  async unsettled(): Promise<readonly UpdateBody[]> {
    return this.present?.unsettled ?? [];
  }

  async saveUnsettled(unsettled: readonly UpdateBody[]): Promise<void> {
    if (this.present !== null) this.present = { ...this.present, unsettled };
  }

  #opened(): OpenStorage | null {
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
