/** Rejects a cascade that no update may run, because an update writes the forced rows of at most one home (rule Q7). */

import { assert } from '../../../base/assert.js';
import type { MergedTable } from '../table.js';

interface Reached {
  readonly table: MergedTable;
  /** For each column that is equal in all removed rows, the column of the first row's key that has its value. */
  readonly fixedBy: ReadonlyMap<string, string>;
}

/** Returns the tables whose rows go with one row of `root`, and `root` first. */
function reachedFrom(root: MergedTable): Reached[] {
  const first = { table: root, fixedBy: new Map(root.key.map(({ name }) => [name, name])) };
  const reached = new Map<string, Reached>([['', first]]);
  // The loop also visits the entries that it adds.
  for (const { table, fixedBy } of reached.values()) {
    for (const { child, columns } of table.referrers.filter(({ cascades }) => cascades)) {
      const fixed = table.key.flatMap(({ name }, at) => {
        const source = fixedBy.get(name);
        return source === undefined ? [] : [[columns[at] as string, source] as const];
      });
      reached.set(`${child.name} ${fixed.join()}`, { table: child, fixedBy: new Map(fixed) });
    }
  }
  return [...reached.values()];
}

const REMEDY = "declare `onRemove: 'refuse'`, and let each home remove its rows first";

/** Throws InvariantError. */
export function checkHomeCascades(tables: Iterable<MergedTable>): void {
  for (const root of tables) {
    const forced = reachedFrom(root).filter(({ table }) => table.isForced);
    const homeless = forced.find(({ table }) => table.description.home === undefined);
    const sources = new Set<string | undefined>();
    for (const { table, fixedBy } of forced) {
      const { home } = table.description;
      if (home === undefined) continue;
      sources.add(fixedBy.get(home));
      assert(
        sources.size === 1 && !sources.has(undefined),
        `a removal from ${root.name} would cascade to the rows of several homes in ${table.name}, but an update writes only one home: ${REMEDY}`,
      );
      assert(
        homeless === undefined,
        `a removal from ${root.name} would cascade between ${table.name} and the forced table ${homeless?.table.name}, but no update writes forced tables with and without a \`home\`: declare \`onRemove: 'refuse'\`, and remove the children first`,
      );
    }
  }
}
