/** Finds the updates that may create or remove a row, without a pass over all updates (rule A47). */

import { creates, type Prediction, valuesIn, type Write } from '../../prediction/prediction.js';
import type { QueuedUpdate } from '../../../offline/api.js';

export type Row = Pick<Write, 'table' | 'key'>;

export const isOn = (write: Write, { table, key }: Row): boolean =>
  write.table === table &&
  (write.method === 'removeAll' || write.key.length === key.length) &&
  write.key.every((value, at) => value === key[at]);

export const lastCreationOrRemoval = (writes: Prediction, row: Row): Write | undefined =>
  writes.findLast(
    (write) => write.method !== 'patch' && write.method !== 'add' && isOn(write, row),
  );

const creationOf = ({ table, key }: Row): string => `+${table}${JSON.stringify(key)}`;
const removalOf = ({ table, key }: Row): string => `-${table}${JSON.stringify(key)}`;

const removalsOf = ({ table, key }: Row): string[] =>
  Array.from({ length: key.length + 1 }, (_, length) =>
    removalOf({ table, key: key.slice(0, length) }),
  );

export class RowIndex<Item extends { readonly update: QueuedUpdate }> {
  readonly #items: Item[] = [];
  /** Ascending positions in `#items`. An update without writes is listed under its id and the values of its arguments. */
  readonly #positions = new Map<unknown, number[]>();

  get size(): number {
    return this.#items.length;
  }

  add(item: Item, writes: Prediction): void {
    const at = this.#items.push(item) - 1;
    const names =
      writes.length === 0
        ? [item.update.id, ...valuesIn(item.update.args)]
        : writes
            .filter(({ method }) => method !== 'patch' && method !== 'add')
            .map((write) => (creates(write) ? creationOf(write) : removalOf(write)));
    for (const name of new Set(names)) {
      const positions = this.#positions.get(name);
      if (positions === undefined) this.#positions.set(name, [at]);
      else positions.push(at);
    }
  }

  mayRemove(row: Row): boolean {
    return removalsOf(row).some((name) => this.#positions.has(name));
  }

  *latestFirst(row: Row): Generator<Item> {
    const cursors = [creationOf(row), ...removalsOf(row), row.key.at(-1)].map((name) => {
      const positions = this.#positions.get(name) ?? [];
      return { positions, next: positions.length - 1 };
    });
    for (;;) {
      const at = Math.max(...cursors.map(({ positions, next }) => positions[next] ?? -1));
      if (at < 0) return;
      for (const cursor of cursors) if (cursor.positions[cursor.next] === at) cursor.next--;
      yield this.#items[at] as Item;
    }
  }
}
