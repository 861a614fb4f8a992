/**
 * Streams the rows of a CSV table: RFC 4180 and its unambiguous variants. Errors name the file and the row's first
 * line.
 */

import { show } from '../../base/text/phrases.js';
import type { IsHeader, RowOptions, SourceRow } from '../../platform/ports/source.js';
import { exportedText } from '../cells/text.js';
import { findLayout, isBlank, reportTitle, withColumnOfNames } from './layout.js';
import { RowSplitter, UNCLOSED_QUOTE } from './quotes.js';
import { lineCountOf, type TableName, TablePlace, tableText } from './table-text.js';

/** A quote that never closes would take the rest of the file into one value. */
const ROW_LENGTH_MAX = 1024 * 1024;

export interface QuotedRow extends SourceRow {
  /** With the option `quotings`: true for each field that has quotes. */
  readonly quotings?: readonly unknown[] | undefined;
  readonly separator?: string;
}

/**
 * Yields the header, then rows of the same width. With `isHeader`, lines above the header are skipped. The caller
 * may reuse a chunk once the next is requested. Throws HearsayError INVALID.
 */
export function* tableRows(
  chunks: Iterable<Uint8Array>,
  name: TableName,
  isHeader?: IsHeader,
  options: RowOptions & { readonly quotings?: boolean } = {},
): Generator<QuotedRow, void, undefined> {
  const { skipEmpty, nulls = false, keepFormulas = false } = options;
  const place = new TablePlace(name);
  let keepsEmpty = skipEmpty === false;
  let header: readonly string[] | undefined;
  for (const [text, splitter] of wholeRows(tableText(chunks, place), place, isHeader)) {
    const { separator } = splitter;
    let rows = splitter.fieldsIn(text, place);
    if (header === undefined) {
      if (isHeader === undefined) reportTitle(rows, place);
      rows = withColumnOfNames(rows, text, place);
      header = rows[0];
    }
    if (header === undefined) continue;
    const hasFormulas = !keepFormulas && text.includes('="');
    const needsQuotings = nulls || (options.quotings === true && text.includes('"'));
    const quotings = needsQuotings ? splitter.quotingsIn(text) : undefined;
    let index = 0;
    for (const fields of rows) {
      const row =
        fields.length === header.length ? fields : fitted(fields, header, separator, place);
      const isEmpty = !keepsEmpty && row !== header && row?.every(isBlank) === true;
      // Seeds of earlier releases may rely on such a row, so by default it stays.
      if (isEmpty && skipEmpty === undefined) {
        keepsEmpty = true;
        name.notice?.(
          `${name.file} has an empty row at line ${place.line}, which seed gets: to skip such rows, ` +
            'call source.rows(file, undefined, { skipEmpty: true })',
        );
      }
      if (row !== undefined && (keepsEmpty || !isEmpty)) {
        const read = { line: place.line, fields: hasFormulas ? row.map(exportedText) : row };
        if (options.quotings !== true) yield nulls ? withNulls(read, quotings?.[index]) : read;
        else yield { line: read.line, fields: read.fields, quotings: quotings?.[index], separator };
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

/** Yields the table from its header on, as standard CSV in pieces that end with a row. */
function* wholeRows(
  pieces: Iterable<string>,
  place: TablePlace,
  isHeader?: IsHeader,
): Generator<readonly [string, RowSplitter]> {
  let splitter: RowSplitter | undefined;
  for (let piece of pieces) {
    if (splitter === undefined) {
      const { separator, start, linesAbove } = findLayout(piece, place, isHeader);
      splitter = new RowSplitter(separator);
      place.line += linesAbove;
      piece = piece.slice(start);
    }
    const [rows, rest] = splitter.cut(place.held + piece, false);
    place.held = '';
    if (rows !== '') yield [rows, splitter];
    place.held = rest;
    if (rest.length > ROW_LENGTH_MAX) throw place.wrong(UNCLOSED_QUOTE);
  }
  if (splitter === undefined) return;
  if (place.held !== '') yield [splitter.cut(place.held, true)[0], splitter];
  const { firstBare, firstStripped } = splitter;
  if (firstBare === undefined || firstStripped === undefined) return;
  place.notice(
    `keeps the quote in ${show(firstBare)}, but loses the quotes around ${show(firstStripped.slice(1, -1))}: ` +
      'if the file has no quoting, read it with source.plainRows',
  );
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
      ? `put a value that has ${JSON.stringify(separator)} in it in quotes${width === 1 ? ', or delete the title above the header' : ''}`
      : `there is nothing for ${header.slice(fields.length).join()}`;
  throw place.wrong(`has ${count} where the header has ${width}: ${remedy}`);
}

/** Below a table that was copied from a page of Markdown. */
const CODE_FENCE = '```';
