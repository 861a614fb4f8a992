/**
 * Release 0.3.0 names a scope's tables only by a digest, their shape. Migrations mostly add to tables, so taking additions
 * away again finds the tables behind an earlier shape (rule A44).
 */

import { digestOf } from '../../base/digest.js';
import type { MergedTable } from '../merged/table.js';

/** With 20 possible additions, that covers any three of them. With 60, it covers any two. */
const SHAPES_MAX = 2000;

/** A part of a table, or without further fields a whole table. */
export interface Addition {
  readonly table: string;
  readonly declaration?: string;
  readonly column?: string | null;
}

export function shapeOf(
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
export function earlierShapesOf(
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
