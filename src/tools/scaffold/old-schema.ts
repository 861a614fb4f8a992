/** Describes the tables of an existing SQLite database, and the values that they hold. */

import { quoted } from '../../engine/sql/schema.js';
import { type Piece, piecesOf } from '../../engine/sql/syntax.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';

/** SQLite's storage classes, with the values that need another schema apart. */
export type ValueClass = 'null' | 'bit' | 'integer' | 'huge' | 'real' | 'text' | 'blob' | 'file';

/** A longer BLOB counts as a file, because its row might fit into no update. */
const BLOB_BYTES = 64 * 1024;

export interface OldColumn {
  readonly name: string;
  readonly declaredType: string;
  readonly isNotNull: boolean;
  readonly isGenerated: boolean;
  /** As SQL. */
  readonly fallback: string | null;
  /** Undefined unless the default is a constant. */
  readonly constant: SqlValue | undefined;
  readonly classes: ReadonlySet<ValueClass>;
}

export interface OldIndex {
  readonly isUnique: boolean;
  /** Null if the index has an expression or a condition. */
  readonly columns: readonly string[] | null;
  readonly sql: string | null;
}

export interface OldForeignKey {
  readonly columns: readonly string[];
  readonly parent: string;
  /** Null if the key refers to the parent's primary key without naming its columns. */
  readonly parentColumns: readonly string[] | null;
  readonly onDelete: string;
  readonly onUpdate: string;
}

export interface OldTable {
  readonly name: string;
  readonly columns: readonly OldColumn[];
  readonly key: readonly string[];
  readonly indexes: readonly OldIndex[];
  readonly foreignKeys: readonly OldForeignKey[];
  /** The CHECK and COLLATE clauses, as SQL. */
  readonly clauses: readonly string[];
  readonly triggers: readonly string[];
}

export interface OldSchema {
  readonly tables: readonly OldTable[];
  /** Views and virtual tables, as in "the view sales". */
  readonly others: readonly string[];
  /** Counts the rows whose values in `columns` no row of `parent` has in its key. */
  countOrphans(table: OldTable, columns: readonly string[], parent: OldTable): number;
}

const OBJECTS = String.raw`SELECT name, type, sql FROM sqlite_schema
  WHERE type IN ('table', 'view') AND name NOT LIKE 'sqlite\_%' ESCAPE '\' ORDER BY rowid`;

/** The tables in which SQLite's modules for text search and R-trees keep the data of a virtual table. */
const SHADOW =
  /^(.*)_(?:config|content|data|docsize|idx|node|parent|rowid|segdir|segments|stat)$/is;

const CONSTANT = /^(?:[-+]?[\d.]+(?:e[-+]?\d+)?|'(?:[^']|'')*'|null|true|false)$/i;

export function readOldSchema(db: Database): OldSchema {
  const objects = db.all<{ name: string; type: string; sql: string }>(OBJECTS);
  const views = objects.filter(({ type }) => type === 'view');
  const virtual = objects.filter(({ sql }) => piecesOf(sql)[1]?.word === 'virtual');
  const isShadow = (name: string): boolean =>
    virtual.some((table) => table.name === SHADOW.exec(name)?.[1]);
  return {
    tables: objects
      .filter((each) => !views.includes(each) && !virtual.includes(each) && !isShadow(each.name))
      .map(({ name, sql }) => tableOf(db, name, sql)),
    others: [
      ...views.map(({ name }) => `the view ${name}`),
      ...virtual.map(({ name }) => `the virtual table ${name}`),
    ],
    countOrphans(table, columns, parent) {
      const filled = columns.map((name) => `c.${quoted(name)} IS NOT NULL`);
      // hearsay compares exactly, whatever collation the old column has.
      const joined = parent.key.map(
        (name, at) => `p.${quoted(name)} = c.${quoted(columns[at] ?? '')} COLLATE BINARY`,
      );
      const sql = `SELECT count(*) AS n FROM ${quoted(table.name)} c
        LEFT JOIN ${quoted(parent.name)} p ON ${joined.join(' AND ')}
        WHERE ${filled.join(' AND ')} AND p.${quoted(parent.key[0] ?? '')} IS NULL`;
      return Number(db.get(sql)?.['n']);
    },
  };
}

interface ColumnInfo {
  readonly name: string;
  readonly type: string;
  readonly notnull: number;
  readonly dflt_value: string | null;
  readonly pk: number;
  readonly hidden: number;
}

