/** Streams the rows of a CSV table: RFC 4180 and its unambiguous variants. Errors name the file and the row's first line. */

import { counted, show } from '../../base/text/phrases.js';
import type { IsHeader, RowOptions, SourceRow } from '../../platform/ports/source.js';
import { passing, type TableName, wrongAt } from '../cells/faults.js';
import { exportedText } from '../cells/text.js';
import { CsvRecords } from './csv-records.js';
import { findLayout, hasWidthOf, isBlank } from './layout.js';
import { tableText } from './table-text.js';
import { withoutTotals } from './totals.js';

/**
 * Yields the header, then rows of the same width. With `isHeader`, a title above the header is skipped. The caller
 * may reuse a chunk once the next is requested. Throws HearsayError INVALID.
 */
export function* tableRows(
  chunks: Iterable<Uint8Array>,
  name: TableName,
  isHeader?: IsHeader,
  options: RowOptions = {},
): Generator<SourceRow, void, undefined> {
  const rows = evenRows(tableText(chunks, name, options.encoding), name, isHeader, options);
  try {
    const header = rows.next();
    if (header.done === true)
      throw wrongAt(name, 1, 'is missing: expected a header with column names');
    yield header.value;
    yield* withoutTotals(rows, name, options.totals);
  } finally {
    rows.return();
  }
}

function* evenRows(
  pieces: Iterable<string>,
  name: TableName,
  isHeader: IsHeader | undefined,
  options: RowOptions,
): Generator<SourceRow, void, undefined> {
  const { nulls = false, skipEmpty = !nulls, keepFormulas = false } = options;
  let records: CsvRecords | undefined;
  let header: readonly string[] | undefined;
  for (let piece of withEnd(pieces)) {
    if (records === undefined) {
      const layout = findLayout(piece ?? '', name, isHeader, options);
      records = new CsvRecords(name, layout, options);
      piece &&= piece.slice(layout.start);
    }
    for (const row of records.push(piece)) {
      let { fields } = row;
      const isEmpty = fields.every(isBlank);
      if (header === undefined) {
        if (isEmpty) continue;
        header = fields;
      } else if (isEmpty && (skipEmpty || fields.length !== header.length)) continue;
      else if (fields.length !== header.length)
        fields = fitted(row, header, name, records.separator);
      else if (
        options.header === undefined &&
        fields[0] === header[0] &&
        fields.length > 1 &&
        fields.join() === header.join()
      )
        throw wrongAt(
          name,
          row.line,
          `repeats the header: delete this line; to keep it as a row, ${passing(name, 'header', records.headerLine)}`,
        );
      if (!keepFormulas) fields = fields.map(exportedText);
      const { line, quotings } = row;
      if (nulls)
        yield {
          line,
          fields,
          values: fields.map((field, at) => (field === '' && !quotings?.[at] ? null : field)),
        };
      else yield options.quotings === true ? { line, fields, quotings } : { line, fields };
    }
  }
}

function* withEnd(pieces: Iterable<string>): Generator<string | null> {
  yield* pieces;
  yield null;
}

/** Adds or drops empty fields to match the header's width. */
function fitted(
  { line, fields }: SourceRow,
  header: readonly string[],
  name: TableName,
  separator: string,
): readonly string[] {
  if (hasWidthOf(header, fields)) return header.map((_, at) => fields[at] ?? '');
  const width = header.length;
  const remedy =
    fields.length < width
      ? `there is nothing for ${header.slice(fields.length).join()}`
      : width === 1
        ? `delete any title above the header; for one column with ${show(separator)} in its cells, ${passing(name, 'separator', ';')}`
        : `put each cell that has ${show(separator)} in it in quotes, and give each column a heading`;
  throw wrongAt(
    name,
    line,
    `has ${counted(fields.length, 'field')} where the header has ${width}: ${remedy}`,
  );
}
