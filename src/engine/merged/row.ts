/**
 * Merges a write into a row. In whatever order writes arrive, the row ends as if they had run in stamp order:
 *
 * - It exists if a put or ensure follows the last remove. The first such write created it.
 * - A column has the value of the last put, or else of the creating ensure. A later patch replaces that value.
 * - A counter is the sum of the additions after the row's creation. `CountsFromRemoval` has the exception.
 *
 * A patch or addition is remembered even if the row is missing, because an earlier put may still arrive. An ensure
 * is remembered even if the row exists, because an earlier remove may still arrive.
 */

import type { Database, SqlValue } from '../../platform/ports/database.js';
import { CountsFromRemoval } from './counts-from-removal.js';
import { HELD, RecentWrites } from './recent-writes.js';
import type { Changes, RowKey, RowStore, RowValues } from './row-store.js';

export class MergedRow {
  readonly #db: Database;
  readonly #table: RowStore;
  readonly #key: RowKey;
  readonly #writes: RecentWrites;
  readonly #fromRemoval: CountsFromRemoval | null;

  constructor(db: Database, table: RowStore, key: RowKey) {
    this.#db = db;
    this.#table = table;
    this.#key = key;
    this.#writes = new RecentWrites(db, table.writesName, key);
    this.#fromRemoval = table.countsFromRemoval
      ? new CountsFromRemoval(db, table, key, this.#writes)
      : null;
  }

  /** `values` has a value for each of the table's columns. */
  put(stamp: string, values: RowValues): void {
    const { remembersCreation } = this.#table;
    if (!remembersCreation && this.#advanceOnlyPut(stamp))
      return this.#setColumns(stamp, values, false);
    if (this.#isVoid(stamp)) return;
    const { lastRemove, lastPut, isPatched } = this.#writes.summary();
    if (stamp < lastRemove) return;
    const isLatest = stamp >= lastPut;
    if (!remembersCreation) {
      if (!isLatest) return;
      // Without an earlier put there is no entry to replace, but an ensure may have left its mark.
      this.#writes.drop(lastPut === '' ? 'create' : 'put');
      this.#writes.insertOnlyPut(stamp);
      this.#setColumns(stamp, values, isPatched === 1);
      return this.#fromRemoval?.release();
    }
    const followsPut = isLatest && lastPut !== '';
    const creates =
      !followsPut && (!this.#table.has(this.#db, this.#key) || stamp < this.#writes.last('create'));
    // A late remove can turn any put into the row's creation, so all puts are remembered.
    this.#writes.append(stamp, 'put');
    if (isLatest) this.#setColumns(stamp, values, isPatched === 1);
    if (creates) this.#countFrom(stamp);
  }

  ensure(stamp: string, values: RowValues): void {
    if (this.#isVoid(stamp)) return;
    if (stamp !== '' && this.#writes.isEmpty && !this.#table.has(this.#db, this.#key))
      return this.#create(stamp, values);
    if (stamp < this.#writes.last('remove')) return;
    this.#writes.append(stamp, 'ensure');
    for (const [index, { name, constantDefault }] of this.#table.columns.entries()) {
      const value = values[index];
      if (value !== constantDefault) this.#writes.append(stamp, 'ensure', name, value);
    }
    if (this.#table.has(this.#db, this.#key) && stamp >= this.#writes.last('create')) return;
    if (this.#writes.last('put') === '') this.#setColumns(stamp, values);
    this.#countFrom(stamp);
  }

  /** Does what `ensure` does for a row that no write has met, in fewer statements. Imports consist of such rows. */
  #create(stamp: string, values: RowValues): void {
    const cells: SqlValue[] = [];
    for (const [index, { name, constantDefault }] of this.#table.columns.entries())
      if (values[index] !== constantDefault) cells.push(name, values[index] ?? null);
    this.#writes.insertCreation(stamp, cells);
    this.#table.upsert(this.#db, this.#key, values);
    for (const counter of this.#table.counters)
      this.#table.setCount(this.#db, this.#key, counter, 0n);
  }

  patch(stamp: string, changes: Changes): void {
    if (this.#isVoid(stamp)) return;
    const lastPut = this.#writes.last('put');
    // After a later remove the values could never show, and must not stay in the state.
    if (stamp < lastPut || (lastPut === '' && stamp < this.#writes.last('remove'))) return;
    const existed = lastPut !== '' || stamp >= this.#writes.last('create');
    const latest: Changes[number][] = [];
    for (const change of changes) {
      const [column, value] = change;
      const lastPatch = this.#writes.last('patch', column);
      if (stamp < lastPatch) continue;
      if (lastPatch !== '') this.#writes.drop('patch', column);
      this.#writes.append(stamp, 'patch', column, value);
      latest.push(change);
    }
    if (existed) this.#table.patch(this.#db, this.#key, latest);
  }

  add(stamp: string, amounts: readonly (readonly [string, number])[]): void {
    if (this.#isVoid(stamp)) return;
    if (this.#fromRemoval !== null) return this.#fromRemoval.add(stamp, amounts);
    const counts = stamp >= this.#writes.last('create');
    for (const [counter, amount] of amounts) {
      this.#writes.append(stamp, 'add', counter, amount);
      if (counts) this.#table.increase(this.#db, this.#key, counter, amount);
    }
  }

  /** Undoes an addition. Does nothing if a removal has dropped it, or if it is already undone. */
  retract(stamp: string, counter: string): void {
    if (this.#fromRemoval !== null) this.#writes.dropAt(stamp, HELD, counter);
    const amount = this.#writes.valueAt(stamp, 'add', counter);
    if (amount === undefined) return;
    this.#writes.dropAt(stamp, 'add', counter);
    if (this.#fromRemoval === null && stamp < this.#writes.last('create')) return;
    this.#table.increase(this.#db, this.#key, counter, -(amount as number));
  }

  remove(stamp: string): void {
    if (this.#isVoid(stamp) || stamp < this.#writes.last('remove')) return;
    this.#writes.dropBefore(stamp);
    this.#writes.append(stamp, 'remove');
    this.rebuildAfter(stamp);
  }

  /** Leaves in the row only what the writes after a removal give. The earlier entries must be gone. */
  rebuildAfter(stamp: string): void {
    this.#fromRemoval?.hold();
    const put = this.#writes.next(stamp, 'put');
    const ensure = this.#writes.next(stamp, 'ensure');
    if (put !== undefined) {
      const creation = ensure !== undefined && ensure < put ? ensure : put;
      if (this.#table.remembersCreation) this.#countFrom(creation);
      else this.#fromRemoval?.release();
    } else if (ensure !== undefined) {
      this.#setColumns(ensure, this.#ensuredValues(ensure));
      this.#countFrom(ensure);
    } else this.#table.delete(this.#db, this.#key);
  }

  /** A write could never show if a later `removeAll` covers its row. */
  #isVoid(stamp: string): boolean {
    return this.#table.prefixTombstones?.coverAfter(this.#db, this.#key, stamp) === true;
  }

  #advanceOnlyPut(stamp: string): boolean {
    const { prefixTombstones } = this.#table;
    return (
      prefixTombstones?.advanceOnlyPut(this.#db, this.#key, stamp) ??
      this.#writes.advanceOnlyPut(stamp)
    );
  }

  #ensuredValues(stamp: string): RowValues {
    return this.#table.columns.map((column) => {
      const value = this.#writes.valueAt(stamp, 'ensure', column.name);
      if (value !== undefined) return value;
      const { valueIfUnwritten = column.parse(undefined) } = column;
      return valueIfUnwritten;
    });
  }

  #setColumns(stamp: string, values: RowValues, mayBePatched = true): void {
    this.#table.upsert(this.#db, this.#key, values);
    if (!mayBePatched) return;
    for (const { name } of this.#table.columns) {
      const [patch] = this.#writes.after(stamp, 'patch', name);
      if (patch !== undefined) this.#table.set(this.#db, this.#key, name, patch.value);
    }
  }

  #countFrom(creation: string): void {
    this.#writes.replace(creation, 'create');
    if (this.#fromRemoval !== null) return this.#fromRemoval.release();
    for (const counter of this.#table.counters) {
      const additions = this.#writes.after(creation, 'add', counter);
      const count = additions.reduce((sum, { value }) => sum + BigInt(value as number), 0n);
      this.#table.setCount(this.#db, this.#key, counter, count);
    }
  }
}
