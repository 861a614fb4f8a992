/** The public keys that the voting members send to a branch with a credential, and that the branch stores (rules M5, M7). */

import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { KeptText } from '../../ports/kept-text.js';
import type { BranchCredential } from './credential.js';
import { derivedPair, KEY_FORM, type KeyPair } from '../key-pairs.js';
import { readSuccessions, type Succession } from './key-succession.js';
import { readRevokedKeys } from './revoked-keys.js';
import { readKeys } from '../shared-keys.js';
import type { TokenKeys } from '../tokens.js';

const publicKey = z.string().regex(KEY_FORM);

const officeKeys = z.object({
  /** One for each cluster key. */
  office: z.array(publicKey),
  /** One for each token key, with that key's id. */
  tokens: z.array(z.object({ id: z.string(), publicKey })),
  revoked: z.array(
    z.union([
      z.object({ id: z.string(), untilS: z.number() }),
      z.object({ user: z.string(), atS: z.number() }),
    ]),
  ),
});

export type OfficeKeys = z.output<typeof officeKeys>;

/** What a member's cluster key file means to branches. */
export interface OfficeIdentity {
  readonly pairs: readonly KeyPair[];
  readonly successions: readonly Succession[];
  readonly revokedKeys: readonly string[];
}

export interface Announcement extends OfficeIdentity {
  /** `OfficeKeys` as JSON. */
  readonly text: string;
}

export const readOfficeIdentity = (text: string, place: string): OfficeIdentity => ({
  pairs: readKeys(text, place).map((key) => derivedPair(key, 'office')),
  successions: readSuccessions(text),
  revokedKeys: readRevokedKeys(text),
});

/** Returns a getter, whose value stays the same object until one of its sources changes. */
export function announcing(
  readIdentity: () => OfficeIdentity,
  readTokenKeys: () => TokenKeys,
): () => Announcement {
  let last: readonly [OfficeIdentity, TokenKeys, Announcement] | undefined;
  return () => {
    const [identity, tokenKeys] = [readIdentity(), readTokenKeys()];
    if (last?.[0] !== identity || last[1] !== tokenKeys)
      last = [identity, tokenKeys, announcementOf(identity, tokenKeys)];
    return last[2];
  };
}

function announcementOf(identity: OfficeIdentity, { keys, revoked }: TokenKeys): Announcement {
  const announced: OfficeKeys = {
    office: identity.pairs.map((pair) => pair.publicKey),
    tokens: keys.map((key) => ({ id: key.id, publicKey: derivedPair(key, 'tokens').publicKey })),
    revoked: [...revoked],
  };
  return { ...identity, text: JSON.stringify(announced) };
}

export const digestOfKeys = (text: string): string =>
  createHash('sha256').update(text).digest('base64url');

const FORMAT = 1;

const stored = z.object({ format: z.literal(FORMAT), credential: publicKey, keys: officeKeys });

/** The latest keys that the office has sent. The replica and the front end of a branch share one `KeptText`. */
export class KnownOffice {
  readonly #kept: KeptText;
  readonly #credential: () => BranchCredential;
  readonly #onProblem: (words: string) => void;
  #parsed: { readonly text: string; readonly value: z.output<typeof stored> | null } | null = null;

  constructor(
    kept: KeptText,
    credential: () => BranchCredential,
    onProblem: (words: string) => void,
  ) {
    this.#kept = kept;
    this.#credential = credential;
    this.#onProblem = onProblem;
  }

  /** A new credential may come from an office with unrelated keys, so the stored keys count for one credential only. */
  get keys(): OfficeKeys {
    const { text } = this.#kept;
    if (this.#parsed?.text !== text) this.#parsed = { text, value: this.#kept.read(stored) };
    const { pair, office } = this.#credential();
    const { value } = this.#parsed;
    if (value?.credential === pair.publicKey) return value.keys;
    return { office: [...office], tokens: [], revoked: [] };
  }

  /** Takes the text of an announcement, whose signature the caller has verified. */
  adopt(text: string): void {
    const credential = this.#credential().pair.publicKey;
    const keys: unknown = JSON.parse(text);
    this.#kept.write({ format: FORMAT, credential, keys }, this.#onProblem);
  }
}
