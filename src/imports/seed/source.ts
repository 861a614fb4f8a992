/** Presents an import's files as a Source of initial data. */

import type { Spool } from '../../base/byte-source.js';
import { loadSqlJs } from '../../engine/sqlite/index.js';
import type { RecordOptions, Source } from '../../platform/ports/source.js';
import type { FoundFiles } from '../formats/files.js';
import { filesOfFolder } from './find.js';
import { sqliteRows } from './sqlite-rows.js';
import { type ImportSummary, tableIn } from './summary.js';
import { tableRows } from '../formats/table-rows.js';
import { linesOf, tableText } from '../formats/table-text.js';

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
  stated: RecordOptions,
): Promise<Required<Source>> {
  const engine = await loadSqlJs();
  const text = sourceOf(files, notice, stated);
  return {
    ...text,
    options: stated,
    notice,
    rows: (file, ...rest) => summary.counted(file, text.rows(file, ...rest), 1),
    plainRows: (file, ...rest) => summary.counted(file, text.plainRows(file, ...rest)),
    sqliteRows(file, table, options) {
      const onTables = (tables: readonly string[]): void => summary.noteTables(file, tables);
      const rows = sqliteRows(engine, files, file, table, {
        encoding: stated.encoding ?? options?.encoding,
        onTables,
        newSpool,
      });
      return summary.counted(tableIn(file, table), rows);
    },
  };
}

type TextSource = Source & Required<Pick<Source, 'has' | 'plainRows' | 'shareRead'>>;

/** `notice` receives omissions, possibly more than once. `stated` has the options of the command, and no undefined value. */
export function sourceOf(
  files: FoundFiles,
  notice?: (sentence: string) => void,
  stated: RecordOptions = {},
): TextSource {
  const { label } = files;
  return {
    label,
    options: stated,
    ...(notice === undefined ? {} : { notice }),
    has: (file) => files.has(file),
    rows: (file, isHeader, options) =>
      tableRows(files.chunks(file), { label, file, notice }, isHeader, { ...options, ...stated }),
    *plainRows(file, separator, options) {
      let line = 0;
      for (const text of linesOf(
        tableText(files.chunks(file), { label, file }, stated.encoding ?? options?.encoding),
      )) {
        line++;
        if (text !== '') yield { line, fields: text.split(separator) };
      }
    },
    shareRead: () => files.shareRead,
  };
}
