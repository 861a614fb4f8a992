/** Parses CSV text piece by piece with csv-parse, and refuses quotes that allow two readings. */

import { CsvError, type Options, parse } from 'csv-parse/sync';
import { describeBytes } from '../../base/bytes.js';
import { LIMITS } from '../../base/limits.js';
import type { RowOptions, SourceRow } from '../../platform/ports/source.js';
import { passing, type TableName, wrongAt } from '../cells/faults.js';
import type { Layout } from './layout.js';
import { lineEndsIn, linesOf, splitLines } from './table-text.js';

const PROBLEMS: Readonly<Record<string, string>> = {
  CSV_QUOTE_NOT_CLOSED: 'a quote opens in this row and never closes',
  CSV_INVALID_CLOSING_QUOTE: 'a quote closes before its cell ends',
  CSV_NON_TRIMABLE_CHAR_AFTER_CLOSING_QUOTE: 'a quote closes before its cell ends',
  INVALID_OPENING_QUOTE: 'a cell has a quote inside it, although quotes enclose other cells',
};

export class CsvRecords {
  readonly separator: string;
  readonly headerLine: number;
  readonly #name: TableName;
  readonly #layout: Layout;
  readonly #options: RowOptions;
  readonly #opensQuote: RegExp;
  #line: number;
  /** The beginning of a row whose quote is still open. */
  #held = '';
  /** The length of `#held` at its latest parse. It must double before the next, so that the cost stays linear. */
  #triedLength = 0;
  #hasQuotedCells = false;
  /** The first line with a quote inside a cell, as in `Pizza 12" thin`. That is text if no cell begins with a quote. */
  #bareQuoteLine: number | undefined;

  constructor(name: TableName, layout: Layout, options: RowOptions) {
    this.separator = layout.separator;
    this.#name = name;
    this.#layout = layout;
    this.#options = options;
    this.#line = this.headerLine = layout.line;
    this.#opensQuote = new RegExp(`(?:^|[\\r\\n]|${RegExp.escape(layout.separator)})[ \\t]{0,99}"`);
  }

  /** Returns the rows that a piece completes. A piece ends with a line, and null ends the text. Throws HearsayError INVALID. */
  push(piece: string | null): SourceRow[] {
    const text = (this.#held += piece ?? '');
    if (piece !== null && text.length < Math.min(2 * this.#triedLength, LIMITS.importRowBytes))
      return [];
    this.#held = '';
    const hasQuotes =
      this.#options.quotes !== 'none' && text.includes('"') && this.#opensQuote.test(text);
    const rows = hasQuotes ? this.#parse(text, piece === null) : this.#split(text);
    this.#triedLength = this.#held.length;
    if (this.#held.length >= LIMITS.importRowBytes)
      throw this.#wrongQuote(
        `this row is longer than ${describeBytes(LIMITS.importRowBytes)}, or its quote never closes`,
      );
    if (
      this.#options.quotes === undefined &&
      this.#hasQuotedCells &&
      this.#bareQuoteLine !== undefined
    )
      throw this.#wrongQuote(PROBLEMS['INVALID_OPENING_QUOTE'], this.#bareQuoteLine);
    return rows;
  }

  /** Most long tables have no quotes, and splitting takes a fifth of the time of parsing. */
  #split(text: string): SourceRow[] {
    const { ltrim, rtrim } = this.#layout.padding;
    if (text.includes('"'))
      this.#bareQuoteLine ??= this.#line + lineEndsIn(text.slice(0, text.indexOf('"')));
    return Array.from(linesOf([text]), (line) => {
      let fields = line.split(this.separator);
      if (ltrim) fields = fields.map((field) => field.trimStart());
      if (rtrim) fields = fields.map((field) => field.trimEnd());
      return { line: this.#line++, fields };
    });
  }

  #parse(text: string, isLast: boolean): SourceRow[] {
    this.#hasQuotedCells = true;
    try {
      return this.#rowsIn(text);
    } catch (cause) {
      if (!(cause instanceof CsvError)) throw cause;
      const [firstLine, count] = [this.#line, Number(cause.records)];
      const rows = count === 0 ? [] : this.#rowsIn(text, count);
      if (isLast || cause.code !== 'CSV_QUOTE_NOT_CLOSED')
        throw this.#wrongQuote(PROBLEMS[cause.code] ?? cause.message);
      this.#held = text
        .split(/(?<=\n|\r(?!\n))/)
        .slice(this.#line - firstLine)
        .join('');
      return rows;
    }
  }

  #rowsIn(text: string, count?: number): SourceRow[] {
    const { quotes, nulls, quotings: wantsQuotings } = this.#options;
    const quotings: boolean[] = [];
    const options: Options = {
      ...this.#layout.padding,
      delimiter: this.separator,
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      relax_quotes: quotes === 'double',
      escape: quotes === 'backslash' ? '\\' : '"',
      ...(count !== undefined && { to: count }),
      ...((nulls || wantsQuotings) && {
        cast: (field, { quoting }) => (quotings.push(quoting), field),
      }),
    };
    let cells = 0;
    return parse(text, options).map((fields) => {
      const row = {
        line: this.#line,
        fields,
        quotings: quotings.slice(cells, (cells += fields.length)),
      };
      const lineEnds = fields.reduce((sum, field) => sum + lineEndsIn(field), 0);
      if (lineEnds > 0 && quotes === undefined && this.#mayBeSeveralRows(fields))
        throw this.#wrongQuote(
          `a quote joins ${lineEnds + 1} lines, although each has all columns`,
        );
      this.#line += 1 + lineEnds;
      return row;
    });
  }

  /** Two ditto marks in a file without quoting are valid CSV too. */
  #mayBeSeveralRows(fields: readonly string[]): boolean {
    const lines = splitLines(fields.join(this.separator));
    return (
      fields.length > 1 &&
      lines.every((line) => line.split(this.separator).length === fields.length)
    );
  }

  #wrongQuote(problem = '', line = this.#line): Error {
    const remedy = passing(this.#name, 'quotes', 'double', 'backslash', 'none');
    return wrongAt(
      this.#name,
      line,
      `${problem}: put each cell that has a quote in quotes, and double that quote; or ${remedy}`,
    );
  }
}
