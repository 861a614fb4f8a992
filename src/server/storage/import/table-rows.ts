/**
 * Streams the rows of a CSV table: RFC 4180 and its unambiguous variants. Errors name the file and the row's first
 * line.
 */

import { CsvError, parse } from 'csv-parse/sync';
import type { IsHeader, RowOptions, SourceRow } from '../../../platform/ports/source.js';
import { exportedText } from '../../../services/csv/text.js';
import { lineCountOf, splitLines, type TableName, TablePlace, tableText } from './table-text.js';

/** A quote that never closes would take the rest of the file into one value. */
const ROW_LENGTH_MAX = 1024 * 1024;

/**
 * Yields the header, then rows of the same width. With `isHeader`, lines above the header are skipped. The caller
 * may reuse a chunk once the next is requested. Throws HearsayError INVALID.
 */
export function* tableRows(
  chunks: Iterable<Uint8Array>,
  name: TableName,
  isHeader?: IsHeader,
  { skipEmpty, nulls = false, keepFormulas = false }: RowOptions = {},
): Generator<SourceRow, void, undefined> {
  const place = new TablePlace(name);
  let keepsEmpty = skipEmpty === false;
  let separator: string | undefined;
  let header: readonly string[] | undefined;
  for (let text of wholeRows(tableText(chunks, place), place)) {
    if (separator === undefined) {
      const layout = findLayout(text, isHeader);
      separator = layout.separator;
      place.line += layout.linesAbove;
      text = text.slice(layout.start);
    }
    const parsed = parseRows(text, separator, place);
    const rows = header === undefined ? withColumnOfNames(parsed) : parsed;
    header ??= rows[0];
    if (header === undefined) continue;
    const hasFormulas = !keepFormulas && text.includes('="');
    const quotings = nulls ? quotingsIn(text, separator) : undefined;
    let index = 0;
    for (const fields of rows) {
      const row =
        fields.length === header.length ? fields : fitted(fields, header, separator, place);
      const isEmpty = !keepsEmpty && row !== header && row?.every(isBlank) === true;
      // Every release must build the same initial state from the same files, so by default the row stays.
      if (isEmpty && skipEmpty === undefined) {
        keepsEmpty = true;
        name.notice?.(
          `${name.file} has an empty row at line ${place.line}, which seed gets: to skip such rows, ` +
            'call source.rows(file, undefined, { skipEmpty: true })',
        );
      }
      if (row !== undefined && (keepsEmpty || !isEmpty)) {
        const read = { line: place.line, fields: hasFormulas ? row.map(exportedText) : row };
        yield quotings === undefined ? read : withNulls(read, quotings[index]);
      }
      index++;
      place.line += lineCountOf(fields);
    }
  }
  if (header === undefined) {
    throw place.wrong('is missing: expected a header with column names');
  }
}

const withNulls = (row: SourceRow, quoting: readonly unknown[] = []): SourceRow => ({
  ...row,
  values: row.fields.map((field, at) => (field === '' && quoting[at] !== true ? null : field)),
});

/** Text in pieces that end with a row. */
function* wholeRows(pieces: Iterable<string>, place: TablePlace): Generator<string> {
  let hasBackslashes = false;
  for (const piece of pieces) {
    hasBackslashes ||= escapesQuotes(piece);
    const text = place.held + (hasBackslashes ? withDoubledQuotes(piece) : piece);
    const end = endOfLastRow(text);
    place.held = '';
    if (end > 0) yield text.slice(0, end);
    place.held = text.slice(end);
    if (place.held.length > ROW_LENGTH_MAX) throw place.wrong(UNCLOSED_QUOTE);
  }
  if (place.held !== '') yield place.held;
}

/** Most tables have no quotes, above all the long ones: splitting takes a fifth of the time of parsing. */
function parseRows(text: string, separator: string, place: TablePlace): string[][] {
  if (hasQuotes(text)) return parseQuoted(text, separator, place);
  const lines = splitLines(text);
  if (lines.at(-1) === '') lines.pop();
  return lines.map((line) => line.split(separator));
}

/** R writes a column of row names without a header for it. */
function withColumnOfNames(rows: string[][]): string[][] {
  const [header = [], ...others] = rows;
  const filled = others.filter((fields) => !fields.every(isBlank));
  const areWider = filled.every(
    (fields) => fields.length === header.length + 1 && !isBlank(fields.at(-1) ?? ''),
  );
  const names = new Set(filled.map(([name]) => name));
  if (!areWider || names.size < 2 || names.size < filled.length) return rows;
  return [['', ...header], ...others];
}

/** Adds or drops empty fields to match the header's width. Returns undefined for an empty row. */
function fitted(
  fields: readonly string[],
  header: readonly string[],
  separator: string,
  place: TablePlace,
): readonly string[] | undefined {
  if (fields.every(isBlank) || fields[0]?.startsWith(CODE_FENCE)) return undefined;
  const width = header.length;
  if (fields.slice(width).every(isBlank) && header.slice(fields.length).every(isBlank)) {
    return header.map((_, column) => fields[column] ?? '');
  }
  const count = fields.length === 1 ? '1 field' : `${fields.length} fields`;
  const remedy =
    fields.length > width
      ? `put a value that has ${JSON.stringify(separator)} in it in quotes`
      : `there is nothing for ${header.slice(fields.length).join()}`;
  throw place.wrong(`has ${count} where the header has ${width}: ${remedy}`);
}

/** Below a table that was copied from a page of Markdown. */
const CODE_FENCE = '```';

const isBlank = (field: string): boolean => field.trim() === '';

// Detection of the separator and the header line.

