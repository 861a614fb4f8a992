/** A Node program's files, in a folder beside its store's log. That log's lock keeps other processes out. */

import { existsSync } from 'node:fs';
import { readdir, readFile, rm, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { digestOf } from '../base/digest.js';
import { jsonIn } from '../base/or-else.js';
import {
  ifMissing,
  makeDirectory,
  settleAfterCrash,
  writeFileAtomically,
} from '../platform/files/atomic-file.js';
import { type FileCounts, NO_FILES } from '../offline/storage/unsent.js';
import type { WithFiles } from './api.js';
import {
  countUnsentIn,
  eraseIn,
  type Erasure,
  type FileStorage,
  type HeldFile,
} from './held-files.js';
import { filesIn } from './store-files.js';

const folderOf = (storage: string, owner: string): string => join(storage, `files-${owner}`);

const openStorage = (folder: string): FileStorage => {
  const remove = async (name: string): Promise<void> => {
    for (const each of [`${name}.json`, name]) await rm(join(folder, each), { force: true });
  };
  return {
    async list() {
      await makeDirectory(folder);
      await settleAfterCrash(folder);
      const all: HeldFile[] = [];
      for (const name of (await readdir(folder)).filter((each) =>
        /^(?:unsent|cached)-[\da-f-]+$/.test(each),
      )) {
        const path = join(folder, `${name}.json`);
        const text = await readFile(path, 'utf8').catch(ifMissing(null));
        const held = jsonIn(text ?? '') as HeldFile | undefined;
        if (held?.name === name)
          all.push(held.isSent ? { ...held, atMs: (await stat(path)).mtimeMs } : held);
        // A crash has interrupted an addition or a deletion.
        else if (text === null || name.startsWith('cached')) await remove(name);
        else throw new Error(`${path} is damaged: move ${name} away, and add that file again`);
      }
      return all;
    },
    read: (name) =>
      readFile(join(folder, name)).then((bytes) => new Blob([bytes]), ifMissing(undefined)),
    async put(held, blob) {
      const path = join(folder, held.name);
      if (blob !== undefined)
        await writeFileAtomically(path, [new Uint8Array(await blob.arrayBuffer())]);
      await writeFileAtomically(`${path}.json`, [Buffer.from(JSON.stringify(held))]);
    },
    // The time of a record's file needs no sync.
    async touch(all) {
      for (const { name, atMs } of all)
        await utimes(join(folder, `${name}.json`), atMs / 1000, atMs / 1000);
    },
    delete: remove,
    alone: (_, work) => work(),
    close: () => {},
  };
};

/** Returns the option `files` of `openStore`. */
export const withFiles = (): WithFiles =>
  filesIn((storage, user) => openStorage(folderOf(storage, digestOf(user))));

/** @internal */
export async function countUnsentFiles(storage: string, owner: string): Promise<FileCounts> {
  const folder = folderOf(storage, owner);
  return existsSync(folder) ? countUnsentIn(openStorage(folder)) : NO_FILES;
}

/** @internal */
export async function eraseFiles(storage: string, user: string, erasure: Erasure): Promise<void> {
  const folder = folderOf(storage, digestOf(user));
  if (existsSync(folder)) await eraseIn(openStorage(folder), erasure);
}
