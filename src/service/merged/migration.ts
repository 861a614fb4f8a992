/**
 * Migrates merged tables. New tables and columns follow from the definition, and a migration's SQL may rename or drop
 * them. Other changes are refused, because their result would depend on which writes a replica has executed so far.
 */

import { assert } from '../../base/assert.js';
import type { Database, StateDatabase } from '../../ports/database.js';
import { meaningOf } from '../sql/schema.js';
import { RECENT_WRITES, RECENT_WRITES_SCHEMA } from './recent-writes.js';
import { COUNTER_TYPE, listOf, MERGED_MARK, type MergedTable } from './table.js';
import type { MergedTables } from './tables.js';

const DROP_TABLE = /^drop table (?:if exists )?(?<table>\w+)$/;
const RENAME_TABLE = /^alter table (?<table>\w+) rename to (?<to>\w+)$/;
const DROP_COLUMN = /^alter table (?<table>\w+) drop (?:column )?(?<column>\w+)$/;
const RENAME_COLUMN = /^alter table (?<table>\w+) rename (?:column )?(?<column>\w+) to (?<to>\w+)$/;
const USED_TABLE = /\b(?:from|join|into|update(?: or \w+)?|alter table) (?:main \. )?(\w+)/g;

const REBUILT = 'hearsay_rebuilt';

interface StoredColumn {
  readonly name: string;
  readonly type: string;
  readonly isNotNull: number;
  readonly fallback: string | null;
  /** The position in the key, from 1; 0 outside the key. */
  readonly keyPosition: number;
}

/** Takes one database through all the versions that it lacks. */
export class MergedMigration {
  readonly #db: StateDatabase;
  readonly #tables: MergedTables;
  /** Tables that had a counter, which a statement may have dropped since. */
  readonly #counting = new Set<string>();

  constructor(db: StateDatabase, tables: MergedTables) {
    this.#db = db;
    this.#tables = tables;
  }

