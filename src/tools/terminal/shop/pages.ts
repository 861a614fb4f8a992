/** Draws the four pages of the ordering screen: menu, checkout, orders and details. */

import type { Bill, Delivery, Details, Dish } from '../../shop/answers.js';
import {
  billOf,
  cartLines,
  cartValue,
  chosenDelivery,
  dishCount,
  locationText,
  needsAddress,
  orderFacts,
  quantityOf,
  shortageText,
} from '../../shop/model.js';
import { pounds, priceText, readPounds } from '../../shop/money.js';
import { formLines, inputSpans, widestField } from '../form-pane.js';
import { cells, type Line, pad, type Role, span, widthOf, wrap } from '../line.js';
import { around } from '../scroll.js';
import { draftOf, matchesFilter, type Size, type State } from '../state.js';
import { textOf } from '../text-field.js';
import { type CheckoutRow, checkoutRows, chosenOrder, chosenRow, type Shop } from './shop.js';

/** The content of a panel. Lines that do not fit are cut off. */
export interface Side {
  readonly title: string;
  readonly lines: readonly Line[];
}

/** The two panels of a page. The cursor is in the left panel. */
export interface Drawing {
  readonly left: Side;
  readonly right: Side;
}

export type DrawPage = (state: State, shop: Shop, left: Size, right: Size) => Drawing;

/** Aligns two texts at the ends of a line. Only the left text is clipped. */
function justify(left: string, right: string, width: number): string {
  const room = Math.max(0, width - widthOf(cells(right)) - 1);
  return `${pad(left, room)} ${right}`;
}

/** Draws a selectable line. */
const choice = (text: string, isChosen: boolean, width: number, role: Role = 'plain'): Line =>
  isChosen ? [span(pad(` ▸ ${text}`, width), 'selected')] : [span(`   ${text}`, role)];

/** Cells of the mark before a choice. */
const MARK = 3;

/** Draws a bill. If rows are scarce, dishes are omitted, but never the total. */
function billLines(
  { items, delivery, tip, total }: Bill,
  columns: number,
  rows: number,
  notes: ReadonlyMap<string, string>,
): Line[] {
  const line = (text: string, pence: number): Line => [span(justify(text, pounds(pence), columns))];
  const dishes = items.flatMap(({ item, name, quantity, total: price }): Line[] => {
    const note = notes.get(item);
    const dish = line(`${quantity} × ${name}`, price);
    return note === undefined ? [dish] : [dish, [span(`    ${note}`, 'bad')]];
  });
  const below: Line[] = [
    line(`delivery: ${delivery.delivery}`, delivery.price),
    ...(tip === 0 ? [] : [line('tip', tip)]),
    [span(justify('total', pounds(total), columns), 'strong')],
  ];
  const room = Math.max(0, rows - below.length);
  if (dishes.length <= room) return [...dishes, ...below];
  const more: Line = [span(`… ${items.length} lines in total`, 'faint')];
  return [...dishes.slice(0, Math.max(0, room - 1)), more, ...below];
}

/** Lists the dishes whose name, course or description matches the search. */
export const shownDishes = ({ filters }: State, { answers }: Shop): readonly Dish[] =>
  (answers.menu ?? []).filter(({ name, course, about = '' }) =>
    matchesFilter(`${name} ${course} ${about}`, filters.menu),
  );

export function chosenDish(state: State, shop: Shop): Dish | null {
  const dishes = shownDishes(state, shop);
  return dishes.find(({ item }) => item === shop.item) ?? dishes[0] ?? null;
}

/** The widths of the columns after the name. */
const PRICE_WIDTH = 8;
const COUNT_WIDTH = 6;

/** With fewer rows, the menu omits the description of the selected dish. */
const ROWS_FOR_ABOUT = 10;

export const menuPage: DrawPage = (state, shop, left, right) => ({
  left: { title: titleOf(state), lines: menuLines(state, shop, left) },
  right: { title: 'cart', lines: cartPanel(shop, right, 'Press 2 for delivery and price.') },
});

const titleOf = ({ filters: { menu } }: State): string => (menu === '' ? 'menu' : `menu /${menu}`);

