/** The state of the current connection to a peer. Each connection starts with new objects. */

import type { Origin } from '../../../base/ids.js';
import type { MissingRange, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';

/** How gossip uses a link. `roles.ts` chooses the policy from the roles of both ends (rule K3). */
export interface LinkPolicy {
  /** `all`: every record and committed entry. `own`: only the records that no other replica would spread. */
  readonly sends: 'own' | 'all';
  /** Gossip flows only if the branch has chosen this link. The link is then the branch's only source, and may be thin. */
  readonly isRelayOnly: boolean;
  /** What repairs a loss; see `repair.ts`. */
  readonly repair: 'anti-entropy' | 'heartbeats';
}

export const AMONG_MEMBERS: LinkPolicy = {
  sends: 'own',
  isRelayOnly: false,
  repair: 'anti-entropy',
};
export const TO_BRANCH: LinkPolicy = { sends: 'all', isRelayOnly: true, repair: 'heartbeats' };
export const FROM_BRANCH: LinkPolicy = { sends: 'own', isRelayOnly: true, repair: 'heartbeats' };

/**
 * - `idle`: the peer is disconnected, or another link is the branch's relay.
 * - `streaming`: records leave as they become durable.
 * - `offered`: the peer pulls a backlog, and could not store later records yet. Gossip resumes once it holds `until`.
 */
export type Flow =
  | { readonly state: 'idle' | 'streaming' }
  | { readonly state: 'offered'; readonly until: VectorTimestamp };

/** The gossip that this replica sends, and the acknowledgements that it owes (rules A11, A20). */
export class Stream {
  flow: Flow = { state: 'idle' };
  /** Records below this position of the log were sent or offered, or need not be. */
  sentUpTo = 0;
  /** The same for the committed entries that a relay sends. */
  sentEntries = 0;
  /** Below this position a repair sends the records of all origins. */
  repairsUpTo = 0;
  /** The messages that await an acknowledgement, oldest first. */
  inFlight: { readonly serial: number; readonly sentAtMs: number; readonly bytes: number }[] = [];
  /** The size of the gossip since the last message that needed an acknowledgement. */
  unacknowledgedBytes = 0;
  /** The earliest time for the next message. The pause batches records. */
  dueAtMs = 0;
  /** The peer's last heartbeat has allowed batches (rule A48). */
  allowsBatches = false;
  /** Until this time the peer gets gossip without pauses, because it fetched recently. */
  hurriesUntilMs = 0;
  /** Until this time received records are written at once, because the peer recently fetched such records. */
  writesAtOnceUntilMs = 0;
  /** The peer's latest message, until this replica has acknowledged it. */
  owedSerial: number | null = null;
  /** The earliest time for the next acknowledgement to a distant peer. */
  acknowledgeAtMs = 0;
}

/** The offers, pulls and data in transit (rule A36). */
export class Transfers {
  /** True if the connection began paced. */
  readonly takesOffers: boolean;
  /** The encoded bytes that reach the peer in a few seconds. Null if the connection is not paced. */
  batchBytes: number | null;
  isSending = false;
  receivesUntilMs = Number.NEGATIVE_INFINITY;
  /** What the peer has offered, until this replica holds it. */
  offer: VectorTimestamp | null = null;
  /** The open fetch for that offer. */
  pull: { readonly serial: number; untilMs: number } | null = null;
  /** What the peer has announced to pull from distant peers. */
  pulling: { readonly upTo: VectorTimestamp; readonly untilMs: number } | null = null;
  /** When this replica last announced its own pulls to the peer. Null if that announcement has ended. */
  announcedAtMs: number | null = null;
  offeredAtMs = Number.NEGATIVE_INFINITY;
  /** The peer's latest pull that this replica has answered. */
  served: readonly MissingRange[] = [];

  constructor(batchBytes: number | null = null) {
    this.takesOffers = batchBytes !== null;
    this.batchBytes = batchBytes;
  }
}

/** What the heartbeats between a branch and a member have established, as either end sees it (rule K2). */
export class BranchLink {
  /** The branch has chosen this member as its relay. */
  isRelay = false;
  isOutdated = false;
  /** The branch reports at once when its disk has this. */
  owedReport: VectorTimestamp | null = null;
  /** What the peer held at its last heartbeat. The next heartbeat makes this an offer. */
  announced: VectorTimestamp | null = null;
  /** A member's summary of all branches, which counts once the state covers `after`. */
  summary: { readonly held: VectorTimestamp; readonly after: VectorTimestamp } | null = null;
  heartbeatAtMs = Number.NEGATIVE_INFINITY;
  /** The unshared record at which the relay's gossip has stopped (rule M4). */
  withheld: {
    readonly origin: Origin;
    readonly seq: number;
    readonly sinceMs: number;
    isOverdue: boolean;
  } | null = null;
}
