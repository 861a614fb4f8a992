/**
 * The shop of the terminal client and the page, as an immutable value. The model decides what may be ordered
 * and what each reply means. The views add cursors and text fields, and send the requests.
 *
 * An order needs the service's price for exactly this cart, and carries that total. Only one update runs at a time. A
 * failed order leaves the cart unchanged.
 */

import { type ArgumentIssue, type ErrorCode, mayRetryRequest } from '../../base/errors.js';
import { NOT_SENT } from '../../base/text/phrases.js';
import type { Arguments, OperationDescription } from '../../wire/messages.js';
import {
  type Answers,
  type Cost,
  type Delivery,
  type Details,
  type Dish,
  isCancelled,
  isPlaced,
  type Order,
  type Question,
  withAnswer,
} from './answers.js';
import { pounds, readPounds } from './money.js';

/** The service's limit for one dish in one order. */
const QUANTITY_MAX = 99;
/** The service's limit for a tip, in pence. */
const TIP_MAX = 100_000;
/** The shop lists only the newest orders. The `orders` query can return older ones. */
const ORDERS_SHOWN = 100;
/** After this many seconds, the notice explains why an update may be slow. */
const SLOW_SECONDS = 3;

const REQUIRED_OPERATIONS = {
  motd: 'query',
  menu: 'query',
  deliveries: 'query',
  cost: 'query',
  orders: 'query',
  details: 'query',
  register: 'update',
  order: 'update',
  cancel: 'update',
} as const satisfies Record<Question, 'query'> & Record<ShopUpdate['kind'], 'update'>;

const OPERATION_NAMES: Readonly<Record<string, string>> = {
  register: 'saveDetails',
  order: 'checkout',
};

export type ShopOperations = Readonly<
  Record<keyof typeof REQUIRED_OPERATIONS, OperationDescription>
>;

/** Finds the operations of a shop. Returns null if the service lacks any of them. */
export function shopOperations(operations: readonly OperationDescription[]): ShopOperations | null {
  const found = Object.entries(REQUIRED_OPERATIONS).map(([key, kind]) => [
    key,
    operations.find((each) => each.name === (OPERATION_NAMES[key] ?? key) && each.kind === kind),
  ]);
  const isShop = found.every(([, operation]) => operation !== undefined);
  return isShop ? (Object.fromEntries(found) as ShopOperations) : null;
}

/** Quantities by item, all above 0, in the order in which the user added them. */
export type Cart = ReadonlyMap<string, number>;

/** An update, with the data needed to handle its reply. `kind` is its key in `ShopOperations`. */
export type ShopUpdate =
  /** `arrival` says where and when the user gets the food. */
  | {
      readonly kind: 'order';
      readonly cart: Cart;
      readonly total: number;
      readonly arrival: string;
    }
  | { readonly kind: 'cancel'; readonly orderId: number }
  | { readonly kind: 'register' };

export interface Failure {
  readonly kind: 'failed';
  readonly code: ErrorCode;
  readonly message: string;
  readonly definite: boolean;
  readonly issues?: readonly ArgumentIssue[] | undefined;
}

export type Reply =
  | { readonly kind: 'value'; readonly value: unknown }
  | { readonly kind: 'done'; readonly result: unknown }
  | Failure;

export interface Notice {
  readonly text: string;
  readonly role: 'good' | 'warning' | 'bad';
  /** Set for an unknown outcome. A failed query must not replace that warning, or the user might order twice. */
  readonly isSticky?: true;
  /** Set for an update that was not sent for lack of a majority. */
  readonly isObstacle?: true;
  /** The query that has failed. Its next answer ends the notice. */
  readonly question?: Question;
  /** Set for a refused order until the next bill shows the reason, and after that while dishes are short. */
  readonly refusal?: { readonly message: string; readonly total: number };
}

/** Instructions in notices that depend on the controls of a view. */
export interface Instructions {
  readonly reload: string;
  readonly checkOrders: string;
}