function menuLines(state: State, shop: Shop, { columns, rows }: Size): Line[] {
  const { menu } = shop.answers;
  if (menu === undefined) return [[span('Loading the menu …', 'faint')]];
  if (menu.length === 0) return [[span('There is nothing on the menu.', 'faint')]];
  const dishes = shownDishes(state, shop);
  if (dishes.length === 0) return [[span('No dish matches; Esc shows all.', 'faint')]];
  const chosen = chosenDish(state, shop);
  const heading: Line = [span(rowText('', 'price', 'left', 'cart', columns), 'faint')];
  const about =
    rows < ROWS_FOR_ABOUT ? [] : [[], ...wrap(chosen?.about ?? '', columns, 'faint').slice(0, 2)];

  const lines: Line[] = [];
  let at = 0;
  for (const [index, dish] of dishes.entries()) {
    if (dishes[index - 1]?.course !== dish.course) lines.push([span(dish.course, 'query')]);
    if (dish === chosen) at = lines.length;
    lines.push(dishLine(shop, dish, dish === chosen, columns));
  }
  const room = rows - 1 - about.length;
  const shown = around(lines, at, room);
  const blanks = Array.from({ length: room - shown.length }, (): Line => []);
  return [heading, ...shown, ...blanks, ...about];
}

function dishLine(shop: Shop, dish: Dish, isChosen: boolean, columns: number): Line {
  const quantity = quantityOf(shop, dish.item);
  const left = dish.stock === 0 ? 'none' : `${dish.stock}`;
  const inCart = quantity === 0 ? '' : `×${quantity}`;
  const text = rowText(dish.name, pounds(dish.price), left, inCart, columns);
  return choice(text, isChosen, columns, roleOf(dish, quantity));
}

function roleOf({ stock }: Dish, quantity: number): Role {
  if (quantity > stock) return 'bad';
  if (stock === 0) return 'faint';
  return quantity > 0 ? 'strong' : 'plain';
}

function rowText(name: string, price: string, left: string, cart: string, columns: number): string {
  const nameWidth = columns - MARK - PRICE_WIDTH - 2 * COUNT_WIDTH;
  return [
    pad(name, nameWidth),
    pad(price, PRICE_WIDTH, 'right'),
    pad(left, COUNT_WIDTH, 'right'),
    pad(cart, COUNT_WIDTH, 'right'),
  ].join('');
}

function cartPanel(shop: Shop, { columns, rows }: Size, hint: string): Line[] {
  const lines = cartLines(shop);
  if (lines.length === 0) {
    return wrap('Empty. Choose a dish with the arrow keys; Enter adds it.', columns, 'faint');
  }
  const dishes = lines.flatMap(({ dish, quantity }): Line[] => {
    const text = justify(`${quantity} × ${dish.name}`, pounds(dish.price * quantity), columns);
    if (quantity <= dish.stock) return [[span(text)]];
    const left = shortageText(dish.stock);
    return [[span(text, 'bad')], [span(`    ${left}`, 'bad')]];
  });
  const below: Line[] = [
    [span(justify('subtotal', pounds(cartValue(shop)), columns), 'strong')],
    ...wrap(hint, columns, 'faint'),
  ];
  const room = rows - below.length;
  return [...dishes.slice(0, room), ...below];
}

const NAME_WIDTH = 12;
const TIP_WIDTH = 8;

export const checkoutPage: DrawPage = (_state, shop, left, right) => ({
  left: { title: 'delivery, tip and address', lines: choiceLines(shop, left) },
  right: {
    title: shop.asked.cost === undefined ? 'bill' : 'bill, loading …',
    lines: billPanel(shop, right),
  },
});

function choiceLines(shop: Shop, { columns, rows }: Size): Line[] {
  const hint = wrap(hintOf(chosenRow(shop)), columns, 'faint').slice(0, 2);
  const lines: Line[] = [];
  let at = 0;
  for (const [index, row] of checkoutRows(shop).entries()) {
    const isChosen = index === shop.row;
    if (row.kind !== 'delivery') lines.push([]);
    if (isChosen) at = lines.length;
    lines.push(...rowLines(shop, row, isChosen, columns));
  }
  const room = rows - hint.length;
  const shown = around(lines, at, room);
  const blanks = Array.from({ length: room - shown.length }, (): Line => []);
  return [...shown, ...blanks, ...hint];
}

function rowLines(shop: Shop, row: CheckoutRow, isChosen: boolean, columns: number): Line[] {
  switch (row.kind) {
    case 'delivery':
      return [choice(deliveryText(shop, row.delivery), isChosen, columns)];
    case 'tip':
      return [
        [
          span(isChosen ? ' ▸ Tip         £ ' : '   Tip         £ '),
          ...inputSpans(shop.tipField, TIP_WIDTH, isChosen),
          span(
            shop.tip === null
              ? readPounds(textOf(shop.tipField)) === null
                ? '  not an amount'
                : '  too large'
              : '',
            'bad',
          ),
        ],
      ];
    case 'address': {
      const [first, ...more] = addressLines(shop);
      const indent = ' '.repeat(NAME_WIDTH);
      return [
        choice(
          pad('Address', NAME_WIDTH) + first,
          isChosen,
          columns,
          shop.answers.details === null ? 'warning' : 'plain',
        ),
        ...more.map((text): Line => [span(`   ${indent}${text}`)]),
      ];
    }
    case 'place': {
      const bill = billOf(shop);
      const text = bill === null ? 'Place the order' : `Place the order: ${pounds(bill.total)}`;
      return [choice(text, isChosen, columns, bill === null ? 'faint' : 'good')];
    }
  }
}

