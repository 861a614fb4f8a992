/** What one run of a local query has read: the same ranges as at the cluster (rule A23), and their columns (rule A43). */

import { Intervals } from '../base/rows/intervals.js';
import { groupedColumnsOf, groupingOf, tableOf } from '../base/rows/range-names.js';
import { type Footprint, nameOfRow, ReadRanges, type Returned } from '../engine/for-devices.js';
import type { SqlRow, SqlValue } from '../platform/ports/database.js';
import type { RowChange } from './changed-rows.js';
import type { DeviceDatabase, ReadListener } from './device-database.js';
import type { Group } from './group.js';
import { mayRead } from './row-gaps.js';

export class QueryReads implements ReadListener {
  readonly #db: DeviceDatabase;
  readonly #group: Group;
  readonly #footprintOf: (sql: string) => Footprint;
  readonly #ranges = new ReadRanges();
  /** The tables of each statement, by the text that has run. */
  readonly #statements = new Map<string, readonly string[]>();
  /** By table and column. */
  readonly #isRead = new Map<string, boolean>();
  /** A statement has failed, or has read a table whose changes pass unnoticed. */
  #isUnknown = false;

  constructor(db: DeviceDatabase, group: Group, footprintOf: (sql: string) => Footprint) {
    this.#db = db;
    this.#group = group;
    this.#footprintOf = footprintOf;
  }

  onRead(sql: string, params: readonly SqlValue[], returned: Returned | undefined): void {
    const footprint = this.#footprintOf(sql);
    const tables = footprint.reads.map(({ tree }) => tree.table.name);
    this.#isUnknown ||= tables.some((table) => !this.#group.schema.tables.has(table));
    this.#statements.set(sql, tables);
    this.#ranges.add(this.#db.reader, footprint, params, returned);
  }

  onFailure(): void {
    this.#isUnknown = true;
  }

  /** The change must concern a table of the query, or one of `parents`, which select the rows of those tables. */
  isAffectedBy({ table, rows, columns }: RowChange, parents: ReadonlySet<string>): boolean {
    if (rows === null || this.#isUnknown) return true;
    const steering = this.#group.scopes.flatMap((scope) => scope.tableNamed(table)?.steering ?? []);
    const mayMove = columns?.some((column) => steering.includes(column)) ?? true;
    if (mayMove && parents.has(table)) return true;
    const isRead = mayMove || columns?.some((column) => this.#readsColumn(table, column)) === true;
    return isRead && this.#readsAny(table, rows);
  }

  #readsColumn(table: string, column: string): boolean {
    const name = JSON.stringify([table, column]);
    const isRead =
      this.#isRead.get(name) ??
      [...this.#statements].some(
        ([sql, tables]) => tables.includes(table) && mayRead(sql, { column }),
      );
    this.#isRead.set(name, isRead);
    return isRead;
  }

  #readsAny(table: string, rows: readonly SqlRow[]): boolean {
    const names = [...this.#ranges.names()].filter((name) => tableOf(name) === table);
    const intervals = new Intervals();
    for (const name of names) intervals.add(name);
    const changed = [...new Set(names.map(groupingOf))].flatMap((grouping) => {
      const columns = groupedColumnsOf(grouping);
      const valuesOf = (row: SqlRow): unknown[] => columns.map((column) => row[column]);
      return rows.map((row) => nameOfRow(grouping, valuesOf(row)));
    });
    const touched = intervals.touchedBy(changed);
    return names.some((name) => touched.has(name));
  }
}
