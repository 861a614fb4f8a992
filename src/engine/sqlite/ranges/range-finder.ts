/** Computes the ranges of a statement's accesses for one run, from its parameters and the rows that its joins find. */

import { LIMITS } from '../../../base/limits.js';
import type { SqlValue } from '../../../platform/ports/database.js';
import { quoted } from '../../sql/schema.js';
import type { TableWrites } from './footprint.js';
import { converted, isExact } from './key-values.js';
import type { Tree } from './layouts.js';
import type { SideReader } from './side-reader.js';
import type { Access, ColumnOrigin, Source } from './value-flow.js';

/** The rows whose leading key columns in `tree` equal `values`. Without values, that is the whole table. */
export interface Range {
  readonly tree: Tree;
  readonly values: readonly SqlValue[];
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
  rowsIn({ tree, values }: Range, columns: readonly string[]): SqlValue[][] | null {
    if (values.length === 0) return null;
    const terms = tree.key
      .slice(0, values.length)
      .map(({ name, collation }) => `${quoted(name)} IS ? COLLATE ${quoted(collation)}`);
    if (tree.condition !== null) terms.push(`(${tree.condition})`);
    const source = `main.${quoted(tree.table.name)} WHERE ${terms.join(' AND ')}`;
    return this.#read(`SELECT ${columns.map(quoted).join(', ')} FROM ${source}`, values);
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
    const { tree } = access;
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
      const field = range.tree.key.findIndex(
        ({ name, collation }) => name === column && collation === 'BINARY',
      );
      const fixed = range.values[field];
      if (fixed !== undefined) return [fixed];
      return mayChange ? null : (this.rowsIn(range, [column])?.flat() ?? null);
    });
  }
}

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
