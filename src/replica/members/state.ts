/** The state of the members layer, with one part for each of its jobs. It extends the state of the lower layers. */

import type { MemberId, Name } from '../../base/ids.js';
import type { Membership } from '../../log/membership.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type {
  Boot,
  MembersChanged,
  RecoverHalted,
  SetCredential,
} from '../../wire/messages/membership.js';
import type { LinkId } from '../interface/events.js';
import type { Turn } from '../gossip/turn.js';
import type { BranchKind } from '../interface/identity.js';
import { OrderPeer, type OrderState } from '../order/state.js';

/** An operator who waits for a change to be in force. */
export interface Operator {
  readonly link: LinkId;
  readonly requestId: number;
  readonly name: Name;
  readonly id: MemberId;
  readonly force: boolean;
  /** When the request times out. */
  readonly deadlineMs: number;
}

/** The answer to a completed retirement. The request is over, so its `force` cannot affect another change. */
interface HeldAnswer {
  readonly link: LinkId;
  readonly leaver: MemberId;
  readonly answer: MembersChanged;
  /** When the answer is sent even if the leaver is still connected. */
  readonly dueMs: number;
}

/** An operator who waits for an enrolment or a revocation. */
export interface CredentialRequest {
  readonly link: LinkId;
  readonly message: SetCredential;
  readonly deadlineMs: number;
}

/** The logs of a replica at some moment. */
interface Look {
  readonly held: VectorTimestamp;
  readonly commit: number;
}

/** A recovery from a lost majority that this replica carries out. */
export interface Recovery {
  readonly plan: string;
  readonly link: LinkId;
  readonly requestId: number;
  /** The other survivors, and what each held when it had stopped. */
  readonly survivors: readonly Name[];
  readonly halted: Map<Name, RecoverHalted>;
  readonly deadlineMs: number;
}

/** Bringing the newest configuration into force (`report.ts`, `activate.ts`). */
export class Activation {
  /** Reports for it, by member, since it was committed. */
  readonly reports = new Map<MemberId, VectorTimestamp>();
  /** An operator accepts that updates may be lost which only an absent member holds. */
  isForced = false;
  /** The retired member without whose report this replica has ordered the activation. */
  unheard: MemberId | null = null;
  /** When this replica reported last. */
  reportedAtMs = Number.NEGATIVE_INFINITY;
  /** When the configuration was committed here. */
  committedAtMs = Number.NEGATIVE_INFINITY;
}

/** Changes that the primary may order next (`propose.ts`, `operators.ts`). */
export class Proposals {
  /** An event may have made the next membership change possible. */
  isDue = true;
  readonly operators: Operator[] = [];
  readonly heldAnswers: HeldAnswer[] = [];
  readonly credentials: CredentialRequest[] = [];
  /** Members that have asked to leave for a rebuild, each with its donor. */
  readonly rebuilds = new Map<MemberId, MemberId>();
  /** For each absent branch whose successor has resubmitted, a timestamp that covers those records. */
  readonly resubmitted = new Map<MemberId, VectorTimestamp>();
  /** A cluster version that each member and branch could run at its latest known start, or 0. */
  commonVersion = 0;
  /** The earliest time to close origins again. */
  nextClosingAtMs = 0;
  /** The durable logs at the last two checks. A learner that has reached the earlier check has caught up. */
  looked: Look | null = null;
  lookedBefore: Look | null = null;
}

/** The grants for this start, and those owed to the peers (`fence.ts`). */
export class Fences {
  /** Members that have granted this start, itself included. */
  readonly granted = new Set<Name>();
  /** Since when a majority, but not every member, has granted this start. */
  grantedSinceMs: number | null = null;
  /** Since when another process of this identity is said to run; null while none is. */
  duplicateSinceMs: number | null = null;
  /** When a peer last reported that other process. */
  duplicateAtMs: number | null = null;
  /** Connected members whose grants wait for the disk. */
  readonly owedGrants = new Set<Name>();
  /** When the peers' promises were last stored. */
  notesAtMs = Number.NEGATIVE_INFINITY;
}

