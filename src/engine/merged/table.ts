/** A merged table's checked definition, and the SQL for its rows. The table itself holds only live rows. */

import { isPlainObject } from '../../base/any-realm.js';
import { assert, InvariantError } from '../../base/assert.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import { alternatives, show } from '../../base/text/phrases.js';
import { fieldsOf } from '../contract/field-names.js';
import { Column } from './column.js';
import type { TableDefinition } from './definition.js';
import { PrefixTombstones } from './recent-writes.js';
import type { RowKey, RowStore } from './row-store.js';

/** The name of the primary key, which marks a table as merged in stored data. */
export const MERGED_MARK = 'hearsay_merged';
/**
 * Begins the name of a constraint that records a list of `removeBy` in stored data. A replica must not ignore the list's
 * tombstones, so the list belongs to the schema and needs a new version of the service.
 */
const PREFIX_MARK = 'hearsay_remove_by_';
export const COUNTER_TYPE = 'INTEGER COUNTER';

export const NEEDS_ORDER =
  'two replicas can each accept a write that breaks it only together with the other; ' +
  "in edition 3, give the table and its updates `ordering: 'forced'`, then list the columns in `unique`, or read and refuse in `apply`";

const NAME = /^[A-Za-z]\w*$/;
const FIELDS = fieldsOf<TableDefinition>()([
  'key',
  'columns',
  'counters',
  'indexes',
  'removeBy',
  'ordering',
  'unique',
]);
const CONSTRAINT = /^(?:unique|check|references|foreign|constraint)/i;

export type Fields = Readonly<Record<string, unknown>>;
type Use = 'key' | 'put' | 'ensure' | 'patch' | 'add';
export type { RowKey };

export class MergedTable implements RowStore {
  readonly name: string;
  readonly writesName: string;
  readonly mayCount: boolean;
  /** In edition 3, returns the table together with the spare values that a database has for it, if any (rule N14). */
  widenedIn: ((db: Database) => RowStore | undefined) | undefined;
  /** For a forced table, returns whether a database writes it without merging (rule N17). */
  isPlainIn: ((db: Database) => boolean) | undefined;
  readonly key: readonly Column[];
  readonly columns: readonly Column[];
  readonly counters: readonly string[];
  readonly indexes: readonly (readonly string[])[];
  /** Only forced updates and `seed` may write the table (rule N11). */
  readonly isForced: boolean;
  readonly unique: readonly (readonly string[])[];
  /** What follows the name in CREATE TABLE. */
  readonly layout: string;
  /** The parts of `layout` that a migration may have added. A list of `removeBy` has no column. */
  readonly additions: readonly { readonly declaration: string; readonly column: string | null }[];
  /** Creates the table and its indexes. */
  readonly schema: string;
  readonly visibleState: string;
  /** Null if the table has no `removeBy`. */
  readonly prefixTombstones: PrefixTombstones | null;
  /** The number of columns in each list of `removeBy`. */
  readonly prefixLengths: readonly number[];
  readonly #declarations: readonly string[];
  readonly #names: Readonly<Record<Use, readonly string[]>>;
  readonly #where: string;
  readonly #upsert: string;
  readonly #has: string;
  /** By column. A new text for each run would be hashed to find its prepared statement. */
  readonly #setters = new Map<string, string>();
  readonly #adders = new Map<string, string>();

