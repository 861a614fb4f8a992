/**
 * Where a replica keeps what must outlive it: the update log as numbered groups, snapshots of the
 * state, and a little metadata. One group is one group commit: all records that waited for the disk.
 * The bytes are the driver's; the journal adds numbers and checksums and finds damage.
 */

import type { ByteSource } from '../../base/byte-source.js';

export interface JournalGroup {
  /** 1, 2, 3 … without gaps; those that were trimmed are missing at the beginning. */
  readonly number: number;
  readonly bytes: Uint8Array;
}

export interface StoredSnapshot {
  /** The state holds nothing from groups after this one; 0 = initial state, before any group. */
  readonly throughGroup: number;
  readonly bytes: ByteSource;
}

/** Damage that was found at opening. The groups from `firstGroup` on were set aside and count as lost. */
export interface JournalDamage {
  readonly firstGroup: number;
  /** The last group that is known to have been written. Earlier releases do not store it. */
  readonly lastGroup?: number;
  readonly reason: string;
  /** Groups are missing; false if all of them could be saved. */
  readonly groupsLost: boolean;
  /** Folder that now holds what was there. */
  readonly movedTo: string;
  /** The later groups that could still be read, in order. */
  readonly readable: readonly JournalGroup[];
}

export interface JournalStatistics {
  /** Synced writes since the start. */
  readonly syncs: number;
  readonly bytes: number;
}

export interface Journal {
  /** Damage found when this journal was opened, or null. */
  readonly damage: JournalDamage | null;
  readonly statistics: JournalStatistics;
  /** All groups that were not trimmed, oldest first. */
  groups(): AsyncIterable<JournalGroup>;
  /**
   * Writes the next group, which is durable once the promise resolves. Calls must not overlap. After a rejection
   * the replica must neither send nor write anything (rule A2).
   */
  append(bytes: Uint8Array): Promise<void>;
  /**
   * Deletes the groups up to `throughGroup`, and older snapshots, which are useless without them. A crash may
   * leave some behind. Runs concurrently with appends, and in sequence with other file writes.
   */
  trim(throughGroup: number): Promise<void>;
  /** Whole snapshots, newest first, the initial one last. Damaged ones are left out. */
  snapshots(): AsyncIterable<StoredSnapshot>;
  /** Saves a snapshot as a whole or not at all; keeps the initial one and the two newest. */
  saveSnapshot(snapshot: StoredSnapshot): Promise<void>;
  readMeta(key: string): Promise<Uint8Array | null>;
  /** Durable once the promise resolves. */
  writeMeta(key: string, value: Uint8Array | null): Promise<void>;
  close(): Promise<void>;
}
