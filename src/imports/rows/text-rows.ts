/** Reads the rows of a CSV file, or of a file of JSON Lines, which has one object in each line. */

import { isPlainObject } from '../../base/any-realm.js';
import { show } from '../../base/text/phrases.js';
import type { Column } from '../../engine/merged/index.js';
import type { RecordOptions } from '../../platform/ports/source.js';
import { Unreadable, wrongAt } from '../cells/faults.js';
import type { Match } from '../cells/headings.js';
import { digitsOf, parseJson, withNumbers } from '../cells/json-values.js';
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
): Generator<InputRow> {
  const name = { file: path, notice: target.notice };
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
    const shape = JSON.stringify(names);
    if (shapes.size === SHAPES) shapes.clear();
    const match = shapes.get(shape) ?? target.match(names);
    shapes.set(shape, match);
    const dropped = match.unused.find((at) => values[at] !== null);
    if (dropped !== undefined) throw wrongAt({ file: path }, number, match.refusalOf(dropped));
    const fields: Record<string, unknown> = {};
    for (const [at, column] of match.fields.entries())
      if (column !== undefined) fields[column.name] = valueOf(column, values[at]);
    return fields;
  };
  for (const line of linesOf(tableText(chunks(), { file: path }, encoding))) {
    number++;
    if (line.trim() !== '') yield { number, fields: fieldsIn(line) };
  }
}

/** A column of text gets a number with the digits that the file has. */
function valueOf(column: Column, parsed: unknown): unknown {
  const value = (column.isText && digitsOf(parsed)) || withNumbers(column.name, parsed);
  return value instanceof Unreadable ? value : converted(column, value);
}
