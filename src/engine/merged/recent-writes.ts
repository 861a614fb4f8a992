/**
 * Remembers the writes to merged tables that a late write may still have to meet. All entries but held additions expire at
 * the horizon (rule A32), so a row that rests takes no extra space.
 */

import type { Database, SqlValue, StateDatabase } from '../../platform/ports/database.js';
import { editSchema } from '../sql/spelling.js';

export const RECENT_WRITES = 'hearsay_writes';

/**
 * Names are case-insensitive, as in SQL. An entry's stamp is in its key, except for the only put that a row without
 * counters needs. That entry has an empty `stamp_key` and its stamp in `value`, so the next put overwrites it in place.
 *
 * Commit 14286d9 inserts six values and reads `stamp`. So its replicas can use this table, which they get by a snapshot.
 */
const LAYOUT = `(
    table_name TEXT NOT NULL COLLATE NOCASE,
    row_key TEXT NOT NULL,
    kind TEXT NOT NULL,
    column_name TEXT NOT NULL COLLATE NOCASE,
    stamp_key TEXT NOT NULL,
    value,
    stamp AS (CASE stamp_key WHEN '' THEN value ELSE stamp_key END),
    PRIMARY KEY (table_name, row_key, kind, column_name, stamp_key)
  ) WITHOUT ROWID`;

export const RECENT_WRITES_SCHEMA = `CREATE TABLE IF NOT EXISTS ${RECENT_WRITES} ${LAYOUT}`;

/** Converts the table of commit 14286d9, whose entries stay valid as they are. Writes nothing if the table is current. */
export function upgradeRecentWrites(db: StateDatabase): void {
  // A migration at an older replica creates the index again.
  db.exec(`DROP INDEX IF EXISTS ${RECENT_WRITES}_by_stamp`);
  const outdated = `name = '${RECENT_WRITES}' AND NOT instr(sql, 'stamp_key')`;
  if (db.get(`SELECT 1 FROM sqlite_schema WHERE ${outdated}`) === undefined) return;
  const sql = `CREATE TABLE ${RECENT_WRITES} ${LAYOUT}`;
  editSchema(db, () => db.run(`UPDATE sqlite_schema SET sql = ? WHERE ${outdated}`, [sql]));
}

/**
 * `create` marks the write that created the current row. A table without counters needs the mark only while no put
 * has followed an `ensure`. An `ensure` has one entry for the row, and one for each column that is not at its default.
 */
type Kind =
  'put' | 'ensure' | 'patch' | 'add' | 'remove' | 'create' | typeof HELD | typeof PREFIX_TOMBSTONE;

/** The kind of an addition that waits for its row (rule N26). */
export const HELD = 'held';

/** The kind of the entry that `removeAll` leaves. Its `row_key` has only the leading columns of a key. */
export const PREFIX_TOMBSTONE = 'removeAll';

interface Entry {
  readonly stamp: string;
  readonly value: SqlValue;
}

/** If an ordered query compares a column with a bare `?`, SQLite compiles the query again for each run. */
const OF_ROW = `FROM ${RECENT_WRITES} WHERE table_name = +?1 AND row_key = +?2`;
const OF_KIND = `${OF_ROW} AND kind = +? AND column_name = +?`;
const LAST = `SELECT stamp ${OF_KIND} ORDER BY stamp_key DESC LIMIT 1`;
const AFTER = `SELECT stamp, value ${OF_KIND} AND stamp_key > ? ORDER BY stamp_key`;
const NEXT = `SELECT stamp ${OF_KIND} AND stamp > ? ORDER BY stamp_key LIMIT 1`;
const AT = `SELECT value ${OF_KIND} AND stamp_key = ?`;
const INSERT = `INSERT INTO ${RECENT_WRITES} VALUES (?, ?, ?, ?, ?, ?)`;
const DELETE_KIND = `DELETE ${OF_KIND}`;
const DELETE_AT = `${DELETE_KIND} AND stamp_key = ?`;
const DELETE_BEFORE = `DELETE ${OF_ROW} AND stamp < ?`;
const VALUES_OF_KIND = `SELECT column_name AS column, value ${OF_ROW} AND kind = +?`;
const RELABEL = `UPDATE ${RECENT_WRITES} SET kind = ?4 WHERE table_name = ?1 AND row_key = ?2 AND kind = ?3`;

