/** Keeps a little JSON in the data as a view, which shows in no list of tables and in no hash of the state. */

import type { Database, StateDatabase } from '../../platform/ports/database.js';

/** Returns null if there is no such note. */
export function readNote(db: Database, name: string): unknown {
  if (db.get('SELECT 1 FROM sqlite_schema WHERE name = ?', [name]) === undefined) return null;
  return JSON.parse(String(db.get(`SELECT json FROM ${name}`)?.['json']));
}

/** Returns the value of a note from `writeNote`, given the SQL of its view. */
export const noteIn = (sql: string): unknown =>
  JSON.parse(sql.slice(sql.indexOf("'") + 1, sql.lastIndexOf("'")).replaceAll("''", "'"));

export const literalOf = (value: unknown): string =>
  `'${JSON.stringify(value).replaceAll("'", "''")}'`;

/** Writes nothing if the note is unchanged. */
export const writeNote = (db: StateDatabase, name: string, value: unknown): void =>
  writeComputedNote(db, name, literalOf(value));

/** Like `writeNote`, for an SQL expression that gives the JSON. */
export function writeComputedNote(db: StateDatabase, name: string, expression: string): void {
  const sql = `CREATE VIEW ${name} AS SELECT ${expression} AS json`;
  if (db.get('SELECT 1 FROM sqlite_schema WHERE sql = ?', [sql]) === undefined)
    db.exec(`DROP VIEW IF EXISTS ${name}; ${sql}`);
}
