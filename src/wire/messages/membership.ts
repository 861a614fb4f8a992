/** The messages about membership: configurations, claims, retirement, snapshots and recovery. */

import { LIMITS } from '../../base/limits.js';
import { type MessagesOf, message, RELAYED_REPLY, RELAYED_REQUEST } from '../declaration.js';
import {
  ballot,
  bytes,
  fields,
  flag,
  list,
  longText,
  memberId,
  name,
  nullable,
  oneOf,
  optional,
  publicKey,
  requestId,
  flagOrFalse,
  text,
  timestamp,
  type ValueOf,
  whole,
} from '../fields.js';
import { boot, configuration, CREDENTIAL, finals, MOST_PROCESSES } from '../log-fields.js';

const address = fields({ name, address: text() });
const frontends = list(address, MOST_PROCESSES);

/** Identifies a snapshot. The last piece has its SHA-256 as `digest`. */
const hash = text(64);
/** The snapshot and byte at which a download continues. Null asks for a new snapshot. */
const resume = nullable(fields({ hash, offset: whole() }));
/** Always true, and ignored. Protocol 13 has this position. */
const isStreamed = flagOrFalse;
const part = {
  hash,
  size: whole(),
  offset: whole(),
  bytes: bytes(LIMITS.snapshotPartBytes),
  digest: optional(hash),
};

export const MEMBERSHIP_MESSAGES = {
  /** The newest configuration that a replica knows durably. Sent before any answer under it. */
  configuration: message(38, 'replica > frontend', {
    configuration,
    /** Every fresh answer reflects this timestamp. Null until the configuration is activated. */
    cut: nullable(timestamp),
    /** The front ends that are connected to the replica. */
    frontends,
    /** The sender is retired, and serves until its next identity can. `needed`: it has served during the cut (rule D12). */
    standsIn: optional(oneOf(['idle', 'needed'])),
    /** A protocol that all those front ends speak. Only release 0.9.0 reads it. */
    frontendProtocol: optional(whole()),
  }),

  /** The front ends to which a client can fail over. */
  frontends: message(17, 'frontend > client', { frontends }),

  /** A member's log after it froze the origins that this epoch closes (rule C4). */
  frozen: message(60, 'replica > replica', { epoch: whole(1), replicaTimestamp: timestamp }),

  /** The sender has durably recorded the receiver's claim to its identity (rule E). */
  'claim-granted': message(61, 'replica > replica', { boot }),

  'claim-refused': message(62, 'replica > replica', {
    reason: oneOf(['rolled-back', 'duplicate', 'superseded']),
    /** For the operator: the address of the duplicate, or the data that the claimant lacks. */
    detail: longText,
  }),

  /** Gives a retired identity the end offset of each of its origins (rule D7). */
  retired: message(63, 'replica > replica', {
    id: memberId,
    epoch: whole(1),
    /** False while the offsets are unknown or the records may be needed. The message then repeats. */
    isSettled: flag,
    finals,
    /** The cluster awaits the identity's updates, so the identity may accept more (rule D12). */
    isAwaited: optional(flag),
  }),

  /** The primary asks an up-to-date backup to stand for election (rule H, Handing over). */
  handover: message(64, 'replica > replica', { view: ballot }),

  // ---- Snapshots. The receiver asks for each part, so the sender never runs ahead. ----

  'get-snapshot': message(65, 'joiner > replica', { resume, isStreamed }),
  'snapshot-part': message(66, 'replica > joiner', part),
  /** Answers a hello in place of `rejected`, from a process that has no running identity. */
  'not-serving': message(240, 'replica > joiner', {
    message: longText,
    /** The sender has no data and knows no cluster, so the receiver may found one (rule C1). */
    hasNoCluster: flag,
    /** The sender's identity, if its data know the first members by name alone (rule C7). */
    founderId: nullable(memberId),
  }),
  'get-backup': message(29, RELAYED_REQUEST, {
    requestId,
    name,
    resume,
    isStreamed,
    /** Asks only for the tables. With a `column`, the replica may leave out the rows that lack the `value`. */
    rows: optional(fields({ column: text(), value: longText })),
  }),
  'backup-part': message(19, RELAYED_REPLY, { requestId, ...part }),

  /** Asks for the turn to copy the state, or grants it (rule A14). `name` is the sender's, and breaks a tie. */
  'snapshot-turn': message(122, 'replica > replica', {
    step: oneOf(['ask', 'grant']),
    ticket: whole(),
    name,
  }),

  /** The named replica is downloading the sender's snapshot, and will need all later records (rule A13). */
  'hold-log': message(123, 'replica > replica', { name, forMs: whole() }),

  // ---- Changes by an operator ----

  /** Asks the primary to remove a replica, alive or dead. `force` accepts that updates may be lost. */
  'change-members': message(25, RELAYED_REQUEST, {
    requestId,
    action: oneOf(['retire']),
    name,
    force: flag,
  }),

  /** Asks the primary to enrol a branch, or to revoke its credential (rules M3, M6). */
  'set-credential': message(190, RELAYED_REQUEST, { requestId, ...CREDENTIAL }),

  /** The change is in force. An impossible change is declined like any other request. */
  'members-changed': message(26, RELAYED_REPLY, {
    requestId,
    epoch: whole(1),
    message: longText,
    /** After a revocation: the newest revoked keys of that branch (rule M6). */
    revokedKeys: optional(list(publicKey, LIMITS.credentials)),
  }),

  /** Asks the replica `name` to replace its state with the state of `from` (rule C6). */
  rebuild: message(106, RELAYED_REQUEST, { requestId, name, from: name }),

  /** The sender asks to be retired, provided that `donor` is still a member (rule C6). */
  leave: message(107, 'replica > replica', { donor: memberId }),

  /** Lists the unsettled updates of the replica `name` from an index on, or settles those with `ids` (rule D13). */
  unsettled: message(170, [...RELAYED_REQUEST, 'replica > replica'], {
    requestId,
    name,
    action: oneOf(['list', 'resubmit', 'discard']),
    ids: list(text(), LIMITS.unsettledBatch),
    from: whole(),
  }),

  /** Declares a majority lost for good (rule F). Every member is in one of the two lists. */
  recover: message(27, RELAYED_REQUEST, {
    requestId,
    plan: text(),
    survivors: list(name, MOST_PROCESSES),
    lost: list(name, MOST_PROCESSES),
    /** Ends an unfinished recovery with this plan. */
    abort: flag,
  }),

  /** Asks a survivor to halt durably and to report its logs. */
  'recover-halt': message(67, 'replica > replica', { plan: text() }),

  'recover-halted': message(68, 'replica > replica', {
    plan: text(),
    replicaTimestamp: timestamp,
    lnv: ballot,
    op: whole(),
    commit: whole(),
  }),

  /** The recovery was aborted, so the survivor may resume. */
  'recover-release': message(69, 'replica > replica', { plan: text() }),
};

