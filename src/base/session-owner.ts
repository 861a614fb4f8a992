/**
 * Binds a session, and with it the ids of its updates, to a user (rule A33). The session's id ends with a digest of the
 * user's name, so every front end can check the owner without any state, even before the first update.
 */

import { digestOf } from './digest.js';
import { HearsayError } from './errors.js';
import type { SessionId } from './ids.js';
import { show } from './text/phrases.js';
import type { Random } from './random.js';

/** A user, or null for a session that no client may use. The empty name makes a session without an owner. */
export type Owner = string | null;

/** A session without an owner has 21 characters, so it never matches. */
const OWNED = /^[\w-]{11}-[\w-]{8}$/;
const NONCE_LENGTH = 11;
const DIGEST_LENGTH = 8;

const BASE64URL = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/** Returns the start of the SHA-256 of `text` in base64url. Three hexadecimal digits make two characters. */
function shortDigestOf(text: string, length: number): string {
  const digits = digestOf(text);
  let short = '';
  for (let at = 0; short.length < length; at += 3) {
    const bits = Number.parseInt(digits.slice(at, at + 3), 16);
    short += BASE64URL.charAt(bits >> 6) + BASE64URL.charAt(bits & 63);
  }
  return short.slice(0, length);
}

/** No token has the empty user, so its digest matches no client. */
const ownedSession = (nonce: string, owner: Owner): SessionId =>
  `${nonce}-${shortDigestOf(`${nonce} ${owner ?? ''}`, DIGEST_LENGTH)}` as SessionId;

/** Returns the owner's session with this nonce. Without an owner, the nonce itself is the session. */
export const sessionFor = (nonce: string, owner: Owner): SessionId =>
  owner === '' ? (nonce as SessionId) : ownedSession(nonce, owner);

export function newSessionId(random: Random, owner: Owner): SessionId {
  const unowned = random.nonce(21);
  // The digest packs 66 bits of chance into the nonce.
  return sessionFor(owner === '' ? unowned : shortDigestOf(unowned, NONCE_LENGTH), owner);
}

/** A store's session has 6 characters for the store, 5 for the opening, `_`, and a digest of the store and its user. */
const STORE_LENGTH = 6;

const storeDigestOf = (nonce: string, user: string): string =>
  shortDigestOf(`${nonce.slice(0, STORE_LENGTH)} ${user}`, DIGEST_LENGTH);

/** Returns the name that all sessions of one offline store share (rule A39), or null for any other session. */
export const storeOf = (session: SessionId): string | null =>
  session.length === NONCE_LENGTH + 1 + DIGEST_LENGTH && session[NONCE_LENGTH] === '_'
    ? session.slice(0, STORE_LENGTH) + session.slice(-DIGEST_LENGTH)
    : null;

export const openingOf = (session: SessionId): string => session.slice(STORE_LENGTH, NONCE_LENGTH);

/** Returns the session for the next opening of the store whose last session was `earlier`. */
export function newStoreSession(
  random: Random,
  user: string,
  earlier: SessionId | null,
): SessionId {
  const nonce = shortDigestOf(random.nonce(21), NONCE_LENGTH);
  if (earlier !== null && storeOf(earlier) !== null)
    return `${earlier.slice(0, STORE_LENGTH)}${nonce.slice(STORE_LENGTH)}${earlier.slice(NONCE_LENGTH)}` as SessionId;
  // Very many stores may have no user, so their names need more chance.
  return `${nonce}_${storeDigestOf(nonce, user || nonce)}` as SessionId;
}

const mayUse = (session: SessionId, user: string): boolean =>
  storeOf(session) === null
    ? !OWNED.test(session) || session === ownedSession(nonceOf(session), user)
    : session.endsWith(storeDigestOf(session, user));

/** Returns the part of a session's id that does not depend on its owner. */
export const nonceOf = (session: SessionId): string =>
  OWNED.test(session) ? session.slice(0, NONCE_LENGTH) : session;

/** Throws HearsayError UNAUTHORIZED if the session has another owner than this authenticated user. */
export function expectOwnSession(session: SessionId, user: string): void {
  if (mayUse(session, user)) return;
  const cause = `the update ids of session ${session} do not belong to user ${show(user)}`;
  const remedy = "get the key, or prepare the update, with this user's token";
  throw new HearsayError('UNAUTHORIZED', `${cause}: ${remedy}`);
}
