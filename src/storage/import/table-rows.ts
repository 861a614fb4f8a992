/**
 * Rows of a table as programs save them: CSV by RFC 4180, and what differs from it without doubt.
 * Errors name the file and the line where the row begins. Memory does not
 * grow with the file.
 */

import { CsvError, parse } from 'csv-parse/sync';
import type { IsHeader, SourceRow } from '../../ports/source.js';
import { lineCountOf, splitLines, type TableName, TablePlace, tableText } from './table-text.js';

/** A quote that never closes would take the rest of the file into one value. */
const ROW_LENGTH_MAX = 1024 * 1024;

/**
 * The rows, header first; with `isHeader`, what stands above the header is left out. Every row has as
 * many fields as the header. A chunk may be overwritten once the next one is asked for.
 * Throws HearsayError INVALID.
 */
export function* tableRows(
  chunks: Iterable<Uint8Array>,
  name: TableName,
  isHeader?: IsHeader,
): Generator<SourceRow, void, undefined> {
  const place = new TablePlace(name);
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
    for (const fields of rows) {
      const row =
        fields.length === header.length ? fields : fitted(fields, header, separator, place);
      if (row !== undefined) yield { line: place.line, fields: row };
      place.line += lineCountOf(fields);
    }
  }
  if (header === undefined) {
    throw place.wrong('is missing: expected a header with column names');
  }
}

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

/** R writes names of rows in front of them, and none for their column. */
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

/** A row with as many fields as the header, where only empty ones differ; undefined = all are empty. */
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

/** How a table is laid out: which sign separates its fields, and where its header begins. */

const CSV_SEPARATORS = [',', ';', '\t', '|'];
/** R separates by blanks unless it is told otherwise. */
const SEPARATORS = [...CSV_SEPARATORS, ' '];
/** Nobody puts more above a table. */
const LINES_ABOVE_MAX = 100;

/** The line with which Excel is told the separator. */
const TOLD_SEPARATOR = /^"?sep=([,;|\t])/i;
const QUOTED = /"[^"]*"/g;
const LINE = /([^\r\n]*)(?:\r\n?|\n|$)/y;

export interface Layout {
  readonly separator: string;
  /** Where the header begins in the text, and on which line, from 0. */
  readonly start: number;
  readonly linesAbove: number;
}

/** Judges by the beginning of the text. Without `isHeader`, or where it finds none, the first line is the header. */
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

/**
 * Text with quotes in it. Outside them, line ends, separators and blanks mean something; inside, they
 * are part of a value. Split at its quotes, every other part of a text is outside.
 */

const QUOTE = '"';

const REMEDY = 'a value with quotes in it stands in quotes, and has each of its own twice';

const hasQuotes = (text: string): boolean => text.includes(QUOTE);

const UNCLOSED_QUOTE = `a quote opens in this row and never closes; ${REMEDY}`;

const WORDS: Readonly<Record<string, string>> = {
  CSV_QUOTE_NOT_CLOSED: UNCLOSED_QUOTE,
  CSV_INVALID_CLOSING_QUOTE: `a quote closes before its value ends; ${REMEDY}`,
  INVALID_OPENING_QUOTE: `a quote stands in the middle of a value; ${REMEDY}`,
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

/** The rows of a text, which begins at `place`. Throws HearsayError INVALID where a quote is misplaced. */
function parseQuoted(text: string, separator: string, place: TablePlace): string[][] {
  const tidy = withoutBlanksAroundQuotes(text, separator);
  const options = {
    delimiter: separator,
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
  };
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

/** Some put a blank after each separator: a quote behind it opens a value all the same. */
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