type Messages = MessagesOf<typeof MEMBERSHIP_MESSAGES>;

export type Boot = ValueOf<typeof boot>;
export type MemberAddress = ValueOf<typeof address>;

export type BackupPart = Messages['backup-part'];
export type ChangeMembers = Messages['change-members'];
export type ClaimGranted = Messages['claim-granted'];
export type ClaimRefused = Messages['claim-refused'];
export type ConfigurationTold = Messages['configuration'];
export type Frozen = Messages['frozen'];
export type GetBackup = Messages['get-backup'];
export type GetSnapshot = Messages['get-snapshot'];
export type Handover = Messages['handover'];
export type MembersChanged = Messages['members-changed'];
export type NotServing = Messages['not-serving'];
export type Rebuild = Messages['rebuild'];
export type Recover = Messages['recover'];
export type RecoverHalt = Messages['recover-halt'];
export type RecoverHalted = Messages['recover-halted'];
export type Retired = Messages['retired'];
export type SetCredential = Messages['set-credential'];
export type SnapshotPart = Messages['snapshot-part'];
export type SnapshotTurn = Messages['snapshot-turn'];
export type UnsettledRequest = Messages['unsettled'];

export interface UnsettledUpdate {
  /** The update id, `session:n`. */
  readonly id: string;
  readonly operation: string;
  readonly args: Readonly<Record<string, unknown>>;
  readonly user: string;
  /** The original write time, ms since 1970. */
  readonly timeMs: number;
  /** A forced update that a restore has lost. It can only be discarded (rule L6). */
  readonly isForced?: boolean | undefined;
  /** Whether the update has taken effect by another path (rule D14). Only `none` proves that it has not. A forced update lacks this field. */
  readonly effect?: 'none' | 'unknown' | undefined;
}

export interface UnsettledPage {
  readonly updates: readonly UnsettledUpdate[];
  /** The index of the next page, or null. */
  readonly next: number | null;
}
