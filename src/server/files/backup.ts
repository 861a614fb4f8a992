/** Copies a cluster's files into a backup or an archive, and out again. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type ByteSource, rangeOf } from '../../base/byte-source.js';
import { HearsayError, thrownText } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { jsonIn } from '../../base/or-else.js';
import { ifMissing, writeFileAtomically } from '../../platform/files/atomic-file.js';
import { fileBytes } from '../../platform/files/file-bytes.js';
import type { BackupHeader, FilesSummary, LackingFile } from '../storage/backup-file.js';
import { verifiedSums, wholePathIn } from './checksums.js';
import type { FileFolder } from './folder.js';
import { FileNotes, type NoteLists } from './notes.js';
import { hashIn, isFileId, sizeIn } from './file-ids.js';
import { type Ask, listFiles, readPiece } from './pieces.js';

export type Files = Iterable<readonly [id: string, content: ByteSource]>;

export const listNotes = async (ask: Ask): Promise<NoteLists> => ({
  erased: await listFiles(ask, 'erased'),
  moves: await listFiles(ask, 'moves'),
});

/** Reads what `FileStream` has written. It skips the files that failed halfway. */
export function* filesOfSection(section: ByteSource, lacking: readonly LackingFile[] = []): Files {
  const skipped = new Set(lacking.map(({ id }) => id));
  for (let at = 0; at < section.length;) {
    const [id = ''] = Buffer.from(section.subarray(at, at + 128))
      .toString('latin1')
      .split('\n');
    if (!isFileId(id))
      throw new HearsayError(
        'INVALID',
        'the files of this backup cannot be read: use another backup',
      );
    const start = at + id.length + 1;
    at = start + sizeIn(id);
    if (!skipped.has(id)) yield [id, rangeOf(section, start, at)];
  }
}

export function* filesOfFolder(folder: string, ids: readonly string[]): Files {
  for (const id of ids) yield [id, fileBytes(wholePathIn(folder, id))];
}

export async function storeFiles(files: Files, folder: FileFolder): Promise<void> {
  // A power cut may have left wrong bytes in an unfinished file.
  await folder.dropAbandoned(Infinity);
  for (const [id, content] of files) {
    if (
      await folder.fill(id, async (offset) =>
        content.subarray(offset, offset + LIMITS.filePieceBytes),
      )
    )
      continue;
    throw new HearsayError('INVALID', `the file ${id} is cut off: use another backup`);
  }
}

/** An archive lists its files, so that `verify` notices a deleted one. */
interface Manifest {
  readonly ids: string[];
  /** When the cluster listed its files, in ISO 8601. */
  readonly listedAt: string;
  readonly missing: number;
}

export const archivedFolderIn = (archive: string): string => join(archive, 'files');
const manifestIn = (archive: string): string => join(archive, 'files.json');

/** Copies the listed files that an archive lacks, until the signal, and deletes the erased files. Returns how many it still lacks. */
export async function archiveFiles(
  {
    ask,
    archive,
    folder,
    notes,
    signal,
  }: { ask: Ask; archive: string; folder: FileFolder; notes: FileNotes; signal: AbortSignal },
  listed: readonly string[],
  listedAt: string,
): Promise<number> {
  const { erased, moves } = await listNotes(ask);
  await notes.add({ erased, moves });
  const open = new Set(moves);
  for (const [move] of notes.moves) if (!open.has(move)) await notes.close(move);
  const lacking = (): string[] => listed.filter((id) => !folder.ids.has(id) && !notes.isErased(id));
  const note = async (): Promise<void> => {
    const text = JSON.stringify({
      ids: [...folder.ids].filter((id) => !notes.isErased(id)),
      listedAt,
      missing: lacking().length,
    } satisfies Manifest);
    if (text !== (await readFile(manifestIn(archive), 'utf8').catch(ifMissing(''))))
      await writeFileAtomically(manifestIn(archive), [Buffer.from(text)]);
  };
  await note();
  for (const id of await folder.allIds()) if (notes.isErased(id)) await folder.remove(id);
  const failures: string[] = [];
  for (const id of lacking()) {
    await folder
      .fill(id, async (offset) => (signal.aborted ? null : readPiece(ask, id, offset)))
      .catch((error: unknown) => failures.push(`${hashIn(id)}: ${thrownText(error)}`));
  }
  await note();
  if (failures.length > 0) throw new HearsayError('UNAVAILABLE', `the file ${failures[0]}`);
  return lacking().length;
}

/** Verifies an archive's files. Returns null if its service has none. Throws HearsayError INVALID. */
export async function filesOfArchive(
  archive: string,
  base: BackupHeader,
): Promise<{ summary: FilesSummary; files: Files; notes: NoteLists } | null> {
  const text = await readFile(manifestIn(archive), 'utf8').catch(ifMissing(null));
  if (text === null && base.hasArchivedFiles !== true) return null;
  const damage = (path: string): HearsayError =>
    new HearsayError(
      'INVALID',
      `${path} is damaged or gone: copy it again, or delete it and restart "hearsay archive"`,
    );
  const { ids, missing, listedAt } = Object(jsonIn(text ?? '')) as Manifest;
  if (!(Array.isArray(ids) && ids.every(isFileId))) throw damage(manifestIn(archive));
  const folder = archivedFolderIn(archive);
  for (const id of ids)
    if ((await verifiedSums(id, wholePathIn(folder, id))) === null)
      throw damage(wholePathIn(folder, id));
  const bytes = ids.reduce((sum, id) => sum + sizeIn(id), 0);
  return {
    summary: { count: ids.length, bytes, missing, listedAt },
    files: filesOfFolder(folder, ids),
    notes: (await FileNotes.open(folder)).lists,
  };
}
