/**
 * Spells the stored tables and columns as the definition does. SQL ignores the case of names, but a row in JavaScript
 * has the stored spelling, and the statement guard looks tables up by it.
 */

import type { StateDatabase } from '../../platform/ports/database.js';
import { asStored, meaningOf, statementsIn, wordsOf } from './schema.js';

interface StoredObject {
  readonly name: string;
  readonly sql: string;
}

/** The stored tables and indexes must equal `schema` in all but spelling. Writes nothing if no name differs. */
export function respell(db: StateDatabase, schema: string): void {
  const wanted = new Map(statementsIn(schema).map((sql) => [meaningOf(sql), sql]));
  const objects = db
    .all<StoredObject>('SELECT name, sql FROM sqlite_schema WHERE sql IS NOT NULL')
    .flatMap((stored) => {
      const sql = wanted.get(meaningOf(stored.sql));
      return sql === undefined ? [] : [{ stored, sql: asStored(sql) }];
    });
  if (!objects.some(({ stored, sql }) => isMisspelled(db, stored, sql))) return;

  // RENAME cannot change only the case of a table's name.
  editSchema(db, () => {
    for (const { stored, sql } of objects) {
      const [, kind = '', name = ''] = wordsOf(sql);
      db.run('UPDATE sqlite_schema SET sql = ? WHERE name = ?', [sql, stored.name]);
      if (kind.toLowerCase() !== 'table') continue;
      db.run('UPDATE sqlite_schema SET name = ? WHERE name = ?', [name, stored.name]);
      db.run('UPDATE sqlite_schema SET tbl_name = ? WHERE tbl_name = ?', [name, stored.name]);
    }
  });
}

/**
 * Lets `edit` write `sqlite_schema`. SQLite documents this procedure for changes that move no row
 * (https://sqlite.org/lang_altertable.html). RENAME would rewrite double-quoted text in other tables.
 */
export function editSchema(db: StateDatabase, edit: () => void): void {
  const version = Number(db.get('PRAGMA schema_version')?.['schema_version']);
  db.exec('PRAGMA writable_schema = ON');
  edit();
  db.exec(`PRAGMA schema_version = ${version + 1}; PRAGMA writable_schema = RESET`);
}

function isMisspelled(db: StateDatabase, stored: StoredObject, sql: string): boolean {
  const columns = db.all<{ name: string }>('SELECT name FROM pragma_table_xinfo(?)', [stored.name]);
  const names = new Set([stored, ...columns].map(({ name }) => name));
  const wanted = wordsOf(sql);
  return wordsOf(stored.sql).some((word, at) => names.has(word) && word !== wanted[at]);
}
