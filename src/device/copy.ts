/** The rows of one scope in one state of the cluster, with predicted writes on top (rules A41, A43). */

import { ID_DIGITS, NO_ROWS, RowSet } from '../base/row-set.js';
import type { RowChanges, ScopePrefix, PositionalRow } from '../base/rows-query.js';
import { isSameJson } from '../base/same-values.js';
import type { Scope, ScopeTable } from '../engine/merged/scope.js';
import { listOf } from '../engine/merged/table.js';
import type { SqlJs } from '../engine/sqlite/sql-js.js';
import { DeviceDatabase } from './device-database.js';
import { type Prediction, runWrite } from './prediction.js';

/** Leads from the rows with one digest to the rows with another. */
export interface Step {
  readonly from: string;
  readonly to: string;
  /** A list of `PositionalRow` as JSON. */
  readonly put: string;
  readonly removedKeys: readonly string[];
}

export interface Image {
  readonly digest: string;
  /** An SQLite file. */
  readonly bytes: Uint8Array;
  /** One line for each change of a key: the id or `REMOVED`, and then the key. */
  readonly ids: string;
}

const REMOVED = '-'.repeat(ID_DIGITS);

export class Copy {
  readonly db: DeviceDatabase;
  /** Counts the changes. */
  version = 0;
  readonly #sqlite: SqlJs;
  readonly #scope: Scope;
  readonly #prefix: ScopePrefix;
  readonly #inserts: readonly string[];
  /** Stays text until a replica's answer needs the ids, so that an offline start does not parse them. */
  #ids: RowSet | string;
  #digest: string;
  /** The predictions in the open transaction. */
  #predicted: readonly Prediction[] = [];
  readonly #predictedTables = new Set<string>();
  readonly #changedAt = new Map<string, number>();

