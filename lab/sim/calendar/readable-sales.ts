/** Finds the sales that a site's disk can still read as updates. It searches bytes, and shares no code with a recovery. */

import type { MemoryDisk } from '../../../src/platform/journal/memory-journal.js';

const SALE = /the sale of [a-z0-9-]+ on day \d+\./g;

export function salesIn(parts: Iterable<Uint8Array>): string[] {
  return [...parts].flatMap((bytes) => Buffer.from(bytes).toString('latin1').match(SALE) ?? []);
}

/** A snapshot has only the effects of updates, so it does not count. */
export const readableSales = (disk: MemoryDisk): string[] =>
  salesIn([
    ...disk.groups,
    ...(disk.damage?.readable ?? []).map(({ bytes }) => bytes),
    ...[...disk.segments.values(), ...disk.backlog.values()].map(({ content }) => content),
    ...disk.metadata.values(),
  ]);
