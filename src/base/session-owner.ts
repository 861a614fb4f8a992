/**
 * Binds a session, and with it the ids of its updates, to a user (rule A33). The session's id ends with a digest of the
 * user's name, so every front end can check the owner without any state, even before the first update.
 */

import { digestOf } from './digest.js';
import { HearsayError } from './errors.js';
import type { SessionId } from './ids.js';
import { show } from './phrases.js';
import type { Random } from './random.js';

/** A user, or null for a session that no client may use. The empty name makes a session without an owner. */
export type Owner = string | null;

const NONCE_LENGTH = 14;
const OWNED = /^[a-z0-9]{14}-[0-9a-f]{16}$/;

/** No token has the empty user, so its digest matches no client. */
const ownedSession = (nonce: string, owner: Owner): SessionId =>
  `${nonce}-${digestOf(`${nonce} ${owner ?? ''}`).slice(0, 16)}` as SessionId;

/** Returns the owner's session for the random text of a session without an owner. */
export const sessionFor = (unowned: SessionId, owner: Owner): SessionId =>
  owner === '' ? unowned : ownedSession(unowned.slice(0, NONCE_LENGTH), owner);

export const newSessionId = (random: Random, owner: Owner): SessionId =>
  sessionFor(random.nonce(21) as SessionId, owner);

/** Returns the part of a session's id that does not depend on its owner. */
export const nonceOf = (session: SessionId): string =>
  OWNED.test(session) ? session.slice(0, NONCE_LENGTH) : session;

/** Throws HearsayError UNAUTHORIZED if the session has another owner than this authenticated user. */
export function expectOwnSession(session: SessionId, user: string): void {
  if (!OWNED.test(session) || session === ownedSession(nonceOf(session), user)) return;
  const cause = `the update ids of session ${session} do not belong to user ${show(user)}`;
  const remedy = "get the key, or prepare the update, with this user's token";
  throw new HearsayError('UNAUTHORIZED', `${cause}: ${remedy}`);
}
