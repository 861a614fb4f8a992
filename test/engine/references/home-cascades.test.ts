/** A start refuses a cascade that no update may run (rule Q7). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService } from '../../../src/engine/service/define.js';

const text = z.string();
const AT_HOME = { ordering: 'forced', home: 'shop' };
const GOODS = { key: { item: text } };
const SHOPS = { key: { shop: text } };
const STOCK = { ...AT_HOME, key: { shop: text, item: text } };

const to = (table: string, columns: string[], onRemove = 'cascade') => ({
  references: [{ columns, table, onRemove }],
});
const define = (tables: object) => () =>
  defineService({
    name: 'chain',
    tables: tables as Record<string, never>,
    queries: {},
    updates: {},
  });

describe('a cascade beside homes', () => {
  const REFUSED = {
    'from a product into every shop': [
      { goods: GOODS, stock: { ...STOCK, ...to('goods', ['item']) } },
      'a removal from goods would cascade to the rows of several homes in stock',
    ],
    'through a causal table': [
      {
        goods: GOODS,
        offers: { key: STOCK.key, ...to('goods', ['item']) },
        stock: { ...STOCK, ...to('offers', ['shop', 'item']) },
      },
      'a removal from goods would cascade to the rows of several homes in stock',
    ],
    'from one home into another': [
      {
        stock: STOCK,
        wishes: { ...STOCK, columns: { from: text }, ...to('stock', ['from', 'item']) },
      },
      'a removal from stock would cascade to the rows of several homes in wishes',
    ],
    "from the office's forced table": [
      { shops: { ...SHOPS, ordering: 'forced' }, stock: { ...STOCK, ...to('shops', ['shop']) } },
      'between stock and the forced table shops',
    ],
    "into the office's forced table": [
      {
        stock: STOCK,
        audits: { ordering: 'forced', key: STOCK.key, ...to('stock', ['shop', 'item']) },
      },
      'between stock and the forced table audits',
    ],
  } as const;
  for (const [what, [tables, cause]] of Object.entries(REFUSED))
    it(`is refused ${what}`, () => expect(define(tables)).to.throw(cause));

  const ALLOWED = {
    'from a causal row of one shop': {
      shops: SHOPS,
      stock: { ...STOCK, ...to('shops', ['shop']) },
    },
    'in a tree of one home': {
      stock: { ...STOCK, columns: { box: text.nullable() }, ...to('stock', ['shop', 'box']) },
    },
    'into a causal table': {
      stock: STOCK,
      notes: { key: STOCK.key, ...to('stock', ['shop', 'item']) },
    },
    'as a reference that refuses': {
      goods: GOODS,
      stock: { ...STOCK, ...to('goods', ['item'], 'refuse') },
    },
  };
  for (const [what, tables] of Object.entries(ALLOWED))
    it(`is allowed ${what}`, () => expect(define(tables)).not.to.throw());
});
