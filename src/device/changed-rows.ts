/**
 * Finds the rows of a copy that have really changed, by reading each before and after its writes (rule A43). So a prediction that
 * is undone and repeated, or that the cluster confirms, changes nothing.
 */

import { isExact, listOf, type MergedTable } from '../engine/for-devices.js';
import type { SqlRow, SqlValue } from '../platform/ports/database.js';
import type { DeviceDatabase } from './device-database.js';

/** Beyond so many rows, repeating the queries of their tables is cheaper than comparing. */
const ROWS_MAX = 512;

export interface RowChange {
  readonly table: string;
  /** The row before and after the change, as far as it exists. Null if any row may have changed. */
  readonly rows: readonly SqlRow[] | null;
  /** Null unless the row exists both before and after. */
  readonly columns: readonly string[] | null;
}

interface Place {
  readonly table: MergedTable;
  readonly key: readonly SqlValue[];
}

/** A null row is absent. */
type Written = Place & { readonly before: SqlRow | null };

export class ChangedRows {
  readonly #db: DeviceDatabase;
  #version = 0;
  /** No query has read the rows so far, as during a download. */
  #isUnread = true;
  /** Oldest first. */
  readonly #changes: (RowChange & { readonly version: number })[] = [];
  /** By table, the latest version that `#changes` does not describe. */
  readonly #unlistedAt = new Map<string, number>();
  readonly #written = new Map<string, Written>();
  /** The rows that a rollback would restore, and the tables with further such rows. */
  readonly #predicted = new Map<string, Place>();
  readonly #predictedTables = new Set<string>();

  constructor(db: DeviceDatabase) {
    this.#db = db;
  }

  /** Returns the number that `since` takes. */
  mark(): number {
    this.#isUnread = false;
    return this.#version;
  }

  *since(version: number): Generator<RowChange> {
    if (version === this.#version) return;
    for (const [table, at] of this.#unlistedAt)
      if (at > version) yield { table, rows: null, columns: null };
    yield* this.#changes.slice(this.#changes.findLastIndex((each) => each.version <= version) + 1);
  }

  beforeWrite(table: MergedTable, key: readonly SqlValue[]): void {
    if (this.#isUnread) return;
    const name = JSON.stringify([table.name, key]);
    if (this.#written.has(name)) return;
    const rows = this.#written.size < ROWS_MAX ? this.#read({ table, key }, 1) : null;
    if (rows === null) this.#noteUnlisted(table.name);
    else this.#written.set(name, { table, key, before: rows[0] ?? null });
  }

  /** `key` may have only its leading values. */
  beforePrediction(table: MergedTable, key: readonly SqlValue[]): void {
    const keys = this.#keysUnder({ table, key }, ROWS_MAX - this.#predicted.size);
    if (keys === null) {
      this.#predictedTables.add(table.name);
      this.#noteUnlisted(table.name);
    }
    for (const each of keys ?? []) {
      this.#predicted.set(JSON.stringify([table.name, each]), { table, key: each });
      this.beforeWrite(table, each);
    }
  }

  beforeRollback(): void {
    for (const { table, key } of this.#predicted.values()) this.beforeWrite(table, key);
    for (const table of this.#predictedTables) this.#noteUnlisted(table);
    this.#predicted.clear();
    this.#predictedTables.clear();
  }

  /** Compares the written rows. Call this before a query runs. */
  settle(): void {
    for (const written of this.#written.values()) {
      const change = this.#changeOf(written);
      if (change !== null) this.#changes.push({ ...change, version: ++this.#version });
    }
    this.#written.clear();
    for (const { table, version } of this.#changes.splice(0, this.#changes.length - ROWS_MAX))
      this.#unlistedAt.set(table, Math.max(version, this.#unlistedAt.get(table) ?? 0));
  }

  #changeOf(written: Written): RowChange | null {
    const { before } = written;
    const table = written.table.name;
    const found = this.#read(written, 1);
    if (found === null) return { table, rows: null, columns: null };
    const [after] = found;
    const rows = before === null ? found : [before, ...found];
    if (before === null || after === undefined)
      return rows.length === 0 ? null : { table, rows, columns: null };
    const columns = Object.keys(after).filter(
      (name) => after[name] !== before[name] || !isExact(after[name]),
    );
    return columns.length === 0 ? null : { table, rows, columns };
  }

  #noteUnlisted(table: string): void {
    this.#unlistedAt.set(table, ++this.#version);
  }

  /** Returns null for more than `most` keys. */
  #keysUnder(place: Place, most: number): (readonly SqlValue[])[] | null {
    const { table, key } = place;
    if (most <= 0) return null;
    if (key.length === table.key.length) return [key];
    const rows = this.#read(place, most + 1);
    const keys = rows?.map((row) => table.key.map(({ name }) => row[name] as SqlValue));
    return keys !== undefined && keys.length <= most && keys.flat().every(isExact) ? keys : null;
  }

  /** Returns null if the statement fails. */
  #read({ table, key }: Place, most: number): SqlRow[] | null {
    const columns = table.description.columns.map(({ name }) => name);
    const terms = table.key.slice(0, key.length).map(({ name }) => `"${name}" = ?`);
    const sql = `SELECT ${listOf(columns)} FROM "${table.name}" WHERE ${terms.join(' AND ') || '1'}`;
    const named = (row: SqlValue[]): SqlRow =>
      Object.fromEntries(columns.map((name, at) => [name, row[at] as SqlValue]));
    return this.#db.reader.first(most, sql, key)?.map(named) ?? null;
  }
}
