/**
 * Stores a replica's successive identities, each with its own journal. An ended identity is archived, never
 * deleted.
 */

import type { ByteSource, Spool } from '../../base/byte-source.js';
import type { UpdateBody } from '../../log/record.js';
import type { SegmentStore } from './segment-store.js';
import type { Journal } from './journal.js';

/** What a data directory keeps from its creation on. */
export interface Identity {
  /** Makes the member id from the replica's name; never the same in two places. */
  readonly nonce: string;
  /** Names the state that the cluster started from, and perhaps its imported files (rule C1). */
  readonly initialHash: string;
  /** The cluster that it belongs to; null in stored data whose id follows from `--members` (rule C7). */
  readonly clusterId: string | null;
  /** How often that cluster has recovered from a lost majority. */
  readonly generation: number;
}

/** An identity with its open journal and segments. */
export interface OpenStorage {
  readonly identity: Identity;
  /** Closing the journal lets go of the lock. */
  readonly journal: Journal;
  readonly history: SegmentStore;
  readonly backlog: SegmentStore;
}

export type MetadataEntry = readonly [key: string, value: Uint8Array];

export interface Beginning {
  readonly identity: Identity;
  /** The state that it begins with, as a snapshot's bytes. */
  readonly snapshot: ByteSource;
  /** The new journal's metadata. They are read before the previous identity is archived. */
  readonly metadata: Iterable<MetadataEntry> | AsyncIterable<MetadataEntry>;
}

export interface ReplicaStorage {
  /** The name of this storage in messages. */
  readonly where: string;
  /** Opens the current identity, or returns null if there is none. Rejects with FatalError if it is unusable. */
  open(): Promise<OpenStorage | null>;
  /**
   * Creates and opens an identity, and closes and archives the previous one. After a crash, one of the two is complete.
   */
  begin(beginning: Beginning): Promise<OpenStorage>;
  /** Returns temporary storage. The spool of a download stays open while `begin` archives the current identity. */
  newSpool(use?: 'download'): Spool;
  /** Closes and archives the current identity, and returns its new location. Returns null if the data are only in memory. */
  putAway(): Promise<string | null>;
  /** Closes the current identity, so that another process may open it. */
  release(): Promise<void>;
  /** The storage of a next identity that runs beside the current identity (rule D12). `begin` discards that identity. */
  successor(): ReplicaStorage;
  /** Like `begin`, with the identity in `successor`. Both journals must be closed. */
  promote(): Promise<OpenStorage>;
  /** Durably adds updates that no replica will execute, and returns their location. */
  keep(which: 'lost-forced', updates: readonly UpdateBody[]): Promise<string>;
  /** Reads the updates that were too old to resubmit (rule D13). Each identity inherits them. */
  unsettled(): Promise<readonly UpdateBody[]>;
  saveUnsettled(updates: readonly UpdateBody[]): Promise<void>;
}
