/**
 * Writes a backup to a pipe. The first line has the hash of the rest, so the files wait in a temporary file. If they do
 * not fit there, they stream, and only the last line has a hash.
 */

import { type ByteSource, piecesOf } from '../../base/byte-source.js';
import { FatalError } from '../../base/errors.js';
import { printable } from '../../base/text/printable.js';
import { hasRoomToSpool } from '../../platform/files/file-bytes.js';
import type { FileStream } from '../../server/files/backup-stream.js';
import { type BackupHeader, encodeBackup, streamBackup } from '../../server/storage/backup-file.js';
import type { OutputStream } from './streams.js';
import type { DiskTransfer } from './transfer.js';

interface Content {
  readonly header: BackupHeader;
  readonly snapshot: ByteSource;
  readonly files: FileStream | undefined;
}

/** Returns the backup's hash. */
export async function pipeBackup(
  output: OutputStream,
  { header, snapshot, files }: Content,
  transfer: DiskTransfer,
): Promise<string> {
  const backup = await (files
    ? encodeWithFiles(header, snapshot, files, transfer)
    : encodeBackup(header, snapshot));
  await output.write(backup.parts);
  return backup.hash;
}

async function encodeWithFiles(
  header: BackupHeader,
  snapshot: ByteSource,
  files: FileStream,
  transfer: DiskTransfer,
): Promise<ReturnType<typeof streamBackup>> {
  const spool = transfer.newSpool();
  const arriving = files.pieces();
  const unspooled: Uint8Array[] = [];
  const spoolAll = async (): Promise<boolean> => {
    for (let next = await arriving.next(); next.done !== true; next = await arriving.next()) {
      try {
        spool.append(next.value);
      } catch (error) {
        if (!(error instanceof FatalError)) throw error;
        unspooled.push(next.value);
        return false;
      }
    }
    return true;
  };
  const isWhole =
    hasRoomToSpool(transfer.folder, await files.expectedBytes()) && (await spoolAll());
  const all = {
    async *pieces(): AsyncGenerator<Uint8Array> {
      yield* piecesOf([spool, ...unspooled]);
      // A replica may share this disk.
      if (!isWhole) spool.close();
      yield* arriving;
    },
    get list() {
      return files.list;
    },
  };
  const backup = streamBackup(header, snapshot, all);
  if (!isWhole) {
    const cause = `${transfer.folder} has no room for the files, so the backup's first line lacks its hash`;
    transfer.warn(
      printable(`warning: ${cause}: check this backup with "hearsay verify", or set TMPDIR`),
    );
    return backup;
  }
  // This pass only computes the hash.
  for await (const _ of backup.parts);
  return streamBackup(header, snapshot, all, backup.hash);
}
