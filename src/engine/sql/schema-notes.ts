/** Keeps a little JSON in the data as a view, which shows in no list of tables and in no hash of the state. */

import type { Database, StateDatabase } from '../../platform/ports/database.js';

/** Returns null if there is no such note. */
export function readNote(db: Database, name: string): unknown {
  if (db.get('SELECT 1 FROM sqlite_schema WHERE name = ?', [name]) === undefined) return null;
  return JSON.parse(String(db.get(`SELECT json FROM ${name}`)?.['json']));
}

/** Writes nothing if the note is unchanged. */
export function writeNote(db: StateDatabase, name: string, value: unknown): void {
  const json = JSON.stringify(value);
  if (json === JSON.stringify(readNote(db, name))) return;
  db.exec(
    `DROP VIEW IF EXISTS ${name}; CREATE VIEW ${name} AS SELECT '${json.replaceAll("'", "''")}' AS json`,
  );
}
