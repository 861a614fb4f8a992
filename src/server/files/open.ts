/** Opens a replica's files at its start. They lie beside its directory, so they outlive a rebuild and a new identity. */

import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FileColumn } from '../../engine/merged/file-columns.js';
import { ifMissing, writeFileAtomically } from '../../platform/files/atomic-file.js';
import { attempt } from '../../platform/files/remedies.js';
import type { FilesContext, FilesPart } from '../replica/components.js';
import type { ReplicaOptions } from '../shared/options.js';
import { filesOfFolder, storeFiles } from './backup.js';
import { bucketAccessOf } from './bucket.js';
import { FileFolder, idsInFolder } from './folder.js';
import { restoredFolderIn } from './locations.js';
import { folderOfReplica } from './pieces.js';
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
  if (data !== null && !isBranch) await adoptRestored(restoredFolderIn(data), folder);
  return {
    partOf: (context) => new ReplicaFiles(context, { folder, access, columns }),
    close: async () =>
      data === null ? rm(path, { recursive: true, force: true, maxRetries: 3 }) : undefined,
  };
}

/** Copies the files of a restored backup, once. */
async function adoptRestored(source: string, folder: FileFolder): Promise<void> {
  const mark = join(folder.path, 'restored');
  if (!existsSync(source)) return;
  await attempt(`copy the files in ${source}`, async () => {
    const ids = (await idsInFolder(source)).sort();
    // The folder may have outlived an earlier restore.
    const digest = digestOf(ids.join());
    if (digest === (await readFile(mark, 'utf8').catch(ifMissing('')))) return;
    await storeFiles(filesOfFolder(source, ids), folder);
    await writeFileAtomically(mark, [Buffer.from(digest)]);
  });
}