export interface ShopModel {
  /** The latest answer to each query. */
  readonly answers: Partial<Answers>;
  /** The id of the latest request for each query that is still unanswered. */
  readonly asked: Readonly<Partial<Record<Question, number>>>;
  /** The queries that have failed, and that a retry may answer. */
  readonly failed: readonly Question[];
  readonly cart: Cart;
  /** The name of the chosen delivery, or null for the first. */
  readonly delivery: string | null;
  /** In pence, or null while the typed text is not a valid tip. */
  readonly tip: number | null;
  /** The update in progress, with its request id and its age. */
  readonly sent: (ShopUpdate & { readonly id: number; readonly seconds: number }) | null;
  readonly notice: Notice | null;
  /** Whether a majority of the replicas is known to be dead, so that no order can succeed. */
  readonly lacksMajority: boolean;
}

/** The fields that an event changes. A view merges them into its own state. */
export type ShopChange = Partial<ShopModel>;

export const EMPTY_SHOP: ShopModel = {
  answers: {},
  asked: {},
  failed: [],
  cart: new Map(),
  delivery: null,
  tip: 0,
  sent: null,
  notice: null,
  lacksMajority: false,
};

// The cart

export const quantityOf = ({ cart }: ShopModel, item: string): number => cart.get(item) ?? 0;

export function withQuantity(cart: Cart, item: string, quantity: number): Cart {
  const changed = new Map(cart);
  if (quantity > 0) changed.set(item, Math.min(quantity, QUANTITY_MAX));
  else changed.delete(item);
  return changed;
}

/** Lists the dishes in the cart that are still on the menu. */
export function cartLines({ answers, cart }: ShopModel): { dish: Dish; quantity: number }[] {
  return [...cart].flatMap(([item, quantity]) => {
    const dish = answers.menu?.find((each) => each.item === item);
    return dish === undefined ? [] : [{ dish, quantity }];
  });
}

/** Adds up the menu prices of the cart, in pence. The bill comes from the service instead. */
export const cartValue = (shop: ShopModel): number =>
  cartLines(shop).reduce((sum, { dish, quantity }) => sum + dish.price * quantity, 0);

export function dishCount(quantities: Iterable<number>): string {
  const count = Array.from(quantities).reduce((sum, quantity) => sum + quantity, 0);
  return count === 1 ? '1 dish' : `${count} dishes`;
}

export const shortageText = (left: number): string =>
  left === 0 ? 'sold out' : `only ${left} left`;

/** Names the dishes whose stock is too low for a bill: `Steak Pie: only 3 left`. */
export const shortagesOf = ({ items, short }: Cost): string[] =>
  short.map(
    ({ item, left }) =>
      `${items.find((line) => line.item === item)?.name ?? item}: ${shortageText(left)}`,
  );

/** Removes the dishes that a new menu lacks from the cart, and reports a changed price of the others. */
function followMenu(shop: ShopModel, menu: readonly Dish[]): ShopChange {
  const dishOf = (item: string) => menu.find((dish) => dish.item === item);
  const cart = new Map([...shop.cart].filter(([item]) => dishOf(item) !== undefined));
  const changes = cartLines(shop).flatMap(({ dish: { item, name, price } }) => {
    const now = dishOf(item)?.price ?? price;
    return now === price ? [] : [`${name} now costs ${pounds(now)}, not ${pounds(price)}.`];
  });
  // The fate of an order matters more.
  if (changes.length === 0 || shop.notice?.isSticky || shop.notice?.role === 'bad') return { cart };
  return { cart, notice: { role: 'warning', text: changes.join(' ') } };
}

// The checkout

export const INVALID_TIP = `A tip is an amount in pounds like 1.50, up to ${pounds(TIP_MAX)}. Leave it empty for no tip.`;

/** Returns the tip in pence, or null if the service would reject it. */
export function readTip(text: string): number | null {
  const tip = readPounds(text);
  return tip !== null && tip <= TIP_MAX ? tip : null;
}

/** Returns null until the delivery options have loaded. */
export function chosenDelivery({ answers, delivery }: ShopModel): Delivery | null {
  const deliveries = answers.deliveries ?? [];
  return deliveries.find((each) => each.delivery === delivery) ?? deliveries[0] ?? null;
}

export const needsAddress = ({ delivery }: Delivery): boolean => delivery !== 'collect';

/** Returns the bill, or null while a newer one is loading. Views query `cost` after each change to the order. */
export const billOf = ({ answers, asked }: ShopModel): Cost | null =>
  asked.cost === undefined ? (answers.cost ?? null) : null;

