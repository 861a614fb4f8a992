/** The logs of rows that release 0.3.0 has kept in a folder. */

import { destroyLevel } from '../../platform/journal/level-database.js';
import type { SharedLog } from '../../platform/ports/shared-log.js';
import { FIRST, keyAt } from '../storage/folder-keys.js';
import { openCache, put, valuesIn } from '../storage/folder-level.js';
import { FolderLog, type Form } from '../storage/folder-log.js';

const PLAIN: Form = {
  changesFor: ({ position, text }, role) => [
    ...(role === 'summary' ? [put(FIRST, String(position))] : []),
    put(keyAt(position), text),
  ],
  textIn: (value) => value.toString(),
  onDurable() {},
  close() {},
};

/** Opens such a log. The log is a cache, so the store empties a damaged log. */
export async function openRowLog(folder: string): Promise<SharedLog> {
  const level = await openCache(folder);
  const found = await valuesIn(level).catch(() => null);
  if (found !== null)
    return new FolderLog(level, PLAIN, found.first, found.first + found.values.length - 1);
  await level.close();
  await destroyLevel(folder);
  return new FolderLog(await openCache(folder), PLAIN, 1, 0);
}
