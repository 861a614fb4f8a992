/** Reads `--user-claims`: the claims of each user, for a front end that asks for no tokens. */

import { readFileSync } from 'node:fs';
import { areClaims, type Claims, CLAIMS_FORM } from '../../base/claims.js';
import { HearsayError, thrownText } from '../../base/errors.js';
import { secretText } from './secret-text.js';

const FORM = 'a JSON object with the claims of each user, such as {"ann":{"roles":["manager"]}}';

/** Throws HearsayError INVALID if the file is missing or malformed. */
export function readUserClaims(path: string): ReadonlyMap<string, Claims> {
  const origin = `--user-claims ${path}`;
  let users: unknown;
  try {
    users = JSON.parse(secretText(readFileSync(path)));
  } catch (cause) {
    throw new HearsayError(
      'INVALID',
      `${origin}: ${thrownText(cause)}; the file must hold ${FORM}`,
    );
  }
  return parseUserClaims(users, origin);
}

/** Throws HearsayError INVALID if `users` is malformed. `origin` names the flag or option in the message. */
export function parseUserClaims(users: unknown, origin: string): ReadonlyMap<string, Claims> {
  const invalid = (words: string): HearsayError =>
    new HearsayError('INVALID', `${origin}: ${words}`);
  if (typeof users !== 'object' || users === null || Array.isArray(users))
    throw invalid(`expected ${FORM}`);
  return new Map(
    Object.entries(users).map(([user, claims]) => {
      if (areClaims(claims)) return [user, claims];
      throw invalid(`the claims of ${JSON.stringify(user)} must be ${CLAIMS_FORM}`);
    }),
  );
}
