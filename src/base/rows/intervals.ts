/**
 * Names a part of a range, such as one page of a list (rule A23). An **interval** has the rows of a range whose next
 * column lies between two bounds, both included. Its grouping ends with a comma: `tasks/list,due,`.
 */

import { groupingName, groupingOf, rangeName } from './range-names.js';

/** Keeps SQLite's order of values, but may equate neighbours. Numbers come before texts. */
type SortKey = number | string;
type Bounds = readonly [low: SortKey, high: SortKey];

const [LOWEST, HIGHEST] = [-Number.MAX_VALUE, '\uffff'];
const TEXT_LENGTH_MAX = 48;
/** From here on, JavaScript and UTF-8 sort differently. */
const HIGH_CHARACTERS = /[\ud7ff-\uffff].*/s;

function sortKeyOf(value: unknown): SortKey {
  if (typeof value === 'string')
    return value.slice(0, TEXT_LENGTH_MAX).replace(HIGH_CHARACTERS, '\ud7ff');
  if (typeof value === 'number') return value;
  return value === null ? LOWEST : HIGHEST;
}

const isAtMost = (one: SortKey, other: SortKey): boolean =>
  typeof one === typeof other ? one <= other : typeof one === 'number';

/** The last of the columns has the bounds. */
export const orderedGroupingName = (table: string, columns: readonly string[]): string =>
  `${groupingName(table, columns)},`;

export const isOrdered = (grouping: string): boolean => grouping.endsWith(',');

/** An undefined bound is no limit. A changed row is an interval with equal bounds. */
export function intervalName(
  grouping: string,
  values: readonly unknown[],
  low: unknown,
  high: unknown,
): string {
  return `${rangeName(grouping, [...values, ''])}\n${JSON.stringify([sortKeyOf(low ?? null), sortKeyOf(high)])}`;
}

/** Returns a name that all intervals of one range share. Any other name stays as it is. */
export const withoutBounds = (name: string): string =>
  isOrdered(groupingOf(name)) && name.includes('\n') ? name.slice(0, name.lastIndexOf('\n')) : name;

/** A malformed name covers its whole range. */
function boundsOf(name: string): Bounds {
  try {
    const bounds: unknown = JSON.parse(name.slice(name.lastIndexOf('\n')));
    const [low, high] = bounds as unknown[];
    return [sortKeyOf(low), high === HIGHEST ? high : sortKeyOf(high)];
  } catch {
    return [LOWEST, HIGHEST];
  }
}

/** The followed intervals. Other names are ignored. */
export class Intervals {
  readonly #byRange = new Map<string, Map<string, Bounds>>();

  add(name: string): void {
    const range = withoutBounds(name);
    if (range === name) return;
    const intervals = this.#byRange.get(range) ?? new Map<string, Bounds>();
    this.#byRange.set(range, intervals.set(name, boundsOf(name)));
  }

  delete(name: string): void {
    const range = withoutBounds(name);
    const intervals = this.#byRange.get(range);
    if (intervals?.delete(name) === true && intervals.size === 0) this.#byRange.delete(range);
  }

  /** Replaces each changed interval by its range, and by the followed intervals that it touches. */
  touchedBy(changed: readonly string[]): Set<string> {
    const touched = new Set<string>();
    for (const change of changed) {
      const range = withoutBounds(change);
      const intervals = this.#byRange.get(range);
      touched.add(range);
      if (intervals === undefined) continue;
      const [from, to] = boundsOf(change);
      for (const [name, [low, high]] of intervals)
        if (isAtMost(low, to) && isAtMost(from, high)) touched.add(name);
    }
    return touched;
  }
}
