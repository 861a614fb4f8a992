/** Runs the code of `hearsay import` on files that a test describes. */

import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HearsayError } from '../../src/base/errors.js';
import { openSqlDatabase } from '../../src/engine/sqlite/index.js';
import type { Destination } from '../../src/imports/rows/destination.js';
import { type ImportRequest, importRows } from '../../src/imports/rows/import-rows.js';

export type Wish = Pick<ImportRequest, 'service'> & Partial<ImportRequest>;

/** Returns all that the command would print, without the folder's path. The last line is the summary or the error. */
export async function importFiles(
  destination: Destination,
  files: Readonly<Record<string, string | Uint8Array>>,
  wish: Wish,
): Promise<string> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'hearsay-import-'));
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(folder.path, name), content);
  const lines: string[] = [];
  const request = { path: folder.path, notation: {}, renames: [], ...wish };
  try {
    const summary = await importRows(destination, request, {
      openScratch: async () => ({ database: await openSqlDatabase(), release() {} }),
      print: (line) => void lines.push(line),
      showing: (_, work) => work(async () => {}),
    });
    lines.push(...summary);
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    lines.push(`${error.code}: ${error.message}`);
  }
  return lines.join('\n').replaceAll(join(folder.path, '/'), '');
}
