/**
 * Keeps the primary's decisions of forced updates that read causal tables (rule N10). Every order executes the same
 * decision. A shrunk history has other dependencies, and so gets its own decisions.
 */

import type { UpdateBody } from '../../../log/record.js';
import type { HistoryUpdate, Order } from './history.js';

export const dependenciesIn = (order: Order, { after }: HistoryUpdate): Order =>
  order.filter((number) => after.has(number)).sort((one, other) => one - other);

export class Decisions {
  /** The operations that have read a causal table. */
  readonly reading = new Set<string>();
  readonly #known = new WeakMap<HistoryUpdate['after'], Map<string, UpdateBody | null>>();

  /** Null stands for an update that the cluster would not log. */
  get(order: Order, update: HistoryUpdate): UpdateBody | null | undefined {
    return this.#known.get(update.after)?.get(dependenciesIn(order, update).join());
  }

  set(order: Order, update: HistoryUpdate, body: UpdateBody | null): void {
    const known = this.#known.get(update.after) ?? new Map<string, UpdateBody | null>();
    this.#known.set(update.after, known.set(dependenciesIn(order, update).join(), body));
  }
}
