/**
 * The tables of hungry and their initial data. Customer details and the message of the day are causal. Menu, stock
 * and orders are forced.
 *
 * Stock is never negative. Stock plus the quantities in placed orders changes only through `setItem`. Order
 * numbers have no gaps, and neither orders nor dishes are deleted.
 */

import type { Database } from '../../platform/ports/database.js';
import type { Source } from '../../platform/ports/source.js';
import { CsvTable } from '../../imports/cells/table.js';
import {
  ABOUT_FORM,
  isAbout,
  isItem,
  isMotd,
  isName,
  isPrice,
  isStock,
  ITEM_FORM,
  MOTD_FORM,
  NAME_FORM,
  PRICE_FORM,
  STOCK_FORM,
} from './forms.js';

export const CAUSAL_SCHEMA = `
  CREATE TABLE details (
    user TEXT PRIMARY KEY,
    first TEXT NOT NULL,
    last TEXT NOT NULL,
    phone TEXT NOT NULL,
    postcode TEXT NOT NULL,
    address TEXT NOT NULL,
    latitude REAL,                -- null where a postcode has no place on the map
    longitude REAL,
    stamp TEXT NOT NULL
  ) WITHOUT ROWID;
  CREATE TABLE motd (
    only INTEGER PRIMARY KEY,     -- 1: there is one row
    text TEXT NOT NULL,
    stamp TEXT NOT NULL
  ) WITHOUT ROWID;
`;

export const FORCED_SCHEMA = `
  CREATE TABLE items (
    item TEXT PRIMARY KEY,
    place INTEGER NOT NULL,       -- on the menu
    course TEXT NOT NULL,
    name TEXT NOT NULL,
    about TEXT NOT NULL,
    price INTEGER NOT NULL,       -- pence, as all money
    stock INTEGER NOT NULL CHECK (stock >= 0)
  ) WITHOUT ROWID;
  CREATE TABLE orders (
    order_id INTEGER PRIMARY KEY,
    user TEXT NOT NULL,
    status TEXT NOT NULL,         -- placed or cancelled
    delivery TEXT NOT NULL,
    delivery_price INTEGER NOT NULL,
    tip INTEGER NOT NULL,
    total INTEGER NOT NULL
  ) WITHOUT ROWID;
  CREATE INDEX orders_of_user ON orders (user, order_id);
  CREATE TABLE order_lines (
    order_id INTEGER NOT NULL,
    line INTEGER NOT NULL,        -- 0, 1, 2 … as ordered
    item TEXT NOT NULL,
    name TEXT NOT NULL,           -- name and price as they were when it was ordered
    price INTEGER NOT NULL,
    quantity INTEGER NOT NULL,
    PRIMARY KEY (order_id, line)
  ) WITHOUT ROWID;
`;

/** Version 2 adds this forced table. An order that `order` has placed has no row here. */
export const CHECKOUTS_SCHEMA = `
  CREATE TABLE checkouts (
    order_id INTEGER PRIMARY KEY,
    placed_at_ms INTEGER NOT NULL,
    address TEXT,                 -- both null if the customer collects the order
    postcode TEXT
  ) WITHOUT ROWID;
`;

/** Version 3 adds this causal table. A row counts only while it has the stamp of the user's details. */
export const PLACES_SCHEMA = `
  CREATE TABLE places (
    user TEXT PRIMARY KEY,
    place TEXT,                   -- null if the postcode services have named none
    stamp TEXT NOT NULL
  ) WITHOUT ROWID;
`;

export const VISIBLE_STATE = [
  `SELECT user, first, last, phone, postcode, address, latitude, longitude FROM details
   ORDER BY user`,
  'SELECT text FROM motd ORDER BY only',
  'SELECT item, place, course, name, about, price, stock FROM items ORDER BY item',
  `SELECT order_id, user, status, delivery, delivery_price, tip, total FROM orders
   ORDER BY order_id`,
  `SELECT order_id, line, item, name, price, quantity FROM order_lines ORDER BY order_id, line`,
  'SELECT order_id, placed_at_ms, address, postcode FROM checkouts ORDER BY order_id',
  'SELECT user, place FROM places JOIN details USING (user, stamp) ORDER BY user',
];

/** Reads menu.csv and motd.csv (see db/hungry/README.md). Throws HearsayError INVALID with file and line. */
export function seedHungry(db: Database, source: Source): void {
  const menu = ['item', 'course', 'name', 'about', 'price', 'stock'];
  seedMenu(db, new CsvTable(source, 'menu.csv', menu));
  seedMotd(db, new CsvTable(source, 'motd.csv', ['text']));
}

/** The order of the rows is the order on the menu. */
function seedMenu(db: Database, table: CsvTable): void {
  let place = 0;
  for (const row of table.rows) {
    place += 1;
    const item = table.field(row, 0, isItem, ITEM_FORM);
    const course = table.field(row, 1, isName, NAME_FORM);
    const name = table.field(row, 2, isName, NAME_FORM);
    const about = table.field(row, 3, isAbout, ABOUT_FORM);
    const price = table.number(row, 4, isPrice, PRICE_FORM);
    const stock = table.number(row, 5, isStock, STOCK_FORM);
    const changed = db.run(
      `INSERT INTO items (item, place, course, name, about, price, stock)
       VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING`,
      [item, place, course, name, about, price, stock],
    );
    if (changed === 0) throw table.wrong(row, `item ${item} also appears on an earlier line`);
  }
}

/** One row, or none: then there is no message yet. */
function seedMotd(db: Database, table: CsvTable): void {
  const [row, another] = table.rows;
  if (another !== undefined) throw table.wrong(another, 'there is one message of the day, not two');
  if (row === undefined) return;
  const text = table.field(row, 0, isMotd, MOTD_FORM);
  db.run("INSERT INTO motd (only, text, stamp) VALUES (1, ?, '')", [text]);
}
