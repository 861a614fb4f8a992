/** Draws the five transactions of TPC-C in their mix. One new order in a hundred names a missing item, and is rolled back. */

import { dice, lastName } from './dice.js';
import { CUSTOMERS, DISTRICTS, ITEMS } from './tables.js';

const MIX = { newOrder: 45, payment: 43, orderStatus: 4, delivery: 4, stockLevel: 4 } as const;

export type Transaction = keyof typeof MIX;
export type Input = Record<string, unknown>;

export const isRead = (name: Transaction): boolean =>
  name === 'orderStatus' || name === 'stockLevel';

export const MISSING_ITEM = 'no such item';

const DECK = Object.entries(MIX).flatMap(([name, share]) =>
  Array<Transaction>(share).fill(name as Transaction),
);

export function terminal(seed: number): () => readonly [Transaction, Input] {
  const { between, skewed } = dice(seed);
  const w = 1;
  const customer = (): Input =>
    between(1, 100) <= 60
      ? { last: lastName(skewed(255, 0, 999)) }
      : { c: skewed(1023, 1, CUSTOMERS) };
  const inputs: Record<Transaction, (d: number) => Input> = {
    newOrder(d) {
      const items = Array.from({ length: between(5, 15) }, () => skewed(8191, 1, ITEMS));
      if (between(1, 100) === 1) items[0] = ITEMS + 1;
      // The specification allows this order, and PostgreSQL would deadlock without it.
      items.sort((one, other) => one - other);
      const lines = items.map((i) => ({ i, supplier: w, quantity: between(1, 10) }));
      return { w, d, c: skewed(1023, 1, CUSTOMERS), lines };
    },
    payment: (d) => ({ w, d, cw: w, cd: d, ...customer(), amount: between(100, 500_000) }),
    orderStatus: (d) => ({ w, d, ...customer() }),
    delivery: () => ({ w, carrier: between(1, 10) }),
    stockLevel: (d) => ({ w, d, threshold: between(10, 20) }),
  };
  return () => {
    const name = DECK[between(0, DECK.length - 1)] as Transaction;
    return [name, inputs[name](between(1, DISTRICTS))];
  };
}
