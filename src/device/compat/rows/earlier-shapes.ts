/**
 * Release 0.3.0 has named a scope's tables only by a digest, their shape. Migrations mostly add to tables, so taking additions
 * away again finds the tables behind an earlier shape (rule A44).
 */

import { digestOf } from '../../../base/digest.js';
import { type MergedTable, type Scope, sentTableOf } from '../../../engine/for-devices.js';

/** A scope as an earlier page has declared it. */
export type DeclaredScope = Pick<Scope, 'name' | 'tables' | 'layout'>;

/** With 20 possible additions, that covers any three of them. With 60, it covers any two. */
const SHAPES_MAX = 2000;

/** A part of a table, or without further fields a whole table. */
interface Addition {
  readonly table: string;
  readonly declaration?: string;
  readonly column?: string | null;
}

const shapesByScope = new WeakMap<Scope, Map<string, readonly Addition[]>>();

/** Returns the scope that has had this shape, if later versions have only added to it. */
export function withShape(scope: Scope, shape: string): DeclaredScope | undefined {
  const merged = scope.tables.map(({ table }) => table);
  const shapes = shapesByScope.get(scope) ?? earlierShapesOf(scope.by, merged);
  shapesByScope.set(scope, shapes);
  const lacking = shapes.get(shape);
  if (lacking === undefined) return undefined;
  if (lacking.length === 0) return scope;
  const has = (table: string, column?: string): boolean =>
    !lacking.some((each) => each.table === table && each.column === column);
  const tables = scope.tables
    .filter(({ table }) => has(table.name))
    .map((each) => {
      const columns = each.columns.filter((column) => has(each.table.name, column));
      return { ...each, columns, layout: sentTableOf(each.table.description, columns) };
    });
  const layout = {
    ...scope.layout,
    version: scope.layout.version - 1,
    tables: Object.fromEntries(tables.map((each) => [each.table.name, each.layout])),
  };
  return { name: scope.name, tables, layout };
}

function shapeOf(
  by: readonly string[],
  tables: readonly MergedTable[],
  lacking: readonly Addition[],
): string {
  const layouts = tables.flatMap((table) => {
    const own = lacking.filter((each) => each.table === table.name).map((each) => each.declaration);
    return own.every((each) => each !== undefined) ? [[table.name, table.layoutWithout(own)]] : [];
  });
  return digestOf(JSON.stringify([by, layouts]));
}

/** Returns the additions that each shape lacks. It tries the smallest sets first. */
function earlierShapesOf(
  by: readonly string[],
  tables: readonly MergedTable[],
): Map<string, readonly Addition[]> {
  const all = tables.flatMap(({ name: table, additions }): Addition[] => [
    { table },
    ...additions.map((addition) => ({ table, ...addition })),
  ]);
  const shapes = new Map<string, readonly Addition[]>();
  const sets: { readonly lacking: readonly Addition[]; readonly next: number }[] = [
    { lacking: [], next: 0 },
  ];
  for (const { lacking, next } of sets) {
    const shape = shapeOf(by, tables, lacking);
    const hasTable =
      lacking.filter((each) => each.declaration === undefined).length < tables.length;
    if (hasTable && !shapes.has(shape)) shapes.set(shape, lacking);
    for (let at = next; at < all.length && sets.length < SHAPES_MAX; at++)
      sets.push({ lacking: [...lacking, all[at] as Addition], next: at + 1 });
  }
  return shapes;
}
