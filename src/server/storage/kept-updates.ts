/** Reads and writes the JSON files with updates that are set aside for an operator. */

import { readFile, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { UpdateBody } from '../../log/record.js';
import { ifMissing, syncDirectory, writeFileAtomically } from '../../platform/files/atomic-file.js';
import { attempt } from '../../platform/files/remedies.js';
import { parseKeptUpdates } from '../../wire/kept-updates.js';

/** Rejects with FatalError if the file is unreadable, or if an edit has spoiled it. */
export const readKeptUpdates = (file: string): Promise<UpdateBody[]> =>
  attempt(`read ${file}`, async () =>
    parseKeptUpdates(await readFile(file, 'utf8').catch(ifMissing('[]'))),
  );

/** An empty list removes the file. */
export const writeKeptUpdates = (file: string, updates: readonly UpdateBody[]): Promise<void> =>
  attempt(`write ${file}`, async () => {
    if (updates.length > 0)
      return writeFileAtomically(file, [Buffer.from(`${JSON.stringify(updates, null, 2)}\n`)]);
    await rm(file, { force: true });
    await syncDirectory(dirname(file));
  });