/** Whether a view must query `cost` after a new menu. Other customers' orders leave most bills valid. */
export function isBillOutdated(shop: ShopModel): boolean {
  const bill = billOf(shop);
  if (bill === null) return true;
  return cartLines(shop).some(({ dish: { item, name, price, stock }, quantity }) => {
    const line = bill.items.find((each) => each.item === item);
    const left = bill.short.find((each) => each.item === item)?.left ?? quantity;
    return line?.name !== name || line.price !== price || left !== Math.min(stock, quantity);
  });
}

/** Returns the arguments of `cost` and `order`, or null while the order is incomplete. */
function orderArguments(shop: ShopModel): Arguments | null {
  const { cart, tip } = shop;
  const delivery = chosenDelivery(shop);
  if (cart.size === 0 || delivery === null || tip === null) return null;
  const items = Array.from(cart, ([item, quantity]) => ({ item, quantity }));
  return { items, delivery: delivery.delivery, tip };
}

export type Checkout =
  | { readonly kind: 'ready'; readonly update: ShopUpdate; readonly args: Arguments }
  | { readonly kind: 'short'; readonly shortages: readonly string[] }
  | {
      readonly kind:
        | 'busy'
        | 'empty-cart'
        | 'invalid-tip'
        | 'no-price'
        | 'address-loading'
        | 'no-address';
    };

/** Returns the order to send, or the first reason why the user cannot order yet. */
export function checkoutOf(shop: ShopModel): Checkout {
  if (shop.sent !== null) return { kind: 'busy' };
  if (shop.cart.size === 0) return { kind: 'empty-cart' };
  if (shop.tip === null) return { kind: 'invalid-tip' };
  const bill = billOf(shop);
  const args = orderArguments(shop);
  if (bill === null || args === null) return { kind: 'no-price' };
  const { total } = bill;
  const ready = (how: string, destination = {}): Checkout => {
    if (bill.short.length > 0) return { kind: 'short', shortages: shortagesOf(bill) };
    const arrival = `${how} in about ${bill.delivery.minutes} min.`;
    return {
      kind: 'ready',
      update: { kind: 'order', cart: shop.cart, total, arrival },
      args: { ...args, ...destination, total },
    };
  };
  if (!needsAddress(bill.delivery)) return ready('Collect it');
  const { details } = shop.answers;
  if (details === undefined) return { kind: 'address-loading' };
  if (details === null) return { kind: 'no-address' };
  const { address, postcode } = details;
  return ready(`It arrives at ${address}, ${postcode}`, { postcode, address });
}

/** Says when an order was placed and where it goes, as far as the order has stored that. */
export function orderFacts({ placedAtMs, address, postcode }: Partial<Order>): string[] {
  const time =
    placedAtMs !== undefined &&
    new Date(placedAtMs).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'short' });
  return [...(time ? [time] : []), ...(address ? [`to ${address}, ${postcode}`] : [])];
}

/** Describes what the postcode services have found: `Oxford, England, at 51.7502, -1.2574`. */
export function locationText({ place, latitude, longitude }: Details): string {
  const coordinates =
    latitude === null || longitude === null
      ? 'not on the map'
      : `at ${latitude.toFixed(4)}, ${longitude.toFixed(4)}`;
  return place == null ? coordinates : `${place}, ${coordinates}`;
}

// Queries

const QUESTION_NAMES: Readonly<Record<Question, string>> = {
  motd: 'the message of the day',
  menu: 'the menu',
  deliveries: 'the delivery options',
  cost: 'the price',
  orders: 'your orders',
  details: 'your details',
};

const FIXED_ARGUMENTS: Readonly<Partial<Record<Question, Arguments>>> = {
  orders: { limit: ORDERS_SHOWN },
  details: { withPlace: true },
};

/** Returns the arguments of every query but `cost`. */
export const argumentsOf = (question: Question): Arguments => FIXED_ARGUMENTS[question] ?? {};

/** Starts a query as request `id`. If `args` is null, the order is incomplete and there is nothing to send. */
export function startQuery(
  shop: ShopModel,
  question: Question,
  id: number,
): { change: ShopChange; args: Arguments | null } {
  const failed = shop.failed.filter((each) => each !== question);
  const args = question === 'cost' ? orderArguments(shop) : argumentsOf(question);
  if (args === null)
    return { change: { ...withoutBill(shop), failed, notice: noticeAfter(shop, question) }, args };
  return { change: { asked: { ...shop.asked, [question]: id }, failed }, args };
}

