/** Reads a CSV file. Cells have the notations of a seed's records, but text is never repaired, so that an export arrives unchanged. */

import { HearsayError, thrownText } from '../../base/errors.js';
import { jsonIn } from '../../base/or-else.js';
import { show } from '../../base/text/phrases.js';
import { type CellType, cellTypesOf } from '../cells/cell-types.js';
import type { RecordOptions } from '../cells/records.js';
import { CsvTable } from '../cells/table.js';
import { textOfFormula, withoutMisreading } from '../cells/text.js';
import { TypedColumn } from '../cells/typed-column.js';
import type { Column } from '../../engine/merged/column.js';
import { JSON_TEXT } from '../../engine/merged/column-kinds.js';
import type { Source, SourceRow } from '../../platform/ports/source.js';
import { isBlank } from '../formats/layout.js';
import { notingOddRows } from '../formats/odd-rows.js';
import { type QuotedRow, tableRows } from '../formats/table-rows.js';
import { type InputRow, type Target, Unreadable } from './input.js';
import { reworded, rewordingErrors, tableNameOf } from './text-name.js';
import { accepts, isOptional, isPrintedNumber, valueOfJson } from './values.js';

interface CsvFile {
  readonly path: string;
  readonly chunks: (onRead?: (bytes: number) => void) => Iterable<Uint8Array>;
  readonly onRead: (bytes: number) => void;
}

/** The point in such a number may also separate thousands. */
const TWO_MEANINGS = /^-?[1-9]\d{0,2}\.\d{3}$/;

export function* csvRows(
  { path, chunks, onRead }: CsvFile,
  target: Target,
  options: RecordOptions,
): Generator<InputRow> {
  const read = (bytes: Iterable<Uint8Array>, quotings: boolean): Generator<QuotedRow> =>
    rewordingErrors(
      tableRows(bytes, tableNameOf(path, target), (fields) => target.isHeader(fields), {
        skipEmpty: false,
        keepFormulas: true,
        quotings,
      }),
    );
  let cells: readonly CellReader[] | undefined;
  const noticeOddRow = (sentence: string): void => {
    // The other notice concerns spaces, which only a seed keeps.
    if (sentence.startsWith('line ')) target.notice(reworded(sentence));
  };
  for (const row of notingOddRows(path, read(chunks(onRead), true), noticeOddRow)) {
    if (cells === undefined) {
      cells = readersOf({ path, header: row, target, options }, () => read(chunks(), false));
    } else if (cells.some((cell) => cell.isFilledIn(row))) {
      const fields: Record<string, unknown> = {};
      for (const cell of cells) fields[cell.column.name] = cell.valueIn(row);
      yield { number: row.line, fields };
    }
  }
}

interface CsvLayout {
  readonly path: string;
  readonly header: QuotedRow;
  readonly target: Target;
  readonly options: RecordOptions;
}

/** `readAgain` lets a column look for the cells that prove its notation. */
function readersOf(layout: CsvLayout, readAgain: () => Iterable<SourceRow>): CellReader[] {
  const { path, header, target, options } = layout;
  const matched = target.match(header.fields);
  target.expectRequired(matched, header.fields);
  const used = matched.flatMap((column, at) => (column === undefined ? [] : { column, at }));
  const names = used.map(({ column }) => column.name);
  const narrowed = ({ line, fields }: SourceRow): SourceRow => ({
    line,
    fields: line === header.line ? names : used.map(({ at }) => fields[at] ?? ''),
  });
  const source: Source = {
    ...tableNameOf(path, target),
    shareRead: () => 0,
    *rows() {
      try {
        for (const row of readAgain()) yield narrowed(row);
      } catch (error) {
        // The main reading reports a malformed row when it gets there.
        if (!(error instanceof HearsayError)) throw error;
      }
    },
  };
  const table = new CsvTable(source, path, names, [], true);
  const schemas = used.map(({ column }) => [column.name, column.schema] as const);
  const typed = TypedColumn.allOf(table, schemas, options, {
    isOptional,
    prefersWholeNumbers: false,
  });
  return used.map(
    ({ column, at }, index) =>
      new CellReader(layout, column, at, (row) => typed[index]?.valueIn(narrowed(row))),
  );
}

class CellReader {
  readonly column: Column;
  readonly #layout: CsvLayout;
  readonly #at: number;
  readonly #inNotation: (row: SourceRow) => unknown;
  readonly #types: readonly CellType[];
  readonly #isNumber: boolean;
  /** A program that quotes a heading may quote every cell, even a missing one. */
  readonly #quotesEmptyCells: boolean;
  readonly #reported = new Set<string>();

  constructor(
    layout: CsvLayout,
    column: Column,
    at: number,
    inNotation: (row: SourceRow) => unknown,
  ) {
    this.column = column;
    this.#layout = layout;
    this.#at = at;
    this.#inNotation = inNotation;
    this.#types = cellTypesOf(column.schema);
    this.#isNumber =
      layout.options.decimal !== ',' &&
      this.#types.every(({ schema }) => schema.def.type === 'number');
    this.#quotesEmptyCells = layout.header.quotings?.[at] === true;
  }

  isFilledIn({ fields, quotings }: QuotedRow): boolean {
    const isQuoted = quotings?.[this.#at] === true;
    return !isBlank(fields[this.#at] ?? '') || (isQuoted && !this.#quotesEmptyCells);
  }

  valueIn(row: QuotedRow): unknown {
    const { column } = this;
    const cell = row.fields[this.#at] ?? '';
    const isPrinted = this.#isNumber && isPrintedNumber(cell);
    if (isPrinted && !TWO_MEANINGS.test(cell)) return Number(cell);
    if ((column.isText || column.type === JSON_TEXT) && this.isFilledIn(row)) {
      const text = textOfFormula(cell) ?? (row.quotings?.[this.#at] === true ? cell : cell.trim());
      const value = column.isText || jsonIn(text) === undefined ? text : valueOfJson(column, text);
      if (value instanceof Unreadable) return value;
      if (this.#types.some(({ schema }) => accepts(schema, value))) {
        if (withoutMisreading(text) !== text) this.#reportMisreading(row, text);
        return value;
      }
    }
    try {
      return this.#inNotation(row);
    } catch (error) {
      if (isPrinted && column.type === 'REAL' && this.#hasHeaderOfExport) {
        this.#reportOnce('point', row, `is ${show(cell)}, whose point was read as a decimal sign`);
        return Number(cell);
      }
      const place = `${this.#layout.path}, line ${row.line}: `;
      return new Unreadable(reworded(thrownText(error)).replace(place, ''));
    }
  }

  /** `hearsay export` writes the exact name of every column, and no separator of thousands. */
  get #hasHeaderOfExport(): boolean {
    const { header, target } = this.#layout;
    return (
      header.separator === ',' && target.columns.every(({ name }) => header.fields.includes(name))
    );
  }

  #reportMisreading(row: SourceRow, text: string): void {
    const original = show(withoutMisreading(text));
    this.#reportOnce(
      'encoding',
      row,
      `is ${show(text)}, and stays so: if it should be ${original}, the file was once saved in a wrong encoding`,
    );
  }

  #reportOnce(topic: string, { line }: SourceRow, what: string): void {
    if (this.#reported.has(topic)) return;
    this.#reported.add(topic);
    this.#layout.target.notice(`${this.#layout.path}, line ${line}: ${this.column.name} ${what}`);
  }
}
