/** The state of the transfers on the current connection to a peer (rule A36). */

import type { MissingRange, VectorTimestamp } from '../../timestamp/vector-timestamp.js';

export interface Transfers {
  /** False for an older peer. Every other connection begins paced. */
  readonly takesOffers: boolean;
  /** The encoded bytes that reach the peer in a few seconds. Null if the connection is not paced. */
  batchBytes: number | null;
  isSending: boolean;
  receivesUntilMs: number;
  /** What the peer has offered, until this replica holds it. */
  offer: VectorTimestamp | null;
  /** The open fetch for that offer. */
  pull: { readonly serial: number; untilMs: number } | null;
  /** What the peer has announced to pull from distant peers. */
  pulling: { readonly upTo: VectorTimestamp; readonly untilMs: number } | null;
  /** When this replica last announced its own pulls to the peer. Null if that announcement has ended. */
  announcedAtMs: number | null;
  offeredAtMs: number;
  /** Eager gossip pauses until the peer has this many records of this start. */
  offeredSeq: number;
  /** The peer's latest pull that this replica has answered. */
  served: readonly MissingRange[];
}

export const noTransfers = (batchBytes: number | null = null): Transfers => ({
  takesOffers: batchBytes !== null,
  batchBytes,
  isSending: false,
  receivesUntilMs: Number.NEGATIVE_INFINITY,
  offer: null,
  pull: null,
  pulling: null,
  announcedAtMs: null,
  offeredAtMs: Number.NEGATIVE_INFINITY,
  offeredSeq: 0,
  served: [],
});
