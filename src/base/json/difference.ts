/**
 * The difference between two JSON values, and how to apply it (rule A23). Differences travel as JSON and are stored on
 * devices, so their form is part of the protocol.
 */

import { assert } from '../assert.js';

/**
 * The steps that build a list, map or text from its base, in the order of the result. Without steps, the result is the
 * base. Positions count the base's items, entries or UTF-16 units.
 */
export type Difference = readonly Step[];

export type Step =
  /** Keeps a range of the base. */
  | readonly [from: number, count: number]
  /** Keeps one item or entry of the base, and changes its value. */
  | readonly [at: number, change: Difference]
  /** Adds the contents of a list, map or text. */
  | readonly [added: unknown];

export const UNCHANGED: Difference = [];

/** Returns the new value, which shares its unchanged parts with `base`. Does not change `base`. */
export function applyDifference(base: unknown, difference: Difference): unknown {
  if (difference.length === 0) return base;
  if (typeof base === 'string') {
    const pieces = difference.map((step) =>
      step.length === 1 ? step[0] : base.slice(step[0], step[0] + (step[1] as number)),
    );
    return pieces.join('');
  }
  if (Array.isArray(base))
    return build<unknown>(base, difference, (added) => added as unknown[], applyDifference);
  const entries = build<[string, unknown]>(
    Object.entries(base as object),
    difference,
    (added) => Object.entries(added as object),
    ([key, value], change) => [key, applyDifference(value, change)],
  );
  return Object.fromEntries(entries);
}

function build<Item>(
  base: readonly Item[],
  difference: Difference,
  itemsOf: (added: unknown) => readonly Item[],
  changed: (item: Item, change: Difference) => Item,
): Item[] {
  const items: Item[] = [];
  for (const step of difference) {
    if (step.length === 1) {
      for (const item of itemsOf(step[0])) items.push(item);
      continue;
    }
    const [from, how] = step;
    const end = from + (typeof how === 'number' ? how : 1);
    assert(end <= base.length, 'a difference must fit its base');
    if (typeof how !== 'number') items.push(changed(base[from] as Item, how));
    else for (let at = from; at < end; at++) items.push(base[at] as Item);
  }
  return items;
}
