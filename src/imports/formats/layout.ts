/** Finds a table's header and separator in its first lines, and refuses if those lines allow two readings. */

import { LIMITS } from '../../base/limits.js';
import { show } from '../../base/text/phrases.js';
import type { IsHeader, TextOptions } from '../../platform/ports/source.js';
import { expectWidth, located, passing, type TableName, wrongAt } from '../cells/faults.js';

const SEPARATORS = [',', ';', '\t', '|'];
/** The lines that may be the header, and that test a separator. */
const LINES = 101;

/** Excel's `sep=` line. */
const DECLARED_SEPARATOR = /^"?sep=([,;|\t])/i;
const QUOTED = /"[^"]*(?:""[^"]*)*"/g;
const BRACKETED = /\([^()]*\)|\[[^[\]]*\]/g;

export interface Layout {
  readonly separator: string;
  /** Whether the header shows that spaces before, or after, each separator only align the columns. */
  readonly padding: { readonly ltrim: boolean; readonly rtrim: boolean };
  /** Where the header begins in the text, and on which line. */
  readonly start: number;
  readonly line: number;
}

export const isBlank = (field: string): boolean => field.trim() === '';

/** Uses the first line as the header unless `isHeader` recognises another. `text` is the beginning of the file. */
export function findLayout(
  text: string,
  name: TableName,
  isHeader: IsHeader | undefined,
  options: TextOptions,
): Layout {
  const lines = text.split(/(?<=\n|\r(?!\n))/, Math.max(LINES, options.header ?? 0));
  const first = Math.max(
    lines.findIndex((line) => !isBlank(line)),
    0,
  );
  const declared = DECLARED_SEPARATOR.exec(lines[first] ?? '')?.[1];
  const stated = options.separator ?? declared;
  const candidates = stated === undefined ? SEPARATORS : [stated];
  const acceptedIn = (line = ''): string[] =>
    candidates.filter((sign) => {
      const cells = line.split(sign, LIMITS.importColumns + 1);
      return cells.length <= LIMITS.importColumns && isHeader?.(cells.map(withoutQuotes));
    });
  const top = declared === undefined ? first : first + 1;
  const at =
    options.header === undefined
      ? Math.max(
          lines.findIndex((line) => acceptedIn(line).length > 0),
          top,
        )
      : options.header - 1;
  const start = lines.slice(0, at).join('').length;
  // Quoted text says nothing about the layout, and may span lines.
  const [header = '', ...rows] = text
    .slice(start)
    .replace(QUOTED, 'x')
    .split(/\r\n?|\n/, LINES)
    .filter((line, index) => index === 0 || !isBlank(line));
  const accepted = acceptedIn(lines[at]);
  const [separator = stated ?? ',', rival] = separatorsOf(
    header,
    rows,
    accepted.length > 0 ? accepted : candidates,
  );
  if (rival !== undefined)
    throw wrongAt(
      name,
      at + 1,
      `may have the separator ${show(separator)} or ${show(rival)}: ${passing(name, 'separator', separator, rival)}`,
    );
  const headings = header.split(separator);
  expectWidth(name, at + 1, headings.length, 'column');
  if (options.header === undefined) {
    expectTitles(lines.slice(0, at), top, headings, separator, name);
    if (isHeader === undefined && looksLikeTitle(headings, rows, separator, stated !== undefined))
      throw wrongAt(
        name,
        at + 1,
        `has fewer headings than columns, so it may be a title: to name the header's line, ${passing(name, 'header', at + 2, at + 1)}`,
      );
  }
  const areAll = (padded: readonly string[], form: RegExp): boolean =>
    padded.length > 0 && padded.every((heading) => form.test(heading));
  const padding = {
    ltrim: areAll(headings.slice(1), /^[ \t]/),
    rtrim: areAll(headings.slice(0, -1), /[ \t]$/),
  };
  return { separator, padding, start, line: at + 1 };
}

/** Returns the signs that split the header and all rows alike, or else the first that splits the header. */
function separatorsOf(
  header: string,
  rows: readonly string[],
  candidates: readonly string[],
): string[] {
  const present = candidates.filter((sign) => header.replace(/([,;])\t+/g, '$1').includes(sign));
  const fitting = present.filter((sign) => {
    const headings = header.split(sign);
    return rows.every((row) => hasWidthOf(headings, row.split(sign)));
  });
  // Brackets prove that a sign belongs to a heading, as in `Price (EUR, net)`.
  const outside = fitting.filter((sign) => header.replace(BRACKETED, '').includes(sign));
  return [outside, fitting].find(({ length }) => length > 0) ?? present.slice(0, 1);
}

/** Empty fields at the end do not count. */
export const hasWidthOf = (header: readonly string[], fields: readonly string[]): boolean =>
  fields.slice(header.length).every(isBlank) && header.slice(fields.length).every(isBlank);

/** Throws if a line above the header may be a row, as after a spreadsheet has sorted the header with the rows. */
function expectTitles(
  above: readonly string[],
  top: number,
  headings: readonly string[],
  separator: string,
  name: TableName,
): void {
  const least = Math.min(2, headings.filter((heading) => !isBlank(heading)).length);
  let hasTitle = false;
  for (const [at, line] of above.entries()) {
    const cells = line.replace(QUOTED, (cell) => (cell === '""' ? '' : 'x')).split(separator);
    const filled = at < top ? 0 : cells.filter((cell) => !isBlank(cell)).length;
    hasTitle ||= filled > 0;
    if (filled < Math.max(least, 1) || !hasWidthOf(headings, cells)) continue;
    const skipping = passing(name, 'header', above.length + 1);
    throw wrongAt(
      name,
      at + 1,
      `stands above the header, but may be a row: move the header to the top; to skip the lines above it, ${skipping}`,
    );
  }
  if (hasTitle)
    name.notice?.(
      located(name, above.length + 1, 'is the header, and the title above it was skipped'),
    );
}

/** A spreadsheet pads a title to the table's width. Without that, the title hides the separator. */
function looksLikeTitle(
  headings: readonly string[],
  rows: readonly string[],
  separator: string,
  isStated: boolean,
): boolean {
  if (headings.length === 1)
    return !isStated && rows.length > 0 && rows.every((row) => /[;\t|]/.test(row));
  return (
    isBlank(headings.at(-1) ?? '') &&
    rows.some((row) => !isBlank(row.split(separator)[headings.length - 1] ?? ''))
  );
}

const withoutQuotes = (field: string): string => field.trim().replace(/^"(.*)"$/, '$1');