  /** Runs a migration's statement if it concerns a merged table, and returns whether it does. Throws InvariantError. */
  run(statement: string, isLastStep: boolean): boolean {
    const db = this.#db;
    const meaning = meaningOf(statement).replace(/'(?:[^']|'')*'/g, "''");
    const isMerged = (name: string): boolean =>
      sqlOf(db, name)?.includes(MERGED_MARK) ??
      [...this.#tables.keys()].some((declared) => declared.toLowerCase() === name);
    const form = [DROP_TABLE, RENAME_TABLE, DROP_COLUMN, RENAME_COLUMN].find((each) =>
      each.test(meaning),
    );
    const { table, column, to } = form?.exec(meaning)?.groups ?? {};
    if (table === undefined) {
      for (const [, used = ''] of meaning.matchAll(USED_TABLE)) {
        assert(
          !isMerged(used),
          `it may only rename or drop the merged table ${used} or its columns; new columns need no SQL: ${statement}`,
        );
      }
      return false;
    }
    if (isLastStep && isMerged(table)) this.#expectUndeclared(table, column);
    // Data that skip a version lack the tables and columns that this version has added.
    if (sqlOf(db, table) === undefined) return this.#tables.size > 0;
    if (!isMerged(table)) return false;
    if (column !== undefined && !columnsOf(db, table).some(({ name }) => name === column))
      return true;

    if (columnsOf(db, table).some(isCounter)) this.#counting.add(table);
    if (column === undefined && this.#counting.delete(table) && to !== undefined)
      this.#counting.add(to);
    // An index would block DROP COLUMN. The caller renews all indexes.
    const indexes = "SELECT name FROM pragma_index_list(?) WHERE origin = 'c'";
    for (const { name } of db.all<{ name: string }>(indexes, [table]))
      db.exec(`DROP INDEX "${name}"`);
    db.exec(statement);
    const [field, name] = column === undefined ? ['table_name', table] : ['column_name', column];
    const where = `WHERE table_name = ? AND ${field} = ?`;
    if (to === undefined) db.run(`DELETE FROM ${RECENT_WRITES} ${where}`, [table, name]);
    else db.run(`UPDATE ${RECENT_WRITES} SET ${field} = ? ${where}`, [to, table, name]);
    return true;
  }

  /** Creates the table, or gives it its new columns. Throws InvariantError for any other difference. */
  extend({ name, layout, columns }: MergedTable): void {
    const db = this.#db;
    db.exec(RECENT_WRITES_SCHEMA);
    const [stored, wanted] = [sqlOf(db, name), `CREATE TABLE "${name}" ${layout}`];
    if (stored === undefined) return db.exec(wanted);
    if (meaningOf(stored) === meaningOf(wanted)) return;
    assert(
      stored.includes(MERGED_MARK),
      `the hand-written table ${name} cannot become a merged table: keep it, or export it and seed a new cluster`,
    );
    // ADD COLUMN would append, and `SELECT *` must list columns in the same order at every replica.
    db.exec(`CREATE TABLE ${REBUILT} ${layout}`);
    const before = columnsOf(db, name);
    for (const column of columns.filter(({ hasComputedDefault }) => hasComputedDefault)) {
      assert(
        before.some((old) => old.name.toLowerCase() === column.name.toLowerCase()),
        `the new column ${name}.${column.name} needs a constant default or .optional(), for the existing rows`,
      );
    }
    const mayCount = before.some(isCounter) || this.#counting.has(name.toLowerCase());
    expectExtension(name, before, columnsOf(db, REBUILT), mayCount);
    const kept = listOf(before.map((column) => column.name));
    db.exec(`
    INSERT INTO ${REBUILT} (${kept}) SELECT ${kept} FROM "${name}";
    DROP TABLE "${name}";
    ALTER TABLE ${REBUILT} RENAME TO "${name}"`);
  }

  /** Under a reused name, each replica would keep only the writes that it executes after its own migration. */
  #expectUndeclared(table: string, column: string | undefined): void {
    const declared = [...this.#tables.values()].find(({ name }) => name.toLowerCase() === table);
    if (declared === undefined) return;
    const names = [...declared.columns.map(({ name }) => name), ...declared.counters];
    assert(
      column !== undefined && !names.some((name) => name.toLowerCase() === column),
      `it drops or renames ${column === undefined ? table : `${table}.${column}`}, which is still in the definition: give the replacement a new name`,
    );
  }
}

const isCounter = ({ type }: StoredColumn): boolean => type === COUNTER_TYPE;

function expectExtension(
  table: string,
  before: readonly StoredColumn[],
  after: readonly StoredColumn[],
  mayCount: boolean,
): void {
  for (const { name } of before) {
    assert(
      after.some((column) => column.name === name),
      `${table}.${name} is missing from the definition: add "ALTER TABLE ${table} DROP COLUMN ${name}" or RENAME COLUMN`,
    );
  }
  for (const { name, type, isNotNull, fallback, keyPosition } of after) {
    const old = before.find((column) => column.name === name);
    assert(
      keyPosition === (old?.keyPosition ?? 0),
      `the key of ${table} cannot change: add a new table`,
    );
    if (old !== undefined) {
      assert(
        type === old.type && fallback === old.fallback && isNotNull <= old.isNotNull,
        `${table}.${name} cannot change its type or default: add a new column`,
      );
      continue;
    }
    assert(
      isNotNull === 0 || fallback !== null,
      `the new column ${table}.${name} needs .default(…) or .optional(), for the existing rows`,
    );
    // Only a table with counters remembers when its rows were created.
    assert(
      type !== COUNTER_TYPE || mayCount,
      `${table} has no counter so far and cannot get one: keep ${name} in a new table with the same key`,
    );
  }
}

const sqlOf = (db: Database, table: string): string | undefined =>
  db.get<{ sql: string }>(
    "SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ? COLLATE NOCASE",
    [table],
  )?.sql;

const columnsOf = (db: Database, table: string): StoredColumn[] =>
  db.all<StoredColumn>(
    `SELECT lower(name) AS name, type, "notnull" AS isNotNull, dflt_value AS fallback, pk AS keyPosition
     FROM pragma_table_info(?)`,
    [table],
  );
