/**
 * Splits the text of a table into rows and fields. A quote opens a value only at the start of a field. Elsewhere it is
 * text, as in `Pizza 12" thin`, which is how spreadsheets read it.
 */

import { CsvError, parse } from 'csv-parse/sync';
import { lineCountOf, splitLines, type TablePlace } from './table-text.js';

const QUOTE = '"';

const REMEDY = 'put a value that contains quotes in quotes, and double each quote inside it';

export const UNCLOSED_QUOTE = `a quote opens in this row and never closes; ${REMEDY}`;

const PROBLEMS: Readonly<Record<string, string>> = {
  CSV_QUOTE_NOT_CLOSED: UNCLOSED_QUOTE,
  CSV_INVALID_CLOSING_QUOTE: `a quote closes before its value ends; ${REMEDY}`,
};

/** Both also match a value that is still open at the end of the text. */
const QUOTED = '"[^"]*(?:""[^"]*)*(?:"|$)';
const QUOTED_WITH_BACKSLASHES = String.raw`"[^"\\]*(?:(?:\\"?|"")[^"\\]*)*(?:"|$)`;

/** R and Spark put a backslash before a quote. Before a separator, that may also be the end of a value such as `C:\`. */
const ESCAPED_QUOTE = /\\"[^\s,;|"]/;

/**
 * Matches each field that has a quote. The groups are a quoted value and the text behind it, and neither is set if the
 * quote is inside the field.
 */
function fieldsWithQuotes(separator: string, quoted: string): RegExp {
  const blanks = `[${' \t'.replace(separator, '')}]*`;
  const ends = `${separator}\r\n`;
  return new RegExp(
    `(?<![^${ends}])(?:${blanks}(${quoted})([^${ends}]*)|[^${ends}"]+"[^${ends}]*)`,
    'g',
  );
}

const quote = (text: string): string => `"${text.replaceAll(QUOTE, '""')}"`;

export class RowSplitter {
  readonly separator: string;
  readonly #standardFields: RegExp;
  readonly #fieldsWithBackslashes: RegExp;
  #hasBackslashes = false;
  /** The first value whose quote was kept as text. */
  firstBare: string | undefined;
  /** The first value that lost its quotes although nothing in it needs quotes. */
  firstStripped: string | undefined;

  constructor(separator: string) {
    this.separator = separator;
    this.#standardFields = fieldsWithQuotes(separator, QUOTED);
    this.#fieldsWithBackslashes = fieldsWithQuotes(separator, QUOTED_WITH_BACKSLASHES);
  }

  /** Returns the whole rows of a text in standard CSV, and the rest unchanged. `text` must begin with a row. */
  cut(text: string, isLast: boolean): readonly [rows: string, rest: string] {
    this.#hasBackslashes ||= this.#escapesQuotes(text);
    const end = isLast ? text.length : this.#endOfLastRow(text);
    return [this.#standardised(text.slice(0, end)), text.slice(end)];
  }

  /** Parses rows from `cut`, which begin at `place`. Throws HearsayError INVALID for a misplaced quote. */
  fieldsIn(rows: string, place: TablePlace): string[][] {
    // Most long tables have no quotes, and splitting takes a fifth of the time of parsing.
    if (!rows.includes(QUOTE)) {
      const lines = splitLines(rows);
      if (lines.at(-1) === '') lines.pop();
      return lines.map((line) => line.split(this.separator));
    }
    try {
      return parse(rows, this.#options);
    } catch (cause) {
      if (!(cause instanceof CsvError)) throw cause;
      const rowsBefore = Number(cause.records);
      const before = rowsBefore === 0 ? [] : parse(rows, { ...this.#options, to: rowsBefore });
      const line = before.reduce((sum, fields) => sum + lineCountOf(fields), place.line);
      throw place.wrong(PROBLEMS[cause.code] ?? cause.message, line);
    }
  }

  /** Returns for each field of rows from `cut` whether it has quotes. */
  quotingsIn(rows: string): unknown[][] {
    return parse(rows, { ...this.#options, cast: (_, { quoting }) => quoting });
  }

  get #options() {
    const ends = ['\r\n', '\n', '\r'];
    return { delimiter: this.separator, record_delimiter: ends, relax_column_count: true };
  }

  get #fields(): RegExp {
    return this.#hasBackslashes ? this.#fieldsWithBackslashes : this.#standardFields;
  }

  #escapesQuotes(text: string): boolean {
    if (!ESCAPED_QUOTE.test(text)) return false;
    return [...text.matchAll(this.#fieldsWithBackslashes)].some(
      ([, quoted = '', behind = '']) => ESCAPED_QUOTE.test(quoted) && behind.trim() === '',
    );
  }

  /** 0 if the text has no whole row. */
  #endOfLastRow(text: string): number {
    // A carriage return at the very end may be half of a line end.
    const known = text.endsWith('\r') ? text.slice(0, -1) : text;
    const masked = known.includes(QUOTE)
      ? known.replace(this.#fields, ({ length }) => QUOTE.repeat(length))
      : known;
    return Math.max(masked.lastIndexOf('\n'), masked.lastIndexOf('\r')) + 1;
  }

  /** Also drops the blanks that some programs write around a quoted value. */
  #standardised(rows: string): string {
    if (!rows.includes(QUOTE)) return rows;
    return rows.replace(this.#fields, (field, quoted: string | undefined, behind: string) => {
      const isClosedEarly = quoted !== undefined && /[^ \t]/.test(behind);
      // Programs write tab-separated values without quoting, because no value has a tab.
      if (
        quoted === undefined ||
        (isClosedEarly && this.separator === '\t' && !/[\t\r\n]/.test(quoted))
      ) {
        this.firstBare ??= field;
        return quote(field);
      }
      if (this.firstStripped === undefined && !this.#needsQuotes(quoted))
        this.firstStripped = quoted;
      const value = this.#hasBackslashes ? quoted.replaceAll('\\"', '""') : quoted;
      return isClosedEarly ? value + behind : value;
    });
  }

  /** A line end does not count, because two stray quotes may have joined their rows. */
  #needsQuotes(quoted: string): boolean {
    if (/[\r\n]/.test(quoted)) return false;
    return quoted.includes(this.separator) || quoted.slice(1, -1).includes(QUOTE);
  }
}
