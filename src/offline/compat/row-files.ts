/** The databases with a user's rows: the text store, and the logs of release 0.3.0 (rule A42). */

import type { SharedLog } from '../../platform/ports/shared-log.js';
import type { TextStore } from '../../platform/ports/text-store.js';
import { closing, type OpenLog, type RowPlatform } from '../storage/row-platform.js';

/** Release 0.3.0 has a log for each of so many scopes, and the log `slots`. */
export const SLOTS = 16;

/** The text store has the name of the last slot. */
export const TEXTS_SLOT = SLOTS - 1;

export type RowLogName = number | 'slots';

/** The databases with the rows of one user. */
export interface RowFiles {
  readonly has: (name: RowLogName) => Promise<boolean>;
  readonly openTexts: () => Promise<TextStore>;
  readonly openLog: (name: RowLogName) => Promise<SharedLog>;
}

export function rowFilesOf(
  platform: RowPlatform,
  openStoreLog: OpenLog,
  storage: string,
  user: string,
): RowFiles {
  const { hasLog, openTexts, openLog = openStoreLog } = platform;
  return {
    has: (name) => hasLog(`${storage}/rows/${name}`, user),
    openTexts: () => openTexts(`${storage}/rows/${TEXTS_SLOT}`, user),
    openLog: (name) => openLog(`${storage}/rows/${name}`, user),
  };
}

/** Deletes a user's rows. A page without `hearsay/device` must do that too, because it may be the page that logs out. */
export async function clearRows(files: RowFiles): Promise<void> {
  const clearTexts = async (): Promise<void> => {
    if (!(await files.has(TEXTS_SLOT))) return;
    const texts = await files.openTexts();
    await closing(texts, texts.exchange({ changes: [{ deleted: '' }], erases: true }));
  };
  const clearLog = async (name: RowLogName): Promise<void> => {
    if (!(await files.has(name))) return;
    const log = await files.openLog(name);
    await closing(log, log.clear());
  };
  const slots = Array.from({ length: TEXTS_SLOT }, (_, slot) => clearLog(slot));
  // One failure must not keep other rows.
  const results = await Promise.allSettled([clearTexts(), clearLog('slots'), ...slots]);
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}
