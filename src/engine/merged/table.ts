/** A merged table's checked definition, and the SQL for its rows. The table itself holds only live rows. */

import { isPlainObject } from '../../base/any-realm.js';
import { assert, InvariantError } from '../../base/assert.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import { alternatives, show } from '../../base/phrases.js';
import { Column } from './column.js';
import type { TableDefinition } from './definition.js';

/** The name of the primary key, which marks a table as merged in stored data. */
export const MERGED_MARK = 'hearsay_merged';
export const COUNTER_TYPE = 'INTEGER COUNTER';

export const NEEDS_ORDER =
  'two replicas can each accept a write that breaks it only together with the other; ' +
  "declare the table in `schema.forced`, and write it in forced updates (`ordering: 'forced'`)";

const NAME = /^[A-Za-z]\w*$/;
const FIELDS = ['key', 'columns', 'counters', 'indexes'];
const CONSTRAINT = /^(?:unique|check|references|foreign|constraint)/i;

export type Fields = Readonly<Record<string, unknown>>;
type Use = 'key' | 'put' | 'ensure' | 'patch' | 'add';
export type RowKey = readonly SqlValue[];

export class MergedTable {
  readonly name: string;
  readonly columns: readonly Column[];
  readonly counters: readonly string[];
  /** What follows the name in CREATE TABLE. */
  readonly layout: string;
  /** Creates the table and its indexes. */
  readonly schema: string;
  readonly visibleState: string;
  readonly #key: readonly Column[];
  readonly #names: Readonly<Record<Use, readonly string[]>>;
  readonly #where: string;
  readonly #upsert: string;

  /** Throws InvariantError for a malformed definition, or a constraint that needs ordering. */
  constructor(name: string, definition: TableDefinition) {
    checkDefinition(name, definition);
    const { key, columns = {}, counters = [], indexes = [] } = definition;
    const columnsOf = (schemas: typeof key): Column[] =>
      Object.entries(schemas).map(([column, schema]) => new Column(name, column, schema));
    this.name = name;
    this.#key = columnsOf(key);
    this.columns = columnsOf(columns);
    this.counters = counters;
    assert(
      this.#key.every(({ canBeKey }) => canBeKey),
      `each key column of ${name} must be a text, number or boolean, without null or a default`,
    );

    const [keys, others] = [Object.keys(key), Object.keys(columns)];
    const written = [...keys, ...others];
    this.#names = { key: keys, put: written, ensure: written, patch: others, add: counters };
    const declarations = [
      ...[...this.#key, ...this.columns].map(({ declaration }) => declaration),
      ...counters.map((counter) => `"${counter}" ${COUNTER_TYPE} NOT NULL DEFAULT 0`),
      `CONSTRAINT ${MERGED_MARK} PRIMARY KEY (${listOf(keys)})`,
    ];
    this.layout = `(${declarations.join(', ')}) WITHOUT ROWID`;
    this.schema = [
      `CREATE TABLE "${name}" ${this.layout}`,
      ...indexes.map(
        (index, n) => `CREATE INDEX hearsay_${name}_${n} ON "${name}" (${listOf(index)})`,
      ),
    ].join(';\n');
    this.visibleState = `SELECT * FROM "${name}" ORDER BY ${listOf(keys)}`;
    this.#where = `WHERE ${keys.map((column) => `"${column}" = ?`).join(' AND ')}`;
    const replaced = others.map((column) => `"${column}" = excluded."${column}"`).join(', ');
    this.#upsert = `INSERT INTO "${name}" (${listOf(written)}) VALUES (${written.map(() => '?').join(', ')})
      ON CONFLICT DO ${replaced === '' ? 'NOTHING' : `UPDATE SET ${replaced}`}`;
  }

  /** Throws InvariantError unless `fields` is an object whose names are all allowed in this use. */
  expectFields(use: Use, fields: Fields): void {
    const allowed = this.#names[use];
    const isObject = typeof fields === 'object' && fields !== null;
    if (isObject && Object.keys(fields).every((name) => allowed.includes(name))) return;
    const what = use === 'key' ? `the key of ${this.name}` : `db.${use} on ${this.name}`;
    const given = isObject ? `{ ${Object.keys(fields).join(', ')} }` : show(fields);
    throw new InvariantError(`${what} takes { ${allowed.join(', ')} }, not ${given}`);
  }

  keyOf(fields: Fields): RowKey {
    return this.#key.map((column) => column.parse(fields[column.name]));
  }

  /** The inverse of `keyOf`, with the values as SQLite stores them. */
  fieldsOf(key: RowKey): Record<string, string | number> {
    const fields: Record<string, string | number> = {};
    for (const [index, { name }] of this.#key.entries())
      fields[name] = key[index] as string | number;
    return fields;
  }

  has(db: Database, key: RowKey): boolean {
    return db.get(`SELECT 1 FROM "${this.name}" ${this.#where}`, key) !== undefined;
  }

  upsert(db: Database, key: RowKey, values: readonly SqlValue[]): void {
    db.run(this.#upsert, [...key, ...values]);
  }

  set(db: Database, key: RowKey, column: string, value: SqlValue): void {
    db.run(`UPDATE "${this.name}" SET "${column}" = ? ${this.#where}`, [value, ...key]);
  }

  delete(db: Database, key: RowKey): void {
    db.run(`DELETE FROM "${this.name}" ${this.#where}`, key);
  }

  count(db: Database, key: RowKey, counter: string): bigint {
    const sql = `SELECT CAST("${counter}" AS TEXT) AS count FROM "${this.name}" ${this.#where}`;
    return BigInt(db.get<{ count: string }>(sql, key)?.count ?? 0);
  }

  /** Wraps at 64 bits. SQLite would switch to floating point, whose sums depend on their order. */
  setCount(db: Database, key: RowKey, counter: string, count: bigint): void {
    this.set(db, key, counter, String(BigInt.asIntN(64, count)));
  }
}

export const listOf = (names: readonly string[]): string =>
  names.map((name) => `"${name}"`).join(', ');

function checkDefinition(table: string, definition: TableDefinition): void {
  for (const field of Object.keys(definition)) {
    assert(
      !CONSTRAINT.test(field),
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
    Array.isArray(indexes) && indexes.every((index) => isNameList(index) && index.length > 0),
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
}

const isNameList = (value: unknown): value is readonly string[] =>
  Array.isArray(value) && value.every((name) => typeof name === 'string');