/** Recovery from the loss of a majority (`recover.ts`, `release.ts`). */
export class Recoveries {
  /** The recovery that this replica leads, or null. */
  recovery: Recovery | null = null;
  /** The operator to answer once the recovery is durable. */
  recovered: { readonly link: LinkId; readonly requestId: number } | null = null;
  /** The replica that is owed a report once this replica has paused. */
  owesHalted: { readonly to: Name; readonly plan: string } | null = null;
  /** A bounded list of aborted plans, which is reported to each connecting peer. */
  readonly givenUp: string[] = [];
  /** Since when the other of two members is connected as a new identity. */
  pairBrokenAtMs: number | null = null;
}

/** Whether this identity is over (`ending.ts`). */
export class Ending {
  /** This identity was removed, and may go. */
  hasLeft = false;
  /** When this removed member ends. It is null until enough other members hold its updates. */
  leavesAtMs: number | null = null;
  /** Whether the process can run its next identity beside this identity (rule D12). */
  mayStandIn = false;
  /** Set while this identity is over and serves on. `isNeeded`: it has served clients during its absence. */
  standsIn: { readonly isNeeded: boolean } | null = null;
  /** How far this identity has caught up, and when it last made progress. */
  progress = '';
  progressAtMs = Number.POSITIVE_INFINITY;
  /** The fetches after too long a time without progress, and the peers that have answered one. */
  lastResort: { readonly firstSerial: number; readonly answered: Set<Name> } | null = null;
}

/** What was last announced to front ends about the members (`tell.ts`). */
export class Telling {
  /** Counts front ends that came and went. */
  frontendChanges = 0;
  told: { readonly label: number; readonly isActivated: boolean; readonly changes: number } | null =
    null;
  /** When the last periodic announcement was sent. */
  toldAtMs = 0;
}

/** Another member, or a replica that wants to join. */
export class MemberPeer extends OrderPeer {
  boot: Boot | null = null;
  /** The peer's last reported count of promises. */
  promises = 0;
  versions: readonly [number, number] = [1, 1];
  joins: 'add' | 'replace' | null = null;
  /** As in the peer's hello. */
  branch: BranchKind | undefined;
  /** The peer's last heartbeat confirmed the seals up to this entry (rule D11). */
  confirmedSeq = 0;
}

export interface MembersState extends OrderState {
  readonly peers: Map<Name, MemberPeer>;
  readonly peerByLink: Map<LinkId, MemberPeer>;
  readonly membersAndLearners: Map<Name, MemberPeer>;
  /** The membership that `followLog` last processed. */
  followed: Membership | null;
  readonly activation: Activation;
  readonly proposals: Proposals;
  readonly fences: Fences;
  readonly recoveries: Recoveries;
  readonly ending: Ending;
  readonly telling: Telling;
}

export type MembersTurn = Turn<MembersState>;

/** Returns what each member is known to hold. A member whose name another identity uses holds nothing. */
export const heldByMembers = ({ membership, peers, self, durable }: MembersState) =>
  membership.configuration.members.map(({ name, id }): VectorTimestamp => {
    if (id === self.memberId) return durable.value();
    const peer = peers.get(name);
    return peer?.memberId === id ? peer.timestamp : VectorTimestamp.zero;
  });

/** Nothing is under way. */
export const emptyMembersState = (): Omit<MembersState, keyof OrderState> => ({
  followed: null,
  activation: new Activation(),
  proposals: new Proposals(),
  fences: new Fences(),
  recoveries: new Recoveries(),
  ending: new Ending(),
  telling: new Telling(),
});

/**
 * Returns the newest cluster version that all connected retired replicas can run. Such a replica follows the forced log
 * until it has passed on its last records, and a newer version would halt it first.
 */
export function newestVersionOfLeavers({ membership, peerByLink, self }: MembersState): number {
  let newest = self.versions[1];
  for (const { memberId, versions } of peerByLink.values()) {
    if (memberId !== null && membership.isRetired(memberId)) newest = Math.min(newest, versions[1]);
  }
  return newest;
}
