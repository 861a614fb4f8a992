/** Keeps lists of records in the journal's metadata. A list has parts, so that it need not fit into memory. */

import { isAlias, type LogRecord } from '../../../log/record.js';
import type { Journal } from '../../../platform/ports/journal.js';
import type { MetadataEntry } from '../../../platform/ports/replica-storage.js';
import { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import { decodeGroup, encodeGroup } from '../../../wire/journal-group.js';
import { OTHER_KEYS } from '../metadata.js';

export const { inherited: RESUBMIT, salvaged: SALVAGED } = OTHER_KEYS;

export type Parts = AsyncIterable<readonly LogRecord[]>;

type List = typeof RESUBMIT | typeof SALVAGED;

const keyOfPart = (list: List, index: number): string => (index === 0 ? list : `${list}-${index}`);

/** Uses the journal's form, which every later version reads. A resubmitted update gets new dependencies. */
export function encodeUpdates(inherited: readonly LogRecord[]): Uint8Array {
  const records = inherited.map((record) => ({ ...record, prev: VectorTimestamp.zero }));
  return encodeGroup({ records, transitions: [] });
}

export async function* partsOf(journal: Journal, list: List): Parts {
  for (let index = 0; ; index++) {
    const bytes = await journal.readMeta(keyOfPart(list, index));
    if (bytes === null) return;
    yield decodeGroup(bytes).records.flatMap((record) => (isAlias(record) ? [] : [record]));
  }
}

export async function readUpdates(journal: Journal, list: List): Promise<LogRecord[]> {
  const parts: (readonly LogRecord[])[] = [];
  for await (const part of partsOf(journal, list)) parts.push(part);
  return parts.flat();
}

export const hasUpdates = async (journal: Journal, list: List): Promise<boolean> =>
  (await journal.readMeta(list)) !== null;

/** Returns what takes the place of a damaged value. A missing part would hide all later parts. */
export const substituteFor = (key: string): Uint8Array | null =>
  [RESUBMIT, SALVAGED].some((list) => key.startsWith(list)) ? encodeUpdates([]) : null;

async function countParts(journal: Journal, list: List): Promise<number> {
  let count = 0;
  while ((await journal.readMeta(keyOfPart(list, count))) !== null) count++;
  return count;
}

/** Yields the metadata that store these parts, from an index on. */
export async function* entriesOf(
  list: List,
  parts: Parts | Iterable<readonly LogRecord[]>,
  from = 0,
): AsyncGenerator<MetadataEntry> {
  let index = from;
  for await (const part of parts)
    if (part.length > 0) yield [keyOfPart(list, index++), encodeUpdates(part)];
}

export async function appendUpdates(journal: Journal, list: List, parts: Parts): Promise<void> {
  for await (const entry of entriesOf(list, parts, await countParts(journal, list)))
    await journal.writeMeta(...entry);
}

/** Deletes the last part first, so that a crash leaves no gap. */
export async function deleteUpdates(journal: Journal, list: List): Promise<void> {
  for (let index = await countParts(journal, list); index > 0; index--)
    await journal.writeMeta(keyOfPart(list, index - 1), null);
}
