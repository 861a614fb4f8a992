/**
 * Lets a branch verify the office's tokens without a key that signs them (rule M5). The office verifies HS256, so a token
 * has two signatures over one payload. The header parameter `branch` holds the second signature, made with EdDSA.
 */

import type { KeyObject } from 'node:crypto';
import { base64url, decodeProtectedHeader, type ProtectedHeaderParameters } from 'jose';
import { HearsayError } from '../../../base/errors.js';
import { derivedPair, publicKeyObject } from '../key-pairs.js';
import type { SharedKey } from '../shared-keys.js';

export interface PublicTokenKey {
  /** The id of the shared key. */
  readonly id: string;
  readonly publicKey: string;
}

/** Returns the header parameter for a payload in Base64url. */
export const branchSignature = (key: SharedKey, payload: string): { branch: string } => ({
  branch: derivedPair(key, 'tokens').sign(signedPart(key.id, payload)),
});

/**
 * Returns the JWT that the second signature belongs to, and the key to verify it with. Returns null unless the token
 * names one of these keys. Throws HearsayError UNAUTHORIZED if the second signature is missing.
 */
export function withBranchSignature(
  token: string,
  keys: readonly PublicTokenKey[],
): { readonly token: string; readonly key: KeyObject } | null {
  const { kid, branch } = headerOf(token);
  const key = keys.find(({ id }) => id === kid);
  if (key === undefined) return null;
  if (typeof branch !== 'string') {
    const cause =
      'a branch with a credential cannot verify a token that lacks the signature for branches';
    throw new HearsayError('UNAUTHORIZED', `${cause}: make a new token with hearsay`);
  }
  const [, payload = ''] = token.split('.');
  return { token: `${signedPart(key.id, payload)}.${branch}`, key: publicKeyObject(key.publicKey) };
}

const signedPart = (kid: string, payload: string): string =>
  `${base64url.encode(JSON.stringify({ alg: 'EdDSA', kid }))}.${payload}`;

/** The verification reports a malformed token. */
function headerOf(token: string): ProtectedHeaderParameters {
  try {
    return decodeProtectedHeader(token);
  } catch {
    return {};
  }
}
