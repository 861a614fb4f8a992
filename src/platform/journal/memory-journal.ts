/**
 * A journal in memory, for simulations and replicas without a directory. The MemoryDisk survives a crash; each
 * process opens its own MemoryJournal on it.
 */

import { assert } from '../../base/assert.js';
import { wholeOf } from '../../base/byte-source.js';
import { FatalError, thrownText } from '../../base/errors.js';
import type {
  Journal,
  JournalDamage,
  JournalGroup,
  JournalStatistics,
  StoredSnapshot,
} from '../ports/journal.js';
import { JournalWrites } from './writes.js';

const nothing = (): void => {};

export class MemoryJournal implements Journal {
  readonly damage: JournalDamage | null;
  readonly #disk: MemoryDisk;
  readonly #life: number;
  readonly #writes = new JournalWrites(
    (what, cause) => `cannot write ${what}: ${thrownText(cause)}`,
  );

  constructor(disk: MemoryDisk) {
    this.#disk = disk;
    this.#life = disk.life;
    this.damage = disk.damage;
  }

  get statistics(): JournalStatistics {
    return this.#writes.statistics;
  }

  async *groups(): AsyncGenerator<JournalGroup> {
    this.#expectReadable('groups');
    const { trimmed, groups } = this.#disk;
    for (const [index, bytes] of groups.entries()) yield { number: trimmed + index + 1, bytes };
  }

  append(bytes: Uint8Array): Promise<void> {
    const kept = bytes.slice();
    const take = (): void => {
      this.#disk.groups.push(kept);
      this.#disk.damage = null;
      this.#disk.onGroup(kept);
    };
    return this.#writes.append('group', bytes.length, () =>
      this.#disk.write(this.#life, { kind: 'group', take, tear: nothing }),
    );
  }

  async *snapshots(): AsyncGenerator<StoredSnapshot> {
    this.#expectReadable('snapshots');
    const newestFirst = [...this.#disk.snapshots].sort(([a], [b]) => b - a);
    for (const [throughGroup, bytes] of newestFirst) yield { throughGroup, bytes };
  }

  async saveSnapshot({ throughGroup, bytes }: StoredSnapshot): Promise<void> {
    const disk = this.#disk;
    assert(throughGroup <= disk.lastGroup, `no group ${throughGroup} for a snapshot to hold`);
    const kept = wholeOf(bytes).slice();
    const take = (): void => disk.saveSnapshot(throughGroup, kept);
    const tear = (): void => disk.tearSnapshot(throughGroup);
    await this.#writeFile({ kind: 'snapshot', take, tear }, bytes.length);
  }

  async trim(throughGroup: number): Promise<void> {
    const disk = this.#disk;
    assert(throughGroup <= disk.lastGroup, `no group ${throughGroup} to trim`);
    await this.#writeFile({ kind: 'trim', take: () => disk.trim(throughGroup), tear: nothing }, 0);
  }

  async readMeta(key: string): Promise<Uint8Array | null> {
    this.#expectReadable(`metadata ${key}`);
    return this.#disk.metadata.get(key) ?? null;
  }

  async writeMeta(key: string, value: Uint8Array | null): Promise<void> {
    const { metadata } = this.#disk;
    const kept = value?.slice();
    const take = (): void => {
      if (kept === undefined) metadata.delete(key);
      else metadata.set(key, kept);
    };
    await this.#writeFile({ kind: 'metadata', take, tear: nothing }, kept?.length ?? 0);
  }

  /** Waits for pending writes, unless the process has crashed: its writes never settle. */
  async close(): Promise<void> {
    const written = this.#writes.end('the journal is closed');
    if (this.#life === this.#disk.life) await written;
  }

  #expectReadable(what: string): void {
    const { readFault } = this.#disk;
    if (readFault !== null) throw new FatalError(`cannot read ${what}: ${readFault}`);
  }

  #writeFile(write: DiskWrite, size: number): Promise<void> {
    return this.#writes.writeFile(write.kind, size, () => this.#disk.write(this.#life, write));
  }
}

// The simulated disk can be slow, full or unreadable, damage groups, and lose or tear writes in a crash. Each
// fault immediately leaves the state that the real journal would find at its next opening.

/** Kept besides the initial one, as on disk. */
const SNAPSHOTS_KEPT = 2;

export type WriteKind = 'group' | 'snapshot' | 'metadata' | 'trim' | 'segment';

/**
 * What a crash does to a write in progress. A torn group is dropped silently, since it was never acknowledged. A
 * torn snapshot keeps its name but is skipped on reading. Torn metadata keep their old value, and a trim is
 * atomic.
 */
export type WriteFate = 'kept' | 'lost' | 'torn';

/** One fate for all writes in progress, or a function that chooses each. */
export type CrashFate = 'kept' | 'lost' | ((kind: WriteKind) => WriteFate);

/** A write as the disk sees it. */
export interface DiskWrite {
  readonly kind: WriteKind;
  readonly take: () => void;
  /** Leaves a torn write behind. */
  readonly tear: () => void;
}

