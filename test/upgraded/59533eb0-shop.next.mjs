/** The service `shop` of commit 59533eb0, rewritten as docs/reference/upgrades.md says. */

import { defineService, refuse, rowsAsArrays } from 'hearsay';
import { withKysely } from 'hearsay/kysely';
import { z } from 'zod';

const SKIP = { ifMissing: 'skip' };
const [name, text] = [z.string().max(80), z.string().max(70_000)];
const key = { shop: name, id: name };
const columns = {
  text: text.default(''),
  open: z.boolean().default(true),
  tags: z.array(name).default([]),
  size: z.object({ kg: z.number(), cold: z.boolean() }).optional(),
};

export const typed = withKysely({
  tables: {
    items: { key, columns, counters: ['sold'], removeBy: [['shop']] },
    notes: { key: { id: name }, columns: { text } },
  },
  schema: {
    causal: `CREATE TABLE "order" (id TEXT PRIMARY KEY, kind TEXT NOT NULL DEFAULT 'walk-in', paid BOOLEAN, extra JSON, atMs INTEGER) WITHOUT ROWID`,
    forced:
      'CREATE TABLE cards (id TEXT PRIMARY KEY, cents INTEGER NOT NULL, blocked BOOLEAN NOT NULL DEFAULT false) WITHOUT ROWID',
  },
});
const { tables, schema, kysely, all, get, run } = typed;

export function shop(version, { queries, ...more } = {}) {
  const query = (args, run, rest) => ({ about: 'A query', args: z.object(args), run, ...rest });
  const update = (args, apply, rest) => ({
    about: 'An update',
    ordering: 'causal',
    args: z.object(args),
    apply,
    ...rest,
  });
  const itemsOf = ({ shop }) => kysely.selectFrom('items').where('shop', '=', shop);
  const sell = (db, args) => (db.ensure('items', args), db.add('items', args, { sold: 1 }, SKIP));
  return defineService({
    name: 'shop',
    version: version + 1,
    migrations: version === 2 ? { 2: '', 3: '' } : { 2: '' },
    tables,
    schema,
    scopes: {
      stock: {
        by: ['shop'],
        tables: ['items'],
        queries: ['list', 'sold'],
        allow: (_db, args) => args.shop !== 'secret',
      },
    },
    ...more,
    seed: (db) =>
      void run(
        db,
        kysely.insertInto('cards').values([
          { id: 'gift', cents: 100_000 },
          { id: 'old', cents: 5, blocked: true },
          { id: 'spare', cents: 0 },
        ]),
      ),
    queries: {
      all: query({}, (db) =>
        Object.fromEntries(
          ['items', 'order', 'cards'].map((table) => [
            table,
            all(db, kysely.selectFrom(table).selectAll().orderBy('id')),
          ]),
        ),
      ),
      list: query(
        { shop: name },
        (db, args) =>
          all(
            db,
            itemsOf(args)
              .select((eb) => [
                'id',
                eb.fn('length', ['text']).as('length'),
                'open',
                'tags',
                'size',
                'sold',
              ])
              .orderBy('id'),
          ),
        { sameForAllUsers: true },
      ),
      sold: query(
        key,
        (db, args) => get(db, itemsOf(args).select('sold').where('id', '=', args.id))?.sold ?? 0,
      ),
      cents: query(
        {},
        (db) => rowsAsArrays(db, "SELECT cents FROM cards WHERE id = 'gift'; -- one row")[0][0],
      ),
      notes: query({}, (db) =>
        all(db, kysely.selectFrom('notes').select('id').orderBy('id')).map(({ id }) => id),
      ),
      ...queries,
    },
    updates: {
      put: update({ ...key, ...columns }, (db, args) => db.put('items', args)),
      sell: update(key, sell),
      mark: update(
        { ...key, open: z.boolean() },
        (db, { open, ...args }) => db.patch('items', args, { open }, SKIP),
        {
          check: (db, args) =>
            get(db, itemsOf(args).select('id').where('id', '=', args.id))
              ? undefined
              : refuse('no such item'),
        },
      ),
      drop: update(key, (db, args) => db.remove('items', args)),
      note: update({ id: name, text }, (db, args) => db.put('notes', args)),
      unnote: update({ id: name }, (db, args) => db.remove('notes', args)),
      // A replay must write the same defaults, booleans, JSON, half characters and random numbers.
      order: update(
        { id: name },
        (db, { id }, { timeMs }) => {
          const none = run(db, kysely.insertInto('order').values([]));
          run(
            db,
            kysely.insertInto('order').values([
              { id: `${id} a`, paid: true, extra: { none, draw: Math.random(), list: ['é', 0.1] } },
              { id: `${id} b`, kind: 'half \ud83d', atMs: timeMs },
            ]),
          );
        },
        { logs: 'call' },
      ),
      charge: update(
        { cents: z.int() },
        (db, { cents }) =>
          get(
            db,
            kysely
              .updateTable('cards')
              .set((eb) => ({ cents: eb('cents', '-', cents) }))
              .where('id', '=', 'gift')
              .where('cents', '>=', cents)
              .returning(['cents', 'blocked']),
          ) ?? refuse('too little'),
        { ordering: 'forced' },
      ),
      block: update(
        { ids: z.array(name), blocked: z.boolean().optional() },
        (db, { ids, blocked }) =>
          run(db, kysely.updateTable('cards').set({ blocked }).where('id', 'in', ids)),
        { ordering: 'forced' },
      ),
      ...(version === 2
        ? { clear: update({ shop: name }, (db, args) => db.removeAll('items', args)) }
        : {}),
    },
  });
}