  /** Throws InvariantError for a malformed definition, or a constraint that needs ordering. */
  constructor(name: string, definition: TableDefinition) {
    checkDefinition(name, definition);
    const { key, columns = {}, counters = [], indexes = [], removeBy = [] } = definition;
    const columnsOf = (schemas: typeof key): Column[] =>
      Object.entries(schemas).map(([column, schema]) => new Column(name, column, schema));
    this.name = this.writesName = name;
    this.mayCount = counters.length > 0;
    this.key = columnsOf(key);
    this.columns = columnsOf(columns);
    this.counters = counters;
    this.isForced = definition.ordering === 'forced';
    this.unique = definition.unique ?? [];
    // A replica finds a file's rows by its hash.
    this.indexes = [
      ...indexes,
      ...this.columns.flatMap((each) => (each.isFile ? [[each.name]] : [])),
      ...this.unique.filter((list) => !indexes.some((index) => index.join() === list.join())),
    ];
    assert(
      this.key.every(({ canBeKey }) => canBeKey),
      `each key column of ${name} must be a text, number or boolean, without null or a default`,
    );

    const [keys, others] = [Object.keys(key), Object.keys(columns)];
    const written = [...keys, ...others];
    this.#names = { key: keys, put: written, ensure: written, patch: others, add: counters };
    const lengths = [...new Set(removeBy.map(({ length }) => length))].sort((a, b) => a - b);
    this.prefixLengths = lengths;
    this.prefixTombstones = lengths.length === 0 ? null : new PrefixTombstones(name, lengths);
    const counted = counters.map((column) => ({
      column,
      declaration: `"${column}" ${COUNTER_TYPE} NOT NULL DEFAULT 0`,
    }));
    const marks = lengths.map((length) => ({
      column: null,
      declaration: `CONSTRAINT ${PREFIX_MARK}${length} CHECK (1)`,
    }));
    const primary = { declaration: `CONSTRAINT ${MERGED_MARK} PRIMARY KEY (${listOf(keys)})` };
    const declared = [...this.key, ...this.columns, ...counted, primary, ...marks];
    this.#declarations = declared.map(({ declaration }) => declaration);
    this.layout = this.layoutWithout([]);
    const optional = this.columns
      .filter(({ constantDefault }) => constantDefault !== undefined)
      .map(({ name: column, declaration }) => ({ column, declaration }));
    this.additions = [...optional, ...counted, ...marks];
    this.schema = [
      `CREATE TABLE "${name}" ${this.layout}`,
      ...this.indexes.map(
        (index, n) => `CREATE INDEX hearsay_${name}_${n} ON "${name}" (${listOf(index)})`,
      ),
    ].join(';\n');
    this.visibleState = `SELECT * FROM "${name}" ORDER BY ${listOf(keys)}`;
    this.#where = `WHERE ${keys.map((column) => `"${column}" = ?`).join(' AND ')}`;
    this.#has = `SELECT 1 FROM "${name}" ${this.#where}`;
    const replaced = others.map((column) => `"${column}" = excluded."${column}"`).join(', ');
    this.#upsert = `INSERT INTO "${name}" (${listOf(written)}) VALUES (${written.map(() => '?').join(', ')})
      ON CONFLICT DO ${replaced === '' ? 'NOTHING' : `UPDATE SET ${replaced}`}`;
  }

  /** Returns the `layout` of a version that has lacked some of the `additions`. */
  layoutWithout(declarations: readonly string[]): string {
    const kept = this.#declarations.filter((each) => !declarations.includes(each));
    return `(${kept.join(', ')}) WITHOUT ROWID`;
  }

  /** Throws InvariantError unless `fields` is an object whose names are all allowed in this use. */
  expectFields(use: Use, fields: Fields): void {
    const allowed = this.#names[use];
    const isObject = typeof fields === 'object' && fields !== null;
    if (isObject && Object.keys(fields).every((name) => allowed.includes(name))) return;
    const what = use === 'key' ? `the key of ${this.name}` : `db.${use} on ${this.name}`;
    const given = isObject ? braced(Object.keys(fields)) : show(fields);
    throw new InvariantError(`${what} takes ${braced(allowed)}, not ${given}`);
  }

  /** Checks the changes of `db.patch`, and returns the stored value of each given column. */
  changesOf(changes: Fields): (readonly [string, SqlValue])[] {
    this.expectFields('patch', changes);
    return this.columns
      .filter((column) => changes[column.name] !== undefined)
      .map((column) => [column.name, column.parse(changes[column.name])] as const);
  }

  /** Checks the amounts of `db.add`, and returns the amount of each given counter. */
  amountsOf(amounts: Fields): (readonly [string, number])[] {
    this.expectFields('add', amounts);
    return Object.entries(amounts).flatMap(([counter, amount]) => {
      if (amount === undefined) return [];
      if (Number.isSafeInteger(amount)) return [[counter, amount as number] as const];
      throw new InvariantError(
        `${this.name}.${counter} can add only whole numbers, not ${show(amount)}`,
      );
    });
  }

  keyOf(fields: Fields): RowKey {
    return this.key.map((column) => column.parse(fields[column.name]));
  }

  /** Throws InvariantError unless `fields` has a value for exactly the columns of one list of `removeBy`. */
  prefixOf(fields: Fields): RowKey {
    const keys = this.#names.key;
    // A list, a Map or an object that inherits its fields has no names either, and must not pass for the prefix of all rows.
    const isObject = isPlainObject(fields);
    const names = isObject ? Object.keys(fields) : [];
    const leading = keys.slice(0, names.length);
    const isLeading = isObject && names.every((name) => leading.includes(name));
    if (isLeading && this.prefixLengths.includes(names.length))
      return this.key.slice(0, names.length).map((column) => column.parse(fields[column.name]));

    const declared = this.prefixLengths.map((length) => braced(keys.slice(0, length)));
    const given = isObject ? braced(names) : show(fields);
    const takes =
      declared.length === 0 ? 'needs `removeBy`' : `takes ${declared.join(' or ')}, not ${given}`;
    let remedy = `give only leading columns of the key ${braced(keys)}`;
    if (isLeading && names.length === keys.length) remedy = 'for one row, use db.remove';
    else if (isLeading)
      remedy = `add ${listed(leading)} to the table's \`removeBy\`, in a new version`;
    throw new InvariantError(`db.removeAll on ${this.name} ${takes}: ${remedy}`);
  }