export class MemoryDisk {
  /** Groups that were not trimmed. */
  readonly groups: Uint8Array[] = [];
  /** How many were trimmed. */
  trimmed = 0;
  /** Intact snapshots, by `throughGroup`. */
  readonly snapshots = new Map<number, Uint8Array>();
  readonly metadata = new Map<string, Uint8Array>();
  /** The history, by the number of each segment. */
  readonly segments = new Map<
    number,
    { readonly head: Uint8Array; readonly content: Uint8Array }
  >();
  readonly backlog: MemoryDisk['segments'] = new Map();
  damage: JournalDamage | null = null;
  /** While set, all reading fails with it (`EIO: i/o error, read`). */
  readFault: string | null = null;
  /** Awaited by every write before it takes effect; a rejection makes the write fail (disk full). */
  beforeWrite: () => Promise<void> = () => Promise.resolve();
  /** Called for each group that reaches the disk. */
  onGroup: (bytes: Uint8Array) => void = () => {};
  /** Counts crashes: a journal opened before the last one is dead. */
  life = 0;
  readonly #pending = new Set<DiskWrite>();
  readonly #tornSnapshots = new Set<number>();

  /**
   * Simulates a crash. Each pending write gets its own fate, as on a disk that reorders writes. Their order does
   * not matter, since at most one group and one file are pending.
   */
  crash(fate: CrashFate = 'lost'): void {
    this.life += 1;
    for (const { kind, take, tear } of this.#pending) {
      const own = typeof fate === 'string' ? fate : fate(kind);
      if (own === 'kept') take();
      else if (own === 'torn') tear();
    }
    this.#pending.clear();
  }

  /** Does a write once the disk has taken its time; `life` is the one of the process that writes. */
  async write(life: number, write: DiskWrite): Promise<void> {
    // A crashed process neither writes nor receives a result.
    if (life !== this.life) return neverSettled();
    this.#pending.add(write);
    const failure = await this.beforeWrite().then(
      () => null,
      (cause: unknown) => ({ cause }),
    );
    if (life !== this.life) return neverSettled();
    this.#pending.delete(write);
    if (failure !== null) throw new Error(thrownText(failure.cause), failure);
    write.take();
  }

  /** Copies the contents to an empty disk, without pending writes. */
  copyTo(other: MemoryDisk): void {
    other.groups.push(...this.groups);
    other.trimmed = this.trimmed;
    for (const [throughGroup, bytes] of this.snapshots) other.snapshots.set(throughGroup, bytes);
    for (const [key, value] of this.metadata) other.metadata.set(key, value);
    for (const [number, segment] of this.segments) other.segments.set(number, segment);
    for (const [number, segment] of this.backlog) other.backlog.set(number, segment);
    other.damage = this.damage;
  }

  /** The number of the newest group; 0 = none. */
  get lastGroup(): number {
    return this.trimmed + this.groups.length;
  }

  trim(throughGroup: number): void {
    this.groups.splice(0, throughGroup - this.trimmed);
    this.trimmed = Math.max(this.trimmed, throughGroup);
    for (const numbers of [this.snapshots, this.#tornSnapshots]) {
      for (const number of numbers.keys()) if (number < throughGroup) numbers.delete(number);
    }
  }

  saveSnapshot(throughGroup: number, bytes: Uint8Array): void {
    this.snapshots.set(throughGroup, bytes);
    this.#tornSnapshots.delete(throughGroup);
    // Torn snapshots count too, as on a real disk.
    const later = [...this.snapshots.keys(), ...this.#tornSnapshots].filter((number) => number > 0);
    for (const old of later.sort((a, b) => b - a).slice(SNAPSHOTS_KEPT)) {
      this.snapshots.delete(old);
      this.#tornSnapshots.delete(old);
    }
  }

  tearSnapshot(throughGroup: number): void {
    if (!this.snapshots.has(throughGroup)) this.#tornSnapshots.add(throughGroup);
  }

  /** Corrupts a group while no process uses the disk. Journals report the damage until the next append. */
  damageGroup(number: number): void {
    assert(number > this.trimmed && number <= this.lastGroup, `no group ${number}`);
    assert(this.#pending.size === 0, 'a process writes to this disk');
    const lastGroup = Math.max(this.lastGroup, this.damage?.lastGroup ?? 0);
    const removed = this.groups.splice(number - this.trimmed - 1);
    const readable = removed.map((bytes, index) => ({ number: number + index, bytes })).slice(1);
    for (const numbers of [this.snapshots, this.#tornSnapshots]) {
      for (const throughGroup of [...numbers.keys()]) {
        if (throughGroup >= number) numbers.delete(throughGroup);
      }
    }
    this.damage = {
      firstGroup: number,
      lastGroup,
      reason: `group ${number} has a wrong checksum`,
      groupsLost: true,
      movedTo: 'nowhere',
      readable: [...readable, ...(this.damage?.readable ?? [])],
    };
  }
}

const neverSettled = (): Promise<never> => new Promise(() => {});
