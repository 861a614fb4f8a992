/** Reads the rows of a CSV file as typed fields, for seeds and for `hearsay import` alike. */

import { HearsayError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import type { RecordOptions, RowOptions, Source, SourceRow } from '../../platform/ports/source.js';
import { type TableName, wrongAt } from './faults.js';
import { isHeaderOf, type Match } from './headings.js';
import { TypedColumn, type TypedField } from './typed-column.js';

export interface TypedTable<Filled extends TypedField> {
  readonly required: readonly Filled[];
  /** Throws HearsayError INVALID. It also gets lines that may be no header. */
  match(headings: readonly string[]): Match<Filled>;
  /** Throws HearsayError INVALID if the header lacks a required field, and reports the other absent fields. */
  onHeader(header: SourceRow, filled: readonly (Filled | undefined)[]): void;
}

export interface TypedRow {
  readonly line: number;
  /** By the names of the fields. A value may be Unreadable, and is undefined if the field gets its default. */
  readonly fields: Record<string, unknown>;
}

type ReadRows = (
  isHeader: Parameters<Source['rows']>[1],
  options: RowOptions,
) => Iterable<SourceRow>;

/** Reads the file at most twice. Throws HearsayError INVALID for a fault that is not that of one cell. */
export function* typedRows<Filled extends TypedField>(
  name: TableName,
  read: ReadRows,
  table: TypedTable<Filled>,
  options: RecordOptions,
): Generator<TypedRow> {
  // A line whose names are tied is the header too, and fails as such.
  const isHeader = (cells: readonly string[]): boolean =>
    orElse(() => isHeaderOf(cells, table.match(cells).fields, table.required), true);
  let columns: readonly TypedColumn[] = [];
  let match: Match<Filled> | undefined;
  let [hasIndex, hasReadAhead, count] = [false, false, 0];
  const readAhead = (): void => {
    if (hasReadAhead) return;
    hasReadAhead = true;
    try {
      for (const row of read(isHeader, options))
        for (const column of columns) column.collectProof(row);
    } catch (error) {
      // The main reading reports a malformed row when it gets there.
      if (!(error instanceof HearsayError)) throw error;
    }
  };
  for (const row of read(isHeader, { ...options, keepFormulas: true, quotings: true })) {
    if (match === undefined) {
      match = table.match(row.fields);
      table.onHeader(row, match.fields);
      const file = { name, options, header: row, readAhead };
      columns = match.fields.flatMap((field, at) =>
        field ? new TypedColumn(file, at, field) : [],
      );
      hasIndex = row.fields[0] === '';
      continue;
    }
    const hasValue = (at: number): boolean => (row.fields[at] ?? '').trim() !== '';
    // pandas and R count their rows in a first column without a heading, from 0 or 1.
    const isIndex = hasIndex && [`${count}`, `${count + 1}`].includes(row.fields[0] ?? '');
    count++;
    const dropped = match.unused.find((at) => hasValue(at) && !(at === 0 && isIndex));
    if (dropped !== undefined) throw wrongAt(name, row.line, match.refusalOf(dropped));
    if (!columns.some(({ at }) => hasValue(at))) continue;
    const fields: Record<string, unknown> = {};
    for (const column of columns) fields[column.name] = column.valueIn(row);
    yield { line: row.line, fields };
  }
}