  /** Throws InvariantError if the table that `storedSql` created has a list of `removeBy` that this table lacks. */
  expectPrefixesOf(storedSql: string): void {
    for (const length of prefixLengthsIn(storedSql)) {
      assert(
        this.prefixLengths.includes(length),
        `\`removeBy\` of ${this.name} must keep ${listed(this.#names.key.slice(0, length))}, ` +
          'because late writes must still meet its removals',
      );
    }
  }

  /** The inverse of `keyOf` and `prefixOf`, with the values as SQLite stores them. */
  fieldsOf(key: RowKey): Record<string, string | number> {
    const fields: Record<string, string | number> = {};
    for (const [index, { name }] of this.key.entries())
      if (index < key.length) fields[name] = key[index] as string | number;
    return fields;
  }

  has(db: Database, key: RowKey): boolean {
    return db.get(this.#has, key) !== undefined;
  }

  upsert(db: Database, key: RowKey, values: readonly SqlValue[]): void {
    db.run(this.#upsert, [...key, ...values]);
  }

  set(db: Database, key: RowKey, column: string, value: SqlValue): void {
    let sql = this.#setters.get(column);
    if (sql === undefined)
      this.#setters.set(column, (sql = `UPDATE "${this.name}" SET "${column}" = ? ${this.#where}`));
    db.run(sql, [value, ...key]);
  }

  delete(db: Database, key: RowKey): void {
    db.run(`DELETE FROM "${this.name}" ${this.#where}`, key);
  }

  deleteUnder(db: Database, prefix: RowKey, kept: readonly RowKey[]): void {
    for (let at = 0; at <= kept.length; at++)
      this.deleteBetween(db, prefix, kept[at - 1], kept[at]);
  }

  /** Returns the key of the row under `prefix` that has `position` rows before it. */
  keyAt(db: Database, prefix: RowKey, position: number): RowKey | undefined {
    const keys = listOf(this.#names.key);
    const rows = `SELECT ${keys} FROM "${this.name}" WHERE ${this.#isUnder(prefix)} ORDER BY ${keys}`;
    const row = db.get(`${rows} LIMIT 1 OFFSET ?`, [...prefix, position]);
    return row && Object.values(row);
  }

  deleteSome(db: Database, prefix: RowKey, count: number): boolean {
    const end = this.keyAt(db, prefix, count);
    if (end !== undefined) this.deleteBetween(db, prefix, undefined, end);
    return end !== undefined;
  }

  #isUnder({ length }: RowKey): string {
    const terms = this.#names.key.slice(0, length).map((column) => `"${column}" = ?`);
    return terms.join(' AND ') || '1';
  }

  /** Deletes the rows under `prefix` that lie between two of its keys. An undefined key leaves that end open. */
  deleteBetween(
    db: Database,
    prefix: RowKey,
    after: RowKey | undefined,
    before: RowKey | undefined,
  ): void {
    const rest = this.#names.key.slice(prefix.length);
    const terms = [this.#isUnder(prefix)];
    const params = [...prefix];
    for (const [operator, key] of [
      ['>', after],
      ['<', before],
    ] as const) {
      if (key === undefined) continue;
      terms.push(`(${listOf(rest)}) ${operator} (${rest.map(() => '?').join(', ')})`);
      params.push(...key.slice(prefix.length));
    }
    db.run(`DELETE FROM "${this.name}" WHERE ${terms.join(' AND ')}`, params);
  }

  count(db: Database, key: RowKey, counter: string): bigint {
    const sql = `SELECT CAST("${counter}" AS TEXT) AS count FROM "${this.name}" ${this.#where}`;
    return BigInt(db.get<{ count: string }>(sql, key)?.count ?? 0);
  }

  increase(db: Database, key: RowKey, counter: string, amount: number): void {
    let sql = this.#adders.get(counter);
    if (sql === undefined) {
      const sum = `"${counter}" + CAST(?1 AS INTEGER)`;
      sql = `UPDATE "${this.name}" SET "${counter}" = ${sum} ${this.#where} AND typeof(${sum}) = 'integer'`;
      this.#adders.set(counter, sql);
    }
    // The row is missing, or the sum has more than 64 bits.
    if (db.run(sql, [amount, ...key]) === 0)
      this.setCount(db, key, counter, this.count(db, key, counter) + BigInt(amount));
  }

  /** Wraps at 64 bits. SQLite would switch to floating point, whose sums depend on their order. */
  setCount(db: Database, key: RowKey, counter: string, count: bigint): void {
    this.set(db, key, counter, String(BigInt.asIntN(64, count)));
  }
}

/** Returns the length of each list of `removeBy` that a stored table has. */
export const prefixLengthsIn = (storedSql: string): number[] =>
  Array.from(
    storedSql.matchAll(new RegExp(`CONSTRAINT ${PREFIX_MARK}(\\d+) CHECK`, 'g')),
    ([, length]) => Number(length),
  );

export const listOf = (names: readonly string[]): string =>
  names.map((name) => `"${name}"`).join(', ');

const braced = (names: readonly string[]): string => `{ ${names.join(', ')} }`;

const listed = (names: readonly string[]): string =>
  `[${names.map((name) => `'${name}'`).join(', ')}]`;

function checkDefinition(table: string, definition: TableDefinition): void {
  const { ordering = 'causal', unique = [] } = definition;
  assert(
    ordering === 'causal' || ordering === 'forced',
    `the ordering of the table ${table} must be 'causal' or 'forced', not ${show(ordering)}`,
  );
  for (const field of Object.keys(definition)) {
    assert(
      !CONSTRAINT.test(field) || (field === 'unique' && ordering === 'forced'),
      `the merged table ${table} cannot have \`${field}\`: ${NEEDS_ORDER}`,
    );
    assert(
      FIELDS.includes(field),
      `the merged table ${table} has no field ${show(field)}; ${alternatives(field, FIELDS)}`,
    );
  }
  const { key, columns = {}, counters = [], indexes = [] } = definition;
  assert(
    isPlainObject(key) && Object.keys(key).length > 0 && isPlainObject(columns),
    `${table} needs a \`key\`, and may have \`columns\`, each in the form { id: z.string() }`,
  );
  assert(
    isNameList(counters),
    `the counters of ${table} must be names, as in ['likes']. A counter cannot have a limit: ${NEEDS_ORDER}`,
  );
  assert(
    areColumnLists(unique),
    `\`unique\` of ${table} must be lists of columns, as in [['email'], ['room', 'day']]`,
  );
  assert(
    areColumnLists(indexes),
    `the indexes of ${table} must be lists of columns, as in [['owner']]. An index cannot be unique: ${NEEDS_ORDER}`,
  );
  const names = [...Object.keys(key), ...Object.keys(columns), ...counters];
  for (const name of [table, ...names]) {
    assert(
      NAME.test(name) && !(name in Object.prototype),
      `${show(name)} cannot name a table or column: use a letter, then letters, digits or "_"`,
    );
  }
  assert(
    new Set(names.map((name) => name.toLowerCase())).size === names.length,
    `${table} repeats a name in ${names.join(', ')}: list each in only one of key, columns and counters`,
  );
  for (const name of definition.indexes?.flat() ?? []) {
    assert(
      names.includes(name),
      `an index of ${table} has the unknown column ${show(name)}; ${alternatives(name, names)}`,
    );
  }
  for (const name of unique.flat()) {
    assert(
      names.includes(name),
      `\`unique\` of ${table} has the unknown column ${show(name)}; ${alternatives(name, names)}`,
    );
  }
  assert(
    unique.every((list) => new Set(list).size === list.length),
    `\`unique\` of ${table} repeats a column in one list: name each column once`,
  );
  checkPrefixes(table, definition);
}

function checkPrefixes(table: string, { key, removeBy = [] }: TableDefinition): void {
  const keys = Object.keys(key);
  const possible = keys.map((_, length) => listed(keys.slice(0, length)));
  assert(
    Array.isArray(removeBy) &&
      removeBy.every((names) => isNameList(names) && possible.includes(listed(names))),
    `\`removeBy\` of ${table} must list leading columns of the key, as in [${possible.at(-1)}]; ` +
      `each list is one of ${possible.join(', ')}, and [] removes all rows`,
  );
}

const areColumnLists = (value: unknown): boolean =>
  Array.isArray(value) && value.every((list) => isNameList(list) && list.length > 0);

const isNameList = (value: unknown): value is readonly string[] =>
  Array.isArray(value) && value.every((name) => typeof name === 'string');
