/**
 * Extends the shop model with the terminal's page and cursors. Cursors hold ids, so the selection survives a
 * reload.
 */

import type { OperationDescription } from '../../../wire/messages.js';
import type { Delivery, Order } from '../../shop/answers.js';
import {
  EMPTY_SHOP,
  type ShopModel,
  type ShopOperations,
  shopOperations,
} from '../../shop/model.js';
import type { Offer } from '../../shop/rescue.js';
import { EMPTY_FIELD, type TextField } from '../text-field.js';

/** In the order of their numbers, 1 to 4. */
export const PAGES = ['menu', 'checkout', 'orders', 'details'] as const;
export type Page = (typeof PAGES)[number];

/** A line of the checkout that can be chosen. */
export type CheckoutRow =
  | { readonly kind: 'delivery'; readonly delivery: Delivery }
  | { readonly kind: 'tip' | 'address' | 'place' };

export interface Shop extends ShopModel {
  readonly operations: ShopOperations;
  readonly page: Page;
  /** The dish under the cursor, or null for the first. */
  readonly item: string | null;
  /** The row of the checkout under the cursor. */
  readonly row: number;
  readonly tipField: TextField;
  /** The texts of the details form when it was last filled or submitted. Other texts are the user's edits. */
  readonly uneditedDetails: readonly string[];
  /** The order under the cursor, or null for the first. */
  readonly orderId: number | null;
  /** The order that a second press of the key cancels. */
  readonly cancelling: number | null;
  /** Null unless a majority of the replicas is dead. */
  readonly offer: Offer | null;
}

/** Returns null if the service is not a shop. */
export function initialShop(descriptions: readonly OperationDescription[]): Shop | null {
  const operations = shopOperations(descriptions);
  if (operations === null) return null;
  return {
    ...EMPTY_SHOP,
    operations,
    page: 'menu',
    item: null,
    row: 0,
    tipField: EMPTY_FIELD,
    uneditedDetails: [],
    orderId: null,
    cancelling: null,
    offer: null,
  };
}

export function chosenOrder({ answers, orderId }: Shop): Order | null {
  const orders = answers.orders ?? [];
  return orders.find((order) => order.orderId === orderId) ?? orders[0] ?? null;
}

export function checkoutRows({ answers }: Shop): CheckoutRow[] {
  const deliveries = answers.deliveries ?? [];
  return [
    ...deliveries.map((delivery): CheckoutRow => ({ kind: 'delivery', delivery })),
    { kind: 'tip' },
    { kind: 'address' },
    { kind: 'place' },
  ];
}

export function chosenRow(shop: Shop): CheckoutRow {
  return checkoutRows(shop)[shop.row] ?? { kind: 'place' };
}
