/** Identity and tuning of a replica: fixed for as long as its process runs. */

import type { MemberId, Name, Origin } from '../../base/ids.js';
import type { Boot } from '../../wire/messages/membership.js';

/** Tuning; the defaults suit one machine or one data centre. */
export interface ReplicaTuning {
  /** The initial setting. With `off`, records spread only by on-demand fetch, which suits tests and teaching. */
  readonly gossip: 'on' | 'off';
  /** Period of anti-entropy; eager gossip does not wait for it. @default 1000 */
  readonly gossipIntervalMs: number;
  /**
   * The least time between two gossip messages to a peer that asks for nothing, ms; 0: none. Each message wakes its
   * receiver, and costs a disk write there.
   */
  readonly gossipPauseMs: number;
  /** The same between two replicas that no client reads (rule A48); 0: such replicas are no exception. */
  readonly lazyPauseMs: number;
  /** A replica counts as read for this long after a query. A watch renews that every second. */
  readonly readForMs: number;
  /** Until the replica hears a member, it believes its clock up to this far ahead of its data (rule A31). */
  readonly maxDowntimeMs: number;
  /** How long results of forced operations are kept; the same at all replicas. @default 24 hours */
  readonly resultTtlMs: number;
  /** Bounds the updates of each log in memory (rule A13). @default `LIMITS.logRecords` */
  readonly logLimit: number;
  /** Like `logLimit`, for the bytes of both logs. @default `LIMITS.logBytes` */
  readonly logBytesLimit: number;
  /** Whether records that wait for a peer move to the disk (rule A38). False without a data directory. */
  readonly keepsBacklog: boolean;
  /** The size of the state at which updates that add data are refused (rule A18); may be infinite. */
  readonly quotaBytes: number;
  /**
   * Set if a launcher or `--members` ties each name to one location. If a new replica then replaces the other of two
   * members, no process can have the old disk. This replica may therefore continue alone (rule F).
   */
  readonly recoversPair: boolean;
  /** Emit `history` effects. */
  readonly keepsHistory: boolean;
  /** Emit `trace` effects. */
  readonly trace: boolean;
}

export interface ReplicaIdentity {
  readonly name: Name;
  readonly memberId: MemberId;
  /** The entry of timestamps that this start writes (rule A1). */
  readonly origin: Origin;
  /** The address that other processes dial. */
  readonly address: string;
  /** This start of its process, by which peers detect a copy of its disk. */
  readonly boot: Boot;
  /** Cluster versions that it can run. */
  readonly versions: readonly [number, number];
  /** How a replica that is not a member wants to join, or null. */
  readonly joins: 'add' | 'replace' | null;
  /** Set if this replica is a branch, or joins as one (rule K1). */
  readonly branch?: BranchKind | undefined;
}

/** A `successor` catches up while the previous identity of its branch stands in (rule K7). */
export type BranchKind = 'plain' | 'successor';
