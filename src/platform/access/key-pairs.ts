/** Ed25519 key pairs. A secret, a public key and a signature are unpadded Base64url text. */

import {
  createPrivateKey,
  createPublicKey,
  hkdfSync,
  type KeyObject,
  sign,
  verify,
} from 'node:crypto';
import type { SharedKey } from './shared-keys.js';

export interface KeyPair {
  readonly publicKey: string;
  sign(text: string): string;
}

/** The form of a secret and of a public key, which have 32 bytes each. */
export const KEY_FORM = /^[\w-]{43}$/;

const SECRET_BYTES = 32;

/** What precedes the secret in the PKCS #8 form of a private key (RFC 8410). */
const PKCS8_HEAD = Buffer.from('302e020100300506032b657004220420', 'hex');

export function pairOf(secret: string): KeyPair {
  const key = Buffer.concat([PKCS8_HEAD, Buffer.from(secret, 'base64url')]);
  const privateKey = createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  return {
    publicKey: createPublicKey(privateKey).export({ format: 'jwk' }).x ?? '',
    sign: (text) => sign(null, Buffer.from(text), privateKey).toString('base64url'),
  };
}

/** Derives a pair from a shared key, so that the office needs no further secret. */
export function derivedPair({ secret }: SharedKey, purpose: 'office' | 'tokens'): KeyPair {
  const derived = hkdfSync('sha256', secret, '', `hearsay-${purpose}-1`, SECRET_BYTES);
  return pairOf(Buffer.from(derived).toString('base64url'));
}

export const publicKeyObject = (publicKey: string): KeyObject =>
  createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x: publicKey }, format: 'jwk' });

export const isSignedBy = (publicKey: string, text: string, signature: string): boolean =>
  verify(null, Buffer.from(text), publicKeyObject(publicKey), Buffer.from(signature, 'base64url'));