function tableOf(db: Database, name: string, sql: string): OldTable {
  const infos = db.all<ColumnInfo>('SELECT * FROM pragma_table_xinfo(?)', [name]);
  const classes = classesIn(db, name, infos);
  const triggers =
    "SELECT name FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = ? COLLATE NOCASE";
  return {
    name,
    columns: infos.map((info, at) => ({
      name: info.name,
      declaredType: info.type,
      isNotNull: info.notnull === 1,
      isGenerated: info.hidden > 1,
      fallback: info.dflt_value,
      constant: CONSTANT.test(info.dflt_value ?? '')
        ? db.get(`SELECT ${info.dflt_value} AS value`)?.['value']
        : undefined,
      classes: classes[at] ?? new Set(),
    })),
    key: infos
      .filter(({ pk }) => pk > 0)
      .toSorted((one, other) => one.pk - other.pk)
      .map((info) => info.name),
    indexes: indexesOf(db, name),
    foreignKeys: foreignKeysOf(db, name),
    clauses: clausesIn(sql, piecesOf(sql).find(({ word }) => word === '(')?.inside ?? []),
    triggers: db.all<{ name: string }>(triggers, [name]).map((trigger) => trigger.name),
  };
}

/** Reads the whole table once. SQLite stores any value in any column, so only the rows show the types. */
function classesIn(
  db: Database,
  table: string,
  columns: readonly ColumnInfo[],
): ReadonlySet<ValueClass>[] {
  const limit = Number.MAX_SAFE_INTEGER;
  const lists = columns.map(({ name }, at) => {
    const value = quoted(name);
    return `group_concat(DISTINCT CASE WHEN typeof(${value}) = 'blob' AND length(${value}) > ${BLOB_BYTES} THEN 'file'
      WHEN typeof(${value}) != 'integer' THEN typeof(${value})
      WHEN ${value} IN (0, 1) THEN 'bit' WHEN ${value} BETWEEN -${limit} AND ${limit} THEN 'integer'
      ELSE 'huge' END) AS c${at}`;
  });
  const row = db.get<Record<string, string | null>>(`SELECT ${lists.join()} FROM ${quoted(table)}`);
  return columns.map((_, at) => new Set(row?.[`c${at}`]?.split(',') as ValueClass[] | undefined));
}

function indexesOf(db: Database, table: string): OldIndex[] {
  const list = `SELECT i.name, "unique", partial, sql FROM pragma_index_list(?) i
    LEFT JOIN sqlite_schema s ON s.name = i.name AND s.type = 'index' WHERE origin != 'pk' ORDER BY seq DESC`;
  type Listed = { name: string; unique: number; partial: number; sql: string | null };
  return db.all<Listed>(list, [table]).map(({ name, unique, partial, sql }) => {
    const names = db
      .all<{ name: string | null }>('SELECT name FROM pragma_index_info(?) ORDER BY seqno', [name])
      .map((column) => column.name);
    const isPlain = partial === 0 && !names.includes(null);
    return { isUnique: unique === 1, columns: isPlain ? (names as string[]) : null, sql };
  });
}

function foreignKeysOf(db: Database, table: string): OldForeignKey[] {
  const keys = `SELECT "table" AS parent, on_delete AS onDelete, on_update AS onUpdate,
      json_group_array("from" ORDER BY seq) AS own, json_group_array("to" ORDER BY seq) AS theirs
    FROM pragma_foreign_key_list(?) GROUP BY id ORDER BY id DESC`;
  type Listed = Record<'parent' | 'onDelete' | 'onUpdate' | 'own' | 'theirs', string>;
  return db.all<Listed>(keys, [table]).map(({ own, theirs, ...rest }) => {
    const parentColumns = JSON.parse(theirs) as (string | null)[];
    return {
      ...rest,
      columns: JSON.parse(own) as string[],
      parentColumns: parentColumns.includes(null) ? null : (parentColumns as string[]),
    };
  });
}

/** `pieces` are the definitions between the parentheses of CREATE TABLE. */
function clausesIn(sql: string, pieces: readonly Piece[]): string[] {
  const textOf = (from?: Piece, to?: Piece): string => sql.slice(from?.start, to?.end);
  let first = pieces[0];
  return pieces.flatMap((piece, at) => {
    const next = pieces[at + 1];
    if (piece.word === ',') first = next;
    if (piece.word === 'check') return textOf(piece, next);
    if (piece.word === 'collate') return `${textOf(piece, next)} of ${textOf(first, first)}`;
    const isKeyList = ['unique', 'key'].includes(piece.word) && next?.word === '(';
    return isKeyList && next.inside.some(({ word }) => word === 'collate')
      ? `the collation in ${textOf(piece, next)}`
      : [];
  });
}
