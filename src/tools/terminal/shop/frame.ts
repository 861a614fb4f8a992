/** Lays out and draws the ordering screen: message of the day, tabs, two panels and the notice. */

import { cartValue, dishCount, noticeOf } from '../../shop/model.js';
import { pounds } from '../../shop/money.js';
import type { Offer } from '../../shop/rescue.js';
import { sectionOf } from '../keymap.js';
import { beside, box } from '../layout.js';
import { between, fit, type Line, lineWidth, span, wrapWithin } from '../line.js';
import { clamp } from '../scroll.js';
import type { State } from '../state.js';
import { checkoutPage, detailsPage, type DrawPage, menuPage, ordersPage } from './pages.js';
import { type Page, PAGES, type Shop } from './shop.js';

/** The tabs, and the two bars at the bottom. */
const FIXED_ROWS = 3;

/** The message of the day and the notice may each use one row in this many. */
const ROWS_FOR_EACH = 8;

/** The warning of a loss fits into these rows in the smallest window. */
const OFFER_ROWS = 4;

/** The panel at the right gets this part of the width. */
const RIGHT_SHARE = 0.4;

export interface ShopLayout {
  /** The message of the day, or the offer after the loss of a majority. */
  readonly motd: readonly Line[];
  readonly notice: readonly Line[];
  /** Rows of both panels, border included. */
  readonly rows: number;
  /** The widths of the two panels. */
  readonly left: number;
  readonly right: number;
}

export function shopLayout({ size: { columns, rows } }: State, shop: Shop): ShopLayout {
  const most = Math.floor(rows / ROWS_FOR_EACH);
  const motd = indented(
    shop.offer === null
      ? wrapWithin(shop.answers.motd ?? '', columns - 2, most, 'strong')
      : offerLines(shop.offer, columns - 2),
  );
  const { text, role } = noticeOf(shop) ?? { text: '', role: 'good' };
  const notice = indented(wrapWithin(text, columns - 2, most, role));
  const right = clamp(Math.round(columns * RIGHT_SHARE), 22, 48);
  return {
    motd,
    notice,
    rows: rows - FIXED_ROWS - motd.length - notice.length,
    left: columns - right,
    right,
  };
}

function offerLines(offer: Offer, columns: number): Line[] {
  const keys = sectionOf(offer).bindings.map(({ shown, about }) => `${shown}: ${about}`);
  return [
    ...wrapWithin(offer.text, columns, OFFER_ROWS, offer.isResult ? 'good' : 'warning'),
    ...keys.flatMap((key) => wrapWithin(key, columns, 1, 'strong')),
  ];
}

const indented = (lines: readonly Line[]): Line[] => lines.map((line) => [span(' '), ...line]);

const DRAW: Readonly<Record<Page, DrawPage>> = {
  menu: menuPage,
  checkout: checkoutPage,
  orders: ordersPage,
  details: detailsPage,
};

const TABS: Readonly<Record<Page, string>> = {
  menu: 'menu',
  checkout: 'checkout',
  orders: 'my orders',
  details: 'my details',
};

export function shopBody(state: State, shop: Shop): Line[] {
  const { columns } = state.size;
  const layout = shopLayout(state, shop);
  const { motd, notice, rows, left, right } = layout;
  const { page } = shop;
  const drawing = DRAW[page](
    state,
    shop,
    { columns: left - 2, rows: rows - 2 },
    { columns: right - 2, rows: rows - 2 },
  );
  const number = span(` ${PAGES.indexOf(page) + 1} `, 'focus');
  const panels = beside(
    box({
      rows,
      columns: left,
      title: [number, span(`${drawing.left.title} `, 'strong')],
      note: [],
      focused: true,
      lines: drawing.left.lines,
    }),
    box({
      rows,
      columns: right,
      title: [span(` ${drawing.right.title} `)],
      note: [],
      focused: false,
      lines: drawing.right.lines,
    }),
  );
  return [...motd, tabs(shop, columns), ...panels, ...notice].map((line) => fit(line, columns));
}

function tabs(shop: Shop, columns: number): Line {
  const words = PAGES.flatMap((page, index) => [
    span(' '),
    span(` ${index + 1} ${TABS[page]} `, page === shop.page ? 'selected' : 'plain'),
  ]);
  const cart =
    shop.cart.size === 0
      ? span('the cart is empty ', 'faint')
      : span(`cart: ${dishCount(shop.cart.values())}, ${pounds(cartValue(shop))} `, 'strong');
  // If both do not fit, the tabs matter more than the cart.
  return lineWidth([...words, cart]) < columns ? between(words, [cart], columns) : words;
}
