/**
 * The exchange of proof.ts for a branch with a credential, with signatures in place of seals (rule M3). The branch proves
 * itself first, because the member's proof carries the office's keys and the revoked tokens.
 */

import { z } from 'zod';
import type { Name } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import { KEY_EXCHANGE_MARK as MARK } from '../../../wire/key-exchange.js';
import { pack } from '../../../wire/msgpack.js';
import type { BranchCredential } from './credential.js';
import { isSignedBy, KEY_FORM } from '../key-pairs.js';
import { withSuccessors } from './key-succession.js';
import { type Announcement, digestOfKeys, type OfficeKeys } from './office-keys.js';
import { type End, name, nonce, read, sealed } from '../proof.js';
import { KEYS_MAX } from '../shared-keys.js';

const mark = z.literal(MARK);
const publicKey = z.string().regex(KEY_FORM);
const signature = z.string().length(86);

const opening = z.tuple([mark, name, nonce, name, publicKey]);
const challenge = z.tuple([mark, name, nonce]);
const proof = z.tuple([mark, signature, z.string().length(43)]);
const welcome = z.tuple([
  mark,
  z.string().nullable(),
  z.array(z.tuple([publicKey, signature])),
  z.array(z.tuple([publicKey, publicKey, signature])),
]);
const WELCOME_VALUES_MAX = 8 + 3 * KEYS_MAX + 4 * LIMITS.keySuccessions;

export interface BranchOpening extends End {
  readonly branch: Name;
  readonly publicKey: string;
}

/** The branch, and the member that it has dialled. */
export type Ends = readonly [End, End];

export const branchOpeningFrame = (own: End, { branch, pair }: BranchCredential): Uint8Array =>
  pack([MARK, own.name, own.nonce, branch, pair.publicKey]);

/** Each reader returns null for any other frame. */
export function readBranchOpening(frame: Uint8Array): BranchOpening | null {
  const items = read(opening, frame);
  return items && { name: items[1], nonce: items[2], branch: items[3], publicKey: items[4] };
}

export const branchChallengeFrame = (own: End): Uint8Array => pack([MARK, own.name, own.nonce]);

export function readBranchChallenge(frame: Uint8Array): End | null {
  const items = read(challenge, frame);
  return items && { name: items[1], nonce: items[2] };
}

/** The digest spares a thin link the keys that the branch knows. */
export function branchProofFrame(
  ends: Ends,
  { pair }: BranchCredential,
  known: OfficeKeys,
): Uint8Array {
  const digest = digestOfKeys(JSON.stringify(known));
  return pack([MARK, pair.sign(signed('dialled', ends, digest)), digest]);
}

/** Returns the digest of the keys that the branch knows, or null unless the frame proves the credential. */
export function readBranchProof(frame: Uint8Array, ends: Ends, key: string): string | null {
  const [, given, digest = ''] = read(proof, frame) ?? [];
  return given !== undefined && isSignedBy(key, signed('dialled', ends, digest), given)
    ? digest
    : null;
}

/** Every cluster key signs, because the branch may know only one of them. */
export function welcomeFrame(
  ends: Ends,
  announcement: Announcement,
  knownDigest: string,
): Uint8Array {
  const { text, pairs, successions } = announcement;
  const digest = digestOfKeys(text);
  const signatures = pairs.map((pair) => [
    pair.publicKey,
    pair.sign(signed('answers', ends, digest)),
  ]);
  if (digest === knownDigest) return pack([MARK, null, signatures, []]);
  return pack([MARK, text, signatures, successions.slice(-LIMITS.keySuccessions)]);
}

/** Returns the office's keys as JSON, or null unless a known key or one of its successors has signed them. */
export function readWelcome(frame: Uint8Array, ends: Ends, known: OfficeKeys): string | null {
  const [, sent, signatures = [], successions = []] =
    read(welcome, frame, WELCOME_VALUES_MAX) ?? [];
  const text = sent ?? JSON.stringify(known);
  const trusted = withSuccessors(known.office, successions);
  const expected = signed('answers', ends, digestOfKeys(text));
  const isProved = signatures.some(
    ([key, given]) => trusted.has(key) && isSignedBy(key, expected, given),
  );
  return isProved ? text : null;
}

const signed = (side: 'dialled' | 'answers', ends: Ends, digest: string): string =>
  JSON.stringify([...sealed(side, ...ends), digest]);
