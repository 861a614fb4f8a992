/** Presents an import's files as a Source of initial data. */

import { isUtf8 } from 'node:buffer';
import type { Spool } from '../../base/byte-source.js';
import { loadSqlJs } from '../../engine/sqlite/sql-engine.js';
import type { Source, SourceRow } from '../../platform/ports/source.js';
import type { FoundFiles } from '../formats/files.js';
import { filesOfFolder } from './find.js';
import { notingOddRows } from '../formats/odd-rows.js';
import { sqliteRows } from './sqlite-rows.js';
import { type ImportSummary, tableIn } from './summary.js';
import { tableRows } from '../formats/table-rows.js';
import { type TableName, TablePlace, wholeLines } from '../formats/table-text.js';

/**
 * Opens the folder at `path`; messages call it `label`.
 * Throws HearsayError INVALID when there is no such folder.
 * @default label = path
 */
export function openFolderSource(path: string, label: string = path): Source {
  return sourceOf(filesOfFolder(path, label));
}

/** Like `sourceOf`, but also reads SQLite files. */
export async function importSourceOf(
  files: FoundFiles,
  notice: (sentence: string) => void,
  summary: ImportSummary,
  newSpool: () => Spool,
): Promise<Required<Source>> {
  const engine = await loadSqlJs();
  const text = sourceOf(files, notice);
  return {
    ...text,
    notice,
    rows: (file, ...rest) =>
      summary.counted(file, notingOddRows(file, text.rows(file, ...rest), notice), 1),
    plainRows: (file, separator) => summary.counted(file, text.plainRows(file, separator)),
    sqliteRows(file, table) {
      const onTables = (tables: readonly string[]): void => summary.noteTables(file, tables);
      const rows = sqliteRows(engine, files, file, table, { notice, onTables, newSpool });
      return summary.counted(tableIn(file, table), rows);
    },
  };
}

type TextSource = Source & Required<Pick<Source, 'has' | 'plainRows' | 'shareRead'>>;

/** `notice` receives assumptions about the files, possibly more than once. */
export function sourceOf(files: FoundFiles, notice?: (sentence: string) => void): TextSource {
  const { label } = files;
  return {
    label,
    ...(notice === undefined ? {} : { notice }),
    has: (file) => files.has(file),
    rows: (file, isHeader, options) =>
      tableRows(files.chunks(file), { label, file, notice }, isHeader, options ?? {}),
    plainRows: (file, separator) => plainRows(files.chunks(file), { label, file }, separator),
    shareRead: () => files.shareRead,
  };
}

// Older MovieLens files have neither header nor quotes. A line that is not UTF-8 is read as Latin-1.

const LINE_END = /\r?\n/;

function* plainRows(
  chunks: Iterable<Uint8Array>,
  name: TableName,
  separator: string,
): Generator<SourceRow, void, undefined> {
  let line = 0;
  for (const bytes of wholeLines(chunks, new TablePlace(name))) {
    const isText = isUtf8(bytes);
    const lines = bytes.toString(isText ? 'utf8' : 'latin1').split(LINE_END);
    // After the last line end there is nothing, unless the file ends without one.
    if (lines.at(-1) === '') lines.pop();
    for (const text of lines) {
      line += 1;
      if (text === '') continue;
      const decoded = isText ? text : repaired(text);
      yield { line, fields: decoded.split(separator) };
    }
  }
}

/** Decodes a UTF-8 line among Latin-1 lines. */
function repaired(text: string): string {
  const bytes = Buffer.from(text, 'latin1');
  return isUtf8(bytes) ? bytes.toString('utf8') : text;
}
