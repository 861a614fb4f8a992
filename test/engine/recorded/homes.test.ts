/** What a service may declare about homes, and which rows an update may write (rules Q1, Q4, Q7). */

import { expect } from 'chai';
import { z } from 'zod';
import type { SessionId } from '../../../src/base/ids.js';
import { isSlipOf } from '../../../src/base/text/phrases.js';
import { defineUpdate } from '../../../src/engine/contract/contract.js';
import { Engine } from '../../../src/engine/engine.js';
import { decodeDecision, decodeWrites } from '../../../src/engine/recorded/index.js';
import { defineService } from '../../../src/engine/service/define.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { ZERO_STAMP } from '../../../src/timestamp/stamp.js';
import { bodyFrom } from '../../../src/wire/digest.js';
import { decisionIn, withDecision } from '../../../src/log/home-decision.js';

const text = z.string();
const [ordering, home] = ['forced', 'shop'] as const;
const key = { shop: text, item: text };
const args = z.object({ shop: text, other: text.default('north') });
const header = { name: 'till', queries: {}, updates: {} };
const apply = (): null => null;

describe('the declaration of a home', () => {
  it('must name an argument of a forced update, also for the compiler', () => {
    const base = { ...header, tables: { stock: { key } } };
    const counted = z.object({ shop: z.int() });
    expect(() =>
      // @ts-expect-error no such argument
      defineService({ ...base, updates: { sell: { ordering, home: 'shpo', args, apply } } }),
    ).to.throw('`home` of sell must name an argument, not "shpo"; did you mean shop?');
    expect(() =>
      defineService({ ...base, updates: { sell: { ordering: 'causal', home, args, apply } } }),
    ).to.throw('home');
    // @ts-expect-error a home is a name
    defineService({ ...base, updates: { sell: { ordering, home, args: counted, apply } } });
    // @ts-expect-error no such argument
    defineUpdate({ about: '', ordering, home: 'shpo', args, apply });
    const sell = defineUpdate({ about: '', ordering, home, args, apply });
    expect(defineService({ ...base, updates: { sell } }).operations[0]?.home).to.equal(home);
  });

  it('must name the first key column of a forced table, which is text and in each unique list', () => {
    expect(() =>
      // @ts-expect-error no key column
      defineService({ ...header, tables: { stock: { ordering, home: 'shpo', key } } }),
    ).to.throw('must name its first key column, which is shop');
    expect(() =>
      // @ts-expect-error a home is a name
      defineService({ ...header, tables: { stock: { ordering, home, key: { shop: z.int() } } } }),
    ).to.throw('its column must be text');
    expect(() =>
      defineService({ ...header, tables: { stock: { ordering, home: 'item', key } } }),
    ).to.throw('must name its first key column');
    expect(() => defineService({ ...header, tables: { stock: { home, key } } })).to.throw(
      "needs `ordering: 'forced'`",
    );
    expect(() =>
      defineService({ ...header, tables: { stock: { ordering, home, key, unique: [['item']] } } }),
    ).to.throw("write ['shop', 'item']");
  });

  it('cannot be added to a plain table', async () => {
    const db = await openSqlDatabase();
    defineService({ ...header, tables: { stock: { ordering, key } } }).createTables(db);
    const later = defineService({ ...header, tables: { stock: { ordering, home, key } } });
    expect(() => later.bringForward(db)).to.throw('declare a table with a new name for the homes');
    db.close();
  });
});

describe('an update', () => {
  const ofShop = { ordering, home, args };
  const service = defineService({
    ...header,
    tables: {
      stock: { ordering, home, key, removeBy: [[], ['shop']] },
      vouchers: { ordering, key: { code: text } },
      notes: { key: { id: text } },
    },
    schema: { forced: 'CREATE TABLE seats (id TEXT PRIMARY KEY) WITHOUT ROWID' },
    updates: {
      own: {
        ...ofShop,
        apply(db, { shop }) {
          db.removeAll('stock', { shop });
          db.put('notes', { id: shop });
        },
      },
      foreign: {
        ...ofShop,
        apply: (db, { other }) => db.put('stock', { shop: other, item: 'tea' }),
      },
      all: { ...ofShop, apply: (db) => db.removeAll('stock', {}) },
      voucher: { ...ofShop, apply: (db) => db.put('vouchers', { code: 'a' }) },
      sql: { ...ofShop, apply: (db) => db.run("INSERT INTO seats VALUES ('a')") },
      homeless: { ordering, args, apply: (db, { shop }) => db.put('stock', { shop, item: 'tea' }) },
    },
  });

  const REFUSALS = {
    foreign: 'only an update whose home is "north" may write that row of stock',
    homeless: 'only an update whose home is "south" may write that row of stock',
    all: 'no update may remove the rows of all homes',
    voucher: 'cannot write the forced table vouchers',
    sql: 'cannot write with SQL',
  };

  it('writes only causal rows and the rows of its own home', async () => {
    const database = await openSqlDatabase();
    service.createTables(database);
    const resultOf = (operation: string): unknown => {
      const call = { session: 's' as SessionId, n: 1, stamp: ZERO_STAMP, operation, user: 'ann' };
      const body = bodyFrom(call, { shop: 'south', other: 'north' });
      const [tried] = new Engine({ service, database }).tryForced([body], ZERO_STAMP, () => false);
      return tried && 'decision' in tried && decodeDecision(tried.decision)[0];
    };
    expect(resultOf('own')).to.deep.equal({ kind: 'value', value: null });
    for (const [operation, message] of Object.entries(REFUSALS))
      expect(resultOf(operation), operation).to.have.property('message').that.includes(message);
    database.close();
  });
});

describe("the record of a branch's decision", () => {
  const forged = '{"!home":"[\\"x\\",{\\"kind\\":\\"value\\"}]"}]';
  const texts = [
    '[1]',
    '[1,[0,"t",["a"],{}]]\n',
    `[1,[0,"t",[[]],{}]]\n${JSON.stringify([forged])}`,
  ];

  it('keeps its writes and its result apart, whatever they contain', () => {
    const decision = { home: 'north', result: { kind: 'value', value: { text: forged } } } as const;
    for (const writes of texts) {
      const whole = withDecision(writes, decision);
      expect(decisionIn({ writes })).to.equal(null);
      expect(decisionIn({ writes: whole })).to.deep.equal(decision);
      expect(decodeWrites(whole, {})).to.deep.equal(decodeWrites(writes, {}));
    }
  });

  it('has no decision if that is malformed', () => {
    for (const last of ['{"!home":"[1,2]"}', '{"!home":"{"}', '{"other":"x"}'])
      expect(decisionIn({ writes: `[1]\n[${last}]` })).to.equal(null);
  });
});

describe('a name at the office', () => {
  it('counts as misspelt only for a slip in case, punctuation or a longer word', () => {
    const slips = ['North-2', 'north 2', 'north2', 'nort-2', 'nroth-2', 'norht-2', 'nortg-2'];
    const others = ['north-3', 'north-22', 'north', 'south-2', 'web', 'north-2-b', ''];
    expect([...slips, ...others].filter((each) => isSlipOf(each, 'north-2'))).to.deep.equal(slips);
    expect(isSlipOf('shop-b', 'shop-a')).to.equal(false);
  });
});