/** Returns the query of request `id`, or undefined if a newer request has replaced it. */
export const questionOf = ({ asked }: ShopModel, id: number): Question | undefined =>
  (Object.keys(asked) as Question[]).find((question) => asked[question] === id);

/** Whether the client has withheld a request, only to report a replaced cluster. A view repeats such a query. */
export const wasNotSent = (reply: Reply): boolean =>
  reply.kind === 'failed' && reply.message.endsWith(NOT_SENT);

export function finishQuery(
  shop: ShopModel,
  question: Question,
  reply: Reply,
  { reload }: Instructions,
): ShopChange {
  const { [question]: _finished, ...asked } = shop.asked;
  const answers = reply.kind === 'value' ? withAnswer(shop.answers, question, reply.value) : null;
  if (answers !== null) {
    const notice = noticeAfter(shop, question, answers.cost);
    const { menu = [] } = answers;
    return {
      asked,
      answers,
      notice,
      ...(question === 'menu' && followMenu({ ...shop, notice }, menu)),
    };
  }
  const reason = reply.kind === 'failed' ? reply.message : 'the answer cannot be shown here';
  const text = `No answer for ${QUESTION_NAMES[question]}: ${reason} (${reload})`;
  const notice: Notice = shop.notice?.isSticky ? shop.notice : { role: 'bad', text, question };
  const mayRetry = reply.kind === 'failed' && mayRetryRequest(reply.code);
  const failed = mayRetry ? [...shop.failed, question] : shop.failed;
  return { ...(question === 'cost' ? withoutBill(shop) : { asked }), notice, failed };
}

const SHORTAGE_OVER = 'there were too few portions at that time';

/** Ends the notice that a query has failed, or adds the reason to the notice of a refused order. */
function noticeAfter({ notice }: ShopModel, question: Question, bill?: Cost): Notice | null {
  if (notice?.question === question) return null;
  if (question !== 'cost' || notice?.refusal === undefined) return notice;
  // The service's message has short names and pence.
  const { message, total } = notice.refusal;
  const reasons = bill === undefined ? [] : shortagesOf(bill);
  const rest = reasons.length > 0 && { refusal: { message: SHORTAGE_OVER, total } };
  if (bill !== undefined && bill.total !== total)
    reasons.push(`the total is now ${pounds(bill.total)}, not ${pounds(total)}`);
  return { role: 'bad', text: notOrderedText(reasons.join('; ') || message), ...rest };
}

/** Drops the bill, which belongs to an earlier cart. */
function withoutBill({ answers, asked }: ShopModel): ShopChange {
  const { cost: _bill, ...otherAnswers } = answers;
  const { cost: _request, ...otherRequests } = asked;
  return { answers: otherAnswers, asked: otherRequests };
}

// Updates

/** The queries to repeat after an update. They also reveal an unknown outcome. */
export const STALE_AFTER: Readonly<Record<ShopUpdate['kind'], readonly Question[]>> = {
  order: ['menu', 'orders', 'cost'],
  cancel: ['menu', 'orders'],
  register: ['details'],
};

export const cancelQuestion = ({ orderId, total }: Pick<Order, 'orderId' | 'total'>): string =>
  `Cancel order ${orderId} for ${pounds(total)}?`;

const NO_MAJORITY = 'too few replicas are running';

/** Returns the warning for an update that cannot succeed now, or null. Sending it would leave its outcome unknown. */
export function obstacleTo({ lacksMajority }: ShopModel, update: ShopUpdate): Notice | null {
  if (!lacksMajority || update.kind === 'register') return null;
  const text =
    update.kind === 'order'
      ? `Your order was not placed: ${NO_MAJORITY}. Your cart is unchanged.`
      : `Order ${update.orderId} was not cancelled: ${NO_MAJORITY}.`;
  return { role: 'bad', text, isObstacle: true };
}

/** Notes the begin or end of an outage. A warning of the outage ends with it. */
export const noteMajority = ({ notice }: ShopModel, lacksMajority: boolean): ShopChange => ({
  lacksMajority,
  notice: !lacksMajority && notice?.isObstacle === true ? null : notice,
});

