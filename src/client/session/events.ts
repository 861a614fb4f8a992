/** Events and effects of a session: input and output of its `step`. */

import type { Reason } from '../../base/errors.js';
import type { SessionId } from '../../base/ids.js';
import type { Past } from '../../timestamp/past.js';
import type { Stamp } from '../../timestamp/stamp.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type {
  Answered,
  Arguments,
  ClientLookup,
  ClientQuery,
  ClientUpdate,
  MessageOf,
  Consistency,
  Failed,
  LookedUp,
  Restamp,
  Updated,
} from '../../wire/messages.js';

/** The id, stamp, user and dependencies that a prepared update brings along (rule A28). */
export interface StoredIdentity extends Readonly<Past> {
  readonly session: SessionId;
  readonly n: number;
  readonly stamp: Stamp;
  readonly user: string;
}

/** One request of the program that uses the session; `call` is the number it gave. */
export type SessionCall = {
  readonly call: number;
  readonly operation: string;
  readonly args: Arguments;
  readonly timeoutMs: number;
  /** The time of a query or check that the service declares as long. */
  readonly queryMs?: number | undefined;
} & (
  | {
      readonly kind: 'update';
      readonly minCopies: number;
      readonly durability?: ClientUpdate['durability'];
      /** A front end has to look up the rest of its arguments before it is sent. */
      readonly hasLookup: boolean;
      /** The lookup only generates values and ends at once, so later updates wait for it. */
      readonly onlyGenerates?: boolean;
      /** The order of a forced update does not depend on its stamp. */
      readonly isForced: boolean;
      /** A causal update without a lookup need not wait for earlier updates of that sort (rule A27). */
      readonly mayFollow?: boolean;
      readonly stored?: StoredIdentity | undefined;
    }
  | {
      readonly kind: 'query';
      readonly consistency: Consistency;
      readonly copies?: number;
      readonly watch?: ClientQuery['watch'];
      readonly replica?: ClientQuery['replica'];
    }
);

/** A message of a front end to a session. */
export type SessionMessage = Updated | Answered | LookedUp | Restamp | Failed;

export type SessionEvent = {
  /** Monotonic milliseconds: only differences mean anything. */
  readonly nowMs: number;
} & (
  | { readonly kind: 'call'; readonly call: SessionCall; readonly wallMs: number }
  /** A connection to a front end is ready. */
  | {
      readonly kind: 'connected';
      /** The round trip time of the hello. @default 0 */
      readonly wayMs?: number;
      /** The cluster's clock from the hello, and the local wall clock. */
      readonly clock?: { readonly clockMs: number; readonly wallMs: number };
    }
  | { readonly kind: 'disconnected' }
  /** A front end answered, but cannot serve this session. */
  | { readonly kind: 'passed-by'; readonly why: string }
  /** The client has no valid token. All open requests fail. */
  | { readonly kind: 'unauthorized'; readonly why: string }
  /** Another cluster has replaced the session's cluster, so a new session starts. */
  | { readonly kind: 'cluster-changed'; readonly session: SessionId; readonly why: string }
  /** The session's cluster was restored from a backup. */
  | { readonly kind: 'cluster-restored'; readonly why: string; readonly isRefilled?: boolean }
  | { readonly kind: 'heard' }
  | { readonly kind: 'message'; readonly message: SessionMessage }
  /** The list of front ends has changed. */
  | { readonly kind: 'frontends'; readonly hasOthers: boolean }
  | { readonly kind: 'tick' }
  /** The program has aborted this call. */
  | { readonly kind: 'aborted'; readonly call: number }
  /** The program has closed the client. All open requests fail. */
  | { readonly kind: 'closed' }
);

export interface SessionError extends Reason {
  readonly definite: boolean;
  /** The position of a refusal in the order of forced operations. */
  readonly timestamp?: VectorTimestamp;
}

export type SessionEffect =
  | {
      readonly kind: 'send';
      readonly message: ClientUpdate | ClientQuery | ClientLookup | MessageOf<'abort-query'>;
    }
  | {
      readonly kind: 'updated';
      readonly call: number;
      readonly id: string;
      readonly message: Updated;
    }
  | { readonly kind: 'answered'; readonly call: number; readonly message: Answered }
  | { readonly kind: 'failed'; readonly call: number; readonly error: SessionError }
  /** Ends the connection and connects again. Without `why` the front end is only silent, and is kept unless another answers. */
  | { readonly kind: 'leave'; readonly why?: string }
  | { readonly kind: 'wake'; readonly atMs: number };
