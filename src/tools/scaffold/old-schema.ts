/** Describes the tables of an existing SQLite database, and the values that they hold. */

import { MERGED_MARK, RECENT_WRITES } from '../../engine/merged/index.js';
import { type Piece, piecesOf, quoted, RESERVED_PREFIX } from '../../engine/sql/index.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';

/** SQLite's storage classes, with the values that need another schema apart. */
export type ValueClass =
  'null' | 'bit' | 'integer' | 'huge' | 'real' | 'empty' | 'text' | 'blob' | 'file';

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
  /** Null for BINARY, which compares as hearsay does. */
  readonly collation: string | null;
}

export interface OldIndex {
  readonly isUnique: boolean;
  /** Null if the index has an expression or a condition. */
  readonly columns: readonly string[] | null;
  readonly sql: string | null;
  /** The columns that the index does not compare exactly, as in "mail COLLATE NOCASE". */
  readonly collated: readonly string[];
  readonly isKey: boolean;
}

export interface OldForeignKey {
  readonly columns: readonly string[];
  readonly parent: string;
  /** Null if the key refers to the parent's primary key without naming its columns. */
  readonly parentColumns: readonly string[] | null;
  readonly onDelete: string;
}

export interface OldCheck {
  readonly sql: string;
  readonly condition: readonly Piece[];
}

export interface OldObject {
  readonly name: string;
  readonly sql: string;
}

export interface OldTable extends OldObject {
  readonly columns: readonly OldColumn[];
  readonly key: readonly string[];
  readonly indexes: readonly OldIndex[];
  readonly foreignKeys: readonly OldForeignKey[];
  readonly checks: readonly OldCheck[];
  readonly triggers: readonly OldObject[];
}

export interface OldSchema {
  readonly tables: readonly OldTable[];
  /** Views and virtual tables. */
  readonly others: readonly OldObject[];
  /** Counts the rows whose values in `columns` no row of `parent` has in its key. */
  countOrphans(table: OldTable, columns: readonly string[], parent: OldTable): number;
}

const OBJECTS = String.raw`SELECT name, type, sql FROM sqlite_schema
  WHERE type IN ('table', 'view') AND name NOT LIKE 'sqlite\_%' ESCAPE '\' ORDER BY rowid`;

/** For each of SQLite's modules, the endings of the tables that hold the data of a virtual table. */
const SHADOWS: readonly (readonly [module: RegExp, endings: string])[] = [
  [/^fts5$/, 'config content data docsize idx'],
  [/^fts[34]$/, 'content docsize segdir segments stat'],
  [/^(?:rtree|geopoly)/, 'node parent rowid'],
];

/** With the option `content`, the text lies in a table of the user, whatever its name. */
function shadowsOf({ name, sql }: OldObject): string[] {
  const pieces = piecesOf(sql);
  const at = pieces.findIndex(({ word }) => word === 'using');
  const options = pieces[at + 2]?.inside ?? [];
  const hasOwnContent = !options.some(
    ({ word }, index) => word === 'content' && options[index + 1]?.word === '=',
  );
  const endings =
    SHADOWS.find(([module]) => module.test(pieces[at + 1]?.word ?? ''))?.[1].split(' ') ?? [];
  return endings
    .filter((ending) => ending !== 'content' || hasOwnContent)
    .map((ending) => `${name}_${ending}`);
}

const CONSTANT = /^(?:[-+]?[\d.]+(?:e[-+]?\d+)?|'(?:[^']|'')*'|null|true|false)$/i;

