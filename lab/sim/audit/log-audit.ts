/**
 * Audits every write to every disk of a world. Clients would notice most violations only after several
 * disks are lost in the right order.
 */

import type { MemberId } from '../../../src/base/ids.js';
import { decodeSnapshot } from '../../../src/server/replica/disk/snapshot.js';
import { EMPTY_SNAPSHOT, type SnapshotState } from '../../../src/replica/state.js';
import type { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import type { MemoryDisk } from '../../../src/platform/journal/memory-journal.js';
import { InvariantBook, type RecordName } from '../../invariants/book.js';
import type { Violation } from '../../invariants/names.js';
import { DiskAudit } from './disk-audit.js';

interface Watched {
  readonly member: MemberId;
  readonly initial: SnapshotState;
  /** All groups since the directory was created, including trimmed groups. */
  readonly groups: Uint8Array[];
  audit: DiskAudit;
}

export class LogAudit {
  book = new InvariantBook();
  /** A whole office runs on older copies, so the book's invariants cannot hold. */
  isSuspended = false;
  /** What was wrong, in words, each once. */
  readonly problems = new Set<string>();
  #watched = new WeakMap<MemoryDisk, Watched>();
  /** Every disk that an identity has had, including copies. */
  readonly #disks = new Map<MemberId, Watched[]>();
  /** The identities of the clusters before a restore. */
  readonly #former = new Set<MemberId>();

  /** The acknowledged updates that a cut lacks because of `acceptLoss`. */
  readonly declaredLost = new Set<string>();

  /** Begins the book of a restored cluster. The disks of the earlier cluster no longer count. */
  restart(): void {
    this.book = new InvariantBook();
    this.isSuspended = false;
    this.#watched = new WeakMap();
    for (const member of this.#disks.keys()) this.#former.add(member);
  }

  /** Whether the book applies to an identity. */
  covers(member: MemberId): boolean {
    return !this.isSuspended && !this.#former.has(member);
  }

  /** Starts to audit a new disk. */
  watch(disk: MemoryDisk, member: MemberId): void {
    if (this.#watched.has(disk)) return;
    const bytes = disk.snapshots.get(0);
    const initial = bytes === undefined ? EMPTY_SNAPSHOT : decodeSnapshot(bytes).state;
    const audit = DiskAudit.of(this.book, member, initial);
    this.#follow(disk, { member, initial, groups: [], audit });
  }

  /** One disk has been made a copy of another. */
  copied(from: MemoryDisk, to: MemoryDisk): void {
    const known = this.#watched.get(from);
    if (known === undefined) return;
    this.#follow(to, { ...known, groups: [...known.groups], audit: known.audit.copy() });
  }

  /** A disk has lost what was in the groups from this one on. */
  cut(disk: MemoryDisk, fromGroup: number): void {
    const known = this.#watched.get(disk);
    if (known === undefined) return;
    known.groups.length = fromGroup - 1;
    known.audit = DiskAudit.of(this.book, known.member, known.initial);
    for (const bytes of known.groups) known.audit.take(bytes);
  }

  /** Returns the durable updates that the members' disks among `disks` hold. */
  heldBy(disks: readonly MemoryDisk[]): Set<string> {
    const members = this.book.membership?.configuration.members ?? [];
    const audits = disks.flatMap((disk) => {
      const watched = this.#watched.get(disk);
      if (watched === undefined) return [];
      return members.some((each) => each.id === watched.member) ? [watched.audit] : [];
    });
    const isHeld = ({ origin, seq }: RecordName): boolean =>
      audits.some((audit) => audit.holds(origin, seq));
    return new Set(
      [...this.book.durable.keys()].filter((update) => this.book.recordsOf(update).some(isHeld)),
    );
  }

  /** Waives I22 for the updates that the surviving disks neither hold now nor acknowledge later. */
  acceptLoss(disks: readonly MemoryDisk[]): void {
    const held = this.heldBy(disks);
    const ids = disks.map((disk) => this.#watched.get(disk)?.member);
    const members = this.book.membership?.configuration.members ?? [];
    const survivors = members.filter(({ id }) => ids.includes(id));
    this.book.isWaived = (update) => {
      if (!held.has(update) && this.book.countAcknowledgers(update, survivors) === 0)
        this.declaredLost.add(update);
      return this.declaredLost.has(update);
    };
  }

  /** Checks an answer against the commits that every copy of the member's disk has stored. */
  checkAnswer(member: MemberId, timestamp: VectorTimestamp): Violation {
    const commits = (this.#disks.get(member) ?? []).map(({ audit }) => audit.commit);
    return this.book.checkAnswer(member, timestamp, Math.min(...commits));
  }

  #follow(disk: MemoryDisk, watched: Watched): void {
    this.#watched.set(disk, watched);
    const known = this.#disks.get(watched.member);
    if (known === undefined) this.#disks.set(watched.member, [watched]);
    else known.push(watched);
    disk.onGroup = (bytes) => {
      if (this.isSuspended || !this.#watched.has(disk)) return;
      watched.groups.push(bytes);
      const problem = watched.audit.take(bytes);
      if (problem !== null) this.problems.add(problem);
    };
  }
}
