/**
 * The files of an import as the source of initial data: `table-rows.ts` says which tables it reads, and
 * `plain-rows.ts` how the older data sets are.
 */

import { isUtf8 } from 'node:buffer';
import type { Source, SourceRow } from '../../ports/source.js';
import type { FoundFiles } from './files.js';
import { filesOfFolder } from './find.js';
import { tableRows } from './table-rows.js';
import { type TableName, TablePlace, wholeLines } from './table-text.js';

/**
 * Opens the folder at `path`; messages call it `label`.
 * Throws HearsayError INVALID when there is no such folder.
 * @default label = path
 */
export function openFolderSource(path: string, label: string = path): Source {
  return sourceOf(filesOfFolder(path, label));
}

/** `notice` is told what was assumed of the files, perhaps more than once. */
export function sourceOf(files: FoundFiles, notice?: (sentence: string) => void): Source {
  const { label } = files;
  return {
    label,
    ...(notice === undefined ? {} : { notice }),
    has: (file) => files.has(file),
    rows: (file, isHeader) => tableRows(files.chunks(file), { label, file, notice }, isHeader),
    plainRows: (file, separator) => plainRows(files.chunks(file), { label, file }, separator),
    shareRead: () => files.shareRead,
  };
}

/**
 * Rows of text files that have neither header nor quotes, as the older releases of MovieLens do. Some of
 * them are Latin-1: what is no UTF-8 is taken for that, line by line.
 */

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

/** Among lines that are no UTF-8 there may be some that are. */
function repaired(text: string): string {
  const bytes = Buffer.from(text, 'latin1');
  return isUtf8(bytes) ? bytes.toString('utf8') : text;
}
