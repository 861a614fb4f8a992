/** The nine tables of TPC-C. Money is in cents, and rates are in hundredths of a percent, so all sums are exact. */

export interface Column {
  readonly name: string;
  readonly isText: boolean;
  readonly isNullable: boolean;
}

interface Table {
  readonly key: readonly Column[];
  readonly columns: readonly Column[];
  readonly indexes: readonly string[][];
}

export type Row = Record<string, string | number | null>;

export const [ITEMS, DISTRICTS, CUSTOMERS] = [100_000, 10, 3000];
/** The orders of a district that are delivered at the start. */
export const DELIVERED = 2100;

/** A column is `NAME` for an integer, `NAME?` for an integer or NULL, or `NAME:text`. */
const columnsIn = (list: string): Column[] =>
  (list.match(/\S+/g) ?? []).map((word) => ({
    name: word.replace(/\?|:text/, ''),
    isText: word.endsWith(':text'),
    isNullable: word.endsWith('?'),
  }));

const table = (key: string, columns: string, ...indexes: string[]): Table => ({
  key: columnsIn(key),
  columns: columnsIn(columns),
  indexes: indexes.map((index) => index.split(' ')),
});

const ADDRESS = 'street1:text street2:text city:text state:text zip:text';
const DISTRICT_TEXTS = Array.from({ length: DISTRICTS }, (_, at) => `dist${at + 1}:text`).join(' ');

/** `w`, `d`, `c`, `o` and `i` number a warehouse, district, customer, order and item. */
export const TABLES: Readonly<Record<string, Table>> = {
  item: table('i', 'image name:text price data:text'),
  warehouse: table('w', `name:text ${ADDRESS} tax ytd`),
  district: table('w d', `name:text ${ADDRESS} tax ytd next_order`),
  stock: table('w i', `quantity ${DISTRICT_TEXTS} ytd orders remote data:text`),
  customer: table(
    'w d c',
    `first:text middle:text last:text ${ADDRESS} phone:text since credit:text credit_limit discount balance ytd payments deliveries data:text`,
    'w d last first',
  ),
  history: table('id:text', 'w d cw cd c at amount data:text'),
  orders: table('w d o', 'c at carrier? lines all_local', 'w d c o'),
  new_order: table('w d o', ''),
  order_line: table('w d o n', 'i supplier delivered? quantity amount dist:text'),
};
