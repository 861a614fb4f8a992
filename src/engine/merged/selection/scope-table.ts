/** Derives from a scope's steps how one table is read and sent (rules A40, A44). */

import type { SentTable } from '../../../base/rows/rows-query.js';
import { sentTableOf } from '../sent-layout.js';
import { MergedTable } from '../table.js';
import type { Selection } from './selection.js';
import { equalColumnsOf, hasOnlyEqualities, type Link, type Step } from './steps.js';

/** A table of a scope. */
export interface ScopeTable {
  /** Has only the selected columns. */
  readonly table: MergedTable;
  /** The columns that the scope leaves out. */
  readonly omitted: readonly string[];
  /** The number of key columns that are not sent, because they equal the arguments. It counts all arguments, or none. */
  readonly prefixLength: number;
  /** The sent key columns. */
  readonly keys: readonly string[];
  /** The sent columns in their stored order, which begins with `keys`. */
  readonly columns: readonly string[];
  readonly layout: SentTable;
  readonly steps: readonly Step[];
  /** The links whose subqueries read this table. */
  readonly feeds: readonly Link[];
  /** The columns that decide which rows the scope has. */
  readonly steering: readonly string[];
  /** The scope has exactly the rows whose keys begin with its arguments. */
  readonly isByPrefix: boolean;
}

export function scopeTableOf(whole: MergedTable, selection: Selection): ScopeTable {
  const selected = selection.columns.get(whole.name) ?? [];
  const steps = selection.stepsOf(whole.name);
  const feeds = selection.links.filter((link) => link.table === whole.name);
  const argumentCount = selection.isText.length;
  const beginsKey = ({ equalities }: Step): boolean =>
    selection.isText.every((_, at) =>
      equalities.some(({ column, argument }) => argument === at && whole.key[at]?.name === column),
    );
  const isByPrefix = (step: Step): boolean =>
    beginsKey(step) && step.equalities.length === argumentCount && hasOnlyEqualities(step);
  const prefixLength = steps.every(beginsKey) ? argumentCount : 0;
  const steering = [
    ...steps.flatMap((step) => [
      ...equalColumnsOf(step),
      ...step.filter.columns,
      ...step.links.flatMap((link) => link.columns),
    ]),
    ...feeds.flatMap(({ theirs, filter }) => [...theirs, ...filter.columns]),
  ];
  const omitted = whole.description.columns
    .map(({ name }) => name)
    .filter((name) => !selected.includes(name));
  const table = omitted.length === 0 ? whole : withOnly(whole, selected);
  const columns = selected.slice(prefixLength);
  return {
    table,
    omitted,
    prefixLength,
    keys: table.key.slice(prefixLength).map(({ name }) => name),
    columns,
    layout: sentTableOf(table.description, columns),
    steps,
    feeds,
    steering: [...new Set(steering)],
    isByPrefix: steps.every(isByPrefix),
  };
}

function withOnly(
  { description, key, columns }: MergedTable,
  names: readonly string[],
): MergedTable {
  const isKept = (list: readonly string[]): boolean => list.every((name) => names.includes(name));
  return new MergedTable(
    {
      ...description,
      columns: description.columns.filter(({ name }) => names.includes(name)),
      indexes: description.indexes.filter(isKept),
      scopeIndexes: description.scopeIndexes?.filter(isKept) ?? [],
      unique: description.unique.filter(isKept),
      references: description.references.filter((reference) => isKept(reference.columns)),
    },
    Object.fromEntries([...key, ...columns].map(({ name, schema }) => [name, schema])),
  );
}