/** A later save replaces an unanswered save, since the later details win. Any other update must finish first. */
export const maySend = ({ sent }: ShopModel, { kind }: Pick<ShopUpdate, 'kind'>): boolean =>
  sent === null || (sent.kind === 'register' && kind === 'register');

export const startUpdate = (update: ShopUpdate, id: number): ShopChange => ({
  sent: { ...update, id, seconds: 0 },
  notice: null,
});

export function finishUpdate(
  shop: ShopModel,
  update: ShopUpdate,
  reply: Reply,
  instructions: Instructions,
): ShopChange {
  if (reply.kind === 'failed' && update.kind === 'order' && reply.code === 'REFUSED') {
    const refusal = { message: reply.message, total: update.total };
    return { sent: null, notice: { role: 'bad', text: 'Not ordered.', refusal } };
  }
  if (reply.kind === 'failed') {
    const notice: Notice = reply.definite
      ? { role: 'bad', text: refusalText(update, reply) }
      : unknownOutcome(update, `${reply.code}: ${reply.message}`, instructions);
    return { sent: null, notice };
  }
  const notice: Notice = {
    role: 'good',
    text: successText(update, reply.kind === 'done' ? reply.result : null),
  };
  if (update.kind !== 'order') return { sent: null, notice };
  // Dishes that the user added while the order was in progress stay in the cart.
  let { cart } = shop;
  for (const [item, ordered] of update.cart)
    cart = withQuantity(cart, item, quantityOf(shop, item) - ordered);
  return { sent: null, notice, cart, tip: 0 };
}

function successText(update: ShopUpdate, result: unknown): string {
  switch (update.kind) {
    case 'order':
      return isPlaced(result)
        ? `Thank you! Order ${result.orderId} is placed: ${pounds(result.total)} in total. ${update.arrival}`
        : `Thank you! The order is placed. ${update.arrival}`;
    case 'cancel': {
      const refund = isCancelled(result) ? ` Your refund is ${pounds(result.refund)}.` : '';
      return `Order ${update.orderId} is cancelled.${refund}`;
    }
    case 'register':
      return 'Your details are saved.';
  }
}

const notOrderedText = (reason: string): string =>
  `Not ordered: ${reason}. Your cart is unchanged.`;

function refusalText({ kind }: ShopUpdate, { message }: Failure): string {
  switch (kind) {
    case 'order':
      return notOrderedText(message);
    case 'cancel':
      return `Not cancelled: ${message}.`;
    case 'register':
      return `Your details were not saved: ${message}.`;
  }
}

export const unknownOutcome = (
  update: ShopUpdate,
  cause: string,
  instructions: Instructions,
): Notice => ({
  role: 'warning',
  text: `${unknownOutcomeText(update, instructions)} (${cause})`,
  isSticky: true,
});

function unknownOutcomeText(update: ShopUpdate, { reload, checkOrders }: Instructions): string {
  switch (update.kind) {
    case 'order':
      return `It is not known whether the order was placed: ${checkOrders} before you order again.`;
    case 'cancel':
      return `It is not known whether order ${update.orderId} was cancelled: ${reload}, then check its status.`;
    case 'register':
      return 'It is not known whether your details were saved. Save them again.';
  }
}

/** Describes the update in progress, or else the result of the last action. */
export function noticeOf({ sent, notice, lacksMajority }: ShopModel): Notice | null {
  if (sent === null) return notice;
  const time = sent.seconds === 0 ? '' : ` ${sent.seconds} s`;
  if (lacksMajority && sent.kind !== 'register') {
    const text = `${progressText(sent)} …${time}: ${NO_MAJORITY}. It may still take effect when they return.`;
    return { role: 'warning', text };
  }
  const reason =
    sent.kind === 'register'
      ? ' (the postcode services are slow)'
      : ' (the replicas may be electing a new primary, or too few replicas are running)';
  return {
    role: 'warning',
    text: `${progressText(sent)} …${time}${sent.seconds < SLOW_SECONDS ? '' : reason}`,
  };
}

function progressText(update: ShopUpdate): string {
  switch (update.kind) {
    case 'order':
      return 'Ordering';
    case 'cancel':
      return `Cancelling order ${update.orderId}`;
    case 'register':
      return 'Looking up the postcode and saving your details';
  }
}
