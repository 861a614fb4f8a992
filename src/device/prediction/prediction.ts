/**
 * Predicts a causal update by running its own `apply` (rule A43). That code cannot read merged tables, so its writes
 * follow from the update alone, and are recorded once.
 */

import { assert, InvariantError } from '../../base/assert.js';
import { isRefusal } from '../../base/refusal.js';
import type { Fields, MergedTable, RowKey } from '../../engine/merged/table.js';
import type { MergedTables } from '../../engine/merged/tables.js';
import type { Database, SqlValue } from '../../platform/ports/database.js';
import type { Group } from '../group.js';
import { isContainer, isSameJson } from '../../base/json/same-values.js';

export interface Write {
  readonly method: 'put' | 'ensure' | 'patch' | 'add' | 'remove' | 'removeAll';
  readonly table: string;
  /** For `removeAll`, only the leading values. */
  readonly key: RowKey;
  readonly values: Readonly<Record<string, SqlValue>>;
}

/** The writes of one update, in their order. */
export type Prediction = readonly Write[];

export interface Recording {
  readonly writes: Prediction;
  /** Why a table has rejected a write, or null. At the cluster, that update would fail. */
  readonly rejection: string | null;
  /** The update is forced, or its random numbers or generated values are not final. Its writes then only guard new rows (rule A47). */
  readonly isHidden?: boolean;
}

export const shownIn = ({ writes, isHidden }: Recording): Prediction =>
  isHidden === true ? NO_WRITES.writes : writes;

export const isSamePrediction = (one: Prediction, other: Prediction | undefined): boolean =>
  one === other || isSameJson(one, other);

export const creates = ({ method }: Write): boolean => method === 'put' || method === 'ensure';

export const valuesIn = (value: unknown): unknown[] =>
  isContainer(value) ? Object.values(value).flatMap(valuesIn) : [value];

/** Names the rows and columns of writes that only patch. Later writes with the same name leave nothing of the earlier ones. */
export const patchedCellsOf = (writes: Prediction): string | null =>
  writes.length > 0 && writes.every(({ method }) => method === 'patch')
    ? JSON.stringify(
        writes.map(({ table, key, values }) => [table, key, Object.keys(values).sort()]),
      )
    : null;

export const NO_WRITES: Recording = { writes: [], rejection: null };

/** Returns the writes of `apply`. An update that fails, or that reads a table with SQL, has none. */
export function recordWrites(tables: MergedTables, apply: (db: Database) => unknown): Recording {
  const recorder = new Recorder(tables);
  try {
    const returned = apply(recorder);
    if (recorder.hasRead || isRefusal(returned)) return NO_WRITES;
    return { writes: recorder.writes, rejection: null };
  } catch (error) {
    // Other errors may concern only the device.
    const isRejected = error instanceof InvariantError && !recorder.hasRead;
    return isRejected ? { writes: [], rejection: error.message } : NO_WRITES;
  }
}

/** Returns the writes to one group. If that is all of them, it returns the same list, which compares faster. */
export function writesIn(prediction: Prediction, group: Group): Prediction {
  const own = prediction.filter(({ table, key }) =>
    group
      .prefixesOf(table)
      .some((prefix) => prefix.every((value, at) => at >= key.length || key[at] === value)),
  );
  return own.length === prediction.length ? prediction : own;
}

/** A pending update is later than all writes that the device has seen, so plain writes give the merged result. */
export function runWrite(db: Database, tables: MergedTables, write: Write): void {
  const { method, key, values } = write;
  const table = tables.get(write.table) as MergedTable;
  if (method === 'remove') table.delete(db, key);
  else if (method === 'removeAll') table.deleteBetween(db, key, undefined, undefined);
  else if (method === 'put' || (method === 'ensure' && !table.has(db, key)))
    table.upsert(db, key, Object.values(values));
  else if (method === 'patch')
    for (const [column, value] of Object.entries(values)) table.set(db, key, column, value);
  else if (method === 'add') {
    for (const [counter, amount] of Object.entries(values))
      table.setCount(db, key, counter, table.count(db, key, counter) + BigInt(amount as number));
  }
}

/** The `db` of a predicted `apply`. It validates each write as a replica does, also for tables outside any scope. */
class Recorder implements Database {
  readonly writes: Write[] = [];
  hasRead = false;
  readonly #tables: MergedTables;

  constructor(tables: MergedTables) {
    this.#tables = tables;
  }

  all(): never {
    this.hasRead = true;
    throw new Error('a device has no tables that apply may read');
  }

  get(): never {
    return this.all();
  }

  arrays(): never {
    return this.all();
  }

  /** A write with SQL concerns a table that no device holds. */
  run(): number {
    return 1;
  }

  put(name: string, row: Fields): void {
    this.#writeRow('put', name, row);
  }

  ensure(name: string, row: Fields): void {
    this.#writeRow('ensure', name, row);
  }

  patch(name: string, key: Fields, changes: Fields): void {
    const table = this.#table(name);
    this.#writeAt('patch', table, key, Object.fromEntries(table.changesOf(changes)));
  }

  add(name: string, key: Fields, amounts: Fields): void {
    const table = this.#table(name);
    this.#writeAt('add', table, key, Object.fromEntries(table.amountsOf(amounts)));
  }

  remove(name: string, key: Fields): void {
    this.#writeAt('remove', this.#table(name), key, {});
  }

  removeAll(name: string, prefix: Fields): void {
    const key = this.#table(name).prefixOf(prefix);
    this.writes.push({ method: 'removeAll', table: name, key, values: {} });
  }

  #writeRow(method: 'put' | 'ensure', name: string, row: Fields): void {
    const table = this.#table(name);
    table.expectFields(method, row);
    const values = Object.fromEntries(
      table.columns.map((column) => [column.name, column.parse(row[column.name])]),
    );
    this.writes.push({ method, table: name, key: table.keyOf(row), values });
  }

  #writeAt(
    method: Write['method'],
    table: MergedTable,
    key: Fields,
    values: Write['values'],
  ): void {
    table.expectFields('key', key);
    this.writes.push({ method, table: table.name, key: table.keyOf(key), values });
  }

  #table(name: string): MergedTable {
    const table = this.#tables.get(name);
    assert(table !== undefined, `there is no merged table ${name}`);
    return table;
  }
}
