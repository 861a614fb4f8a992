/** Reads an archive, and checks that its feed continues its backup without a gap. */

import { describeProgress } from '../../base/byte-source.js';
import { HearsayError } from '../../base/errors.js';
import { cursorOfSnapshot } from '../../wire/history/cursor.js';
import { type ChangeBatch, changesIn, decodeBatch } from '../../wire/history/batch.js';
import { type DecodedSnapshot, decodeSnapshot } from '../../server/replica/disk/snapshot.js';
import {
  archiveFault,
  type ArchiveIndex,
  backupFileIn,
  readIndex,
  readBatches,
  type StoredBatch,
} from './archive-folder.js';
import { type Backup, readBackup } from '../../server/storage/backup-file.js';
import type { Transfer } from '../cli/transfer.js';

export interface Archive {
  readonly folder: string;
  readonly index: ArchiveIndex;
  readonly backup: Backup;
  readonly base: DecodedSnapshot;
  /** The earliest time to which the archive can return. The backup may hold updates from after its own time. */
  readonly earliestMs: number;
}

/** Checks the index and the backup. Throws HearsayError INVALID naming a damaged file. */
export async function openArchive(folder: string, transfer: Transfer): Promise<Archive> {
  const index = readIndex(folder);
  const file = backupFileIn(folder);
  const backup = await readBackup(file, transfer.progressOf('checking'));
  if (backup.hash !== index.backupHash) throw archiveFault(file, "is not this archive's backup");
  const base = decodeSnapshot(backup.snapshot);
  const earliestMs = Math.max(Date.parse(backup.header.takenAt), base.state.latest.physicalMs + 1);
  return { folder, index, backup, base, earliestMs };
}

/** Yields the feed after the backup, and shows the progress as `step`. */
export async function* batchesOf(
  { folder, index, backup, base }: Archive,
  transfer: Transfer,
  step: string,
): AsyncGenerator<ChangeBatch> {
  const onProgress = transfer.progressOf(step);
  const total = index.segments.reduce((sum, bytes) => sum + bytes, 0);
  let done = 0;
  let cursor = cursorOfSnapshot(backup.header.clusterId, base.state);
  for await (const stored of readBatches(folder, index)) {
    const batch = decodeStored(stored);
    if (batch.after !== cursor) throw archiveFault(stored.file, 'has a gap in its updates');
    cursor = batch.cursor;
    done += stored.bytes.length;
    onProgress(describeProgress(done, total));
    yield batch;
  }
}

function decodeStored({ bytes, file }: StoredBatch): ChangeBatch {
  try {
    return decodeBatch(bytes);
  } catch (cause) {
    if (!(cause instanceof HearsayError)) throw cause;
    throw new HearsayError('INVALID', `${file} cannot be read: ${cause.message}`, { cause });
  }
}

/** Counts the lines that the change feed shows, and so none of the cluster's own entries. */
export async function countUpdates(archive: Archive, transfer: Transfer): Promise<number> {
  let count = 0;
  for await (const batch of batchesOf(archive, transfer, 'checking'))
    count += changesIn(batch).length;
  return count;
}
