/** Opens a replica's files at its start. They lie beside its directory, so they outlive a rebuild and a new identity. */

import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FileColumn } from '../../engine/merged/index.js';
import { ifMissing, writeFileAtomically } from '../../platform/files/atomic-file.js';
import { attempt } from '../../platform/files/remedies.js';
import type { FilesContext, FilesPart } from '../replica/components.js';
import type { ReplicaOptions } from '../shared/options.js';
import { filesOfFolder, storeFiles } from './backup.js';
import { wholePathIn } from './checksums.js';
import { FileFolder, idsInFolder } from './folder.js';
import { restoredFolderIn } from './locations.js';
import { FileNotes } from './notes.js';
import { folderOfReplica } from './pieces.js';
import { bucketAccessOf } from './s3/access.js';
import { ReplicaFiles } from './replica-files.js';
import { digestOf } from '../../base/digest.js';

export interface OpenFiles {
  readonly partOf: (context: FilesContext) => FilesPart;
  readonly close: () => Promise<void>;
}

/** Rejects with FatalError or HearsayError INVALID. */
export async function openFiles(
  options: ReplicaOptions,
  columns: readonly FileColumn[],
  environment: NodeJS.ProcessEnv,
): Promise<OpenFiles> {
  const { data, name, fileStore } = options;
  const isBranch = options.branch === true;
  const access =
    fileStore === undefined || isBranch ? null : bucketAccessOf(fileStore, environment);
  const path =
    data === null ? await mkdtemp(join(tmpdir(), 'hearsay-files-')) : folderOfReplica(data, name);
  const folder = await attempt(`open ${path}`, () => FileFolder.open(path));
  const notes = await attempt(`open ${path}`, () => FileNotes.open(path));
  const restored = data === null || isBranch ? null : restoredFolderIn(data);
  if (restored !== null) await adoptRestored(restored, folder, notes);
  const eraseRestored = async (): Promise<void> =>
    restored === null ? undefined : eraseIn(restored, notes);
  return {
    partOf: (context) =>
      new ReplicaFiles(context, { folder, notes, access, columns, eraseRestored }),
    close: async () =>
      data === null ? rm(path, { recursive: true, force: true, maxRetries: 3 }) : undefined,
  };
}

/** Copies the files of a restored backup, once. */
async function adoptRestored(source: string, folder: FileFolder, notes: FileNotes): Promise<void> {
  const mark = join(folder.path, 'restored');
  if (!existsSync(source)) return;
  await attempt(`copy the files in ${source}`, async () => {
    const { erased, moves } = (await FileNotes.open(source)).lists;
    await notes.add({ erased });
    const ids = (await idsInFolder(source)).sort();
    // The folder may have outlived an earlier restore.
    const digest = digestOf([...ids, ...moves.toSorted()].join());
    if (digest === (await readFile(mark, 'utf8').catch(ifMissing('')))) return;
    await notes.add({ moves });
    const wanted = ids.filter((id) => !notes.isErased(id));
    await storeFiles(filesOfFolder(source, wanted), folder);
    await writeFileAtomically(mark, [Buffer.from(digest)]);
  });
}

/** Empties the erased files of a restored backup. Their names stay, so that the folder is not copied again. */
async function eraseIn(source: string, notes: FileNotes): Promise<void> {
  if (notes.erased.size === 0) return;
  const ids = (await idsInFolder(source)).filter((id) => notes.isErased(id));
  if (ids.length === 0) return;
  await (await FileNotes.open(source)).add({ erased: notes.lists.erased });
  for (const id of ids) await truncate(wholePathIn(source, id));
}
