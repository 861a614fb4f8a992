/** The keys under which a device stores groups of rows. No key reveals a name or a row. */

import { DIGEST_DIGITS, digestOf } from '../../base/digest.js';
import type { TextChange, TextRead } from '../../platform/ports/text-store.js';

const [ENTRIES, NAMES, USES] = ['e', 'n', 'u'];
/** Begins the key of each unfinished try to download compressed rows. */
export const TRIES = 't';

/** A group without rows counts as so many characters, so the storage's limit also bounds the number of groups. */
const GROUP_LENGTH = 16 * 1024;

/** The value under a group's key in `NAMES`. `erasures` counts the store's logouts before the write. */
interface Listing {
  readonly name: string;
  readonly erasures: number;
}

export interface StoredGroup extends Listing {
  readonly length: number;
  /** When a query has last subscribed to the group, if a tab has noted that. */
  readonly usedAtMs: number | undefined;
}

export const entriesPrefix = (name: string): string => ENTRIES + digestOf(name);

/** `id` has a fixed length. The key ends with the text's length, so listing the keys measures the storage. */
export const entryKey = (name: string, id: string, { length }: { length: number }): string =>
  `${entriesPrefix(name)}${id} ${length}.`;

export const listingOf = (listing: Listing): TextChange => ({
  key: NAMES + digestOf(listing.name),
  text: JSON.stringify(listing),
});

export const useOf = (name: string, atMs: number): TextChange => ({
  key: USES + digestOf(name),
  text: String(atMs),
});

export const deletionOf = (name: string): TextChange[] =>
  [ENTRIES, NAMES, USES].map((kind) => ({ deleted: kind + digestOf(name) }));

export const CATALOGUE: readonly TextRead[] = [
  { prefix: ENTRIES },
  { prefix: NAMES, hasTexts: true },
  { prefix: USES, hasTexts: true },
];

/** `found` has the results of `CATALOGUE`. */
export function groupsIn([entries, names, uses]: readonly Map<string, string>[]): StoredGroup[] {
  const groupOf = (key: string): string => key.slice(1, 1 + DIGEST_DIGITS);
  const lengths = new Map<string, number>();
  for (const key of entries?.keys() ?? []) {
    const length = Number.parseInt(key.slice(key.lastIndexOf(' ')), 10);
    lengths.set(groupOf(key), (lengths.get(groupOf(key)) ?? 0) + length);
  }
  return Array.from(names ?? [], ([key, text]) => {
    const used = uses?.get(USES + groupOf(key));
    return {
      ...(JSON.parse(text) as Listing),
      length: GROUP_LENGTH + (lengths.get(groupOf(key)) ?? 0),
      usedAtMs: used === undefined ? undefined : Number(used),
    };
  });
}
