/** Collects the ranges that one run of a query reads. If they are too many, wider ranges replace them. */

import { intervalName, orderedGroupingName } from '../../../base/rows/intervals.js';
import { LIMITS } from '../../../base/limits.js';
import { groupingName, rangeName } from '../../../base/rows/range-names.js';
import type { SqlValue, WholeTableRead } from '../../../platform/ports/database.js';
import type { SqlStatement } from '../sql-connection.js';
import type { Footprint } from './footprint.js';
import type { Table } from './layouts.js';
import { type Range, RangeFinder, type Returned, type RowBudget } from './range-finder.js';
import type { SideReader } from './side-reader.js';

interface Grouping {
  readonly table: string;
  readonly columns: readonly string[];
  /** The values of each range, by its name. */
  readonly ranges: Map<string, readonly SqlValue[]>;
}

export class ReadRanges {
  readonly #groupings = new Map<string, Grouping>();
  /** The groupings that had too many ranges. */
  readonly #widened = new Set<string>();
  readonly #wholeTables = new Map<string, WholeTableRead>();
  readonly #budget: RowBudget = { rows: LIMITS.joinedRows };
  #rangeCount = 0;

  add(
    reader: SideReader,
    footprint: Footprint,
    params: readonly SqlValue[],
    returned?: Returned,
  ): void {
    const finder = new RangeFinder(reader, params, this.#budget, footprint.writes);
    if (footprint.limitedScan !== null && returned !== undefined)
      finder.stopAt(footprint.limitedScan, returned);
    const accesses = footprint.reads.filter(({ tree }) => !this.#wholeTables.has(tree.table.name));
    for (const { tree, values, bounds } of finder.rangesOf(accesses)) {
      const columns = tree.key.slice(0, values.length).map(({ name }) => name);
      if (bounds?.isStated === true) this.#addInterval(tree.table.name, columns, values, bounds);
      else if (values.length > 0) this.#addRange(tree.table.name, columns, values);
      else this.#addScan(tree.table, footprint);
    }
    while (this.#rangeCount > 0 && this.#rangeCount + this.#wholeTables.size > LIMITS.watchedTables)
      this.#widenLargest();
  }

  get wholeTables(): Iterable<WholeTableRead> {
    return this.#wholeTables.values();
  }

  *names(): Generator<string> {
    yield* this.#wholeTables.keys();
    for (const { table, ranges } of this.#groupings.values())
      if (!this.#wholeTables.has(table)) yield* ranges.keys();
  }

  #addScan(table: Table, footprint: Footprint): void {
    const helpfulIndex = (): readonly string[] => footprint.helpfulIndexOn(table);
    this.#wholeTables.set(table.name, { table: table.name, helpfulIndex });
  }

  #addInterval(
    table: string,
    columns: readonly string[],
    values: readonly SqlValue[],
    { column, low, high }: NonNullable<Range['bounds']>,
  ): void {
    const grouping = orderedGroupingName(table, [...columns, column]);
    if (this.#widened.has(grouping)) this.#addRange(table, columns, values);
    else
      this.#keep(grouping, { table, columns }, intervalName(grouping, values, low, high), values);
  }

  #addRange(table: string, columns: readonly string[], values: readonly SqlValue[]): void {
    if (this.#wholeTables.has(table)) return;
    if (columns.length === 0)
      return void this.#wholeTables.set(table, { table, helpfulIndex: () => [] });
    const name = groupingName(table, columns);
    if (this.#widened.has(name))
      return this.#addRange(table, columns.slice(0, -1), values.slice(0, -1));
    this.#keep(name, { table, columns }, rangeName(name, values), values);
  }

  #keep(
    name: string,
    { table, columns }: Omit<Grouping, 'ranges'>,
    range: string,
    values: readonly SqlValue[],
  ): void {
    const grouping = this.#groupings.get(name) ?? { table, columns, ranges: new Map() };
    this.#groupings.set(name, grouping);
    this.#rangeCount -= grouping.ranges.size;
    this.#rangeCount += grouping.ranges.set(range, values).size;
  }

  #widenLargest(): void {
    const [name, { table, columns, ranges }] = [...this.#groupings].reduce((largest, next) =>
      next[1].ranges.size > largest[1].ranges.size ? next : largest,
    );
    this.#groupings.delete(name);
    this.#widened.add(name);
    this.#rangeCount -= ranges.size;
    for (const values of ranges.values()) this.#addRange(table, columns, values);
  }
}

/** Returns undefined unless `rows` is a list of rows. Of columns with one name, an object has only the last. */
export function returnedIn(statement: SqlStatement, rows: unknown): Returned | undefined {
  if (!Array.isArray(rows) || rows.length === 0) return undefined;
  const row = rows.at(-1) as unknown[] | Record<string, unknown>;
  if (Array.isArray(row)) return { count: rows.length, last: row };
  const names = statement.getColumnNames();
  const last = names.map((name, at) => (names.lastIndexOf(name) === at ? row[name] : undefined));
  return { count: rows.length, last };
}
