/** Writes sent rows into the page's tables, and keeps aside the values that those tables have no column for (rule A44). */

import type { RowValue, SentRow } from '../base/rows/rows-query.js';
import { listOf, type MergedTable, type Part } from '../engine/for-devices.js';
import type { DeviceDatabase } from './device-database.js';
import { UNKNOWN_VALUES } from './group-schema.js';
import type { Group } from './group.js';
import { keyInGroup } from './storage/row-changes.js';

interface Target {
  readonly table: MergedTable;
  readonly insert: string;
  readonly columns: ReadonlyMap<string, readonly [type: string, omitted: RowValue]>;
}

export class RowWriter {
  readonly #db: DeviceDatabase;
  readonly #parts: readonly Part[];
  /** By the name of the scope, and then of the table. */
  readonly #targets = new Map<string, ReadonlyMap<string, Target>>();
  #mayHaveUnknown: boolean;

  constructor(db: DeviceDatabase, { parts, scopes }: Group) {
    this.#db = db;
    this.#parts = parts;
    this.#mayHaveUnknown = db.get(`SELECT 1 FROM ${UNKNOWN_VALUES}`) !== undefined;
    for (const { name, tables } of scopes) {
      const targets = tables.map(({ table, layout: { key, columns } }) => {
        const names = [...Object.keys(key), ...Object.keys(columns)];
        const insert = `INSERT OR REPLACE INTO "${table.name}" (${listOf(names)}) VALUES (${names.map(() => '?').join(', ')})`;
        return [table.name, { table, insert, columns: new Map(Object.entries(columns)) }] as const;
      });
      this.#targets.set(name, new Map(targets));
    }
  }

  put(at: number, key: string, [, table, keyValues, values]: SentRow): void {
    const { prefix } = this.#parts[at] as Part;
    const target = this.#targetOf(at, table, keyValues.length);
    if (target === undefined) return this.#setUnknown(at, key, values);
    const params = [...prefix, ...keyValues];
    let known = 0;
    for (const [name, [, omitted]] of target.columns) {
      const value = values[name];
      if (value !== undefined) known++;
      params.push(value === undefined ? omitted : value);
    }
    this.#db.arrays(target.insert, params);
    if (known === Object.keys(values).length) return this.#setUnknown(at, key, null);
    const unknown = Object.entries(values).filter(([name]) => !target.columns.has(name));
    this.#setUnknown(at, key, Object.fromEntries(unknown));
  }

  /** Returns the name of the row's table. */
  remove(at: number, key: string): string {
    const { prefix } = this.#parts[at] as Part;
    const [table, ...values] = JSON.parse(key) as [string, ...RowValue[]];
    this.#targetOf(at, table, values.length)?.table.delete(this.#db, [...prefix, ...values]);
    this.#setUnknown(at, key, null);
    return table;
  }

  #targetOf(at: number, table: string, keyLength: number): Target | undefined {
    const { scope, prefix } = this.#parts[at] as Part;
    const target = this.#targets.get(scope.name)?.get(table);
    return target?.table.key.length === prefix.length + keyLength ? target : undefined;
  }

  #setUnknown(at: number, key: string, values: SentRow[3] | null): void {
    if (values !== null) {
      this.#mayHaveUnknown = true;
      const params = [keyInGroup(at, key), JSON.stringify(values)];
      this.#db.arrays(`INSERT OR REPLACE INTO ${UNKNOWN_VALUES} VALUES (?, ?)`, params);
    } else if (this.#mayHaveUnknown)
      this.#db.arrays(`DELETE FROM ${UNKNOWN_VALUES} WHERE key = ?`, [keyInGroup(at, key)]);
  }
}
