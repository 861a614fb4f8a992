/**
 * Chooses replicas for a request: ACTIVE before OVERLOADED, silent replicas last, and never OFFLINE. Among equally
 * healthy replicas the nearest come first (rule A20). Rendezvous hashing on the session breaks ties. A session
 * therefore keeps its pair of replicas, and usually finds its own writes there.
 *
 * A front end with a replica in its own process gives all sessions one pair, so that their updates share frames and
 * disk writes. Ties then go to the own replica and its successors on a hash ring, which spreads the partners evenly.
 */

import { ERROR_CODES } from '../base/errors.js';
import type { Name, SessionId } from '../base/ids.js';
import { insertSorted } from '../base/collections/insert-sorted.js';
import { nonceOf } from '../base/session-owner.js';
import { isAtBranch, isOwnBranch, mayBranchAsk } from './branch.js';
import { type FrontendState, isMember, type Pending, type Replica } from './state.js';

/** A replica that was silent for this long is sorted last, and not waited for alone (rule H, Routing). */
const SILENT_AFTER_MS = 2000;

export const isSilent = (replica: Replica, nowMs: number): boolean =>
  nowMs - replica.lastHeardMs > SILENT_AFTER_MS;

/** Returns when the next of these replicas will count as silent, unless it is heard first. */
export function silenceAtMs(
  { replicas }: FrontendState,
  names: Iterable<Name>,
  nowMs: number,
): number {
  let atMs = Number.POSITIVE_INFINITY;
  for (const name of names) {
    const replica = replicas.get(name);
    if (replica === undefined || isSilent(replica, nowMs)) continue;
    atMs = Math.min(atMs, replica.lastHeardMs + SILENT_AFTER_MS + 1);
  }
  return atMs;
}

function mayBeAsked(
  state: FrontendState,
  pending: Pending | typeof UNTRIED,
  replica: Replica,
): boolean {
  if (replica.link === null || replica.status.value === 'OFFLINE') return false;
  if (pending?.tried.has(replica.name) === true) return false;
  if (isMeantForAnother(pending, replica)) return false;
  if (isAtBranch(state) && !mayBranchAsk(state, pending, replica)) return false;
  return isMember(state, replica) || isOwnBranch(state, replica);
}

/** Whether the client has named another replica for this query. */
function isMeantForAnother(pending: Pending | typeof UNTRIED, { name }: Replica): boolean {
  if (pending?.kind !== 'query') return false;
  const [call] = pending.calls;
  return !call.isCheck && (call.request.replica ?? name) !== name;
}

/** Stands for a request that no replica has been sent yet. */
export const UNTRIED = null;

/** Whether any replica can still be asked in this round. */
export function hasCandidate(state: FrontendState, pending: Pending | typeof UNTRIED): boolean {
  for (const replica of state.replicas.values()) {
    if (mayBeAsked(state, pending, replica)) return true;
  }
  return false;
}

/** Members that may be asked in this round, best first. `favourite` and the own replica lead their equals. */
export function candidates(
  state: FrontendState,
  pending: Pending | typeof UNTRIED,
  session: SessionId,
  nowMs: number,
  favourite: Replica | null = null,
): Replica[] {
  const { ownReplica } = state.self;
  // The sessions of an HTTP slot differ only in their owners, and share a pair of replicas.
  const seed = hash(ownReplica ?? nonceOf(session));
  const ranked: { readonly replica: Replica; readonly key: number }[] = [];
  for (const replica of state.replicas.values()) {
    if (!mayBeAsked(state, pending, replica)) continue;
    const rank = isSilent(replica, nowMs) ? 2 : replica.status.value === 'OVERLOADED' ? 1 : 0;
    const distance =
      ownReplica === undefined ? hash(replica.name, seed) : (hash(replica.name) - seed) >>> 0;
    const lot = replica === favourite ? 0 : distance;
    const key = (rank * state.replicas.size + replica.tier) * 2 ** 32 + lot;
    insertSorted(ranked, { replica, key }, (one, other) => one.key < other.key);
  }
  return ranked.map(({ replica }) => replica);
}

/** Counts the healthy members that are nearer than this replica. */
export function countNearer(state: FrontendState, name: Name, nowMs: number): number {
  const tier = state.replicas.get(name)?.tier ?? 0;
  if (tier === 0) return 0;
  let count = 0;
  for (const other of state.replicaByLink.values()) {
    if (other.tier >= tier || other.status.value !== 'ACTIVE') continue;
    if (!isSilent(other, nowMs) && isMember(state, other)) count++;
  }
  return count;
}

/** A replica that declined with a retriable error is asked again after this long. */
export const ASK_AGAIN_MS = 1000;

/** Allows a retry at a replica that declined with a retriable error and has since changed its status. */
export function forgive(pending: Pending, name: Name): void {
  const declined = pending.declined.get(name);
  if (declined === undefined || pending.outstanding.has(name)) return;
  if (ERROR_CODES[declined.code].retriable) pending.tried.delete(name);
}

/** Allows a retry at the replicas that declined with a retriable error. */
export function forgiveDeclined(pending: Pending, nowMs: number): void {
  if (nowMs < pending.askAgainAtMs) return;
  pending.askAgainAtMs = nowMs + ASK_AGAIN_MS;
  for (const name of pending.declined.keys()) forgive(pending, name);
}

/**
 * Counts the answers to rely on. Excludes silent replicas, and OFFLINE replicas, which usually answer but are about
 * to stop.
 */
export function awaited(state: FrontendState, pending: Pending, nowMs: number): number {
  let count = 0;
  for (const name of pending.outstanding.keys()) if (isReliable(state, name, nowMs)) count++;
  return count;
}

export function isReliable({ replicas }: FrontendState, name: Name, nowMs: number): boolean {
  const replica = replicas.get(name);
  return replica !== undefined && replica.status.value !== 'OFFLINE' && !isSilent(replica, nowMs);
}

/** FNV-1a with a final mix, so that neighbouring names differ in all bits. */
function hash(text: string | Name, seed = 0x811c9dc5): number {
  let value = seed;
  for (let i = 0; i < text.length; i++) value = Math.imul(value ^ text.charCodeAt(i), 0x01000193);
  value ^= value >>> 15;
  value = Math.imul(value, 0x85ebca6b);
  return (value ^ (value >>> 13)) >>> 0;
}
