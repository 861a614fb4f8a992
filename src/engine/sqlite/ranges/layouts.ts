/** Describes how SQLite stores tables and indexes, so that a program's cursors and fields get the names of columns. */

import { canNameRange } from '../../../base/rows/range-names.js';
import { INSTANT } from '../../sql/instants/names.js';
import { piecesOf } from '../../sql/syntax.js';
import type { SideReader } from './side-reader.js';

/** The conversion that SQLite applies to a value before it stores or seeks the value. */
export type Affinity = 'text' | 'numeric' | null;

interface KeyColumn {
  readonly name: string;
  readonly collation: string;
  readonly isDescending: boolean;
}

/** The b-tree of a table or an index. */
export interface Tree {
  readonly table: Table;
  /** The column in each field of a record; null for an expression. */
  readonly fields: readonly (string | null)[];
  /** The columns by which the tree is sorted, up to the first that cannot name a range. */
  readonly key: readonly KeyColumn[];
  /** Whether `key` identifies one row of the table. */
  readonly isPrimary: boolean;
  /** The WHERE clause of a partial index. */
  readonly condition: string | null;
}

const COLUMNS = 'SELECT name, type, pk, hidden FROM pragma_table_xinfo(?)';
const INDEXES = `SELECT list.name, origin, sql FROM pragma_index_list(?) AS list
  LEFT JOIN sqlite_schema AS stored ON stored.name = list.name AND stored.type = 'index'`;
const INDEX_FIELDS = 'SELECT cid, name, coll, key, [desc] FROM pragma_index_xinfo(?)';
const VIRTUAL_COLUMN = 2;
const ROWID_FIELD = -1;

export class Table {
  readonly name: string;
  readonly affinities = new Map<string, Affinity>();
  /** The columns that are not computed at each read, in their declared order. */
  readonly storedColumns: readonly string[];
  /** The name by which SQL selects the row id; null if there is none. */
  readonly rowid: string | null = null;
  /** The tree that holds the rows. */
  readonly rows: Tree;
  readonly indexes = new Map<string, Tree>();

  constructor(reader: SideReader, name: string) {
    this.name = name;
    const columns = reader.once(COLUMNS, [name]) as [string, string, number, number][];
    const indexes = reader.once(INDEXES, [name]) as [string, string, string | null][];
    for (const [column, type] of columns) this.affinities.set(column, affinityOf(type));
    this.storedColumns = columns.flatMap(([column, , , hidden]) =>
      hidden === VIRTUAL_COLUMN ? [] : [column],
    );
    // Only a table WITHOUT ROWID is an index too.
    const hasRowid = reader.once(INDEX_FIELDS, [name]).length === 0;
    if (hasRowid) {
      const hasKeyIndex = indexes.some(([, origin]) => origin === 'pk');
      const alias = hasKeyIndex ? undefined : columns.find(([, , keyPosition]) => keyPosition > 0);
      const isHidden = columns.some(([column]) => column.toLowerCase() === '_rowid_');
      this.rowid = alias?.[0] ?? (isHidden ? null : '_rowid_');
      if (this.rowid !== null) this.affinities.set(this.rowid, 'numeric');
    }
    this.rows = hasRowid ? this.#rowidTree() : this.#indexTree(reader, name, null);
    for (const [index, , sql] of indexes)
      this.indexes.set(index, this.#indexTree(reader, index, sql));
  }

  #rowidTree(): Tree {
    const key = leadingKey([{ name: this.rowid, collation: 'BINARY', isDescending: false }]);
    const fields = this.storedColumns;
    return { table: this, fields, key, isPrimary: key.length > 0, condition: null };
  }

  #indexTree(reader: SideReader, index: string, sql: string | null): Tree {
    const rows = reader.once(INDEX_FIELDS, [index]) as [
      number,
      string | null,
      string,
      number,
      number,
    ][];
    const fields = rows.map(([position, name, collation, isKey, descends]) => ({
      name: position === ROWID_FIELD ? this.rowid : name,
      collation,
      isKey,
      isDescending: descends === 1,
    }));
    const holdsRows = index === this.name;
    const sorted = holdsRows ? fields.filter(({ isKey }) => isKey === 1) : fields;
    const key = leadingKey(sorted);
    return {
      table: this,
      fields: fields.map(({ name }) => name),
      key,
      isPrimary: holdsRows && key.length === sorted.length,
      condition: sql === null ? null : conditionOf(sql),
    };
  }
}

/** The tables of one connection, until its schema changes. */
export class Layouts {
  readonly #reader: SideReader;
  readonly #tables = new Map<string, Table>();

  constructor(reader: SideReader) {
    this.#reader = reader;
  }

  /** Returns a function that finds a tree by its root page. Shrinking the file moves the roots, so none is kept. */
  treesByRoot(): (root: number) => Tree | undefined {
    const trees = this.#reader.once('SELECT rootpage, name, tbl_name FROM sqlite_schema');
    return (root) => {
      const [, name, owner] = trees.find(([page]) => page === root) ?? [];
      if (typeof owner !== 'string') return undefined;
      const table = this.#tables.get(owner) ?? new Table(this.#reader, owner);
      this.#tables.set(owner, table);
      return table.indexes.get(String(name)) ?? table.rows;
    };
  }
}

function leadingKey(
  columns: readonly (Omit<KeyColumn, 'name'> & { name: string | null })[],
): KeyColumn[] {
  const key: KeyColumn[] = [];
  for (const { name, collation, isDescending } of columns) {
    // The spellings of one instant would give different names.
    if (name === null || !canNameRange(name) || collation === INSTANT) break;
    key.push({ name, collation: collation.toUpperCase(), isDescending });
  }
  return key;
}

/** Follows https://sqlite.org/datatype3.html. ANY converts nothing in a STRICT table. */
function affinityOf(type: string): Affinity {
  if (/INT/i.test(type)) return 'numeric';
  if (/CHAR|CLOB|TEXT/i.test(type)) return 'text';
  return /BLOB|^ANY$|^$/i.test(type) ? null : 'numeric';
}

function conditionOf(createIndex: string): string | null {
  const pieces = piecesOf(createIndex);
  const where = pieces.find(({ word }) => word === 'where');
  return where === undefined ? null : createIndex.slice(where.end, pieces.at(-1)?.end);
}
