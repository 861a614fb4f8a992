/** Turns the stored values of a row into the values that its type promises. */

import { isPlainObject } from '../../base/any-realm.js';
import { InvariantError } from '../../base/assert.js';
import { jsonIn } from '../../base/or-else.js';
import { show } from '../../base/text/phrases.js';
import { isContainer } from '../../base/json/same-values.js';
import {
  type Columns,
  type Encoding,
  hasKind,
  isEncoded,
  isJsonText,
  isOpaque,
  isStoredForm,
  mixtureIn,
  needsDecoding,
  nestedColumnsOf,
  UNKNOWN,
} from './encodings.js';

export type Row = Record<string, unknown>;

export const ONE_TYPE =
  'give all alternatives one type, select them as separate columns, or read a JSON path with ->';

const CORRECT_ROW = 'correct the row in a migration';

const mixed = (column: string, encoding: Encoding): string =>
  `the column ${column} mixes ${mixtureIn(encoding)}, which SQLite stores alike: ${ONE_TYPE}`;

/** Describes the columns in which some values cannot be decoded. */
export const mixturesIn = (columns: Columns): string[] =>
  columns.flatMap(([name, encoding]) => {
    if (mixtureIn(encoding) !== undefined) return mixed(name, encoding);
    return hasKind(encoding, 'rows') ? mixturesIn(nestedColumnsOf(encoding)) : [];
  });

/**
 * Decodes a row in place, and adds the doubtful readings to `mistakes`. Throws InvariantError if a value has two meanings,
 * or lacks the JSON of its column.
 */
export function decodeRow(row: Row, columns: Columns, mistakes: Set<string>): void {
  for (const [name, encoding] of columns) {
    if (encoding.some(needsDecoding) && row[name] !== undefined)
      row[name] = decoded(name, row[name], encoding, mistakes);
  }
}

function decoded(
  column: string,
  stored: unknown,
  encoding: Encoding,
  mistakes: Set<string>,
): unknown {
  if (encoding.some(isOpaque)) checkOpaque(column, stored, mistakes);
  if (typeof stored === 'number') return decodedNumber(column, stored, encoding, mistakes);
  // Inside of other JSON, a value may be parsed already.
  const value =
    typeof stored === 'string' ? decodedText(column, stored, encoding, mistakes) : stored;
  for (const form of encoding)
    if (form.kind === 'extracted' && form.isOfRows)
      return decoded(column, value, [...form.part, ...UNKNOWN], mistakes);
  if (!hasKind(encoding, 'rows')) return value;
  const columns = nestedColumnsOf(encoding);
  for (const inner of [value].flat()) if (isPlainObject(inner)) decodeRow(inner, columns, mistakes);
  return value;
}

const OPAQUE =
  'comes from z.custom or a transform, whose type is unknown: read its JSON path with ->';
const OPAQUE_NUMBER = `may hold a boolean as 0 or 1, because it ${OPAQUE}`;
const OPAQUE_TEXT = `may hold a list, an object or their text, because it ${OPAQUE}`;

const UNKNOWN_WORD = `holds a text that is neither true nor false: ${CORRECT_ROW}`;

const FLAG_OR_NUMBER =
  "mixes booleans and numbers, which SQLite stores alike: write eb(column, '<>', 0) for a number that is a flag, or select the alternatives as separate columns";
const JSON_OR_TEXT =
  "mixes JSON and text, which SQLite stores alike: write eb.fn('json', [column]) for a text that is JSON, or select the alternatives as separate columns";

/** Whether this mistake may have put another value in the place of the stored value. */
export const isMisreading = (mistake: string): boolean =>
  [OPAQUE_TEXT, UNKNOWN_WORD, FLAG_OR_NUMBER, JSON_OR_TEXT].some((end) => mistake.endsWith(end));

export const mayBeBoolean = (mistake: string): boolean => mistake.endsWith(OPAQUE_NUMBER);

/** `->>` returns a list as it returns its JSON text, and true as 1. Released programs read texts and numbers in this way. */
function checkOpaque(column: string, stored: unknown, mistakes: Set<string>): void {
  if (typeof stored === 'string' && isContainer(jsonIn(stored)))
    mistakes.add(`the column ${column} ${OPAQUE_TEXT}`);
  if (stored === 0 || stored === 1) mistakes.add(`the column ${column} ${OPAQUE_NUMBER}`);
}

/** Whether no other alternative can have yielded the value. */
const isOnlyBoolean = (encoding: Encoding, stored: number | string): boolean =>
  hasKind(encoding, 'boolean') &&
  encoding.every(
    (form) => form.kind === 'boolean' || ('constant' in form && form.constant !== String(stored)),
  );

/** A BOOLEAN column keeps the text of a file's field, or of DEFAULT 'false'. */
const TRUE_TEXT = /^(?:true|t|yes|y|on|x)$/i;
const FALSE_TEXT = /^(?:false|f|no|n|off)?$/i;

function decodedNumber(
  column: string,
  stored: number,
  encoding: Encoding,
  mistakes: Set<string>,
): number | boolean {
  if (!hasKind(encoding, 'boolean')) return stored;
  if (stored !== 0 && stored !== 1) return isOnlyBoolean(encoding, stored) ? true : stored;
  if (!hasKind(encoding, 'number')) return stored === 1;
  if (!isStoredForm(encoding, 'number')) throw new InvariantError(mixed(column, encoding));
  mistakes.add(`the column ${column} ${FLAG_OR_NUMBER}`);
  return stored === 1;
}

function decodedText(
  column: string,
  stored: string,
  encoding: Encoding,
  mistakes: Set<string>,
): unknown {
  if (isOnlyBoolean(encoding, stored)) {
    if (FALSE_TEXT.test(stored.trim())) return false;
    // Logged calls have read a word such as "ja" as true.
    if (!TRUE_TEXT.test(stored.trim()))
      mistakes.add(`the BOOLEAN column ${column} ${UNKNOWN_WORD}`);
    return true;
  }
  if (!encoding.some(isJsonText)) return stored;
  if (encoding.every(isEncoded)) return parsed(column, stored);
  const value = jsonIn(stored);
  const isJson = hasKind(encoding, 'extracted') ? value !== undefined : isContainer(value);
  if (!hasKind(encoding, 'text')) return isJson || value === null ? value : stored;
  if (isContainer(value) && isStoredForm(encoding, 'text')) {
    mistakes.add(`the column ${column} ${JSON_OR_TEXT}`);
    return value;
  }
  if (isJson) throw new InvariantError(mixed(column, encoding));
  return stored;
}

export function parsed(column: string, stored: string): unknown {
  const value = jsonIn(stored);
  if (value !== undefined) return value;
  throw new InvariantError(
    `the column ${column} is declared as JSON, but holds ${show(stored)}: ${CORRECT_ROW}`,
  );
}