export function readOldSchema(db: Database): OldSchema {
  const all = db.all<{ name: string; type: string; sql: string }>(OBJECTS);
  const isExport = all.some(
    ({ name, sql }) => name === RECENT_WRITES || sql.includes(`CONSTRAINT ${MERGED_MARK} `),
  );
  const objects = all.filter(({ name }) => !isExport || !RESERVED_PREFIX.test(name));
  const virtual = objects.filter(({ sql }) => piecesOf(sql)[1]?.word === 'virtual');
  const others = objects.filter((each) => each.type === 'view' || virtual.includes(each));
  const shadows = virtual.flatMap(shadowsOf);
  return {
    tables: objects
      .filter((each) => !others.includes(each) && !shadows.includes(each.name))
      .map(({ name, sql }) => tableOf(db, name, sql)),
    others,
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
  const definitions = piecesOf(sql).find(({ word }) => word === '(')?.inside ?? [];
  const collations = collationsIn(sql, definitions);
  const triggers =
    "SELECT name, sql FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = ? COLLATE NOCASE";
  return {
    name,
    sql,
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
      collation: collations[at] ?? null,
    })),
    key: infos
      .filter(({ pk }) => pk > 0)
      .toSorted((one, other) => one.pk - other.pk)
      .map((info) => info.name),
    indexes: indexesOf(db, name),
    foreignKeys: foreignKeysOf(db, name),
    checks: definitions.flatMap(({ word, start }, at) => {
      const next = definitions[at + 1];
      return word === 'check' && next
        ? { sql: sql.slice(start, next.end), condition: next.inside }
        : [];
    }),
    triggers: db.all<{ name: string; sql: string }>(triggers, [name]),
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
    // The sums need no collation, which may be unknown here.
    return `group_concat(DISTINCT CASE WHEN typeof(${value}) = 'blob' AND length(${value}) > ${BLOB_BYTES} THEN 'file'
      WHEN typeof(${value}) = 'text' AND length(${value}) = 0 THEN 'empty'
      WHEN typeof(${value}) != 'integer' THEN typeof(${value})
      WHEN ${value} + 0 IN (0, 1) THEN 'bit' WHEN ${value} + 0 BETWEEN -${limit} AND ${limit} THEN 'integer'
      ELSE 'huge' END) AS c${at}`;
  });
  const row = db.get<Record<string, string | null>>(`SELECT ${lists.join()} FROM ${quoted(table)}`);
  return columns.map((_, at) => new Set(row?.[`c${at}`]?.split(',') as ValueClass[] | undefined));
}

function indexesOf(db: Database, table: string): OldIndex[] {
  const list = `SELECT i.name, "unique", partial, origin, sql FROM pragma_index_list(?) i
    LEFT JOIN sqlite_schema s ON s.name = i.name AND s.type = 'index' ORDER BY seq DESC`;
  type Listed = {
    name: string;
    unique: number;
    partial: number;
    origin: string;
    sql: string | null;
  };
  return db.all<Listed>(list, [table]).map(({ name, unique, partial, origin, sql }) => {
    const terms = db.all<{ name: string | null; coll: string }>(
      'SELECT name, coll FROM pragma_index_xinfo(?) WHERE key ORDER BY seqno',
      [name],
    );
    const names = terms.map((term) => term.name);
    return {
      isUnique: unique === 1,
      isKey: origin === 'pk',
      columns: partial === 0 && !names.includes(null) ? (names as string[]) : null,
      collated: terms.flatMap((term) =>
        /^binary$/i.test(term.coll) ? [] : `${term.name} COLLATE ${term.coll}`,
      ),
      sql,
    };
  });
}

function foreignKeysOf(db: Database, table: string): OldForeignKey[] {
  const keys = `SELECT "table" AS parent, on_delete AS onDelete,
      json_group_array("from" ORDER BY seq) AS own, json_group_array("to" ORDER BY seq) AS theirs
    FROM pragma_foreign_key_list(?) GROUP BY id ORDER BY id DESC`;
  type Listed = Record<'parent' | 'onDelete' | 'own' | 'theirs', string>;
  return db.all<Listed>(keys, [table]).map(({ own, theirs, ...rest }) => {
    const parentColumns = JSON.parse(theirs) as (string | null)[];
    return {
      ...rest,
      columns: JSON.parse(own) as string[],
      parentColumns: parentColumns.includes(null) ? null : (parentColumns as string[]),
    };
  });
}

/** Returns each column's collation. `pieces` are the definitions between the parentheses of CREATE TABLE. */
function collationsIn(sql: string, pieces: readonly Piece[]): (string | null)[] {
  const collations: (string | null)[] = [null];
  for (const [at, { word }] of pieces.entries()) {
    const next = pieces[at + 1];
    if (word === ',') collations.push(null);
    if (word === 'collate' && next?.word !== 'binary')
      collations[collations.length - 1] = sql.slice(next?.start, next?.end);
  }
  return collations;
}
