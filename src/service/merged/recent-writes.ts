/**
 * Remembers the writes to merged tables that a late write may still have to meet. All entries expire at the horizon
 * (rule A8), so a row that rests takes no extra space.
 */

import type { Database, SqlValue } from '../../ports/database.js';

export const RECENT_WRITES = 'hearsay_writes';

/** Names are case-insensitive, as in SQL. */
export const RECENT_WRITES_SCHEMA = `
  CREATE TABLE IF NOT EXISTS ${RECENT_WRITES} (
    table_name TEXT NOT NULL COLLATE NOCASE,
    row_key TEXT NOT NULL,
    kind TEXT NOT NULL,
    column_name TEXT NOT NULL COLLATE NOCASE,
    stamp TEXT NOT NULL,
    value,
    PRIMARY KEY (table_name, row_key, kind, column_name, stamp)
  ) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS ${RECENT_WRITES}_by_stamp ON ${RECENT_WRITES} (stamp)`;

/**
 * `create` marks the write that created the current row. A table without counters needs the mark only while no put
 * has followed an `ensure`. An `ensure` has one entry for the row, and one for each column that is not at its default.
 */
type Kind = 'put' | 'ensure' | 'patch' | 'add' | 'remove' | 'create';

interface Entry {
  readonly stamp: string;
  readonly value: SqlValue;
}

const OF_ROW = `FROM ${RECENT_WRITES} WHERE table_name = ? AND row_key = ?`;
const OF_KIND = `${OF_ROW} AND kind = ? AND column_name = ?`;
const LAST = `SELECT stamp ${OF_KIND} ORDER BY stamp DESC LIMIT 1`;
const AFTER = `SELECT stamp, value ${OF_KIND} AND stamp > ? ORDER BY stamp`;
const NEXT = `${AFTER} LIMIT 1`;
const AT = `SELECT value ${OF_KIND} AND stamp = ?`;
const INSERT = `INSERT INTO ${RECENT_WRITES} VALUES (?, ?, ?, ?, ?, ?)`;
const DELETE_KIND = `DELETE ${OF_KIND}`;
const DELETE_BEFORE = `DELETE ${OF_ROW} AND stamp < ?`;

const OF_SAME_ROW = `FROM ${RECENT_WRITES} WHERE table_name = ?1 AND row_key = ?2`;
const lastOf = (kind: Kind): string =>
  `ifnull((SELECT max(stamp) ${OF_SAME_ROW} AND kind = '${kind}' AND column_name = ''), '')`;
const SUMMARY = `SELECT ${lastOf('remove')} AS lastRemove, ${lastOf('put')} AS lastPut,
  EXISTS (SELECT 1 ${OF_SAME_ROW} AND kind = 'patch') AS isPatched`;

interface Summary {
  readonly lastRemove: string;
  readonly lastPut: string;
  readonly isPatched: 0 | 1;
}

/** The recent writes to one row. */
export class RecentWrites {
  readonly #db: Database;
  readonly #row: readonly [table: string, key: string];

  constructor(db: Database, table: string, key: readonly SqlValue[]) {
    this.#db = db;
    this.#row = [table, JSON.stringify(key)];
  }

  /** Returns the greatest stamp of a kind. Without one it returns the empty stamp, which sorts first. */
  last(kind: Kind, column = ''): string {
    return this.#db.get<Entry>(LAST, [...this.#row, kind, column])?.stamp ?? '';
  }

  /** Returns what every put needs to know. One statement costs far less than three. */
  summary(): Summary {
    return this.#db.get<Summary>(SUMMARY, this.#row) as Summary;
  }

  /** Returns the entries that are later than `stamp`, oldest first. */
  after(stamp: string, kind: Kind, column = ''): Entry[] {
    return this.#db.all<Entry>(AFTER, [...this.#row, kind, column, stamp]);
  }

  /** Returns the first stamp of a kind that is later than `stamp`. */
  next(stamp: string, kind: Kind): string | undefined {
    return this.#db.get<Entry>(NEXT, [...this.#row, kind, '', stamp])?.stamp;
  }

  valueAt(stamp: string, kind: Kind, column: string): SqlValue | undefined {
    return this.#db.get<Entry>(AT, [...this.#row, kind, column, stamp])?.value;
  }

  /** Skips initial data, which has the empty stamp: no write can be older. */
  append(stamp: string, kind: Kind, column = '', value: SqlValue = null): void {
    if (stamp !== '') this.#db.run(INSERT, [...this.#row, kind, column, stamp, value]);
  }

  replace(stamp: string, kind: Kind, column = '', value: SqlValue = null): void {
    this.drop(kind, column);
    this.append(stamp, kind, column, value);
  }

  drop(kind: Kind, column = ''): void {
    this.#db.run(DELETE_KIND, [...this.#row, kind, column]);
  }

  dropBefore(stamp: string): void {
    this.#db.run(DELETE_BEFORE, [...this.#row, stamp]);
  }
}

export function forgetWrites(db: Database, before: string): void {
  db.run(`DELETE FROM ${RECENT_WRITES} WHERE stamp < ?`, [before]);
}
