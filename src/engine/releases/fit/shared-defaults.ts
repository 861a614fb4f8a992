/** Finds a `unique` list whose default makes rows collide (rule N11). Every put that omits the column would be refused. */

import type { Database } from '../../../platform/ports/database.js';
import type { TableDescription } from '../../merged/description.js';
import { defaultAsSql, listOf } from '../../merged/stored-layout.js';

/** Returns a warning, or null. Beside a required column, a default may be intended, so only duplicates count there. */
export function sharedDefaultIn(
  db: Database,
  table: TableDescription,
  list: readonly string[],
  isAddedLater: boolean,
): string | null {
  const defaults = table.columns.flatMap(({ name, kind, constantDefault }) => {
    const value = kind === 'value' && list.includes(name) ? defaultAsSql(constantDefault) : null;
    return value === null ? [] : [{ name, value }];
  });
  const [first] = defaults;
  if (first === undefined) return null;
  const terms = [
    ...defaults.map(({ name, value }) => `"${name}" = ${value}`),
    ...list.map((name) => `"${name}" IS NOT NULL`),
  ];
  const shared = `SELECT 1 FROM "${table.name}" WHERE ${terms.join(' AND ')} GROUP BY ${listOf(list)} HAVING count(*) > 1`;
  const mustCollide = isAddedLater && defaults.length === list.length;
  if (!mustCollide && db.get(shared) === undefined) return null;
  return (
    `SHARED DEFAULT: ${table.name}.${first.name} is unique and has the default ${first.value}, so the cluster refuses rows that omit it; ` +
    'give each row its own value, or use a new column with .optional(), because null equals nothing'
  );
}
