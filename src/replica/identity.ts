/** Identity and tuning of a replica: fixed for as long as its process runs. */

import type { MemberId, Name, Origin } from '../base/ids.js';
import type { Boot } from '../wire/membership-messages.js';

/** Tuning; the defaults suit one machine or one data centre. */
export interface ReplicaTuning {
  /** How it begins; `off` leaves on-demand fetch as the only way of records: for tests and for the classroom. */
  readonly gossip: 'on' | 'off';
  /** Period of anti-entropy; eager gossip does not wait for it. @default 1000 */
  readonly gossipIntervalMs: number;
  /** The least time between two gossip messages to a peer that asks for nothing, ms; 0: none. */
  readonly gossipPauseMs: number;
  /** `off`: no primary is elected, and forced operations find none; to look at the rest alone. */
  readonly forced: 'on' | 'off';
  /** How long results of forced operations are kept; the same at all replicas. @default 24 hours */
  readonly resultTtlMs: number;
  /** Held records beyond which a member that lacks them is retired (rule A13). @default `LIMITS.logRecords` */
  readonly logLimit: number;
  /** Like `logLimit`, for the bytes of both logs. @default `LIMITS.logBytes` */
  readonly logBytesLimit: number;
  /** The size of the state at which updates that add data are refused (rule A18); may be infinite. */
  readonly quotaBytes: number;
  /**
   * The launcher of this replica owns the disks of all. So when a new replica comes in the place of the other one
   * of two members, the other disk is gone, no process can have it, and this replica goes on alone (rules F).
   */
  readonly recoversPair: boolean;
  /** Emit `trace` effects. */
  readonly trace: boolean;
}

export interface ReplicaIdentity {
  readonly name: Name;
  readonly memberId: MemberId;
  /** The entry of timestamps that this start writes (rule A1). */
  readonly origin: Origin;
  /** Where others reach it. */
  readonly address: string;
  /** This start of its process (rules E). */
  readonly boot: Boot;
  /** Cluster versions that it can run (rules I). */
  readonly versions: readonly [number, number];
  /** How a replica that is no member wants to become one; null where it does not. */
  readonly joins: 'add' | 'replace' | null;
  /** Names of all members, this one included, where they are given once for all; else null. */
  readonly members: readonly Name[] | null;
}
