/**
 * Finds a short difference between two JSON values, in linear time. It uses no part of the base twice, so no object
 * occurs twice in the result.
 */

import { applyDifference, type Difference, type Step, UNCHANGED } from './difference.js';
import { isContainer, isSameJson } from './same-values.js';

/** Each level compares its contents again, so deeper values are replaced whole. */
const LEVELS = 16;

/** Keeping a shorter part of a text saves too little. */
const LEAST_KEPT_TEXT = 32;

const NO_SOURCE = -1;

/** Returns null if `next` keeps nothing of `base`. */
export const findDifference = (base: unknown, next: unknown): Difference | null =>
  between(base, next, LEVELS);

/** Returns a value that equals `next`, and shares its unchanged parts with `base`. */
export function reusing(base: unknown, next: unknown): unknown {
  const difference = findDifference(base, next);
  return difference === null ? next : applyDifference(base, difference);
}

function between(base: unknown, next: unknown, levels: number): Difference | null {
  if (base === next) return UNCHANGED;
  if (typeof base === 'string' && typeof next === 'string') return betweenTexts(base, next);
  if (!isContainer(base) || !isContainer(next)) return null;
  if (levels === 0) return isSameJson(base, next) ? UNCHANGED : null;
  if (Array.isArray(base) && Array.isArray(next)) return betweenLists(base, next, levels - 1);
  return Array.isArray(base) || Array.isArray(next) ? null : betweenMaps(base, next, levels - 1);
}

/** Keeps the common start and end. */
function betweenTexts(base: string, next: string): Difference | null {
  const most = Math.min(base.length, next.length);
  let start = 0;
  while (start < most && base[start] === next[start]) start++;
  let end = 0;
  while (start + end < most && base[base.length - 1 - end] === next[next.length - 1 - end]) end++;
  if (start + end < LEAST_KEPT_TEXT) return null;
  const steps: Step[] = start > 0 ? [[0, start]] : [];
  if (start + end < next.length) steps.push([next.slice(start, next.length - end)]);
  if (end > 0) steps.push([base.length - end, end]);
  return steps;
}

function betweenMaps(base: object, next: object, levels: number): Difference | null {
  const before = Object.entries(base);
  const after = Object.entries(next);
  let positions: Map<string, number> | undefined;
  const sources = after.map(([key], at) => {
    if (before[at]?.[0] === key) return at;
    positions ??= new Map(before.map(([each], position) => [each, position]));
    return positions.get(key) ?? NO_SOURCE;
  });
  return stepsOf(
    before.length,
    sources,
    (source, at) => between(before[source]?.[1], after[at]?.[1], levels),
    (from, to) => Object.fromEntries(after.slice(from, to)),
  );
}

function betweenLists(
  base: readonly unknown[],
  next: readonly unknown[],
  levels: number,
): Difference | null {
  const pairs = new ItemPairs(base, next);
  pairs.pairNeighbours();
  pairs.pairBy((item) => JSON.stringify(item));
  const unchanged = [...pairs.sources];
  // A row usually begins with its key. A wrong guess only makes the difference longer.
  pairs.pairBy((item) => (isContainer(item) ? Object.values(item)[0] : null));
  pairs.pairBy(() => null);
  return stepsOf(
    base.length,
    pairs.sources,
    (source, at) =>
      unchanged[at] === source ? UNCHANGED : between(base[source], next[at], levels),
    (from, to) => next.slice(from, to),
  );
}

/** Gives the items of a new list their sources in the base. */
class ItemPairs {
  /** For each new item, its position in the base. */
  readonly sources: number[];
  readonly #base: readonly unknown[];
  readonly #next: readonly unknown[];
  readonly #isUsed: Uint8Array;

  constructor(base: readonly unknown[], next: readonly unknown[]) {
    this.#base = base;
    this.#next = next;
    this.sources = new Array<number>(next.length).fill(NO_SOURCE);
    this.#isUsed = new Uint8Array(base.length);
  }

  /** Pairs equal items while walking both lists, past single changes. This is much faster than an index of all items. */
  pairNeighbours(): void {
    const [base, next] = [this.#base, this.#next];
    let [baseEnd, nextEnd] = [base.length, next.length];
    while (baseEnd > 0 && nextEnd > 0 && isSameJson(base[baseEnd - 1], next[nextEnd - 1]))
      this.#pair(--baseEnd, --nextEnd);
    for (let source = 0, at = 0; source < baseEnd && at < nextEnd;) {
      if (isSameJson(base[source], next[at])) this.#pair(source++, at++);
      else if (isSameJson(base[source + 1], next[at])) source++;
      else if (isSameJson(base[source], next[at + 1])) at++;
      else [source, at] = [source + 1, at + 1];
    }
  }

  /** Pairs the remaining items that have equal keys, in their order. */
  pairBy(keyOf: (item: unknown) => unknown): void {
    if (!this.sources.includes(NO_SOURCE) || !this.#isUsed.includes(0)) return;
    const unused = new Map<unknown, number[]>();
    for (let source = this.#base.length - 1; source >= 0; source--) {
      if (this.#isUsed[source] === 1) continue;
      const key = keyOf(this.#base[source]);
      if (unused.get(key)?.push(source) === undefined) unused.set(key, [source]);
    }
    for (let at = 0; at < this.sources.length; at++) {
      if (this.sources[at] !== NO_SOURCE) continue;
      const source = unused.get(keyOf(this.#next[at]))?.pop();
      if (source !== undefined) this.#pair(source, at);
    }
  }

  #pair(source: number, at: number): void {
    this.sources[at] = source;
    this.#isUsed[source] = 1;
  }
}

/** Joins neighbours that are kept, and neighbours that are added, into one step each. */
function stepsOf(
  baseLength: number,
  sources: readonly number[],
  changeOf: (source: number, at: number) => Difference | null,
  added: (from: number, to: number) => unknown,
): Difference | null {
  const steps: Step[] = [];
  let kept: [from: number, count: number] | null = null;
  /** The steps so far build this many items. */
  let built = 0;
  for (let at = 0; at < sources.length; at++) {
    const source = sources[at] as number;
    const change = source === NO_SOURCE ? null : changeOf(source, at);
    if (change === null) continue;
    if (built < at) steps.push([added(built, at)]);
    built = at + 1;
    if (change.length > 0) steps.push([source, change]);
    else if (kept === steps.at(-1) && kept[0] + kept[1] === source) kept[1]++;
    else steps.push((kept = [source, 1]));
  }
  if (sources.length === baseLength && (kept?.[1] ?? 0) === baseLength) return UNCHANGED;
  if (built === 0) return null;
  if (built < sources.length) steps.push([added(built, sources.length)]);
  return steps;
}
