/**
 * Shared secrets, one per line of a file. Two processes trust each other if they share any key, so keys can be
 * rotated without downtime.
 */

import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { assert } from '../../base/assert.js';
import { HearsayError } from '../../base/errors.js';
import type { Seals } from '../ports/seals.js';

export interface SharedKey {
  /** Identifies the key without revealing the secret. */
  readonly id: string;
  readonly secret: string;
}

/** Enough for an old key, a new key and a few forgotten ones. */
export const KEYS_MAX = 8;

/** Of 32 drawn bytes as hex or Base64 nothing can be guessed; shorter texts are passwords. */
const SECRET = /^[\x21-\x7e]{32,512}$/;

const SECRET_BYTES = 32;

export const drawSecret = (): string => randomBytes(SECRET_BYTES).toString('base64url');

/** Whether the text is the credential of a branch (branch/credential.ts), which holds no shared key. */
export const isCredential = (text: string): boolean => /^\s*branch /m.test(text);

/** Parses a key file, which errors call `place`. Throws INVALID if there is no key, or a malformed one. */
export function readKeys(text: string, place: string): readonly SharedKey[] {
  if (isCredential(text)) {
    const words = `${place} is the credential of a branch, which signs no token and serves only "hearsay serve --branch"`;
    throw new HearsayError('INVALID', `${words}: use the key file of the voting members`);
  }
  const lines = text.split(/\r?\n/).map((line) => line.trim());
  // Beside keys for tokens stand those that were revoked.
  const secrets = [
    ...new Set(lines.filter((line) => line !== '' && !/^(?:#|revoked )/.test(line))),
  ];
  const remedy = 'make one with "hearsay key make FILE"';
  if (secrets.length === 0) throw new HearsayError('INVALID', `${place} has no key: ${remedy}`);
  if (secrets.length > KEYS_MAX) {
    const words = `${place} has ${secrets.length} keys, and ${KEYS_MAX} at most are read: remove old keys`;
    throw new HearsayError('INVALID', words);
  }
  const wrong = secrets.findIndex((secret) => !SECRET.test(secret));
  if (wrong >= 0) {
    const words = `key ${wrong + 1} in ${place} must be 32 to 512 ASCII characters without spaces: ${remedy}`;
    throw new HearsayError('INVALID', words);
  }
  return secrets.map(keyOf);
}

/** Returns the key that signs new tokens: the newest, so that the tokens outlive a rotation. */
export function signingKey(keys: readonly SharedKey[]): SharedKey {
  const newest = keys.at(-1);
  assert(newest !== undefined, 'a valid key file has a key');
  return newest;
}

export function keyOf(secret: string): SharedKey {
  const id = createHash('sha256').update(`hearsay-key-id\n${secret}`).digest('hex').slice(0, 12);
  return { id, secret };
}

/** Computes the HMAC of these texts. */
export const seal = ({ secret }: SharedKey, texts: readonly string[]): string =>
  createHmac('sha256', secret).update(JSON.stringify(texts)).digest('base64url');

export function isSeal(text: string, key: SharedKey, texts: readonly string[]): boolean {
  const [given, right] = [text, seal(key, texts)].map((each) => Buffer.from(each));
  return given?.length === right?.length && timingSafeEqual(given as Buffer, right as Buffer);
}

/** The newest key signs, and all keys count. */
export const sealsOf = (keys: () => readonly SharedKey[]): Seals => ({
  make: (texts) => (keys().length === 0 ? null : seal(signingKey(keys()), texts)),
  matches: (text, texts) => keys().some((key) => isSeal(text, key, texts)),
});
