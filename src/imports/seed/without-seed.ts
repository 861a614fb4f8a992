/** Fills the declared tables of a service whose `seed` reads no file, as `hearsay import` fills those of a running cluster. */

import { statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename } from 'node:path';
import { openScratchDatabase } from '../../engine/sqlite/index.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import { sha256Of } from '../formats/export-mark.js';
import { piecesOf, type Reading } from '../formats/files.js';
import { initialState } from '../rows/destination.js';
import { type ImportRequest, importRows } from '../rows/import-rows.js';
import { findInputs } from '../rows/inputs.js';

/** Returns the digest of each file that the import would read. Throws HearsayError INVALID if there is none. */
export async function readingsAt(path: string): Promise<Reading[]> {
  using resources = new DisposableStack();
  const { inputs } = await findInputs(path, {}, resources);
  return Array.from(new Set(inputs.map((input) => input.path)), (file) => {
    const { size } = statSync(file);
    return { name: basename(file), bytes: size, digest: sha256Of(piecesOf(file, 0, size)) };
  });
}

/** `folder` takes temporary files. Throws HearsayError INVALID if a row has a fault. */
export async function importWithoutSeed(
  db: StateDatabase,
  request: ImportRequest,
  folder: string | null,
  onProgress: (done: number) => void,
  print: (line: string) => void,
): Promise<void> {
  db.begin();
  const summary = await importRows(initialState(db, request.service), request, {
    openScratch: () => openScratchDatabase(folder ?? tmpdir()),
    print,
    showing: (verb, work) =>
      work(async (done) => onProgress((verb === 'checking' ? done : 1 + done) / 2)),
  });
  db.commit();
  for (const line of summary) print(line);
}
