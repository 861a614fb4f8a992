/** Links the tables by their declared references, and adds what those references need (rule N20). */

import { assert } from '../../../base/assert.js';
import type { SqlReference } from '../../../base/sql-query.js';
import { alternatives, show } from '../../../base/text/phrases.js';
import type { TableDefinition, TableDefinitions } from '../../contract/table-definition.js';
import type { MergedTable, Reference } from '../table.js';

const sharedLength = (columns: readonly string[], list: readonly string[]): number =>
  [...columns, null].findIndex((name, at) => name !== list[at]);

const begins = (columns: readonly string[], list: readonly string[]): boolean =>
  sharedLength(columns, list) === columns.length;

/** Adds an index for each reference, and a list of `removeBy` for each cascade by a prefix. Throws InvariantError for an unknown table. */
export function withImplied(definitions: TableDefinitions): TableDefinitions {
  const all = Object.fromEntries(
    Object.entries(definitions).map(([name, table]) => [name, withIndexes(table)]),
  );
  const cascades = Object.entries(definitions).flatMap(([child, { key, references = [] }]) =>
    references.flatMap(({ columns, table: parent, onRemove }) => {
      assert(
        Object.hasOwn(definitions, parent),
        `${child} refers to ${show(parent)}, which is not in \`tables\`; ${alternatives(parent, Object.keys(definitions))}`,
      );
      return onRemove === 'cascade' && begins(columns, Object.keys(key))
        ? { child, parent, columns }
        : [];
    }),
  );
  // A child needs its parent's lists too, and may pass them on to its own children.
  for (let isChanged = true; isChanged;) {
    isChanged = false;
    for (const { child, parent, columns } of cascades) {
      const table = all[child] as TableDefinition;
      const [keys, removeBy] = [Object.keys(table.key), table.removeBy ?? []];
      const lacking = [columns, ...(all[parent]?.removeBy ?? [])]
        .filter(
          ({ length }) => length < keys.length && !removeBy.some((list) => list.length === length),
        )
        .map(({ length }) => keys.slice(0, length));
      if (lacking.length === 0) continue;
      all[child] = { ...table, removeBy: [...removeBy, ...lacking] };
      isChanged = true;
    }
  }
  return all;
}

function withIndexes(table: TableDefinition): TableDefinition {
  const { key, references = [], unique = [] } = table;
  const indexes = [...(table.indexes ?? [])];
  for (const { columns } of references)
    if (![Object.keys(key), ...indexes, ...unique].some((list) => begins(columns, list)))
      indexes.push(columns);
  return references.length === 0 ? table : { ...table, indexes };
}

/** Throws InvariantError unless each reference has the types of its parent's key. */
export function linkReferences(tables: ReadonlyMap<string, MergedTable>): void {
  for (const child of tables.values()) {
    const { columns: all, references } = child.description;
    for (const { columns, table, onRemove } of references) {
      const parent = tables.get(table) as MergedTable;
      const types = columns.map((name) => all.find((column) => column.name === name)?.type);
      assert(
        types.join() === parent.key.map(({ type }) => type).join(),
        `the reference of ${child.name} to ${table} needs one column for each of ${parent.key.map(({ name }) => name).join(', ')}, in that order and of the same type`,
      );
      const shared = sharedLength(
        columns,
        child.key.map(({ name }) => name),
      );
      const reference: Reference = {
        child,
        parent,
        columns,
        shared,
        cascades: onRemove === 'cascade',
      };
      child.references.push(reference);
      parent.referrers.push(reference);
    }
  }
}

export const referencesIn = (tables: ReadonlyMap<string, MergedTable>): Reference[] =>
  [...tables.values()].flatMap(({ references }) => references);

export const describeReference = ({
  child,
  columns,
  parent,
  cascades,
}: Reference): SqlReference => ({
  table: child.name,
  columns,
  parent: parent.name,
  key: parent.key.map(({ name }) => name),
  ...(cascades && { cascades }),
});
