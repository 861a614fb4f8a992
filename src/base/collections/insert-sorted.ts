/** Adds an item to a short sorted list, after its equals. V8's `sort` allocates a kilobyte even for two items. */
export function insertSorted<Item>(
  items: Item[],
  item: Item,
  isBefore: (one: Item, other: Item) => boolean,
): void {
  let at = items.push(item) - 1;
  for (; at > 0 && isBefore(item, items[at - 1] as Item); at--) items[at] = items[at - 1] as Item;
  items[at] = item;
}
