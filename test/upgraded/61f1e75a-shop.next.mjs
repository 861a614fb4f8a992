/** The service `shop` of commit 61f1e75a, rewritten as docs/reference/upgrades.md says. */

import { defineService, refuse } from 'hearsay';
import { z } from 'zod';

const SKIP = { ifMissing: 'skip' };
const [name, text] = [z.string().max(80), z.string().max(70_000)];
const key = { shop: name, id: name };

export function shop(version, { queries } = {}) {
  const query = (args, run, rest) => ({ about: 'A query', args: z.object(args), run, ...rest });
  const update = (args, apply, rest) => ({
    about: 'An update',
    ordering: 'causal',
    args: z.object(args),
    apply,
    ...rest,
  });
  const columns = { text: text.default(''), tags: z.array(name).default([]) };
  const shown = `shop, id, length(text) AS length, tags, sold${version === 2 ? ', label' : ''}`;
  return defineService({
    name: 'shop',
    version: version + 1,
    migrations: version === 2 ? { 2: '', 3: '' } : { 2: '' },
    tables: {
      items: {
        key,
        columns: version === 2 ? { ...columns, label: name.default('none') } : columns,
        counters: ['sold'],
      },
      notices: { key: { id: name }, columns: { text } },
    },
    schema: {
      forced: 'CREATE TABLE cards (id TEXT PRIMARY KEY, cents INTEGER NOT NULL) WITHOUT ROWID',
    },
    scopes: {
      stock: {
        by: ['shop'],
        tables: ['items'],
        queries: ['held'],
        allow: (_db, args) => args.shop !== 'secret',
      },
      board: { by: [], tables: ['notices'], queries: [], allow: () => true },
    },
    seed: (db) => void db.run("INSERT INTO cards VALUES ('gift', 100000)"),
    queries: {
      held: query(
        key,
        (db, { shop, id }) =>
          db.get('SELECT sold FROM items WHERE shop = ? AND id = ?', [shop, id])?.sold ?? 0,
      ),
      overview: query(
        { shops: z.array(name) },
        (db, { shops }) => ({
          items: db.all(
            `SELECT ${shown} FROM items WHERE shop IN (SELECT value FROM json_each(?)) ORDER BY shop, id`,
            [JSON.stringify(shops)],
          ),
          notices: db.all('SELECT id, text FROM notices ORDER BY text, id'),
        }),
        { needs: ({ shops }) => [...shops.map((shop) => ({ stock: { shop } })), { board: {} }] },
      ),
      sales: query({}, (db) =>
        Object.fromEntries(
          db.all('SELECT id, sold FROM items ORDER BY id').map(({ id, sold }) => [id, sold]),
        ),
      ),
      cents: query({}, (db) => db.get("SELECT cents FROM cards WHERE id = 'gift'").cents),
      who: query({}, (_db, _args, { user }) => user),
      ...queries,
    },
    updates: {
      put: update({ ...key, ...columns }, (db, args) => db.put('items', args)),
      sell: update(
        key,
        (db, args) => (db.ensure('items', args), db.add('items', args, { sold: 1 }, SKIP)),
      ),
      drop: update(key, (db, args) => db.remove('items', args)),
      post: update({ id: name.default(() => crypto.randomUUID()), text }, (db, args) =>
        db.put('notices', args),
      ),
      shut: update({}, () => {}, { check: () => refuse('the shop stays open') }),
      charge: update(
        { cents: z.int() },
        (db, { cents }) =>
          db.get("UPDATE cards SET cents = cents - ? WHERE id = 'gift' RETURNING cents", [cents]),
        { ordering: 'forced' },
      ),
      ...(version === 2
        ? {
            label: update({ ...key, label: name }, (db, { label, ...args }) =>
              db.patch('items', args, { label }, SKIP),
            ),
          }
        : {}),
    },
  });
}
