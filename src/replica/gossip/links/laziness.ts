/**
 * Two near replicas that no client reads exchange records in batches (rule A48). An update that the front end has sent to
 * both of its replicas needs no gossip to be safe, so only a reader would notice the delay.
 */

import { isBranchLink } from '../branches/roles.js';
import { isDistant, type Peer } from '../state.js';
import type { Turn } from '../turn.js';

/** A larger batch saves little, and its execution would delay the requests behind it. */
const BATCH_UPDATES = 64;
const BATCH_BYTES = 64 * 1024;

export function noteReader({ state, nowMs }: Turn): void {
  state.readUntilMs = nowMs + state.tuning.readForMs;
}

export function isUnread({ state, nowMs }: Turn): boolean {
  if (nowMs < state.readUntilMs || state.tuning.lazyPauseMs === 0) return false;
  if (!state.counted || state.status.value !== 'ACTIVE') return false;
  // A branch gets all records through one member, and may have readers.
  for (const each of state.peerByLink.values()) if (isBranchLink(each)) return false;
  return true;
}

/** Whether this end of a link allows batches. Heartbeats report that to the other end. */
export const allowsBatches = (turn: Turn, peer: Peer): boolean =>
  !peer.isInOtherZone && !isDistant(peer) && isUnread(turn);

export const isLazyLink = (turn: Turn, peer: Peer): boolean =>
  peer.stream.allowsBatches && allowsBatches(turn, peer);

/** Whether the unsent records may wait for the next batch. */
export function mayWaitForBatch(turn: Turn, peer: Peer): boolean {
  const { log, urgentLength } = turn.state;
  const { sentUpTo, repairsUpTo } = peer.stream;
  return (
    sentUpTo >= Math.max(urgentLength, repairsUpTo, log.base) &&
    log.sizeFrom(sentUpTo) < BATCH_UPDATES &&
    log.bytesFrom(sentUpTo) < BATCH_BYTES &&
    isLazyLink(turn, peer)
  );
}

/** How much later than usual a record may arrive here. */
export function batchDelayMs(turn: Turn): number {
  const { peerByLink, tuning } = turn.state;
  for (const peer of peerByLink.values()) if (isLazyLink(turn, peer)) return tuning.lazyPauseMs;
  return 0;
}