const lastOf = (kind: Kind): string =>
  `ifnull((SELECT stamp ${OF_ROW} AND kind = '${kind}' AND column_name = '' ORDER BY stamp_key DESC LIMIT 1), '')`;
const SUMMARY = `SELECT ${lastOf('remove')} AS lastRemove, ${lastOf('put')} AS lastPut,
  EXISTS (SELECT 1 ${OF_ROW} AND kind = 'patch') AS isPatched`;

const INSERT_ONLY_PUT = `INSERT INTO ${RECENT_WRITES} VALUES (?, ?, 'put', '', '', ?)`;
/** Finds a later patch or remove, or an entry that is rare in a row without counters. The first hit ends the search. */
const NEEDS_MERGE = `EXISTS (SELECT 1 ${OF_ROW} AND stamp_key > iif(kind IN ('patch', 'remove'), ?3, ''))`;
/** IGNORE skips an entry whose key is NULL. `INSERT … SELECT … WHERE` would need a temporary table. */
const advanceOnlyPutUnless = (condition: string): string => `INSERT OR IGNORE INTO ${RECENT_WRITES}
  VALUES (?1, ?2, 'put', '', iif(${condition}, NULL, ''), ?3)
  ON CONFLICT DO UPDATE SET value = ?3 WHERE value <= ?3`;
const ADVANCE_ONLY_PUT = advanceOnlyPutUnless(NEEDS_MERGE);

const HAS_ANY = `SELECT 1 ${OF_ROW} LIMIT 1`;

export const hasRecentWrites = (db: Database, table: string): boolean =>
  db.get(`SELECT 1 FROM ${RECENT_WRITES} WHERE table_name = ? LIMIT 1`, [table]) !== undefined;

/** The statements that note a creating ensure, by the number of its columns. */
const creationInserts: string[] = [];

function creationInsertOf(columns: number): string {
  const entries = Array.from(
    { length: columns },
    (_, at) => `, (?1, ?2, 'ensure', ?${2 * at + 4}, ?3, ?${2 * at + 5})`,
  );
  return `INSERT OR FAIL INTO ${RECENT_WRITES}
    VALUES (?1, ?2, 'create', '', ?3, NULL), (?1, ?2, 'ensure', '', ?3, NULL)${entries.join('')}`;
}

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

  get isEmpty(): boolean {
    return this.#db.get(HAS_ANY, this.#row) === undefined;
  }

  /** Notes an ensure that creates a row without entries. `cells` alternates the names and the values of its columns. */
  insertCreation(stamp: string, cells: readonly SqlValue[]): void {
    const sql = (creationInserts[cells.length / 2] ??= creationInsertOf(cells.length / 2));
    this.#db.run(sql, [...this.#row, stamp, ...cells]);
  }

  /** Returns what every put needs to know. One statement costs far less than three. */
  summary(): Summary {
    return this.#db.get<Summary>(SUMMARY, this.#row) as Summary;
  }

  /** Returns the entries that are later than `stamp`, oldest first. */
  after(stamp: string, kind: 'patch' | 'add', column: string): Entry[] {
    return this.#db.all<Entry>(AFTER, [...this.#row, kind, column, stamp]);
  }

  /** Returns the first stamp of a kind that is later than `stamp`. */
  next(stamp: string, kind: Kind): string | undefined {
    return this.#db.get<Entry>(NEXT, [...this.#row, kind, '', stamp])?.stamp;
  }

  valueAt(stamp: string, kind: Kind, column: string): SqlValue | undefined {
    return this.#db.get<Entry>(AT, [...this.#row, kind, column, stamp])?.value;
  }

  valuesOf(kind: Kind): { readonly column: string; readonly value: SqlValue }[] {
    return this.#db.all(VALUES_OF_KIND, [...this.#row, kind]);
  }

  relabel(from: Kind, to: Kind): void {
    this.#db.run(RELABEL, [...this.#row, from, to]);
  }

  /** Skips initial data, which has the empty stamp: no write can be older. */
  append(stamp: string, kind: Kind, column = '', value: SqlValue = null): void {
    if (stamp !== '') this.#db.run(INSERT, [...this.#row, kind, column, stamp, value]);
  }

  /** In a row without counters, notes a put that is later than all entries. Returns false if the put needs merging. */
  advanceOnlyPut(stamp: string): boolean {
    const [table, key] = this.#row;
    return stamp === '' || this.#db.run(ADVANCE_ONLY_PUT, [table, key, stamp]) === 1;
  }

  /** The row must have no counters, and no entry of a put. */
  insertOnlyPut(stamp: string): void {
    this.#db.run(INSERT_ONLY_PUT, [...this.#row, stamp]);
  }

  replace(stamp: string, kind: Kind, column = '', value: SqlValue = null): void {
    this.drop(kind, column);
    this.append(stamp, kind, column, value);
  }

  drop(kind: Kind, column = ''): void {
    this.#db.run(DELETE_KIND, [...this.#row, kind, column]);
  }

  dropAt(stamp: string, kind: Kind, column: string): void {
    this.#db.run(DELETE_AT, [...this.#row, kind, column, stamp]);
  }

  dropBefore(stamp: string): void {
    this.#db.run(DELETE_BEFORE, [...this.#row, stamp]);
  }
}

