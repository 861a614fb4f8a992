/** Compares a new backup with the backup that it would replace, so that no backup replaces a better one. */

import { HearsayError } from '../../base/errors.js';
import { statIfExists } from '../../platform/files/atomic-file.js';
import { filesOfSection } from '../../server/files/backup.js';
import { hashIn } from '../../server/files/file-ids.js';
import { type Backup, type FileList, readBackup } from '../../server/storage/backup-file.js';
import { covers, recordsIn } from './backups.js';
import type { Transfer } from './transfer.js';

/** Returns null for a missing or empty file. Throws HearsayError INVALID for a backup that cannot be compared. */
export async function readEarlier(file: string, transfer: Transfer): Promise<Backup | null> {
  if (!(await statIfExists(file))?.size) return null;
  return readBackup(file, transfer.progressOf('checking the earlier backup')).catch(
    (error: unknown) => {
      throw error instanceof HearsayError ? kept(file, `cannot be read (${error.message})`) : error;
    },
  );
}

/** Throws HearsayError INVALID if the earlier backup has another source, further updates, or files that the new one omits. */
export function expectNoLoss(
  file: string,
  earlier: Backup,
  { header, snapshot }: Pick<Backup, 'header' | 'snapshot'>,
): void {
  const { service, clusterId, takenAt, files } = earlier.header;
  if (service !== header.service)
    throw kept(file, `is a backup of the service ${service}, not of ${header.service}`);
  if (clusterId !== header.clusterId)
    throw kept(file, `is a backup of the cluster ${clusterId}, not of ${header.clusterId}`);
  if (!covers(recordsIn(snapshot), recordsIn(earlier.snapshot)))
    throw kept(file, `of ${takenAt} has updates that ${header.replica} lacks`);
  if (header.files?.isLeftOut && (files?.count ?? 0) > 0)
    throw kept(file, 'has files, which --no-files leaves out');
}

/** Whether the earlier backup has a file that the cluster could not send. */
export function hasLackingFile(
  { fileSection, fileList }: Backup,
  { lacking }: Pick<FileList, 'lacking'>,
): boolean {
  if (fileSection === undefined || lacking.length === 0) return false;
  const hashes = new Set(lacking.map(({ hash }) => hash));
  for (const [id] of filesOfSection(fileSection, fileList?.lacking))
    if (hashes.has(hashIn(id))) return true;
  return false;
}

const kept = (file: string, why: string): HearsayError =>
  new HearsayError(
    'INVALID',
    `${file} ${why}, so it was not replaced: choose another name, or add --overwrite`,
  );
