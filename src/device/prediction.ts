/**
 * Predicts a causal update by running its own `apply` (rule A43). That code cannot read merged tables, so its writes
 * follow from the update alone, and are recorded once.
 */

import { assert } from '../base/assert.js';
import { isRefusal } from '../base/refusal.js';
import type { Fields, MergedTable, RowKey } from '../engine/merged/table.js';
import type { MergedTables } from '../engine/merged/tables.js';
import type { Database, SqlValue } from '../platform/ports/database.js';
import type { Group } from './group.js';

export interface Write {
  readonly method: 'put' | 'ensure' | 'patch' | 'add' | 'remove' | 'removeAll';
  readonly table: string;
  /** For `removeAll`, only the leading values. */
  readonly key: RowKey;
  readonly values: Readonly<Record<string, SqlValue>>;
  /** The cluster may write another id or code. */
  readonly isUncertain?: true;
}

/** The writes of one update, in their order. */
export type Prediction = readonly Write[];

/**
 * Returns the writes of `apply`. An update that fails, or that reads a table with SQL, has none. Each write after a
 * random number is uncertain, because no number of trials can rule out a rare draw.
 */
export function recordWrites(
  tables: MergedTables,
  hasDrawn: () => boolean,
  apply: (db: Database) => unknown,
): Prediction {
  const recorder = new Recorder(tables, hasDrawn);
  try {
    const returned = apply(recorder);
    return recorder.hasRead || isRefusal(returned) ? [] : recorder.writes;
  } catch {
    // The cluster judges the update, and the store then lists it with the cluster's error.
    return [];
  }
}

/**
 * Returns the writes to one group. They show together, so one uncertain write leaves none. An uncertain counter is only
 * left out: a daily total must not hide its sale, which the user would then enter again.
 */
export function writesIn(prediction: Prediction, group: Group): Prediction {
  const writes = prediction.filter(
    ({ method, table, key, isUncertain }) =>
      !(isUncertain && (method === 'add' || method === 'ensure')) &&
      group
        .prefixesOf(table)
        .some((prefix) => prefix.every((value, at) => at >= key.length || key[at] === value)),
  );
  return writes.some(({ isUncertain }) => isUncertain) ? [] : writes;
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
  readonly #hasDrawn: () => boolean;

  constructor(tables: MergedTables, hasDrawn: () => boolean) {
    this.#tables = tables;
    this.#hasDrawn = hasDrawn;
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
    this.#record({ method: 'removeAll', table: name, key, values: {} });
  }

  #writeRow(method: 'put' | 'ensure', name: string, row: Fields): void {
    const table = this.#table(name);
    table.expectFields(method, row);
    const values = Object.fromEntries(
      table.columns.map((column) => [column.name, column.parse(row[column.name])]),
    );
    this.#record({ method, table: name, key: table.keyOf(row), values });
  }

  #writeAt(
    method: Write['method'],
    table: MergedTable,
    key: Fields,
    values: Write['values'],
  ): void {
    table.expectFields('key', key);
    this.#record({ method, table: table.name, key: table.keyOf(key), values });
  }

  #record(write: Write): void {
    this.writes.push(this.#hasDrawn() ? { ...write, isUncertain: true } : write);
  }

  #table(name: string): MergedTable {
    const table = this.#tables.get(name);
    assert(table !== undefined, `there is no merged table ${name}`);
    return table;
  }
}
