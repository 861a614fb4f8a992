/** Counts by binary search the items whose key is below `bound`. The keys must ascend. */
export function countBelow<Item>(
  items: readonly Item[],
  bound: number,
  keyOf: (item: Item) => number = Number,
): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keyOf(items[middle] as Item) < bound) low = middle + 1;
    else high = middle;
  }
  return low;
}
