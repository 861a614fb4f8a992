/**
 * Forwards the updates of a burst in their session's order (rule A27). A follower is an update that was sent while
 * its predecessor was open. If a follower cannot keep its turn, the front end returns it, and the session sends it
 * again later.
 */

import { ERROR_CODES } from '../../base/errors.js';
import { OUT_OF_TURN } from '../../compat/wording.js';
import type { ClientUpdate, Declined } from '../../wire/messages.js';
import { isStampFar, wasSentBack } from './stamps.js';
import type { LinkId, PendingUpdate, Restamping, UpdateCall } from '../state.js';
import { closeCall, failUpdate, type Turn } from '../turn.js';

/** Returns what is known of the connection's session. Only the first session of a connection is tracked. */
function sessionAt({ state }: Turn, client: LinkId, { session }: ClientUpdate): Restamping | null {
  const known = state.restamping.get(client);
  if (known === undefined) return null;
  known.session ??= session;
  return known.session === session ? known : null;
}

/** Judges an update before it is first sent. If this returns false, the client has a reply and the update must end. */
export function mayForward(turn: Turn, call: UpdateCall): boolean {
  const { follows, requestId, n, isStored } = call.request;
  // The stamp of a stored update never changes, and replicas decline a follower whose predecessor they lack.
  if (isStored === true) return true;
  const isFollower = follows !== undefined;
  const known = sessionAt(turn, call.client, call.request);
  if (known === null) return !isFollower || giveBack(turn, call);
  // A late copy of a returned follower must never pass, because the session may have changed its stamp.
  if (isFollower && requestId <= known.lastRequestId) return giveBack(turn, call);
  known.lastRequestId = Math.max(known.lastRequestId, requestId);
  const isEarly = isFollower && follows > known.forwarded;
  if (isEarly && !known.sentBack.has(follows)) return giveBack(turn, call);
  if (wasSentBack(turn, call, known, isEarly)) return false;
  if (isEarly) return giveBack(turn, call);
  known.forwarded = Math.max(known.forwarded, n);
  return true;
}

/** Asks for a new stamp in place of an error, if the stamp is wrong (rule A8). If this returns true, the update must end. */
export function returnsForStamp(turn: Turn, call: UpdateCall): boolean {
  const { isStored, stamp } = call.request;
  if (isStored === true || !isStampFar(turn, stamp)) return false;
  const known = sessionAt(turn, call.client, call.request);
  return known !== null && wasSentBack(turn, call, known, false);
}

/** Notes that an attempt is returned. Returns true if the attempt has certainly reached no replica. */
function noteReturned(turn: Turn, client: LinkId, request: ClientUpdate): boolean {
  // A stored follower returns only before it has started.
  if (request.isStored === true) return true;
  const known = sessionAt(turn, client, request);
  if (known === null) return true;
  known.lastRequestId = Math.max(known.lastRequestId, request.requestId);
  return request.n > known.forwarded;
}

function giveBack(turn: Turn, call: UpdateCall): false {
  const definite = noteReturned(turn, call.client, call.request);
  failUpdate(turn, call, { code: 'UNAVAILABLE', message: OUT_OF_TURN, definite });
  return false;
}

/** Ends a follower that has not started. If its predecessor was sent back for a new stamp, the follower is too. */
export function returnFollower(turn: Turn, call: UpdateCall): void {
  const { follows = 0, isStored } = call.request;
  const known = isStored === true ? null : sessionAt(turn, call.client, call.request);
  closeCall(turn, call);
  // `mayForward` returns every follower whose predecessor was not forwarded.
  if (known !== null && follows > known.forwarded) mayForward(turn, call);
  else giveBack(turn, call);
}

/**
 * Returns the followers that a replica cannot accept yet. The other replicas probably lack the predecessor too, and an
 * update must not end with one copy for that reason.
 */
export function returnDeclined(
  turn: Turn,
  pending: PendingUpdate,
  { code, message }: Declined,
): void {
  if (!ERROR_CODES[code].retriable) return;
  for (const call of pending.calls) {
    if (call.isOver || call.request.follows === undefined) continue;
    failUpdate(turn, call, { code, message, definite: false });
    closeCall(turn, call);
  }
}
