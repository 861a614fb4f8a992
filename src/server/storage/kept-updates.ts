/** Reads and writes the JSON files with updates that are set aside for an operator. */

import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { UpdateBody } from '../../log/record.js';
import { ifMissing, syncDirectory, writeFileAtomically } from '../../platform/files/atomic-file.js';
import { isIntactOrUnchecked, withChecksum } from '../../platform/files/checked-json.js';
import { readAroundBadSectors } from '../../platform/files/readable-bytes.js';
import { attempt } from '../../platform/files/remedies.js';
import { parseKeptUpdates } from '../../wire/kept-updates.js';

/** Rejects with FatalError if the file is unreadable or damaged, or if an edit has spoiled it. */
export const readKeptUpdates = (file: string): Promise<UpdateBody[]> =>
  attempt(`read ${file}`, async () => {
    const found = await readAroundBadSectors(file).catch(ifMissing(null));
    const text = found?.bytes.toString() ?? '[]';
    const updates = parseKeptUpdates(text);
    const stored = JSON.parse(text) as unknown[];
    const damaged = updates.findIndex((update, at) => !isIntactOrUnchecked(stored[at], update));
    if (damaged < 0) return updates;
    throw new Error(
      `its update number ${damaged + 1} does not match its checksum: ` +
        'delete that update, or only its field "checksum" if the other fields are right',
    );
  });

/** An empty list removes the file. */
export const writeKeptUpdates = (file: string, updates: readonly UpdateBody[]): Promise<void> =>
  attempt(`write ${file}`, async () => {
    if (updates.length > 0)
      return writeFileAtomically(file, [
        Buffer.from(`${JSON.stringify(updates.map(withChecksum), null, 2)}\n`),
      ]);
    await rm(file, { force: true });
    await syncDirectory(dirname(file));
  });
