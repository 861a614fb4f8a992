/** Finds a table's header and separator in its first lines, and reports each guess that those lines do not prove. */

import { orElse } from '../../base/or-else.js';
import { show } from '../../base/text/phrases.js';
import type { IsHeader } from '../../platform/ports/source.js';
import { RowSplitter } from './quotes.js';
import type { TablePlace } from './table-text.js';

const CSV_SEPARATORS = [',', ';', '\t', '|'];
/** R separates with spaces by default. */
const SEPARATORS = [...CSV_SEPARATORS, ' '];
/** Lines to search for the header. */
const LINES_ABOVE_MAX = 100;

/** Excel's `sep=` line. */
const DECLARED_SEPARATOR = /^"?sep=([,;|\t])/i;
const QUOTED = /"[^"]*"/g;
const BRACKETED = /\([^()]*\)|\[[^[\]]*\]/g;
const LINE = /([^\r\n]*)(?:\r\n?|\n|$)/y;
const DECIMAL = /^\s*[€£$]?\s*[-+]?\d[\d. ]*(?:,\d+)?\s*[€£$%]?\s*$/;

export interface Layout {
  readonly separator: string;
  /** Where the header begins in the text, and on which line, from 0. */
  readonly start: number;
  readonly linesAbove: number;
}

/** Uses the first line as the header unless `isHeader` recognises another. `text` is the beginning of the file. */
export function findLayout(text: string, place: TablePlace, isHeader?: IsHeader): Layout {
  const lines = firstLines(text);
  const first = lines.findIndex(({ line }) => line.trim() !== '');
  const { start = text.length, line = '' } = lines[first] ?? {};
  const declared = DECLARED_SEPARATOR.exec(line)?.[1];
  for (const [linesAbove, { start, line }] of lines.entries()) {
    const accepted = SEPARATORS.filter((sign) => isHeader?.(line.split(sign).map(withoutQuotes)));
    if (accepted[0] === undefined) continue;
    if (declared !== undefined && accepted.includes(declared))
      return { separator: declared, start, linesAbove };
    const separator = chooseSeparator(text.slice(start), line, accepted, place) ?? accepted[0];
    return { separator, start, linesAbove };
  }
  const linesAbove = Math.max(first, 0);
  const next = lines[first + 1];
  if (declared !== undefined && next !== undefined) {
    return { separator: declared, start: next.start, linesAbove: linesAbove + 1 };
  }
  const separator = chooseSeparator(text.slice(start), line, CSV_SEPARATORS, place) ?? ',';
  return { separator, start, linesAbove };
}

/** Returns undefined if the header has one column, and nothing speaks against commas. `table` begins with the header. */
function chooseSeparator(
  table: string,
  header: string,
  accepted: readonly string[],
  place: TablePlace,
): string | undefined {
  const unquoted = header.replace(QUOTED, '').replace(/([,;])\t+/g, '$1');
  const present = CSV_SEPARATORS.filter(
    (sign) => accepted.includes(sign) && unquoted.includes(sign),
  );
  if (accepted.includes(';') && isColumnOfDecimals(table, unquoted)) {
    place.notice(
      'was read as one column of numbers with decimal commas: ' +
        'if the comma is the separator, add the first line "sep=,"',
    );
    return ';';
  }
  if (present.length < 2) return present[0];
  const fitting = present.filter((sign) => hasEvenRows(table, sign, place));
  // If no separator fits, the likeliest one gives the most helpful error.
  const candidates = fitting.length > 0 ? fitting : present;
  // Brackets prove that a sign belongs to a heading, as in `Price (EUR, net)`.
  const outside = unquoted.replace(BRACKETED, '');
  const open = candidates.filter((sign) => outside.includes(sign));
  const [chosen, other] = open.length > 0 ? open : candidates;
  if (other !== undefined && fitting.length > 0) {
    place.notice(
      `was split at ${show(chosen)}, but ${show(other)} fits all rows too: ` +
        `if that is the separator, add the first line ${show(`sep=${other}`)}`,
    );
  }
  return chosen;
}

/** A spreadsheet with decimal commas saves a single column without quotes. */
function isColumnOfDecimals(table: string, header: string): boolean {
  if (/[,;\t|]/.test(header.replace(BRACKETED, ''))) return false;
  const [, ...rows] = firstLines(table).filter(({ line }) => line.trim() !== '');
  const isDecimal = rows.every(({ line }) => DECIMAL.test(line));
  // R and pandas number their rows, and may have no heading for that column.
  const first = rows.length > 2 ? Number.parseInt(rows[0]?.line ?? '', 10) : 1;
  const isNumbered = rows.every(({ line }, index) => line.startsWith(`${first + index},`));
  return isDecimal && !isNumbered && rows.some(({ line }) => line.includes(','));
}

/** Whether the rows have the header's width. Empty fields at the end do not count. */
function hasEvenRows(table: string, separator: string, place: TablePlace): boolean {
  const splitter = new RowSplitter(separator);
  const parse = () => splitter.fieldsIn(splitter.cut(`${table}\n`, false)[0], place);
  const [header, ...rows] = orElse(parse, []);
  if (header === undefined) return false;
  const filled = rows.filter((fields) => !fields.every(isBlank));
  const fits = (fields: readonly string[]): boolean =>
    fields.slice(header.length).every(isBlank) && header.slice(fields.length).every(isBlank);
  return filled.every(fits);
}

/**
 * R writes a column of row names without a heading. An unquoted decimal comma makes rows too wide in the same way, so
 * only R's quotes prove the guess. `rows` are the first rows, header first, and `text` is their text.
 */
export function withColumnOfNames(rows: string[][], text: string, place: TablePlace): string[][] {
  const [header = [], ...others] = rows;
  const filled = others.filter((fields) => !fields.every(isBlank));
  const areWider = filled.every(
    (fields) => fields.length === header.length + 1 && !isBlank(fields.at(-1) ?? ''),
  );
  const names = new Set(filled.map(([name]) => name));
  if (!areWider || names.size < 2 || names.size < filled.length) return rows;
  const isFromR = /^".*[\r\n]+"/.test(text) && (header.length > 1 || names.has('1'));
  if (!isFromR) {
    place.notice(
      `has one field more in each row than in line ${place.line}, so the first field was read as the row's name, as R ` +
        'writes it: if a value has the separator in it, put that value in quotes; if that line is a title, delete it',
    );
  }
  return [['', ...header], ...others];
}

/** Reports a first line that lacks headings for the columns below it. */
export function reportTitle([first = [], ...others]: readonly string[][], place: TablePlace): void {
  const filled = others.filter((fields) => !fields.every(isBlank));
  // A spreadsheet pads a title to the table's width. Without that, the title hides the separator.
  const isTitle =
    first.length > 1
      ? isBlank(first.at(-1) ?? '') &&
        filled.some((fields) => fields.length === first.length && !fields.some(isBlank))
      : filled.length > 0 && filled.every((fields) => /[;\t|]/.test(fields.join()));
  if (!isTitle) return;
  place.notice(
    `has fewer headings than columns in line ${place.line}, which seed gets as the header: ` +
      'if that line is a title, delete it, or pass isHeader to source.rows',
  );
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

export const isBlank = (field: string): boolean => field.trim() === '';
