/** Lists the columns that store objects or lists. SQLite sees only text there, so no migration notices their changes. */

import { isSame } from '../../base/json/same-values.js';
import { orElse } from '../../base/or-else.js';
import { atPresent } from '../environment/update-time.js';
import type { NameHistory } from '../merged/name-history.js';
import type { MergedTables } from '../merged/tables.js';

/** The compiler can write out an unexported alias in an application's declarations. */
type Column = {
  readonly table: string;
  readonly column: string;
  /** The identities of the table and the column (rule N4). */
  readonly identity: string;
  /** The JSON Schema of the stored values. A field with a default is required there. */
  readonly shape: object;
  /** Returns `table.column` of an earlier version in lower case, or null if that name meant another column. */
  nameAt(version: number): string | null;
  /** Whether the column's own schema accepts a stored value, and leaves the value unchanged. */
  keeps(value: unknown): boolean;
};

export type ObjectColumn = Column;

export const objectColumnsOf = (tables: MergedTables, history: NameHistory): ObjectColumn[] =>
  [...tables.values()].flatMap(({ name: table, columns }) =>
    columns.flatMap((each) => {
      const { name: column, objectShape: shape } = each;
      const nameAt = (version: number): string | null => history.nameAt(version, table, column);
      const rewritten = (value: unknown): unknown =>
        JSON.parse(String(atPresent('', () => each.parse(value))));
      const keeps = (value: unknown): boolean =>
        orElse(() => isSame(rewritten(value), value), false);
      const identity = `${history.identityOf(table)}.${history.identityOf(table, column)}`;
      return shape === null ? [] : { table, column, identity, shape, nameAt, keeps };
    }),
  );
