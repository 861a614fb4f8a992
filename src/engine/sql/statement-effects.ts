/**
 * Asks SQLite what a migration's statement does, so that its spelling does not matter. EXPLAIN shows the tables whose
 * rows the statement uses, and the catalog before and after the statement shows the tables that it changes.
 */

import type { Database } from '../../platform/ports/database.js';
import { explain, functionOf, type Instruction } from './program.js';

export interface StoredColumn {
  /** In lower case. */
  readonly name: string;
  readonly type: string;
  readonly isNotNull: number;
  readonly fallback: string | null;
  /** The position in the key, from 1; 0 outside the key. */
  readonly keyPosition: number;
}

export interface StoredTable {
  readonly name: string;
  readonly sql: string;
  readonly columns: readonly StoredColumn[];
}

/** A created table has no `before`, and a dropped table has no `after`. */
export interface TableChange {
  readonly before: StoredTable | undefined;
  readonly after: StoredTable | undefined;
}

/** The tables of the main and the temporary database, by root page. A rename keeps the root page. */
export type Catalog = ReadonlyMap<string, StoredTable>;

/** EXPLAIN numbers the main database 0 and the temporary database 1. */
const OBJECTS = `
  SELECT '0 ' || rootpage AS root, 'main' AS base, type, tbl_name AS owner, sql FROM sqlite_schema
  UNION ALL SELECT '1 ' || rootpage, 'temp', type, tbl_name, sql FROM sqlite_temp_schema`;

interface StoredObject {
  readonly root: string;
  readonly base: string;
  readonly type: string;
  readonly owner: string;
  readonly sql: string;
}

export function catalogOf(db: Database): Catalog {
  const tables = db.all<StoredObject>(OBJECTS).filter(({ type }) => type === 'table');
  return new Map(
    tables.map(({ root, base, owner: name, sql }) => [
      root,
      { name, sql, columns: columnsOf(db, name, base) },
    ]),
  );
}

export const columnsOf = (db: Database, table: string, base = 'main'): StoredColumn[] =>
  db.all<StoredColumn>(
    `SELECT lower(name) AS name, type, "notnull" AS isNotNull, dflt_value AS fallback, pk AS keyPosition
     FROM pragma_table_info(?, ?)`,
    [table, base],
  );

export function changesBetween(earlier: Catalog, later: Catalog): TableChange[] {
  return [...new Set([...earlier.keys(), ...later.keys()])]
    .map((root) => ({ before: earlier.get(root), after: later.get(root) }))
    .filter(({ before, after }) => before?.sql !== after?.sql);
}

/** What a statement's program does, also through views and indexes. */
export interface Program {
  /** The tables whose rows or indexes it reads, writes or drops. */
  readonly used: readonly StoredTable[];
  readonly written: readonly StoredTable[];
  readonly changesSchema: boolean;
  readonly dropsColumn: boolean;
  readonly createsVirtualTable: boolean;
}

/** With this flag, P2 is a register that will hold the root page of a new table or index. */
const P2_IS_REGISTER = 0x10;

/** Throws if SQLite cannot prepare the statement. */
export function programOf(db: Database, statement: string, catalog: Catalog): Program {
  const objects = db.all<StoredObject>(OBJECTS);
  const tableAt = (root: string): StoredTable[] => {
    const { base, owner } = objects.find((object) => object.root === root) ?? {};
    const table = objects.find(
      (object) => object.type === 'table' && object.base === base && object.owner === owner,
    );
    const stored = catalog.get(table?.root ?? '');
    return stored === undefined ? [] : [stored];
  };
  const instructions = explain(db, statement, []);
  const all = (...opcodes: string[]): Instruction[] =>
    instructions.filter(({ opcode }) => opcodes.includes(opcode));
  const opened = ({ p2, p3, p5 }: Instruction): StoredTable[] =>
    p5 & P2_IS_REGISTER ? [] : tableAt(`${p3} ${p2}`);
  const written = [
    ...all('OpenWrite').flatMap(opened),
    ...all('Clear').flatMap(({ p1, p2 }) => tableAt(`${p2} ${p1}`)),
  ];
  const destroyed = all('Destroy').flatMap(({ p1, p3 }) => tableAt(`${p3} ${p1}`));
  return {
    used: [...all('OpenRead', 'ReopenIdx').flatMap(opened), ...written, ...destroyed],
    written,
    changesSchema: all('SetCookie').length > 0,
    dropsColumn: instructions.some((step) => functionOf(step) === 'sqlite_drop_column'),
    createsVirtualTable: all('VCreate').length > 0,
  };
}
