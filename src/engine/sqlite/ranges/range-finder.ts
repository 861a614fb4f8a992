/** Computes the ranges of a statement's accesses for one run, from its parameters and the rows that its joins find. */

import { LIMITS } from '../../../base/limits.js';
import type { SqlValue } from '../../../platform/ports/database.js';
import { quoted } from '../../sql/schema.js';
import type { TableWrites } from './footprint.js';
import { converted, isExact } from './key-values.js';
import type { Tree } from './layouts.js';
import type { LimitedScan } from './limited-scan.js';
import type { SideReader } from './side-reader.js';
import type { Access, ColumnOrigin, Source, Sources, Walk } from './value-flow.js';

/** The rows whose leading key columns in `tree` equal `values`. Without values, that is the whole table. */
export interface Range {
  readonly tree: Tree;
  readonly values: readonly SqlValue[];
  /** Only in a statement that does not write. */
  readonly bounds?: Bounds;
}

/** Limits the key column after a range's values. Both bounds are included, and an undefined bound is no limit. */
interface Bounds {
  readonly column: string;
  readonly low: SqlValue | undefined;
  readonly high: SqlValue | undefined;
  /** The statement states a bound, as a page does. A bound from LIMIT alone moves too often to be followed. */
  readonly isStated: boolean;
}

/** What a statement has returned. */
export interface Returned {
  readonly count: number;
  readonly last: readonly unknown[];
}

/** The rows that may still be read to find ranges. */
export interface RowBudget {
  rows: number;
}

export class RangeFinder {
  readonly #reader: SideReader;
  readonly #params: readonly SqlValue[];
  readonly #budget: RowBudget;
  readonly #writes: readonly TableWrites[];
  readonly #known = new Map<Access, readonly Range[]>();

  constructor(
    reader: SideReader,
    params: readonly SqlValue[],
    budget: RowBudget,
    writes: readonly TableWrites[],
  ) {
    this.#reader = reader;
    this.#params = params;
    this.#budget = budget;
    this.#writes = writes;
  }

  /** Returns ranges that hold all rows that the accesses can reach. Call it before the statement writes. */
  rangesOf(accesses: readonly Access[]): Range[] {
    const ranges: Range[] = [];
    const all = new Set(accesses);
    for (const access of all) {
      if (access.sameRowsAs === null) ranges.push(...this.#rangesOfKey(access));
      else for (const finder of access.sameRowsAs) all.add(finder);
    }
    return ranges;
  }

  /** Ends the range of a scan at its last row, if the scan has reached its LIMIT. Call it before `rangesOf`. */
  stopAt({ access, limit, positions }: LimitedScan, { count, last }: Returned): void {
    const [range, ...others] = this.#rangesOfKey(access);
    const { walk, tree, key } = access;
    if (walk === undefined || range?.values.length !== key.length || others.length > 0) return;
    if (this.#onlyValueOf(limit) !== count) return;
    const valueOf = (column: string): unknown =>
      last[positions.get(column) ?? -1] ?? fixedValueOf(range, column);
    const { rows } = tree.table;
    const values = rows.key.map(({ name }) => valueOf(name));
    let end = valueOf(walk.column);
    if (end === undefined && rows.isPrimary && values.every(isExact))
      end = this.rowsIn({ tree: rows, values }, [walk.column])?.[0]?.[0];
    if (isExact(end) && end !== null) this.#known.set(access, [this.#bounded(range, walk, end)]);
  }

  #bounded({ tree, values }: Range, walk: Walk, reached?: SqlValue): Range {
    const [start, end] = [this.#onlyValueOf(walk.start), this.#onlyValueOf(walk.end)];
    const isStated = start !== undefined || end !== undefined;
    if (!isStated && reached === undefined) return { tree, values };
    const [low, high] = walk.ascends ? [start, reached ?? end] : [reached ?? end, start];
    return { tree, values, bounds: { column: walk.column, low, high, isStated } };
  }

  /** Returns undefined unless the sources are constants or parameters with one certain value, other than NULL. */
  #onlyValueOf(sources: Sources): SqlValue | undefined {
    const isGiven = sources?.every(
      ({ origin }) => origin.kind === 'constant' || origin.kind === 'parameter',
    );
    const values = sources !== null && isGiven === true ? this.#valuesOf(sources) : null;
    return values?.length === 1 ? (values[0] ?? undefined) : undefined;
  }

  /** Returns ranges of the primary key with the rows that `range` has now. A row stays in them if other columns change. */
  byPrimaryKey(range: Range): Range[] {
    const tree = range.tree.table.rows;
    if (range.tree === tree) return [range];
    const columns = tree.key.map(({ name }) => name);
    const keys = tree.isPrimary ? this.rowsIn(range, columns) : null;
    const isUsable = keys?.every((key) => key.every(isExact)) === true;
    return isUsable ? keys.map((values) => ({ tree, values })) : [{ tree, values: [] }];
  }

  /** Reads columns of a range's rows. Returns null for a whole table, and for more rows than the budget allows. */
  rowsIn({ tree, values, bounds }: Range, columns: readonly string[]): SqlValue[][] | null {
    if (values.length === 0 && bounds === undefined) return null;
    const terms = tree.key
      .slice(0, values.length)
      .map(({ name, collation }) => `${quoted(name)} IS ? COLLATE ${quoted(collation)}`);
    const params = [...values];
    for (const [comparison, bound] of [
      ['>=', bounds?.low],
      ['<=', bounds?.high],
    ] as const) {
      if (bounds === undefined || bound === undefined) continue;
      terms.push(`${quoted(bounds.column)} ${comparison} ? COLLATE BINARY`);
      params.push(bound);
    }
    if (tree.condition !== null) terms.push(`(${tree.condition})`);
    const source = `main.${quoted(tree.table.name)} WHERE ${terms.join(' AND ')}`;
    const rows = this.#read(`SELECT ${columns.map(quoted).join(', ')} FROM ${source}`, params);
    if (rows === null || bounds === undefined || bounds.low !== undefined) return rows;
    // NULL sorts first, but fails every comparison.
    return this.rowsIn({ tree, values: [...values, null] }, columns)?.concat(rows) ?? null;
  }

  #read(sql: string, params: readonly SqlValue[]): SqlValue[][] | null {
    const budget = this.#budget;
    const rows = budget.rows > 0 ? this.#reader.first(budget.rows, sql, params) : null;
    if (rows === null) return null;
    budget.rows -= rows.length + 1;
    return budget.rows < 0 ? null : rows;
  }

