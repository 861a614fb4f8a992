/** Reads the dates and times in JSON Lines and SQLite by the rules for CSV cells, so that no format decides what a time means. */

import { HearsayError } from '../../base/errors.js';
import type { RecordOptions, SourceRow } from '../../platform/ports/source.js';
import { cellTypesOf, isTime } from '../cells/cell-types.js';
import { Unreadable } from '../cells/faults.js';
import { accepts, TypedColumn, type TypedFile } from '../cells/typed-column.js';
import type { Input, InputRow, Target } from './input.js';

/** Reads the input at most twice, because a later row may show the order of day and month. */
export function* rowsWithTimes(
  input: Input,
  target: Target,
  options: RecordOptions,
  onRead: (size: number) => void,
): Generator<InputRow> {
  let hasReadAhead = false;
  const file: TypedFile = {
    name: { file: input.label, notice: target.notice },
    options,
    header: { line: 0, fields: [] },
    readAhead() {
      if (hasReadAhead) return;
      hasReadAhead = true;
      try {
        for (const row of input.rows({ ...target, fault() {} }, () => {}))
          for (const [column, cell] of cellsIn(row)) column.collectProof(cell);
      } catch (error) {
        // The main reading reports a malformed row when it gets there.
        if (!(error instanceof HearsayError)) throw error;
      }
    },
  };
  // The reader of CSV has its own typed columns, and stored values stay as they are.
  const columns = input.isCsv || target.isStored ? [] : target.columns;
  const times = columns.flatMap((column) => {
    const types = cellTypesOf(column.schema);
    return column.isText && types.some(isTime)
      ? { types, column: new TypedColumn(file, 0, column) }
      : [];
  });
  /** Yields each text that its column does not accept as it is. */
  function* cellsIn({ number, fields }: InputRow): Generator<[TypedColumn, SourceRow]> {
    if (fields instanceof Unreadable) return;
    for (const { types, column } of times) {
      const text = fields[column.name];
      if (typeof text === 'string' && !types.some(({ schema }) => accepts(schema, text)))
        yield [column, { line: number, fields: [text] }];
    }
  }
  for (const row of input.rows(target, onRead)) {
    for (const [column, cell] of cellsIn(row))
      Reflect.set(row.fields, column.name, column.valueIn(cell));
    yield row;
  }
}
