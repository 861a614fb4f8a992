/** A store's storage in Node: a folder with one LevelDB for each user's log, and further ones for the rows. */

import { createHash } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { HearsayError, thrownText } from '../../base/errors.js';
import { makeDirectory } from '../../platform/files/atomic-file.js';
import { isOpenInThisProcess } from '../../platform/journal/level-database.js';
import type { SharedLog } from '../../platform/ports/shared-log.js';
import type { UnsentOptions } from '../api.js';
import { openRowLog } from '../compat/plain-log.js';
import { openStoreLog } from './folder-log.js';
import { FolderTexts } from './folder-texts.js';
import type { RowPlatform } from './row-platform.js';
import type { UserLog } from './unsent.js';

/** A user's name may be no valid file name, or differ from another name only in case. */
const folderOf = (user: string): string =>
  `user-${createHash('sha256').update(user).digest('hex').slice(0, 32)}`;

export const openFolder = (storage: string, user: string): Promise<SharedLog> =>
  openAt(join(storage, folderOf(user)), openStoreLog);

const hasFolder = (storage: string, user: string): Promise<boolean> =>
  stat(join(storage, folderOf(user))).then(
    () => true,
    ({ code }: NodeJS.ErrnoException) => code !== 'ENOENT',
  );

export const FOLDER_ROWS: Required<RowPlatform> = {
  hasLog: hasFolder,
  openTexts: (storage, user) =>
    openAt(join(storage, folderOf(user)), (folder) => FolderTexts.open(folder)),
  openLog: (storage, user) => openAt(join(storage, folderOf(user)), openRowLog),
};

/** Lists the logs of all users but one. */
export async function listFolders({ storage, except }: UnsentOptions): Promise<UserLog[]> {
  const names = await readdir(storage).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT') return [];
    const message = `the offline storage cannot be listed: ${thrownText(cause)}`;
    throw new HearsayError('UNAVAILABLE', message, { cause, definite: true, retriable: false });
  });
  const own = except === undefined ? null : folderOf(except);
  return names
    .filter((name) => /^user-[\da-f]{32}$/.test(name) && name !== own)
    .map((name) => ({
      owner: name.slice('user-'.length),
      open: () => openAt(join(storage, name), openStoreLog),
    }));
}

async function openAt<Opened>(
  folder: string,
  open: (folder: string) => Promise<Opened>,
): Promise<Opened> {
  try {
    await makeDirectory(folder);
    return await open(folder);
  } catch (cause) {
    const why = isOpenInThisProcess(cause)
      ? `this process has it open for the same user: share that store, or close it first`
      : thrownText(cause);
    const message = `the offline storage cannot be opened: ${why}`;
    throw new HearsayError('UNAVAILABLE', message, { cause, definite: true, retriable: false });
  }
}
