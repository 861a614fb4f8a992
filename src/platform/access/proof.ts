/**
 * Proves that two processes share a key, without revealing the key. The dialler sends its name, a nonce and its key
 * ids. The listener answers with its name, a nonce and a seal (HMAC). The dialler then sends its own seal. A seal
 * covers both names, both nonces and its maker's side, so it cannot be replayed or reflected.
 */

import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { HearsayError } from '../../base/errors.js';
import { isName, type Name } from '../../base/ids.js';
import { KEY_EXCHANGE_MARK as MARK } from '../../wire/key-exchange.js';
import { pack } from '../../wire/msgpack.js';
import { unpackStrictly } from '../../wire/unpack.js';
import { isSeal, KEYS_MAX, seal, type SharedKey } from './shared-keys.js';

const VALUES_MAX = 16 + KEYS_MAX;

export const name = z.custom<Name>((raw) => typeof raw === 'string' && isName(raw));
export const nonce = z.string().length(43);
const keyId = z.string().min(1).max(32);

const opening = z.tuple([z.literal(MARK), name, nonce, z.array(keyId).max(KEYS_MAX)]);
const challenge = z.tuple([z.literal(MARK), name, nonce, keyId, nonce]);
const proof = z.tuple([z.literal(MARK), nonce]);

/** One end of a connection. */
export interface End {
  readonly name: Name;
  readonly nonce: string;
}

export interface Opening extends End {
  readonly keyIds: readonly string[];
}

export interface Challenge extends End {
  readonly keyId: string;
  readonly seal: string;
}

export const drawNonce = (): string => randomBytes(32).toString('base64url');

export const openingFrame = ({ name, nonce }: End, keys: readonly SharedKey[]): Uint8Array =>
  pack([MARK, name, nonce, keys.map(({ id }) => id)]);

export const challengeFrame = (dialled: End, own: End, key: SharedKey): Uint8Array =>
  pack([MARK, own.name, own.nonce, key.id, seal(key, sealed('answers', dialled, own))]);

export const proofFrame = (own: End, answers: End, key: SharedKey): Uint8Array =>
  pack([MARK, seal(key, sealed('dialled', own, answers))]);

/** Each reader returns null for any other frame. */
export function readOpening(frame: Uint8Array): Opening | null {
  const [, name, nonce, keyIds] = read(opening, frame) ?? [];
  return name === undefined || nonce === undefined || keyIds === undefined
    ? null
    : { name, nonce, keyIds };
}

export function readChallenge(frame: Uint8Array): Challenge | null {
  const [, name, nonce, keyId, seal] = read(challenge, frame) ?? [];
  return name === undefined || nonce === undefined || keyId === undefined || seal === undefined
    ? null
    : { name, nonce, keyId, seal };
}

/** True if the challenge proves that the listener has this key. */
export const isChallengeOf = (key: SharedKey, dialled: End, { seal, ...answers }: Challenge) =>
  isSeal(seal, key, sealed('answers', dialled, answers));

/** True if the frame proves that the dialler has this key. */
export function isProofOf(key: SharedKey, frame: Uint8Array, dialled: End, own: End): boolean {
  const [, seal] = read(proof, frame) ?? [];
  return seal !== undefined && isSeal(seal, key, sealed('dialled', dialled, own));
}

export const sealed = (side: 'dialled' | 'answers', dialled: End, answers: End): string[] => [
  ...[MARK, side],
  ...[dialled.name, dialled.nonce, answers.name, answers.nonce],
];

export function read<Value>(
  schema: z.ZodType<Value>,
  frame: Uint8Array,
  valuesMax = VALUES_MAX,
): Value | null {
  try {
    return schema.safeParse(unpackStrictly(frame, valuesMax)).data ?? null;
  } catch (error) {
    if (error instanceof HearsayError) return null;
    throw error;
  }
}
