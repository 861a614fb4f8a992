/** Keeps the word index of one table (rule A52). A write only notes its key, and a replica indexes the noted rows between requests. */

import type { Database, SqlValue, StateDatabase } from '../../../platform/ports/database.js';
import { meaningOf, quoted } from '../../sql/schema.js';
import { keyColumnsOf, type TableDescription } from '../description.js';
import type { Changes, RowKey } from '../row-store.js';
import { listOf } from '../stored-layout.js';
import { IndexTables, isWordIndexTable } from './index-tables.js';
import { foldedWordsOf, termsOf, WORDS_VERSION } from './words.js';

/** Some milliseconds of work. */
const STEP_ROWS = 8;

export class WordIndex {
  /**
   * Creates an index without entries, which vouches for the word index. A build without this search drops it at its start, as
   * it drops every index that it does not want. So does each migration that changes the table's rows, and a rename changes its SQL.
   */
  readonly seal: string;
  readonly #table: string;
  readonly #columns: readonly string[];
  readonly #ownKeys: string;
  readonly #keyDeclarations: string;
  readonly #tables: IndexTables;
  readonly #noteRow: string;

  constructor(description: TableDescription, columns: readonly string[]) {
    const { name } = description;
    const keyColumns = keyColumnsOf(description);
    const ownKeys = keyColumns.map((column) => column.name);
    const { stale, keys, lastKey } = (this.#tables = new IndexTables(name, ownKeys));
    this.#table = name;
    this.#columns = columns;
    this.#ownKeys = listOf(ownKeys);
    this.#keyDeclarations = keyColumns.map(({ type }, at) => `${keys[at]} ${type}`).join(', ');
    const key = keys.map((_, at) => `?${at + 1}`).join();
    this.#noteRow = `INSERT OR IGNORE INTO ${stale} SELECT ${key} WHERE (${key}) <= ${lastKey}`;
    this.seal = `CREATE INDEX ${sealNameOf(name)} ON "${name}" (${listOf(columns)}) WHERE 0 AND 'words ${WORDS_VERSION}'`;
  }

  get tableNames(): string[] {
    const { rows, terms, stale } = this.#tables;
    return [rows, terms, stale];
  }

  isSealedIn(db: Database): boolean {
    const stored = db.get<{ sql: string }>(
      'SELECT sql FROM sqlite_schema WHERE name = ? COLLATE NOCASE',
      [sealNameOf(this.#table)],
    );
    return stored !== undefined && meaningOf(stored.sql) === meaningOf(this.seal);
  }

  createTables(db: StateDatabase): void {
    const { rows, terms, stale, keys } = this.#tables;
    db.exec(`
      CREATE TABLE IF NOT EXISTS ${rows} (id INTEGER PRIMARY KEY, ${this.#keyDeclarations}, terms TEXT, UNIQUE (${keys.join()}));
      CREATE TABLE IF NOT EXISTS ${terms} (term TEXT, id INTEGER, PRIMARY KEY (term, id)) WITHOUT ROWID;
      CREATE TABLE IF NOT EXISTS ${stale} (${this.#keyDeclarations}, PRIMARY KEY (${keys.join()})) WITHOUT ROWID`);
  }

  noteRow(db: Database, key: RowKey): void {
    db.run(this.#noteRow, key);
  }

  notePatch(db: Database, key: RowKey, changes: Changes): void {
    if (changes.some(([column]) => this.#columns.includes(column))) this.noteRow(db, key);
  }

  /** Call this before the rows are deleted. `rows` is the table with a WHERE clause. */
  noteRows(db: Database, rows: string, params: readonly SqlValue[]): void {
    const { stale, lastKey } = this.#tables;
    const keys = this.#ownKeys;
    db.run(
      `INSERT OR IGNORE INTO ${stale} SELECT ${keys} FROM ${rows} AND (+${keys}) <= ${lastKey}`,
      params,
    );
  }

  /** Indexes a few rows. Returns false, and writes nothing, if the index is complete. */
  step(db: StateDatabase): boolean {
    const hasRows = (select: string): boolean => db.get(select) !== undefined;
    const { rows, stale, keysBeyond } = this.#tables;
    if (hasRows(`SELECT 1 FROM ${stale}`)) {
      db.atomically(() => this.#indexStaleRows(db));
      return true;
    }
    const unindexed = hasRows(`SELECT 1 FROM ${rows}`)
      ? keysBeyond
      : `SELECT ${this.#ownKeys} FROM "${this.#table}"`;
    if (!hasRows(unindexed)) return false;
    db.atomically(() => {
      this.#extend(db, unindexed);
      this.#indexStaleRows(db);
    });
    return true;
  }

  /** Moves the last key on. */
  #extend(db: Database, unindexed: string): void {
    const { rows, stale, keys } = this.#tables;
    db.run(`INSERT INTO ${stale} ${unindexed} ORDER BY ${this.#ownKeys} LIMIT ${STEP_ROWS}`, []);
    db.run(`INSERT INTO ${rows} (${keys.join()}) SELECT * FROM ${stale}`, []);
  }

  /** No key passes through JavaScript, which would change a text with invalid UTF-8. */
  #indexStaleRows(db: Database): void {
    const tables = this.#tables;
    const { rows, stale, lastKey } = tables;
    const keys = tables.keys.join();
    const next = `(SELECT * FROM ${stale} ORDER BY ${keys} LIMIT ${STEP_ROWS})`;
    // A removal may have lowered the last key since the note.
    db.run(
      `INSERT OR IGNORE INTO ${rows} (${keys}) SELECT * FROM ${next} WHERE (${keys}) <= ${lastKey}`,
      [],
    );
    const text = `concat_ws(' ', ${this.#columns.map((name) => `own."${name}"`).join()})`;
    const found = db.all<{ id: number; terms: string | null; text: string | null }>(
      `SELECT entry.id, entry.terms, (SELECT ${text} FROM "${this.#table}" AS own WHERE ${tables.sameKey('own', 'entry')}) AS text
       FROM ${next} CROSS JOIN ${rows} AS entry USING (${keys})`,
    );
    for (const { id, terms, text } of found) this.#replaceTerms(db, id, terms, text);
    db.run(`DELETE FROM ${stale} WHERE (${keys}) IN ${next}`, []);
  }

  /** `text` is null if the row is gone. */
  #replaceTerms(db: Database, id: number, stored: string | null, text: string | null): void {
    const { rows, terms } = this.#tables;
    const before = new Set(JSON.parse(stored ?? '[]') as string[]);
    const after = new Set(foldedWordsOf(text ?? '').flatMap(termsOf));
    const runFor = (some: readonly string[], sql: string): unknown =>
      some.length > 0 && db.run(sql, [JSON.stringify(some), id]);
    const listed = 'FROM json_each(?1)';
    runFor(
      [...before].filter((term) => !after.has(term)),
      `DELETE FROM ${terms} WHERE term IN (SELECT value ${listed}) AND id = ?2`,
    );
    // If the statement could fail, SQLite would first copy each page that it changes.
    runFor(
      [...after].filter((term) => !before.has(term)),
      `INSERT OR IGNORE INTO ${terms} SELECT value, ?2 ${listed}`,
    );
    if (text === null) db.run(`DELETE FROM ${rows} WHERE id = ?`, [id]);
    else db.run(`UPDATE ${rows} SET terms = ? WHERE id = ?`, [JSON.stringify([...after]), id]);
  }
}

const SEAL_PREFIX = 'hearsay_seal_';

const sealNameOf = (table: string): string => SEAL_PREFIX + table;

type Tables = ReadonlyMap<string, { readonly wordIndex: WordIndex | undefined }>;

export const wordIndexesOf = (tables: Tables): WordIndex[] =>
  [...tables.values()].flatMap(({ wordIndex }) => wordIndex ?? []);

const STORED_TABLES = "SELECT name FROM sqlite_schema WHERE type = 'table'";

/** Keeps the sealed word indexes of these tables, and drops all others. Call this before the seals are renewed. */
export function renewWordIndexes(db: StateDatabase, tables: Tables): void {
  const wanted = wordIndexesOf(tables);
  const kept = wanted.flatMap((index) => (index.isSealedIn(db) ? index.tableNames : []));
  for (const { name } of db.all<{ name: string }>(STORED_TABLES))
    if (isWordIndexTable(name) && !kept.includes(name)) db.exec(`DROP TABLE ${quoted(name)}`);
  for (const index of wanted) index.createTables(db);
}

/** Returns the statements that remove every trace of word indexes. */
export const wordIndexRemovalsIn = (db: Database): string[] =>
  db
    .all<{ type: string; name: string }>('SELECT type, name FROM sqlite_schema')
    .filter(({ name }) => isWordIndexTable(name) || name.startsWith(SEAL_PREFIX))
    .map(({ type, name }) => `DROP ${type} ${quoted(name)}`);
