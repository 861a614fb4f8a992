/** Reads the rows of a CSV file, or of a file of JSON Lines, which has one object in each line. */

import { isPlainObject } from '../../base/any-realm.js';
import { show } from '../../base/text/phrases.js';
import { type Column, JSON_TEXT } from '../../engine/merged/index.js';
import type { RecordOptions, SourceRow } from '../../platform/ports/source.js';
import { expectWidth, Unreadable, wrongAt } from '../cells/faults.js';
import type { Match } from '../cells/headings.js';
import { digitsOf, isPrintedNumber, parseJson, withNumbers } from '../cells/json-values.js';
import { typedRows, type TypedTable } from '../cells/typed-rows.js';
import { tableRows } from '../formats/table-rows.js';
import { linesOf, tableText } from '../formats/table-text.js';
import type { InputRow, Target } from './input.js';
import { converted } from './values.js';

export interface TextFile {
  readonly path: string;
  /** Each call reads the file from its beginning. */
  readonly chunks: () => Iterable<Uint8Array>;
}

export function* csvRows(
  { path, chunks }: TextFile,
  target: Target,
  options: RecordOptions,
): Generator<InputRow, void> {
  const name = { file: path, notice: target.notice };
  if (target.isStored)
    return yield* exportedRows(
      tableRows(chunks(), name, undefined, { ...OF_EXPORTS, ...options }),
      path,
      target,
    );
  const table: TypedTable<Column> = {
    ...target,
    onHeader: ({ fields }, filled) => target.expectRequired(filled, fields),
  };
  for (const { line, fields } of typedRows(
    name,
    (...rest) => tableRows(chunks(), name, ...rest),
    table,
    options,
  ))
    yield { number: line, fields };
}

const OF_EXPORTS = {
  separator: ',',
  quotes: 'double',
  header: 1,
  totals: 'keep',
  nulls: true,
} as const;

function* exportedRows(
  rows: Iterable<SourceRow>,
  path: string,
  target: Target,
): Generator<InputRow, void> {
  let match: Match<Column> | undefined;
  for (const { line, fields: cells, values = [] } of rows) {
    if (match === undefined) {
      match = target.match(cells);
      target.expectRequired(match.fields, cells);
      continue;
    }
    yield {
      number: line,
      fields: fieldsOf(match, values, path, line, ({ isText, type }, cell) =>
        cell === null || isText || type === JSON_TEXT || !isPrintedNumber(cell)
          ? cell
          : Number(cell),
      ),
    };
  }
}

/** Throws HearsayError INVALID for a value that no column takes. */
function fieldsOf<Value>(
  match: Match<Column>,
  values: readonly Value[],
  file: string,
  line: number,
  convert: (column: Column, value: Value) => unknown,
): InputRow['fields'] {
  const dropped = match.unused.find((at) => values[at] !== null);
  if (dropped !== undefined) throw wrongAt({ file }, line, match.refusalOf(dropped));
  const fields: Record<string, unknown> = {};
  for (const [at, column] of match.fields.entries())
    if (column !== undefined) fields[column.name] = convert(column, values[at] as Value);
  return fields;
}

/** The lists of field names whose columns are remembered. */
const SHAPES = 1000;

export function* jsonRows(
  { path, chunks }: TextFile,
  target: Target,
  { encoding }: RecordOptions,
): Generator<InputRow> {
  const shapes = new Map<string, Match<Column>>();
  let number = 0;
  const fieldsIn = (line: string): InputRow['fields'] => {
    const object = parseJson('the line', line);
    if (object instanceof Unreadable)
      return new Unreadable(`${object.why}; write one object in each line`);
    if (!isPlainObject(object))
      return new Unreadable(`must be an object, not ${show(line.trim())}`);
    const [names, values] = [Object.keys(object), Object.values(object)];
    expectWidth({ file: path }, number, names.length, 'field');
    const shape = JSON.stringify(names);
    if (shapes.size === SHAPES) shapes.clear();
    const match = shapes.get(shape) ?? target.match(names);
    shapes.set(shape, match);
    return fieldsOf(match, values, path, number, (column, value) =>
      valueOf(column, value, target.isStored),
    );
  };
  for (const line of linesOf(tableText(chunks(), { file: path }, encoding))) {
    number++;
    if (line.trim() !== '') yield { number, fields: fieldsIn(line) };
  }
}

/** A column of text gets a number with the digits that the file has. */
function valueOf(column: Column, parsed: unknown, isStored: boolean): unknown {
  const value = (column.isText && digitsOf(parsed)) || withNumbers(column.name, parsed);
  if (value instanceof Unreadable) return value;
  if (!isStored) return converted(column, value);
  return column.type === JSON_TEXT && value !== null
    ? JSON.stringify(value)
    : typeof value === 'boolean'
      ? Number(value)
      : value;
}
