/** Prices a cart with its delivery, and checks the stock. Both `cost` and `order` use it. */

import type { Database } from '../../platform/ports/database.js';
import { type Refusal, refuse } from '../../base/refusal.js';
import { show } from '../../base/text/phrases.js';

/** The arguments of `cost` and `order`. */
export interface Cart {
  readonly items: readonly { readonly item: string; readonly quantity: number }[];
  readonly delivery: DeliveryName;
  /** Pence. */
  readonly tip: number;
}

/** One dish of an order, with unit price and line total in pence. */
export type OrderLine = {
  readonly item: string;
  readonly name: string;
  readonly price: number;
  readonly quantity: number;
  readonly total: number;
};

/** A dish of which fewer are left than wanted. */
export type Shortage = {
  readonly item: string;
  readonly name: string;
  readonly wanted: number;
  readonly left: number;
};

export interface PricedCart {
  readonly lines: OrderLine[];
  readonly short: Shortage[];
  readonly deliveryPrice: number;
  /** Dishes, delivery and tip. */
  readonly total: number;
}

interface ItemRow {
  readonly name: string;
  readonly price: number;
  readonly stock: number;
}

/** Reads only the forced table `items`. A refusal names the dish that is not on the menu. */
export function priceCart(db: Database, { items, delivery, tip }: Cart): PricedCart | Refusal {
  const lines: OrderLine[] = [];
  const short: Shortage[] = [];
  for (const [item, quantity] of quantitiesOf(items)) {
    const sql = 'SELECT name, price, stock FROM items WHERE item = ?';
    const row = db.get<ItemRow>(sql, [item]);
    if (row === undefined) {
      return refuse(`there is no ${show(item)} on the menu; menu lists what there is`);
    }
    const { name, price, stock } = row;
    lines.push({ item, name, price, quantity, total: price * quantity });
    if (stock < quantity) short.push({ item, name, wanted: quantity, left: stock });
  }
  const { price: deliveryPrice } = deliveryNamed(delivery);
  const dishes = lines.reduce((sum, line) => sum + line.total, 0);
  return { lines, short, deliveryPrice, total: dishes + deliveryPrice + tip };
}

/** Sums the quantities of repeated dishes, in order of first appearance. */
function quantitiesOf(items: Cart['items']): ReadonlyMap<string, number> {
  const quantities = new Map<string, number>();
  for (const { item, quantity } of items) {
    quantities.set(item, (quantities.get(item) ?? 0) + quantity);
  }
  return quantities;
}

export const DELIVERY_NAMES = ['standard', 'express', 'collect'] as const;

export type DeliveryName = (typeof DELIVERY_NAMES)[number];

/** One choice, with its price in pence and the time it takes in minutes. */
export type Delivery = {
  readonly delivery: DeliveryName;
  readonly price: number;
  readonly minutes: number;
  readonly about: string;
};

const TERMS: Readonly<Record<DeliveryName, Omit<Delivery, 'delivery'>>> = {
  standard: { price: 299, minutes: 45, about: 'by bicycle, with the next round' },
  express: { price: 549, minutes: 25, about: 'by a rider who comes straight to you' },
  collect: { price: 0, minutes: 15, about: 'you fetch it at the counter' },
};

export const deliveryNamed = (delivery: DeliveryName): Delivery => ({
  delivery,
  ...TERMS[delivery],
});
