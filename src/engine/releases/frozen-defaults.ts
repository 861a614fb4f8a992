/**
 * Opens tables of earlier builds, which stored one reading of a computed default, such as the current year, as the
 * column's SQL default.
 */

import type { StateDatabase } from '../../platform/ports/database.js';
import { declarationOf } from '../merged/stored-layout.js';
import type { MergedTable } from '../merged/table.js';

const REBUILT = 'hearsay_rebuilt';

/** Removes such defaults and keeps all rows. The caller renews the indexes. */
export function dropFrozenDefaults(db: StateDatabase, { name, columns }: MergedTable): void {
  const computed = columns.filter((column) => column.hasComputedDefault);
  if (computed.length === 0) return;
  const stored = db.get<{ sql: string }>(
    "SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ? COLLATE NOCASE",
    [name],
  )?.sql;
  if (stored === undefined) return;
  let sql = stored;
  for (const declaration of computed.map(declarationOf)) {
    const frozen = new RegExp(`${declaration} DEFAULT (?:'(?:[^']|'')*'|[^,]+)`, 'i');
    sql = sql.replace(frozen, declaration);
  }
  if (sql === stored) return;
  db.exec(`
    CREATE TABLE ${REBUILT} ${sql.slice(sql.indexOf('('))};
    INSERT INTO ${REBUILT} SELECT * FROM "${name}";
    DROP TABLE "${name}";
    ALTER TABLE ${REBUILT} RENAME TO "${name}"`);
}
