/** Measures the file system of a data directory. */

import { readdirSync, type StatsFs, statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { DiskSpace } from '../ports/disk-space.js';

type Space = Pick<DiskSpace, 'freeBytes' | 'sizeBytes'>;
type BlockCounts = Pick<StatsFs, 'bsize' | 'bavail' | 'blocks'> & { readonly frsize?: number };

export const spaceIn = (folder: string): Space => spaceOf(statfsSync(folder));

/** Blocks count in `frsize`, which older versions of Node.js omit. On virtiofs, `bsize` is 256 times larger. */
export function spaceOf({ frsize, bsize, bavail, blocks }: BlockCounts): Space {
  const blockBytes = frsize || bsize;
  return { freeBytes: bavail * blockBytes, sizeBytes: blocks * blockBytes };
}

/** Returns null if the directory cannot be inspected, or if its file system reports no size. */
export function spaceOfReplica(directory: string): DiskSpace | null {
  try {
    const folder = join(directory, 'journal', 'snapshots');
    let snapshotBytes = 0;
    for (const name of readdirSync(folder))
      snapshotBytes += statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0;
    const space = spaceIn(directory);
    return space.sizeBytes === 0 ? null : { ...space, snapshotBytes };
  } catch {
    return null;
  }
}