function deliveryText(shop: Shop, delivery: Delivery): string {
  const isTaken = chosenDelivery(shop) === delivery;
  const price = priceText(delivery.price);
  const name = pad(delivery.delivery, NAME_WIDTH - 4);
  return `(${isTaken ? '•' : ' '}) ${name}${pad(price, PRICE_WIDTH, 'right')}  ${delivery.minutes} min`;
}

function addressLines(shop: Shop): [first: string, ...more: string[]] {
  const { details } = shop.answers;
  const delivery = chosenDelivery(shop);
  if (delivery !== null && !needsAddress(delivery)) return ['none: you collect it'];
  if (details === undefined) return ['loading …'];
  return details === null ? ['missing: press Enter to add it'] : detailLines(details);
}

const detailLines = ({ first, last, address, postcode }: Details): [string, ...string[]] => [
  `${first} ${last}`,
  address,
  postcode,
];

function hintOf(row: CheckoutRow): string {
  switch (row.kind) {
    case 'delivery':
      return `Enter: ${row.delivery.delivery}, ${row.delivery.about}`;
    case 'tip':
      return 'For the rider, in pounds, like 1.50. Optional.';
    case 'address':
      return 'Enter: change your details';
    case 'place':
      return 'Enter: order at this price';
  }
}

function billPanel(shop: Shop, { columns, rows }: Size): Line[] {
  if (shop.cart.size === 0) {
    return wrap('The cart is empty: press 1 and add something to it.', columns, 'faint');
  }
  const { cost } = shop.answers;
  if (cost === undefined) {
    const hint = shop.tip === null ? 'Correct the tip to see the bill.' : '';
    return cartPanel(shop, { columns, rows }, hint);
  }
  const notes = new Map(cost.short.map(({ item, left }) => [item, shortageText(left)]));
  const lines = billLines(cost, columns, rows, notes);
  // Fade the outdated bill until the new bill arrives.
  return billOf(shop) === null
    ? lines.map((line) => line.map(({ text }) => span(text, 'faint')))
    : lines;
}

export const ordersPage: DrawPage = (_state, shop, left, right) => {
  const order = chosenOrder(shop);
  const facts = (order === null ? [] : orderFacts(order)).flatMap((fact) =>
    wrap(fact, right.columns, 'faint'),
  );
  return {
    left: { title: 'my orders', lines: orderLines(shop, left) },
    right: {
      title: order === null ? 'order' : `order ${order.orderId}, ${order.status}`,
      lines:
        order === null
          ? []
          : [...facts, ...billLines(order, right.columns, right.rows - facts.length, new Map())],
    },
  };
};

function orderLines(shop: Shop, { columns, rows }: Size): Line[] {
  const { orders } = shop.answers;
  if (orders === undefined) return [[span('Loading your orders …', 'faint')]];
  if (orders.length === 0) {
    return wrap('You have not ordered anything yet: press 1 for the menu.', columns, 'faint');
  }
  const chosen = chosenOrder(shop);
  const lines = orders.map((order): Line => {
    const { orderId, status, total, items } = order;
    const dishes = dishCount(items.map(({ quantity }) => quantity));
    const text = `${pad(`${orderId}`, 6)} ${pad(status, 10)} ${pad(dishes, 10)} ${pad(pounds(total), 9, 'right')}`;
    return choice(text, order === chosen, columns, status === 'cancelled' ? 'faint' : 'plain');
  });
  const at = chosen === null ? 0 : orders.indexOf(chosen);
  return around(lines, at, rows);
}

export const detailsPage: DrawPage = (state, shop, left, right) => {
  const { register } = shop.operations;
  return {
    left: {
      title: 'my details',
      lines: formLines(
        register,
        draftOf(state, register),
        true,
        left,
        widestField(register, left.columns),
      ),
    },
    right: { title: 'saved details', lines: registeredLines(shop, right.columns) },
  };
};

function registeredLines({ answers: { details } }: Shop, columns: number): Line[] {
  if (details === undefined) return [[span('loading …', 'faint')]];
  if (details === null) {
    return wrap(
      'Nothing yet. Orders are delivered to the address that you save here.',
      columns,
      'faint',
    );
  }
  const { first, last, phone, postcode, address } = details;
  const lines = [`${first} ${last}`, address, postcode, phone].flatMap((text) =>
    wrap(text, columns),
  );
  return [...lines, [], ...wrap(locationText(details), columns, 'faint')];
}
