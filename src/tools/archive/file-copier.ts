/** Keeps an archive's files up to date, beside the change feed, so that no large file delays the updates. */

import { setTimeout as sleep } from 'node:timers/promises';
import { thrownText } from '../../base/errors.js';
import type { BackupClient } from '../../client/api.js';
import { archivedFolderIn, archiveFiles } from '../../server/files/backup.js';
import { FileFolder } from '../../server/files/folder.js';
import { FileNotes } from '../../server/files/notes.js';
import { listFiles } from '../../server/files/pieces.js';
import { missingFilesNote } from '../cli/backup-files.js';
import { hasFiles } from '../cli/backups.js';

const CONNECTING_MS = 200;
const ROUND_MS = 2000;
/** A later version of the service may add a file column. */
const WITHOUT_FILES_MS = 60_000;
/** A long list costs the members time, so it is read less often. */
const PAUSE_PER_FILE_MS = 1;

/** Runs until the signal. It shares the archiver's client, and the archiver reports an unreachable cluster. */
export async function copyFiles(
  archive: string,
  clientOf: () => BackupClient | undefined,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  let folder: FileFolder | null = null;
  let notes: FileNotes | null = null;
  let hasAny = false;
  let logged = '';
  while (!signal.aborted) {
    let [warning, pauseMs] = ['', ROUND_MS];
    const client = clientOf();
    try {
      if (client?.frontend == null) [warning, pauseMs] = [logged, CONNECTING_MS];
      else if ((hasAny ||= hasFiles(await client.status()))) {
        folder ??= await FileFolder.open(archivedFolderIn(archive));
        notes ??= await FileNotes.open(folder.path);
        const ask = client.askFile.bind(client);
        const listedAt = new Date().toISOString();
        const listed = await listFiles(ask);
        pauseMs = Math.max(ROUND_MS, listed.length * PAUSE_PER_FILE_MS);
        const missing = await archiveFiles(
          { ask, archive, folder, notes, signal },
          listed,
          listedAt,
        );
        if (missing > 0) warning = missingFilesNote(missing);
      } else pauseMs = WITHOUT_FILES_MS;
    } catch (error) {
      if (hasAny && !signal.aborted) warning = `cannot copy files: ${thrownText(error)}; retrying`;
    }
    if (warning !== logged && !signal.aborted)
      log(warning === '' ? 'the archive has all files' : `warning: ${warning}`);
    logged = warning;
    await sleep(pauseMs, null, { signal }).catch(() => {});
  }
}
