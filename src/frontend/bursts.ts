/**
 * Forwards the updates of a burst in their session's order (rule A27). A follower is an update that was sent while
 * its predecessor was open. If a follower cannot keep its turn, the front end returns it, and the session sends it
 * again later.
 */

import { ERROR_CODES } from '../base/errors.js';
import type { ClientUpdate, Declined, Failed } from '../wire/messages.js';
import { wasSentBack } from './stamps.js';
import type { LinkId, PendingForced, PendingUpdate, Replica, Restamping } from './state.js';
import { fail, type Turn } from './turn.js';

const OUT_OF_TURN = 'the update could not follow its predecessor; retry it after the predecessor';

/** Returns what is known of the connection's session. Only the first session of a connection is tracked. */
function sessionAt({ state }: Turn, client: LinkId, { session }: ClientUpdate): Restamping | null {
  const known = state.restamping.get(client);
  if (known === undefined) return null;
  known.session ??= session;
  return known.session === session ? known : null;
}

/** Whether an update may go to these replicas. Otherwise the update has ended, and its client has a reply. */
export function mayForward(
  turn: Turn,
  pending: PendingUpdate | PendingForced,
  asked: readonly Replica[],
): boolean {
  const { follows, requestId, n } = pending.request;
  const isFollower = follows !== undefined;
  if (isFollower && !asked.every(({ keepsOrder }) => keepsOrder)) return giveBack(turn, pending);
  if (pending.wasSent) return true;
  const known = sessionAt(turn, pending.client, pending.request);
  if (known === null) return !isFollower || giveBack(turn, pending);
  // A late copy of a returned follower must never pass, because the session may have changed its stamp.
  if (isFollower && requestId <= known.lastRequestId) return giveBack(turn, pending);
  known.lastRequestId = Math.max(known.lastRequestId, requestId);
  const isEarly = isFollower && follows > known.forwarded;
  if (isEarly && !known.sentBack.has(follows)) return giveBack(turn, pending);
  if (wasSentBack(turn, pending, known, isEarly)) return false;
  if (isEarly) return giveBack(turn, pending);
  known.forwarded = Math.max(known.forwarded, n);
  return true;
}

/** Notes that an attempt is returned. Returns true if the connection has never forwarded the update. */
function noteReturned(turn: Turn, client: LinkId, request: ClientUpdate): boolean {
  const known = sessionAt(turn, client, request);
  if (known === null) return true;
  known.lastRequestId = Math.max(known.lastRequestId, request.requestId);
  return request.n > known.forwarded;
}

function giveBack(turn: Turn, pending: PendingUpdate | PendingForced): false {
  const definite = noteReturned(turn, pending.client, pending.request);
  fail(turn, pending, 'UNAVAILABLE', OUT_OF_TURN, definite);
  return false;
}

/** Returns a follower that has a check or is forced. Such an update must see its predecessor's effect. */
export function returnFollower(turn: Turn, client: LinkId, request: ClientUpdate): void {
  const message: Failed = {
    kind: 'failed',
    requestId: request.requestId,
    code: 'UNAVAILABLE',
    message: OUT_OF_TURN,
    definite: noteReturned(turn, client, request),
  };
  turn.effects.push({ kind: 'reply', client, message });
}

/**
 * Returns a follower that a replica cannot accept yet, and reports whether it did. The other replicas probably lack
 * the predecessor too, and the update must not end with one copy for that reason.
 */
export function returnIfDeclined(turn: Turn, pending: PendingUpdate, declined: Declined): boolean {
  if (pending.request.follows === undefined || !ERROR_CODES[declined.code].retriable) return false;
  fail(turn, pending, declined.code, declined.message, false);
  return true;
}
