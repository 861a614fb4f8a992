/** Events and effects of a front end: input and output of its `step`. */

import type { MemberId, Name } from '../base/ids.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import type {
  Acknowledged,
  Answer,
  Answered,
  Applied,
  ClientQuery,
  Collected,
  Declined,
  Failed,
  FrontendToReplica,
  Heartbeat,
  Restamp,
  Trace,
  Updated,
} from '../wire/messages.js';
import type { Configuration } from '../log/membership.js';
import type { ForcedAnswered } from '../wire/messages/forced.js';
import type { ClientUpdateEvent, LinkId, WithCaller } from './state.js';

export type ReplicaMessage =
  Acknowledged | ForcedAnswered | Answer | Collected | Declined | Heartbeat | Applied;

export type FrontendEvent = {
  /** Monotonic milliseconds: only differences mean anything. */
  readonly nowMs: number;
} & (
  | {
      readonly kind: 'replica-up';
      readonly link: LinkId;
      readonly name: Name;
      readonly memberId: MemberId;
      readonly zone?: string | null;
    }
  | { readonly kind: 'replica-down'; readonly link: LinkId }
  | { readonly kind: 'round-trip'; readonly link: LinkId; readonly roundTripMs: number }
  /** A transfer to or from a distant replica has begun, progressed or ended (rule A36). */
  | {
      readonly kind: 'flow';
      readonly link: LinkId;
      readonly isSending: boolean;
      readonly isReceiving: boolean;
    }
  /** The front end has left its cluster for another cluster, which its clients have not seen. */
  | { readonly kind: 'cluster-left' }
  /** A replica has reported its configuration. It always does so before it answers in that epoch (rule C3). */
  | {
      readonly kind: 'configuration';
      readonly configuration: Configuration;
      /** Null until the configuration is activated. */
      readonly cut: VectorTimestamp | null;
    }
  | {
      readonly kind: 'replica-message';
      readonly link: LinkId;
      readonly message: ReplicaMessage;
      /** This process's wall clock; it comes with heartbeats only. */
      readonly wallMs?: number;
    }
  /** A client has connected that can restamp a returned update (rule A8). */
  | { readonly kind: 'client-up'; readonly client: LinkId }
  /** The branch of this process has taken this time from a client (rule K10). */
  | { readonly kind: 'branch-time'; readonly wallMs: number }
  | ClientUpdateEvent
  | {
      readonly kind: 'client-query';
      readonly client: LinkId;
      readonly request: WithCaller<ClientQuery>;
    }
  | { readonly kind: 'client-down'; readonly client: LinkId }
  /** The caller needs no answer to this query. */
  | { readonly kind: 'query-aborted'; readonly client: LinkId; readonly requestId: number }
  /** All input of this turn of the event loop has arrived, so the requests that were gathered are sent. */
  | { readonly kind: 'turn-end' }
  /** The cancellations that have gathered may be sent. */
  | { readonly kind: 'flush' }
  /** The time asked for with a `wake` effect has come. */
  | { readonly kind: 'tick' }
);

/** For a watched query, the driver also gets the tables that it read. They are not sent to the client. */
export type TrackedAnswer = Answered & { readonly tables?: readonly string[] };

/** For a watched query that has refused, the driver also gets what the query read, and the state. */
export type TrackedFailure = Failed & {
  readonly basis?: Pick<TrackedAnswer, 'tables' | 'timestamp'>;
};

/** A replica had no time for a watched query, and has time again after `restMs` (rule A23). */
export type Postponed = Failed & { readonly restMs: number };

export type FrontendEffect =
  | { readonly kind: 'send'; readonly link: LinkId; readonly message: FrontendToReplica }
  | {
      readonly kind: 'reply';
      readonly client: LinkId;
      readonly message: Updated | TrackedAnswer | Failed | Postponed | Restamp;
    }
  | { readonly kind: 'in-transit'; readonly client: LinkId }
  /** A request at a branch needs connections to the members (rule K4). */
  | { readonly kind: 'reach-members' }
  | { readonly kind: 'wake'; readonly atMs: number }
  | { readonly kind: 'trace'; readonly trace: Trace };
