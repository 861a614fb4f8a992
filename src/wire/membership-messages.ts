/**
 * Messages about who the members are (rules C, D, E): configurations told to front ends, reports for
 * settlements, claims of identities, the snapshots that new replicas begin with, and the operator's words.
 */

import type { MemberId, Name } from '../base/ids.js';
import type { Configuration, Final } from '../log/membership.js';
import type { Ballot } from '../timestamp/ballot.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';

/** One start of a process on a data directory: numbers count up, the nonce tells copies apart (rules E). */
export interface Boot {
  readonly number: number;
  readonly nonce: string;
}

export interface MemberAddress {
  readonly name: Name;
  readonly address: string;
}

/** A replica tells its front ends which configuration it knows durably, before it answers under it. */
export interface ConfigurationTold {
  readonly kind: 'configuration';
  readonly configuration: Configuration;
  /** Every fresh answer reflects this; null until the configuration is activated. */
  readonly cut: VectorTimestamp | null;
  /** Front ends that are connected to this replica: clients are told of them. */
  readonly frontends: readonly MemberAddress[];
}

/** The log of a member when it had frozen the origins that this epoch closes (rule C4). */
export interface Frozen {
  readonly kind: 'frozen';
  readonly epoch: number;
  readonly replicaTimestamp: VectorTimestamp;
}

/** The claim of this start is noted durably here (rules E). */
export interface ClaimGranted {
  readonly kind: 'claim-granted';
  readonly boot: Boot;
}

/** Why a claim is not granted. */
export interface ClaimRefused {
  readonly kind: 'claim-refused';
  readonly reason: 'rolled-back' | 'duplicate' | 'superseded';
  /** Where the other one is, or what is known that the claimant lacks, for people. */
  readonly detail: string;
}

/** To an identity that is a member no more: how far each of its origins counts (rule D7). */
export interface Retired {
  readonly kind: 'retired';
  readonly id: MemberId;
  readonly epoch: number;
  /** False while its settlement is not known yet, or its records may be needed: it comes again. */
  readonly isSettled: boolean;
  readonly finals: readonly Final[];
}

/** The primary asks a backup that is as far as itself to lead (rules H). */
export interface Handover {
  readonly kind: 'handover';
  readonly view: Ballot;
}

/** A joiner wants a snapshot, or the rest of one that it has begun to take. */
export interface GetSnapshot {
  readonly kind: 'get-snapshot';
  /** Which one, by its hash, and from which byte on; null: a new one. */
  readonly resume: { readonly hash: string; readonly offset: number } | null;
}

/** A piece of a snapshot; the next one is asked for with `get-snapshot` (so the sender is never ahead). */
export interface SnapshotPart {
  readonly kind: 'snapshot-part';
  /** SHA-256 of the whole, in hex. */
  readonly hash: string;
  readonly size: number;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** An operator wants a snapshot of this replica, or its next piece, by way of a front end. */
export interface GetBackup extends Omit<GetSnapshot, 'kind'> {
  readonly kind: 'get-backup';
  readonly requestId: number;
  readonly name: Name;
}

/** A piece of it, as a joiner would get it. */
export interface BackupPart extends Omit<SnapshotPart, 'kind'> {
  readonly kind: 'backup-part';
  readonly requestId: number;
}

/** An operator's wish, by way of a front end to the primary. */
export interface ChangeMembers {
  readonly kind: 'change-members';
  readonly requestId: number;
  /** Removes a replica that is alive or gone; `force` also where something may be lost. */
  readonly action: 'retire';
  readonly name: Name;
  readonly force: boolean;
}

/** An operator asks the replica `name` to replace its state with that of `from` (rule C6). */
export interface Rebuild {
  readonly kind: 'rebuild';
  readonly requestId: number;
  readonly name: Name;
  readonly from: Name;
}

/** The sender asks to be retired, provided that `donor` is still a member (rule C6). */
export interface Leave {
  readonly kind: 'leave';
  readonly donor: MemberId;
}

/**
 * A majority is gone for good, says the operator (rules F): every member is in one of the two lists.
 * `abort` ends a recovery of this plan that was begun and not completed.
 */
export interface Recover {
  readonly kind: 'recover';
  readonly requestId: number;
  readonly plan: string;
  readonly survivors: readonly Name[];
  readonly lost: readonly Name[];
  readonly abort: boolean;
}

/** Stand still, durably, and tell what you have. */
export interface RecoverHalt {
  readonly kind: 'recover-halt';
  readonly plan: string;
}

export interface RecoverHalted {
  readonly kind: 'recover-halted';
  readonly plan: string;
  readonly replicaTimestamp: VectorTimestamp;
  readonly lnv: Ballot;
  readonly op: number;
  readonly commit: number;
}

/** The recovery was given up: go on. */
export interface RecoverRelease {
  readonly kind: 'recover-release';
  readonly plan: string;
}

/** The change is done, and in force. One that cannot be is declined, as any request. */
export interface MembersChanged {
  readonly kind: 'members-changed';
  readonly requestId: number;
  readonly epoch: number;
  /** In words, for the operator. */
  readonly message: string;
}

/** A front end tells its clients where else they can go. */
export interface FrontendsTold {
  readonly kind: 'frontends';
  readonly frontends: readonly MemberAddress[];
}

export type MembershipMessage =
  | ConfigurationTold
  | Frozen
  | ClaimGranted
  | ClaimRefused
  | Retired
  | Handover
  | GetSnapshot
  | SnapshotPart
  | GetBackup
  | BackupPart
  | ChangeMembers
  | Rebuild
  | Leave
  | Recover
  | RecoverHalt
  | RecoverHalted
  | RecoverRelease
  | MembersChanged
  | FrontendsTold;
