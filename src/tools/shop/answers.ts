/** Declares and checks the answers that the shop expects from a service. Money is in whole pence. */

export interface Dish {
  readonly item: string;
  readonly name: string;
  readonly course: string;
  readonly price: number;
  /** How many can be ordered now. */
  readonly stock: number;
  readonly about?: string | undefined;
}

export interface Delivery {
  readonly delivery: string;
  readonly price: number;
  readonly minutes: number;
  readonly about: string;
}

/** One dish of a bill or an order. `price` is for one portion, `total` for the whole quantity. */
export interface BillLine {
  readonly item: string;
  readonly name: string;
  readonly price: number;
  readonly quantity: number;
  readonly total: number;
}

export interface Bill {
  readonly items: readonly BillLine[];
  readonly delivery: Delivery;
  readonly tip: number;
  /** Dishes, delivery and tip. */
  readonly total: number;
}

/** The price of an order, and the dishes whose stock is too low for it. */
export interface Cost extends Bill {
  readonly short: readonly { readonly item: string; readonly left: number }[];
}

export interface Order extends Bill {
  readonly orderId: number;
  readonly status: string;
  /** Absent, like the address, unless `checkout` has placed the order. */
  readonly placedAtMs?: number | undefined;
  /** Null if the customer collects the order. */
  readonly address?: string | null | undefined;
  readonly postcode?: string | null | undefined;
}

export interface Details {
  readonly first: string;
  readonly last: string;
  readonly phone: string;
  readonly postcode: string;
  readonly address: string;
  /** Null if the postcode has no known location. */
  readonly latitude: number | null;
  readonly longitude: number | null;
  /** The name of the location. Null or absent if none is known. */
  readonly place?: string | null | undefined;
}

/** The shop's queries and the types of their answers. */
export interface Answers {
  readonly motd: string;
  readonly menu: readonly Dish[];
  readonly deliveries: readonly Delivery[];
  readonly cost: Cost;
  /** Newest first. */
  readonly orders: readonly Order[];
  /** Null if the user has not registered. */
  readonly details: Details | null;
}
export type Question = keyof Answers;

type Guard<Shape> = (value: unknown) => value is Shape;

const isText: Guard<string> = (value) => typeof value === 'string';
const isWhole: Guard<number> = (value): value is number => Number.isSafeInteger(value);

const maybe =
  <Absent extends null | undefined, Shape>(absent: Absent, is: Guard<Shape>) =>
  (value: unknown): value is Shape | Absent =>
    value === absent || is(value);

const listOf =
  <Shape>(is: Guard<Shape>): Guard<readonly Shape[]> =>
  (value): value is Shape[] =>
    Array.isArray(value) && value.every(is);

/** An object that has these fields, and maybe others. */
const shapeOf =
  <Shape>(fields: { readonly [Name in keyof Shape]-?: Guard<Shape[Name]> }): Guard<Shape> =>
  (value): value is Shape =>
    typeof value === 'object' &&
    value !== null &&
    Object.entries<Guard<unknown>>(fields).every(([name, is]) =>
      is((value as Readonly<Record<string, unknown>>)[name]),
    );

const DELIVERY = { delivery: isText, price: isWhole, minutes: isWhole, about: isText };
const isDelivery = shapeOf<Delivery>(DELIVERY);
const LINE = { item: isText, name: isText, price: isWhole, quantity: isWhole, total: isWhole };
const BILL = {
  items: listOf(shapeOf<BillLine>(LINE)),
  delivery: isDelivery,
  tip: isWhole,
  total: isWhole,
};
const isOptionalText = maybe(undefined, maybe(null, isText));
const isCoordinate = maybe(null, (value): value is number => typeof value === 'number');

const SHAPES: { readonly [Name in Question]: Guard<Answers[Name]> } = {
  motd: isText,
  menu: listOf(
    shapeOf<Dish>({
      item: isText,
      name: isText,
      course: isText,
      price: isWhole,
      stock: isWhole,
      about: maybe(undefined, isText),
    }),
  ),
  deliveries: listOf(isDelivery),
  cost: shapeOf<Cost>({
    ...BILL,
    short: listOf(shapeOf<Cost['short'][number]>({ item: isText, left: isWhole })),
  }),
  orders: listOf(
    shapeOf<Order>({
      ...BILL,
      orderId: isWhole,
      status: isText,
      placedAtMs: maybe(undefined, isWhole),
      address: isOptionalText,
      postcode: isOptionalText,
    }),
  ),
  details: maybe(
    null,
    shapeOf<Details>({
      first: isText,
      last: isText,
      phone: isText,
      postcode: isText,
      address: isText,
      latitude: isCoordinate,
      longitude: isCoordinate,
      place: isOptionalText,
    }),
  ),
};

/** Adds an answer. Returns null if the value has the wrong shape. */
export function withAnswer(
  answers: Partial<Answers>,
  question: Question,
  value: unknown,
): Partial<Answers> | null {
  return SHAPES[question](value) ? { ...answers, [question]: value } : null;
}

/** The result of `order`. */
export const isPlaced = shapeOf<{ readonly orderId: number; readonly total: number }>({
  orderId: isWhole,
  total: isWhole,
});

/** The result of `cancel`. */
export const isCancelled = shapeOf<{ readonly refund: number }>({ refund: isWhole });
