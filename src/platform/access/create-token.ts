/** `createToken`: lets an application's login server issue client tokens. */

import { randomBytes } from 'node:crypto';
import { areClaims, type Claims, CLAIMS_FORM } from '../../base/claims.js';
import { HearsayError } from '../../base/errors.js';
import { openKeys } from './key-files.js';
import { readKeys, type SharedKey, signingKey } from './shared-keys.js';
import { isUser, makeToken, TOKEN_DAYS_MAX, USER_FORM, ROLES } from './tokens.js';

export type TokenOptions = {
  /** The service sees this text as `user`. */
  readonly user: string;
  /** The lifetime. The expiry is rounded up to a whole second. @default 3600 */
  readonly ttlSeconds?: number;
  /** An `admin` may also manage the cluster. A `reader` may read all tables, and write nothing. @default 'user' */
  readonly role?: 'user' | 'reader' | 'admin';
  /** What the service may know about the user, such as `{ roles: ['manager'] }`. The user can read them. */
  readonly claims?: Claims;
} & (
  | {
      /** The file that the front ends have as `--token-key`. Each call reads it, so a rotation needs no restart. */
      readonly keyFile: string;
      readonly key?: undefined;
    }
  | {
      /** The text of the key file, such as from a secret store. */
      readonly key: string;
      readonly keyFile?: undefined;
    }
);

const TTL_SECONDS_MAX = TOKEN_DAYS_MAX * 86_400;
const ID_BYTES = 8;

/** Signs a token for a user. Rejects with HearsayError INVALID for a wrong option or an unusable key. */
export async function createToken(options: TokenOptions): Promise<string> {
  const { user, ttlSeconds = 3600, role = 'user', claims, key, keyFile, ...others } = options;
  // A misspelt lifetime must not yield a token that lasts longer than intended.
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    throw invalid(
      `there is no option ${unknown}; use user, ttlSeconds, role, claims, and keyFile or key`,
    );
  }
  if (!isUser(user)) throw invalid(`user must be ${USER_FORM}`);
  if (!ROLES.includes(role))
    throw invalid("role must be user, reader or admin; put the service's own roles into claims");
  if (claims !== undefined && !areClaims(claims)) throw invalid(`claims must be ${CLAIMS_FORM}`);
  if (!Number.isInteger(ttlSeconds) || ttlSeconds < 1 || ttlSeconds > TTL_SECONDS_MAX) {
    throw invalid(
      `ttlSeconds must be a whole number from 1 to ${TTL_SECONDS_MAX}, not ${ttlSeconds}`,
    );
  }
  const signer = signingKey(keysOf(key, keyFile));
  const untilMs = (Math.ceil(Date.now() / 1000) + ttlSeconds) * 1000;
  return makeToken(signer, { user, role, claims, untilMs }, randomBytes(ID_BYTES).toString('hex'));
}

function keysOf(key: unknown, keyFile: unknown): readonly SharedKey[] {
  if (typeof key === 'string' && keyFile === undefined) return readKeys(key, 'the option key');
  if (typeof keyFile === 'string' && key === undefined) return openKeys(keyFile, () => {})();
  throw invalid('pass either keyFile, the path of a key file, or key, the text of that file');
}

const invalid = (message: string): HearsayError =>
  new HearsayError('INVALID', `createToken: ${message}`);
