/** Deletes the files that no row has named for `unnamedFileMs`. It counts hours of service, so no wrong clock deletes a file. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LIMITS } from '../../base/limits.js';
import { jsonIn } from '../../base/or-else.js';
import { ifMissing, writeFileAtomically } from '../../platform/files/atomic-file.js';
import type { Shelf } from './shelf.js';

export const HOUR_MS = 3_600_000;

export interface Sweep {
  /** The files that were named or uploaded at some time since the last sweep. */
  readonly isInUse: (id: string) => boolean;
  /** Asks the state itself, directly before a deletion. */
  readonly isNamedNow: (id: string) => boolean;
  /** Whether updates may exist that this replica has not executed. This hour then does not count. */
  readonly isPaused: boolean;
}

/** Call it once an hour. */
export async function sweep(shelf: Shelf, { isInUse, isNamedNow, isPaused }: Sweep): Promise<void> {
  const path = join(shelf.folder.path, 'unnamed-hours.json');
  const stored = await readFile(path, 'utf8').catch(ifMissing('{}'));
  const before = Object(jsonIn(stored)) as Record<string, number>;
  const after: Record<string, number> = {};
  for (const id of shelf.ids) {
    if (isInUse(id)) continue;
    const hours = (before[id] ?? 0) + (isPaused ? 0 : 1);
    if (hours * HOUR_MS <= LIMITS.unnamedFileMs) after[id] = hours;
    else if (!isNamedNow(id)) await shelf.remove(id);
  }
  const text = JSON.stringify(after);
  if (text !== stored) await writeFileAtomically(path, [Buffer.from(text)]);
}