  constructor(sqlite: SqlJs, scope: Scope, prefix: ScopePrefix, image: Image | null) {
    this.#sqlite = sqlite;
    this.#scope = scope;
    this.#prefix = prefix;
    this.#ids = image?.ids ?? '';
    this.#digest = image?.digest ?? NO_ROWS;
    this.#inserts = scope.tables.map(({ table, columns }) => {
      const names = [...scope.by, ...columns];
      return `INSERT OR REPLACE INTO "${table.name}" (${listOf(names)}) VALUES (${names.map(() => '?').join(', ')})`;
    });
    this.db = new DeviceDatabase(sqlite, image?.bytes ?? null);
    if (image === null) this.db.exec(schemaOf(scope));
  }

  get digest(): string {
    return this.#digest;
  }

  get ids(): RowSet {
    if (typeof this.#ids !== 'string') return this.#ids;
    const ids = new RowSet();
    for (const line of this.#ids.split('\n').slice(1)) {
      const id = line.slice(0, ID_DIGITS);
      ids.set(line.slice(ID_DIGITS), id === REMOVED ? undefined : id);
    }
    return (this.#ids = ids);
  }

  hasChangedSince(version: number, tables: Iterable<string>): boolean {
    return [...tables].some((table) => (this.#changedAt.get(table) ?? 0) > version);
  }

  isPredicted(tables: Iterable<string>): boolean {
    return [...tables].some((table) => this.#predictedTables.has(table));
  }

  /** Returns the step that a replica's changes would make, and changes nothing. */
  stepOf({ put, removed }: RowChanges): Step {
    const { ids } = this;
    const removedKeys = this.#keysOf(removed);
    const undo = [
      ...removedKeys.map((key) => [key, ids.set(key, undefined)] as const),
      ...rowsIn(put).map((row) => {
        const key = this.#keyOf(row);
        return [key, ids.set(key, row[0])] as const;
      }),
    ];
    const to = ids.digest;
    for (const [key, id] of undo.reverse()) ids.set(key, id);
    return { from: this.#digest, to, put, removedKeys };
  }

  /** Applies a replica's changes, and returns their step. */
  add({ put, removed }: RowChanges): Step {
    const [from, removedKeys] = [this.#digest, this.#keysOf(removed)];
    this.#write(put, removedKeys);
    this.#digest = this.ids.digest;
    return { from, to: this.#digest, put, removedKeys };
  }

  /** After an error, the copy is of no further use. */
  apply({ put, removedKeys, to }: Step): void {
    this.#write(put, removedKeys);
    this.#digest = to;
  }

  /** Makes the tables show exactly these predictions. A further prediction costs only its own writes. */
  predict(wanted: readonly Prediction[]): void {
    const continues = this.#predicted.every(
      (known, at) => known === wanted[at] || isSameJson(known, wanted[at]),
    );
    if (!continues) this.#undoPredictions();
    if (this.#predicted.length === 0 && wanted.length > 0) this.db.exec('BEGIN');
    const added = wanted.slice(this.#predicted.length);
    this.#predicted = wanted;
    for (const write of added.flat()) {
      runWrite(this.db, this.#scope, write);
      this.#predictedTables.add(write.table);
      this.#changedAt.set(write.table, ++this.version);
    }
  }

  /** The image has no predictions, and neither has this copy afterwards. */
  image(): Image {
    this.#undoPredictions();
    const ids = this.#ids;
    const lines =
      typeof ids === 'string'
        ? ids
        : Array.from(ids.keys(), (key) => lineOf(key, ids.idOf(key))).join('');
    return { digest: this.#digest, bytes: this.db.export(), ids: lines };
  }

  fork(): Copy {
    return new Copy(this.#sqlite, this.#scope, this.#prefix, this.image());
  }

  close(): void {
    this.db.close();
  }

  #undoPredictions(): void {
    if (this.#predicted.length > 0) this.db.exec('ROLLBACK');
    this.#predicted = [];
    for (const table of this.#predictedTables) this.#changedAt.set(table, ++this.version);
    this.#predictedTables.clear();
  }

  #write(put: string, removedKeys: readonly string[]): void {
    const { db } = this;
    this.#undoPredictions();
    this.version++;
    db.exec('BEGIN');
    for (const key of removedKeys) {
      const [at, ...values] = JSON.parse(key) as [number, ...ScopePrefix];
      this.#changing(at).table.delete(db, [...this.#prefix, ...values]);
      this.#setId(key, undefined);
    }
    for (const row of rowsIn(put)) {
      const [id, at, ...values] = row;
      this.#changing(at);
      db.arrays(this.#inserts[at] as string, [...this.#prefix, ...values]);
      this.#setId(this.#keyOf(row), id);
    }
    db.exec('COMMIT');
  }

  #changing(at: number): ScopeTable {
    const scoped = this.#scope.tables[at] as ScopeTable;
    this.#changedAt.set(scoped.table.name, this.version);
    return scoped;
  }

  #setId(key: string, id: string | undefined): void {
    if (typeof this.#ids === 'string') this.#ids += lineOf(key, id);
    else this.#ids.set(key, id);
  }

  /** An id is unknown if another row has replaced its row since the request. */
  #keysOf(removed: readonly string[]): string[] {
    const { ids } = this;
    return removed.flatMap((id) => ids.keyOf(id) ?? []);
  }

  #keyOf(row: PositionalRow): string {
    const { keys } = this.#scope.tables[row[1]] as ScopeTable;
    return JSON.stringify(row.slice(1, keys.length + 2));
  }
}

const rowsIn = (put: string): PositionalRow[] => JSON.parse(put) as PositionalRow[];

const lineOf = (key: string, id: string = REMOVED): string => `\n${id}${key}`;

/** Each index begins with the scope's columns, so that every plan shows which scope a statement reads (rule A43). */
function schemaOf({ by, tables }: Scope): string {
  return tables
    .flatMap(({ table: { name, layout, indexes } }) => [
      `CREATE TABLE "${name}" ${layout}`,
      ...indexes.map(
        (index, n) =>
          `CREATE INDEX hearsay_${name}_${n} ON "${name}" (${listOf([...new Set([...by, ...index])])})`,
      ),
    ])
    .join(';\n');
}
