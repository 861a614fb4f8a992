/** Reads a file of JSON Lines: one object in each line. */

import { isPlainObject } from '../../base/any-realm.js';
import { thrownText } from '../../base/errors.js';
import { show } from '../../base/text/phrases.js';
import type { Column } from '../../engine/merged/column.js';
import { TablePlace, tableText } from '../formats/table-text.js';
import { type InputRow, type Target, Unreadable } from './input.js';
import { rewordingErrors, tableNameOf } from './text-name.js';
import { converted, replacingLongIntegers, roundedIn } from './values.js';

/** The lists of field names whose columns are remembered. */
const SHAPES = 1000;

/** Names the only field of the object that stands in for a long integer. */
const DIGITS = '\0digits';

export function* jsonRows(
  path: string,
  chunks: Iterable<Uint8Array>,
  target: Target,
): Generator<InputRow> {
  const place = new TablePlace(tableNameOf(path, target));
  const shapes = new Map<string, readonly (Column | undefined)[]>();
  const columnsOf = (names: readonly string[]): readonly (Column | undefined)[] => {
    const shape = JSON.stringify(names);
    if (shapes.size === SHAPES) shapes.clear();
    const columns = shapes.get(shape) ?? target.match(names);
    shapes.set(shape, columns);
    return columns;
  };
  for (const line of linesIn(rewordingErrors(tableText(chunks, place)))) {
    if (line.trim() !== '') yield { number: place.line, fields: fieldsIn(line, columnsOf) };
    place.line++;
  }
}

function* linesIn(pieces: Iterable<string>): Generator<string> {
  let rest = '';
  for (const piece of pieces) {
    const lines = (rest + piece).split('\n');
    rest = lines.pop() ?? '';
    yield* lines;
  }
  yield rest;
}

function fieldsIn(line: string, columnsOf: Target['match']): InputRow['fields'] {
  const exact = replacingLongIntegers(line, (digits) => JSON.stringify({ [DIGITS]: digits }));
  let object: unknown;
  try {
    object = JSON.parse(exact);
  } catch (error) {
    return new Unreadable(`is not JSON (${thrownText(error)}): write one object in each line`);
  }
  if (!isPlainObject(object)) return new Unreadable(`must be an object, not ${show(object)}`);
  const values = Object.values(object);
  const fields: Record<string, unknown> = {};
  for (const [at, column] of columnsOf(Object.keys(object)).entries())
    if (column !== undefined)
      fields[column.name] = (exact === line ? converted : withDigits)(column, values[at]);
  return fields;
}

function withDigits(column: Column, value: unknown): unknown {
  if (isPlainObject(value) && DIGITS in value)
    return converted(column, BigInt(value[DIGITS] as string));
  const isNested = JSON.stringify(value).includes(JSON.stringify(DIGITS));
  return isNested ? roundedIn(column) : converted(column, value);
}
