/** Opens a replica's files at its start. They lie beside its directory, so they outlive a rebuild and a new identity. */

import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import { jsonIn } from '../../base/or-else.js';
import type { Service } from '../../engine/contract/define.js';
import { fileColumnsOf } from '../../engine/merged/file-columns.js';
import { ifMissing, writeFileAtomically } from '../../platform/files/atomic-file.js';
import { attempt } from '../../platform/files/remedies.js';
import type { FilesContext, FilesPart } from '../replica/components.js';
import type { ReplicaOptions } from '../shared/options.js';
import { filesOfFolder, restoredFolderIn, storeFiles } from './backup.js';
import { bucketAccessOf } from './bucket.js';
import { FileFolder, idsInFolder } from './folder.js';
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
  service: Service,
  environment: NodeJS.ProcessEnv,
): Promise<OpenFiles> {
  const { data, name, fileStore } = options;
  const columns = fileColumnsOf(service.scopes);
  const isBranch = options.branch === true;
  const access =
    fileStore === undefined || isBranch ? null : bucketAccessOf(fileStore, environment);
  const path =
    data === null ? await mkdtemp(join(tmpdir(), 'hearsay-files-')) : folderOfReplica(data, name);
  const folder = await attempt(`open ${path}`, () => FileFolder.open(path));
  await expectSameScopes(folder, service, access !== null || folder.ids.size > 0);
  if (data !== null && !isBranch) await adoptRestored(restoredFolderIn(data), folder);
  return {
    partOf: (context) => new ReplicaFiles(context, { folder, access, columns }),
    close: async () =>
      data === null ? rm(path, { recursive: true, force: true, maxRetries: 3 }) : undefined,
  };
}

/** A file's id includes its scope, so another scope would find none of the stored files. */
async function expectSameScopes(
  folder: FileFolder,
  { scopes, recording }: Service,
  mayHaveFiles: boolean,
): Promise<void> {
  const columns = fileColumnsOf(scopes);
  // A renamed table keeps its files.
  const keyOf = (table: string): string => recording?.identityOf(table) ?? table;
  const path = join(folder.path, 'scopes.json');
  const stored = await attempt(`read ${path}`, () => readFile(path, 'utf8').catch(ifMissing('')));
  const before = Object(jsonIn(stored)) as Record<string, [string, number]>;
  for (const { table, scope } of columns) {
    const [name, length] = before[keyOf(table)] ?? [scope.name, scope.by.length];
    if (!mayHaveFiles || (name === scope.name && length === scope.by.length)) continue;
    throw new HearsayError(
      'INVALID',
      `the files of ${table} are stored under the scope ${name}: keep that scope's name and its \`by\``,
    );
  }
  const text = JSON.stringify(
    Object.fromEntries(
      columns.map(({ table, scope }) => [keyOf(table), [scope.name, scope.by.length]]),
    ),
  );
  if (text !== stored)
    await attempt(`write ${path}`, () => writeFileAtomically(path, [Buffer.from(text)]));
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