  /** Uses as many leading columns as have few enough known values. */
  #rangesOfKey(access: Access): readonly Range[] {
    const known = this.#known.get(access);
    if (known !== undefined) return known;
    const { tree, walk } = access;
    let ranges: readonly Range[] = [{ tree, values: [] }];
    for (const sources of access.key) {
      // A key may depend on its own rows, which the columns so far already bound.
      this.#known.set(access, ranges);
      const choices = this.#valuesOf(sources);
      if (choices === null || ranges.length * choices.length > LIMITS.watchedTables) break;
      ranges = ranges.flatMap(({ values }) =>
        choices.map((choice) => ({ tree, values: [...values, choice] })),
      );
    }
    if (
      walk !== undefined &&
      this.#writes.length === 0 &&
      ranges[0]?.values.length === access.key.length
    )
      ranges = ranges.map((range) => this.#bounded(range, walk));
    this.#known.set(access, ranges);
    return ranges;
  }

  #valuesOf(sources: readonly Source[]): SqlValue[] | null {
    const values = new Set<SqlValue>();
    for (const source of sources) {
      const originals = this.#originalsOf(source);
      if (originals === null) return null;
      for (const original of originals) {
        const results = converted(original, source.affinity);
        if (results === null) return null;
        for (const value of results) if (value !== null || !source.skipsNull) values.add(value);
      }
    }
    return [...values];
  }

  #originalsOf({ origin }: Source): readonly unknown[] | null {
    switch (origin.kind) {
      case 'constant':
        return [origin.value];
      case 'parameter':
        return [this.#params[origin.index]];
      case 'column':
        return this.#valuesIn(origin);
      case 'element': {
        const lists = this.#valuesOf(origin.list);
        const elementsOf = (list: SqlValue) => this.#read('SELECT value FROM json_each(?)', [list]);
        return lists && allOf(lists, (list) => elementsOf(list)?.flat() ?? null);
      }
    }
  }

  #valuesIn({ table, column, accesses }: ColumnOrigin): SqlValue[] | null {
    // The statement may find rows that it has stored itself.
    const mayChange = this.#writes.some((each) => each.table === table && each.inserts.length > 0);
    return allOf(this.rangesOf(accesses), (range) => {
      const fixed = fixedValueOf(range, column);
      if (fixed !== undefined) return [fixed];
      return mayChange ? null : (this.rowsIn(range, [column])?.flat() ?? null);
    });
  }
}

/** Returns the value that all rows of a range store in a column. Other collations than BINARY leave that open. */
export const fixedValueOf = ({ tree, values }: Range, column: string): SqlValue | undefined =>
  values[tree.key.findIndex(({ name, collation }) => name === column && collation === 'BINARY')];

/** Joins the lists of all items, or returns null at the first item without a list. */
export function allOf<Item, Value>(
  items: readonly Item[],
  listOf: (item: Item) => readonly Value[] | null,
): Value[] | null {
  const all: Value[] = [];
  for (const item of items) {
    const list = listOf(item);
    if (list === null) return null;
    for (const value of list) all.push(value);
  }
  return all;
}
