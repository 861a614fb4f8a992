/**
 * Reads a table of initial data by column name, in any order and case. Normalises values, and reports errors by
 * file and line.
 */

import { HearsayError } from '../../base/errors.js';
import type { Source, SourceRow } from '../../platform/ports/source.js';
import { show } from '../../base/text/phrases.js';
import { doubtAbout, lossIn, numbersIn } from './numbers.js';
import { textOfFormula, tidied, withoutMisreading, writtenText } from './text.js';

/** Up to 15 digits always fit a safe integer. With at most two decimals, the point cannot separate thousands. */
const PLAIN_NUMBER = /^[0-9]{1,15}(?:\.[0-9]{1,2})?$/;
const DIGITS = /^[0-9]{1,15}$/;

/** One file. Its methods throw HearsayError INVALID for invalid content. */
export class CsvTable {
  /** Streams the rows after the header, with fields in the order of `columns`. */
  readonly rows: Iterable<SourceRow>;
  /** Null if the source reports its own progress. */
  readonly rowCount: number | null;
  /** The optional columns that the file lacks. */
  readonly absent: readonly string[];
  readonly #label: string;
  readonly #file: string;
  readonly #columns: readonly string[];
  readonly #notice: Source['notice'];
  #hasMisreading = false;

  /** A missing `optional` column reads as empty. Only with `allowsOthers` may a single required column have neighbours. */
  constructor(
    source: Source,
    file: string,
    columns: readonly string[],
    optional: readonly string[] = [],
    allowsOthers = false,
  ) {
    this.#label = source.label;
    this.#file = file;
    this.#columns = columns;
    this.#notice = source.notice;
    const required = columns.filter((column) => !optional.includes(column));
    const countIn = (names: readonly string[]): number =>
      missing(required, names).length > 0 ? 0 : columns.length - missing(columns, names).length;
    // A single column name could occur in any line, so it must be the line's only field.
    const isHeader = (names: readonly string[]): boolean =>
      countIn(names) > (names.filter((name) => !isBlank(name)).length === 1 ? 0 : 1);
    const isLong = source.shareRead !== undefined;
    const read = (): Iterable<SourceRow> =>
      source.rows(file, isHeader, { skipEmpty: false, keepFormulas: true });
    const rows = isLong ? read() : [...read()];
    const [header] = rows;
    const names = header?.fields ?? [];
    if (!(allowsOthers ? countIn(names) > 0 : isHeader(names)))
      throw this.#wrongHeader(header, required);
    this.absent = missing(optional, names);
    const places = this.#placesIn(header);
    this.rows = { [Symbol.iterator]: () => valuesOf(isLong ? read() : rows, places) };
    this.rowCount = Array.isArray(rows) ? rows.length - 1 : null;
  }

  /** Returns a field without its outer spaces. */
  text(row: SourceRow, column: number): string {
    return this.#textOf(row.fields[column] ?? '').trim();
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
    const text = field === undefined ? undefined : tidy(this.#textOf(field));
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
    const text = tidy(this.#textOf(field));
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
    return new HearsayError('INVALID', this.#located(row, what));
  }

  /** Reports an assumption about a row to the user. */
  report(row: SourceRow, what: string): void {
    this.#notice?.(this.#located(row, what));
  }

  #located(row: SourceRow | undefined, what: string): string {
    return `${this.#file} in ${this.#label}, line ${row?.line ?? 1}: ${what}`;
  }

  #textOf(field: string): string {
    const kept = textOfFormula(field);
    if (kept !== null) return kept;
    const text = writtenText(field);
    const original = withoutMisreading(text);
    if (original !== text && !this.#hasMisreading) {
      this.#hasMisreading = true;
      const example = `${show(text)} is read as ${show(original)}`;
      this.#notice?.(
        `${this.#file} in ${this.#label} was once saved in a wrong encoding: ${example}`,
      );
    }
    return tidied(original);
  }

  #wrongHeader(header: SourceRow | undefined, required: readonly string[]): HearsayError {
    const names = header?.fields ?? [];
    const lacking = missing(required, names);
    const lack = lacking.length === 0 ? '' : `, which lacks ${lacking.join()}`;
    const found = `${show(names.join())}${lack}`;
    return this.wrong(header, `the header must be ${this.#columns.join()}, not ${found}`);
  }

  /** Returns each column's index in the header, or -1. */
  #placesIn(header: SourceRow | undefined): readonly number[] {
    const names = header?.fields ?? [];
    const keys = names.map(keyOf);
    return this.#columns.map((column) => {
      const place = keys.indexOf(keyOf(column));
      if (keys.indexOf(keyOf(column), place + 1) < 0) return place;
      throw this.wrong(header, `the header has two columns ${column}: remove one of them`);
    });
  }
}

/** `Movie ID` and `movie_id` name the same column as `movieId`. */
export const keyOf = (name: string): string =>
  name
    .normalize('NFKC')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, '');

function missing(columns: readonly string[], names: readonly string[]): readonly string[] {
  const keys = new Set(names.map(keyOf));
  return columns.filter((column) => !keys.has(keyOf(column)));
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
