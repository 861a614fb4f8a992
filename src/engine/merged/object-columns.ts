/** Lists the columns that store objects or lists. SQLite sees only text there, so no migration notices their changes. */

import { isSame } from '../../base/json/same-values.js';
import { orElse } from '../../base/or-else.js';
import { atPresent } from '../environment/update-time.js';
import type { NameMove } from './moved-names.js';
import type { MergedTables } from './tables.js';

/** The compiler can write out an unexported alias in an application's declarations. */
type Column = {
  readonly table: string;
  readonly column: string;
  /** The JSON Schema of the stored values. A field with a default is required there. */
  readonly shape: object;
  /** Returns `table.column` of an earlier version in lower case, or null if that name meant another column. */
  nameAt(version: number): string | null;
  /** Whether the column's own schema accepts a stored value, and leaves the value unchanged. */
  keeps(value: unknown): boolean;
};

export type ObjectColumn = Column;

export const objectColumnsOf = (tables: MergedTables, moves: readonly NameMove[]): ObjectColumn[] =>
  [...tables.values()].flatMap(({ name: table, columns }) =>
    columns.flatMap((each) => {
      const { name: column, objectShape: shape } = each;
      const nameAt = (version: number): string | null =>
        nameBefore(
          moves.filter((move) => move.version > version),
          table,
          column,
        );
      const rewritten = (value: unknown): unknown =>
        JSON.parse(String(atPresent('', () => each.parse(value))));
      const keeps = (value: unknown): boolean =>
        orElse(() => isSame(rewritten(value), value), false);
      return shape === null ? [] : { table, column, shape, nameAt, keeps };
    }),
  );

function nameBefore(moves: readonly NameMove[], table: string, column: string): string | null {
  const name = { table: table.toLowerCase(), column: column.toLowerCase() };
  for (const move of moves.toReversed()) {
    if (move.column !== undefined && move.table !== name.table) continue;
    const part = move.column === undefined ? 'table' : 'column';
    const from = move.column ?? move.table;
    if (move.to === name[part]) name[part] = from;
    else if (from === name[part]) return null;
  }
  return `${name.table}.${name.column}`;
}
