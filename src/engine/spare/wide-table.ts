/** A table together with its spare names, so that spare values merge by the rules of all other values (rule N14). */

import type { Database, SqlValue } from '../../platform/ports/database.js';
import { KINDS } from '../merged/column-kinds.js';
import { firstNameOf } from '../merged/name-history.js';
import { PrefixTombstones } from '../merged/recent-writes.js';
import type { Changes, RowKey, RowStore, RowValues, StoreColumn } from '../merged/row-store.js';
import type { MergedTable } from '../merged/table.js';
import { isCellName, PREFIX, SpareRows, writesNameOf } from './storage.js';

const UNKNOWN_DEFAULT = {
  constantDefault: undefined,
  valueIfUnwritten: undefined,
  parse: () => undefined,
};

export class WideTable implements RowStore {
  readonly name: string;
  readonly writesName: string;
  /** The declared columns come first. */
  readonly columns: readonly StoreColumn[];
  readonly counters: readonly string[];
  readonly remembersCreation: boolean;
  readonly countsFromRemoval: boolean;
  readonly prefixTombstones: PrefixTombstones | null;
  readonly spareNames: readonly string[];
  readonly spareColumns: readonly string[];
  readonly #identity: string;
  readonly #own: MergedTable | undefined;

  /** `own` is the declared part, if this build knows the table. */
  constructor(identity: string, own: MergedTable | undefined, spareNames: readonly string[]) {
    const namesOf = (kind: string): string[] => spareNames.filter((name) => name.startsWith(kind));
    this.#identity = identity;
    this.#own = own;
    this.name = own?.name ?? firstNameOf(identity);
    this.writesName = own?.name ?? writesNameOf(identity);
    this.spareNames = spareNames;
    this.spareColumns = namesOf(KINDS.value.spareMark);
    this.columns = [
      ...(own?.columns ?? []),
      ...this.spareColumns.map((name) => ({ name, ...UNKNOWN_DEFAULT })),
    ];
    this.counters = [...(own?.counters ?? []), ...namesOf(KINDS.counter.spareMark)];
    this.remembersCreation = own?.remembersCreation ?? true;
    this.countsFromRemoval = own?.countsFromRemoval ?? false;
    const lengths = [
      ...(own?.prefixLengths ?? []),
      ...namesOf(PREFIX).map((name) => Number(name.slice(1))),
    ];
    this.prefixTombstones =
      lengths.length === 0 ? null : new PrefixTombstones(this.writesName, lengths);
  }

  /** The key columns of an unknown table have no names, so its writes are reported for the whole table. */
  fieldsOf(key: RowKey): Record<string, string | number> {
    return this.#own?.fieldsOf(key) ?? {};
  }

  has(db: Database, key: RowKey): boolean {
    return this.#own?.has(db, key) ?? this.#rows(db).get(key) !== undefined;
  }

  insert(db: Database, key: RowKey, values: RowValues): void {
    if (!this.has(db, key)) this.upsert(db, key, values);
  }

  upsert(db: Database, key: RowKey, values: RowValues): void {
    const declared = this.#own?.columns.length ?? 0;
    this.#own?.upsert(db, key, values.slice(0, declared) as SqlValue[]);
    // Counters keep their values.
    const cells = (this.counters.length > 0 && this.#rows(db).get(key)) || {};
    for (const [at, name] of this.spareColumns.entries()) {
      const value = values[declared + at];
      if (value === undefined) delete cells[name];
      else cells[name] = value;
    }
    this.#rows(db).set(key, cells, this.#own !== undefined);
  }

  set(db: Database, key: RowKey, column: string, value: SqlValue): void {
    if (!isCellName(column)) return this.#own?.set(db, key, column, value);
    const cells = this.#rows(db).get(key) ?? (this.#own?.has(db, key) === true ? {} : undefined);
    if (cells !== undefined)
      this.#rows(db).set(key, Object.assign(cells, { [column]: value }), false);
  }

  patch(db: Database, key: RowKey, changes: Changes): void {
    for (const [column, value] of changes) this.set(db, key, column, value);
  }

  delete(db: Database, key: RowKey): void {
    this.#own?.delete(db, key);
    this.#rows(db).delete(key);
  }

  deleteUnder(db: Database, prefix: RowKey, kept: readonly RowKey[]): void {
    this.#own?.deleteUnder(db, prefix, kept);
    this.#rows(db).deleteUnder(prefix, kept);
  }

  deleteSome(db: Database, prefix: RowKey, count: number): boolean {
    return this.#own?.deleteSome(db, prefix, count) ?? false;
  }

  count(db: Database, key: RowKey, counter: string): bigint {
    if (!isCellName(counter)) return this.#own?.count(db, key, counter) ?? 0n;
    return BigInt(String(this.#rows(db).get(key)?.[counter] ?? 0));
  }

  increase(db: Database, key: RowKey, counter: string, amount: number): void {
    this.setCount(db, key, counter, this.count(db, key, counter) + BigInt(amount));
  }

  setCount(db: Database, key: RowKey, counter: string, count: bigint): void {
    this.set(db, key, counter, String(BigInt.asIntN(64, count)));
  }

  #rows(db: Database): SpareRows {
    return new SpareRows(db, this.#identity);
  }
}
