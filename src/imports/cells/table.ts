/** Reads a table of a built-in service by column name, in any order and case. Errors name the file and the line. */

import type { HearsayError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { show } from '../../base/text/phrases.js';
import type { Source, SourceRow } from '../../platform/ports/source.js';
import { type TableName, wrongAt } from './faults.js';
import { isHeaderOf, matchHeadings } from './headings.js';
import { doubtAbout, lossIn, numbersIn } from './numbers.js';
import { textOfFormula } from './text.js';

/** Up to 15 digits always fit a safe integer. With at most two decimals, the point cannot separate thousands. */
const PLAIN_NUMBER = /^[0-9]{1,15}(?:\.[0-9]{1,2})?$/;
const DIGITS = /^[0-9]{1,15}$/;

/** One file. Its methods throw HearsayError INVALID for invalid content. */
export class CsvTable {
  /** Streams the rows after the header, with fields in the order of `columns`. */
  readonly rows: Iterable<SourceRow>;
  /** Null if the source reports its own progress. */
  readonly rowCount: number | null;
  readonly #name: TableName;
  readonly #columns: readonly string[];

  /** A missing `optional` column reads as empty. The service knows all its columns, so it ignores any other. */
  constructor(
    source: Source,
    file: string,
    columns: readonly string[],
    optional: readonly string[] = [],
  ) {
    this.#name = { file, label: source.label };
    this.#columns = columns;
    const fields = columns.map((name) => ({ name }));
    const required = fields.filter(({ name }) => !optional.includes(name));
    const filledBy = (headings: readonly string[]) =>
      matchHeadings(this.#name, headings, fields).fields;
    const isHeader = (cells: readonly string[]): boolean =>
      orElse(() => isHeaderOf(cells, filledBy(cells), required), true);
    const isLong = source.shareRead !== undefined;
    // A row of totals has no valid id.
    const read = (): Iterable<SourceRow> =>
      source.rows(file, isHeader, { keepFormulas: true, totals: 'keep' });
    const rows = isLong ? read() : [...read()];
    const [header] = rows;
    const filled = filledBy(header?.fields ?? []);
    const lacking = required.flatMap((field) => (filled.includes(field) ? [] : field.name));
    if (lacking.length > 0)
      throw this.wrong(
        header,
        `the header must be ${columns.join()}, not ${show(header?.fields.join() ?? '')}, which lacks ${lacking.join()}`,
      );
    const places = fields.map((field) => filled.indexOf(field));
    this.rows = { [Symbol.iterator]: () => valuesOf(isLong ? read() : rows, places) };
    this.rowCount = Array.isArray(rows) ? rows.length - 1 : null;
  }

  /** A text that, once `tidy`, satisfies `isRight`; `allowed` completes "COLUMN must be …". */
  field(
    row: SourceRow,
    column: number,
    isRight: (text: string) => boolean,
    allowed: string,
    tidy = trimmed,
  ): string {
    const field = row.fields[column];
    const text = field === undefined ? undefined : tidy(textOfFormula(field) ?? field);
    if (text !== undefined && isRight(text)) return text;
    throw this.wrongValue(row, column, allowed, lossIn(text ?? ''));
  }

  /** A number that satisfies `isRight`, however it is written. */
  number(
    row: SourceRow,
    column: number,
    isRight: (number: number) => boolean,
    allowed: string,
    tidy = trimmed,
  ): number {
    const field = row.fields[column] ?? '';
    if (PLAIN_NUMBER.test(field) && isRight(Number(field))) return Number(field);
    const text = tidy(textOfFormula(field) ?? field);
    const [number, another] = numbersIn(text).filter(isRight);
    if (number !== undefined && another === undefined) return number;
    throw this.wrongValue(row, column, allowed, doubtAbout(text, isRight));
  }

  /** A whole number from `least`. */
  wholeNumber(row: SourceRow, column: number, least: number): number {
    const field = row.fields[column] ?? '';
    if (DIGITS.test(field) && Number(field) >= least) return Number(field);
    const isRight = (number: number): boolean => Number.isSafeInteger(number) && number >= least;
    return this.number(row, column, isRight, `a whole number from ${least}`);
  }

  /** Returns an error that names a value and its line. `doubt` is appended to the message. */
  wrongValue(row: SourceRow, column: number, allowed: string, doubt = ''): HearsayError {
    const value = show(row.fields[column]);
    return this.wrong(row, `${this.#columns[column]} must be ${allowed}, not ${value}${doubt}`);
  }

  /** An error that names the row's place. */
  wrong(row: SourceRow | undefined, what: string): HearsayError {
    return wrongAt(this.#name, row?.line ?? 1, what);
  }
}

const trimmed = (text: string): string => text.trim();

const isBlank = (field = ''): boolean => field === '' || field.trim() === '';

/** The rows below the header that have a value in one of the columns. */
function* valuesOf(rows: Iterable<SourceRow>, places: readonly number[]): Generator<SourceRow> {
  const isAsWanted = places.every((place, column) => place === column);
  let isHeader = true;
  for (const row of rows) {
    const { line, fields } = row;
    const values = isAsWanted ? row : { line, fields: places.map((place) => fields[place] ?? '') };
    const hasValue = places.some((_, column) => !isBlank(values.fields[column]));
    if (hasValue && !isHeader) yield values;
    isHeader = false;
  }
}
