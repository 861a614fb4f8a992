/** The pages of `--state disk`. They lie on the journal's disk, and share its delays, faults and copies. */

import type { FormerState, StateDatabase } from '../../../src/platform/ports/database.js';
import type { MemoryDisk } from '../../../src/platform/journal/memory-journal.js';
import { formerStateIn } from '../../../src/engine/sqlite/pages/former-state.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { MemoryStore, noPages, type SavedPages } from './memory-store.js';

/** A few changed pages make a checkpoint due. */
const LIMITS = { dueBytes: 24 * 1024, mostBytes: Number.POSITIVE_INFINITY };

const pagesByDisk = new WeakMap<MemoryDisk, SavedPages>();

export function copyPages(from: MemoryDisk, to: MemoryDisk): void {
  pagesByDisk.set(to, { ...(pagesByDisk.get(from) ?? noPages()) });
}

export const losePages = (disk: MemoryDisk): void => void pagesByDisk.delete(disk);

export const openPages = (disk: MemoryDisk): Promise<StateDatabase> =>
  openPagedDatabase(storeOn(disk), LIMITS);

export const openFormerPages = (disk: MemoryDisk): Promise<FormerState | null> =>
  formerStateIn(storeOn(disk), async () => {});

function storeOn(disk: MemoryDisk): MemoryStore {
  const { life } = disk;
  const saved = pagesByDisk.get(disk) ?? noPages();
  pagesByDisk.set(disk, saved);
  const write = (take: () => void) => disk.write(life, { kind: 'snapshot', take, tear: () => {} });
  return new MemoryStore(saved, async (commit) => {
    await write(commit);
    // A real save now overwrites the pages in place, so the process can die after the commit.
    await write(() => {});
  });
}