const CSV_SEPARATORS = [',', ';', '\t', '|'];
/** R separates with spaces by default. */
const SEPARATORS = [...CSV_SEPARATORS, ' '];
/** Lines to search for the header. */
const LINES_ABOVE_MAX = 100;

/** Excel's `sep=` line. */
const TOLD_SEPARATOR = /^"?sep=([,;|\t])/i;
const QUOTED = /"[^"]*"/g;
const LINE = /([^\r\n]*)(?:\r\n?|\n|$)/y;

export interface Layout {
  readonly separator: string;
  /** Where the header begins in the text, and on which line, from 0. */
  readonly start: number;
  readonly linesAbove: number;
}

/** Uses the first line as the header unless `isHeader` recognises another. */
function findLayout(text: string, isHeader: IsHeader = () => false): Layout {
  const lines = firstLines(text);
  for (const [linesAbove, { start, line }] of lines.entries()) {
    const separator = SEPARATORS.find((sign) => isHeader(line.split(sign).map(withoutQuotes)));
    if (separator !== undefined) return { separator, start, linesAbove };
  }
  const first = lines.findIndex(({ line }) => line.trim() !== '');
  const { start = text.length, line = '' } = lines[first] ?? {};
  const linesAbove = Math.max(first, 0);
  const told = TOLD_SEPARATOR.exec(line)?.[1];
  const next = lines[first + 1];
  if (told !== undefined && next !== undefined) {
    return { separator: told, start: next.start, linesAbove: linesAbove + 1 };
  }
  const unquoted = line.replace(QUOTED, '');
  const separator = CSV_SEPARATORS.find((sign) => unquoted.includes(sign)) ?? ',';
  return { separator, start, linesAbove };
}

function firstLines(text: string): { readonly start: number; readonly line: string }[] {
  const lines = [];
  LINE.lastIndex = 0;
  while (lines.length <= LINES_ABOVE_MAX && LINE.lastIndex < text.length) {
    const start = LINE.lastIndex;
    lines.push({ start, line: LINE.exec(text)?.[1] ?? '' });
  }
  return lines;
}

const withoutQuotes = (field: string): string => field.trim().replace(/^"(.*)"$/, '$1');

// Quoted fields. If a text is split at its quotes, the parts with even indexes lie outside the quotes.

const QUOTE = '"';

const REMEDY = 'put a value that contains quotes in quotes, and double each quote inside it';

const hasQuotes = (text: string): boolean => text.includes(QUOTE);

const UNCLOSED_QUOTE = `a quote opens in this row and never closes; ${REMEDY}`;

const WORDS: Readonly<Record<string, string>> = {
  CSV_QUOTE_NOT_CLOSED: UNCLOSED_QUOTE,
  CSV_INVALID_CLOSING_QUOTE: `a quote closes before its value ends; ${REMEDY}`,
  INVALID_OPENING_QUOTE: `a quote appears in the middle of a value; ${REMEDY}`,
};

/** R and Spark put a backslash before a quote in a value, where CSV has the quote twice. */
const escapesQuotes = (text: string): boolean => /\\"[^\s,;|"]/.test(text);

const withDoubledQuotes = (text: string): string => text.replaceAll('\\"', '""');

/** Where the last whole row of a text ends; 0 = there is none. */
function endOfLastRow(text: string): number {
  // A carriage return at the very end may be half of a line end.
  const known = text.endsWith('\r') ? text.slice(0, -1) : text;
  const parts = known.split(QUOTE);
  let end = known.length;
  for (let index = parts.length - 1; index >= 0; index--) {
    const part = parts[index] ?? '';
    const start = end - part.length;
    const lineEnd = Math.max(part.lastIndexOf('\n'), part.lastIndexOf('\r')) + 1;
    if (index % 2 === 0 && lineEnd > 0) return start + lineEnd;
    end = start - QUOTE.length;
  }
  return 0;
}

const optionsFor = (separator: string) => ({
  delimiter: separator,
  record_delimiter: ['\r\n', '\n', '\r'],
  relax_column_count: true,
});

/** Returns for each field of each row whether it has quotes. */
const quotingsIn = (text: string, separator: string): unknown[][] =>
  parse(withoutBlanksAroundQuotes(text, separator), {
    ...optionsFor(separator),
    cast: (_, { quoting }) => quoting,
  });

/** Parses rows that begin at `place`. Throws HearsayError INVALID for a misplaced quote. */
function parseQuoted(text: string, separator: string, place: TablePlace): string[][] {
  const tidy = withoutBlanksAroundQuotes(text, separator);
  const options = optionsFor(separator);
  try {
    return parse(tidy, options);
  } catch (cause) {
    if (!(cause instanceof CsvError)) throw cause;
    const rowsBefore = Number(cause.records);
    const before = rowsBefore === 0 ? [] : parse(tidy, { ...options, to: rowsBefore });
    const line = before.reduce((sum, fields) => sum + lineCountOf(fields), place.line);
    throw place.wrong(WORDS[cause.code] ?? cause.message, line);
  }
}

/** Some programs write a space between a separator and a quote. */
function withoutBlanksAroundQuotes(text: string, separator: string): string {
  if (separator === ' ' || !/[ \t]"|"[ \t]/.test(text)) return text;
  const blanks = separator === '\t' ? ' +' : '[ \t]+';
  const beforeOpening = new RegExp(`([${separator}\r\n])${blanks}$`);
  const afterClosing = new RegExp(`^${blanks}([${separator}\r\n])`);
  return `\n${text}\n`
    .split(QUOTE)
    .map((part, index) =>
      index % 2 === 1 ? part : part.replace(beforeOpening, '$1').replace(afterClosing, '$1'),
    )
    .join(QUOTE)
    .slice(1, -1);
}