/** A put to a row without counters. */
export interface OnlyPut {
  /** The row's key as JSON. */
  readonly rowKey: string;
  readonly stamp: string;
}

type ListOfValues = (each: (row: string, stamp: string) => string) => string;

/** Returns a statement on a table's name, and on the key and the stamp of each put. */
function forPuts(
  textOf: (values: ListOfValues) => string,
): (table: string, puts: readonly OnlyPut[]) => [sql: string, params: string[]] {
  const byCount: string[] = [];
  return (table, puts) => {
    const params = [table];
    for (const { rowKey, stamp } of puts) params.push(rowKey, stamp);
    byCount[puts.length] ??= textOf((each) =>
      puts.map((_, at) => each(`?${2 * at + 2}`, `?${2 * at + 3}`)).join(', '),
    );
    return [byCount[puts.length] as string, params];
  };
}

const findLater = forPuts(
  (values) => `SELECT 1 FROM (VALUES ${values((row, stamp) => `(${row}, ${stamp})`)}) AS put
    CROSS JOIN ${RECENT_WRITES} ON table_name = ?1 AND row_key = put.column1
    WHERE stamp > iif(stamp_key = '' OR kind IN ('patch', 'remove', '${PREFIX_TOMBSTONE}'), put.column2, '')`,
);

const replacePuts = forPuts(
  (values) => `INSERT OR REPLACE INTO ${RECENT_WRITES}
    VALUES ${values((row, stamp) => `(?1, ${row}, 'put', '', '', ${stamp})`)}`,
);

/** Whether `advanceOnlyPut` would succeed for each of these puts. It writes nothing. */
export function needNoMerge(
  db: Database,
  {
    writesName,
    prefixLengths,
  }: { readonly writesName: string; readonly prefixLengths: readonly number[] },
  puts: readonly (OnlyPut & { readonly key: readonly SqlValue[] })[],
): boolean {
  const prefixes = prefixLengths.map((length) =>
    puts.map(({ key, stamp }) => ({ rowKey: JSON.stringify(key.slice(0, length)), stamp })),
  );
  return [puts, ...prefixes].every((each) => db.get(...findLater(writesName, each)) === undefined);
}

/** Notes puts that need no merge. */
export function noteOnlyPuts(db: Database, table: string, puts: readonly OnlyPut[]): void {
  db.run(...replacePuts(table, puts));
}

const UNDER_PREFIX = `FROM ${RECENT_WRITES} WHERE table_name = +? AND row_key >= +? AND row_key < +?`;
const DELETE_UNDER_PREFIX = `DELETE ${UNDER_PREFIX} AND stamp < ?`;
const HOLD_UNDER_PREFIX = `UPDATE ${RECENT_WRITES} SET kind = '${HELD}'
  WHERE table_name = ? AND row_key >= ? AND row_key < ? AND kind = 'add'`;
