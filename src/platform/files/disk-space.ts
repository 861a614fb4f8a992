/** Measures the file system of a data directory. */

import { readdirSync, statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { DiskSpace } from '../ports/disk-space.js';

export function spaceIn(folder: string): Pick<DiskSpace, 'freeBytes' | 'sizeBytes'> {
  const { bsize, bavail, blocks } = statfsSync(folder);
  return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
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
