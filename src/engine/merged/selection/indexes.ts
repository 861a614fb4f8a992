/** Gives the merged tables the indexes with which a replica follows the scopes (rule A46). */

import type { Schemas, ServiceInput } from '../../contract/contract.js';
import { datetimesOf } from '../datetime-columns.js';
import type { NameHistory } from '../name-history.js';
import { scopesOf } from '../scope.js';
import type { MergedTable } from '../table.js';
import { type MergedTables, mergedTablesOf } from '../tables.js';
import { equalColumnsOf, type Step } from './steps.js';

/** A search for the rows with given values in some columns. */
interface Search {
  readonly table: string;
  readonly columns: readonly string[];
  /** The rows come in pages, by their key. A longer index would make SQLite sort all rows for each page. */
  readonly isPaged: boolean;
}

const searchOf = (table: string, columns: readonly string[], isPaged: boolean): Search => ({
  table,
  columns: [...new Set(columns)],
  isPaged,
});

/** Returns the searches from a row to its parents, and those for the rows of a step. */
function searchesOf(step: Step): Search[] {
  const { table, links } = step;
  const own = equalColumnsOf(step);
  if (links.length === 0) return [searchOf(table, own, true)];
  return links.flatMap((link) => [
    ...link.sources.map((source) =>
      searchOf(link.table, [...link.theirs, ...equalColumnsOf(source)], false),
    ),
    searchOf(link.table, link.theirs, false),
    searchOf(table, [...own, ...link.columns], true),
  ]);
}

function isServed(
  { columns, isPaged }: Search,
  { key, description }: MergedTable,
  added: readonly (readonly string[])[],
): boolean {
  const keys = key.map(({ name }) => name);
  const begins = (list: readonly string[]): boolean =>
    columns.every((column) => list.slice(0, columns.length).includes(column));
  // A declared index has the order of instants, and these searches compare texts.
  const hasDatetime = datetimesOf(description).some((name) => columns.includes(name));
  return (
    begins(keys) ||
    keys.every((name) => columns.includes(name)) ||
    [...(hasDatetime ? [] : description.indexes), ...added].some(
      (list) => begins(list) && (!isPaged || list.length === columns.length),
    )
  );
}

/** Returns a service's merged tables. Throws InvariantError for a malformed table or scope. */
export function indexedTablesOf(
  definition: ServiceInput<Schemas, Schemas>,
  history?: NameHistory,
): MergedTables {
  const { tables = {}, schema = {} } = definition;
  const plain = mergedTablesOf(tables, schema, history);
  const steps = [...scopesOf(definition, plain).values()].flatMap(
    ({ selection }) => selection.steps,
  );
  const added = new Map<string, (readonly string[])[]>();
  for (const search of steps.flatMap(searchesOf)) {
    const lists = added.get(search.table) ?? [];
    if (!isServed(search, plain.get(search.table) as MergedTable, lists))
      added.set(search.table, [...lists, search.columns]);
  }
  return added.size === 0 ? plain : mergedTablesOf(tables, schema, history, added);
}