const SURVIVORS = `SELECT row_key AS key, max(kind = 'put') AS isPut, max(kind = 'create') AS isCreated
  ${UNDER_PREFIX} AND kind IN ('put', 'ensure', 'create') GROUP BY row_key`;

/** A row that a put or ensure has written after a removal. */
interface Survivor {
  readonly key: readonly SqlValue[];
  readonly isPut: boolean;
  /** The row was also created after the removal. */
  readonly isCreated: boolean;
}

/** The JSON of a longer key continues the JSON of its prefix with a comma, and "-" is the next character. */
export function keyRangeOf(prefix: readonly SqlValue[]): [from: string, before: string] {
  const start = JSON.stringify(prefix).slice(0, -1);
  return prefix.length === 0 ? ['[', ']'] : [`${start},`, `${start}-`];
}

/** The recent writes to all rows whose keys begin with a prefix. */
export class PrefixWrites {
  readonly #db: Database;
  readonly #tombstone: RecentWrites;
  readonly #range: readonly [table: string, from: string, before: string];

  constructor(db: Database, table: string, prefix: readonly SqlValue[]) {
    this.#db = db;
    this.#tombstone = new RecentWrites(db, table, prefix);
    this.#range = [table, ...keyRangeOf(prefix)];
  }

  /** Replaces all entries before `stamp`, and the tombstones of longer prefixes among them, by one tombstone. */
  replaceEarlier(stamp: string): void {
    this.#db.run(DELETE_UNDER_PREFIX, [...this.#range, stamp]);
    this.#tombstone.replace(stamp, PREFIX_TOMBSTONE);
  }

  holdAdditions(): void {
    this.#db.run(HOLD_UNDER_PREFIX, this.#range);
  }

  survivors(): Survivor[] {
    return this.#db.all(SURVIVORS, this.#range).map(({ key, isPut, isCreated }) => ({
      key: JSON.parse(key as string) as SqlValue[],
      isPut: isPut === 1,
      isCreated: isCreated === 1,
    }));
  }
}

/** Finds the tombstones of one table's prefixes. */
export class PrefixTombstones {
  readonly #table: string;
  readonly #lengths: readonly number[];
  readonly #later: string;
  readonly #advanceOnlyPut: string;

  /** `lengths` has the number of columns of each prefix that the table can remove. */
  constructor(table: string, lengths: readonly number[]) {
    this.#table = table;
    this.#lengths = lengths;
    const laterOf = (_: number, index: number): string =>
      `EXISTS (SELECT 1 FROM ${RECENT_WRITES} WHERE table_name = ?1 AND row_key = ?${index + 4}
        AND kind = '${PREFIX_TOMBSTONE}' AND column_name = '' AND stamp_key > ?3)`;
    const isLater = lengths.map(laterOf).join(' OR ');
    this.#later = `SELECT 1 WHERE ${isLater}`;
    this.#advanceOnlyPut = advanceOnlyPutUnless(`${NEEDS_MERGE} OR ${isLater}`);
  }

  /** Whether a removal later than `stamp` covers a key or a prefix. */
  coverAfter(db: Database, key: readonly SqlValue[], stamp: string): boolean {
    return db.get(this.#later, this.#parametersOf(key, '', stamp)) !== undefined;
  }

  /** Like the method of RecentWrites, but also returns false if a later removal covers the key. That saves a statement. */
  advanceOnlyPut(db: Database, key: readonly SqlValue[], stamp: string): boolean {
    const params = this.#parametersOf(key, JSON.stringify(key), stamp);
    return stamp === '' || db.run(this.#advanceOnlyPut, params) === 1;
  }

  #parametersOf(key: readonly SqlValue[], rowKey: string, stamp: string): string[] {
    const params = [this.#table, rowKey, stamp];
    for (const length of this.#lengths) params.push(JSON.stringify(key.slice(0, length)));
    return params;
  }
}
