/** The service `till` of commit 3ff2e899, rewritten as docs/reference/upgrades.md says. */

import { defineService, refuse } from 'hearsay';
import { z } from 'zod';

const SKIP = { ifMissing: 'skip' };
const text = z.string().max(80);
const id = text;
const now = z.int().default(() => Date.now());

/** What another build of SQLite may compute otherwise. ?1 is a fraction, ?2 the write time and ?3 a whole number above 2^31. */
const FORMULAS = [
  ...[
    'log(?1)',
    'ln(?1)',
    'exp(?1)',
    'power(?1, 1.7)',
    'sqrt(?1)',
    'sin(?1)',
    'atan2(?1, 3)',
    'round(?1 / 7, 3)',
    'typeof(sqrt(-?1))',
  ],
  ...[
    'typeof(ceil(?1))',
    'typeof(floor(7))',
    'typeof(sign(?1))',
    'CAST(?1 / 7 AS TEXT)',
    'CAST(?1 * 1e21 AS TEXT)',
    "printf('%.3f|%5d|%,d', ?1, ?1, ?3)",
  ],
  ...[
    'typeof(?3)',
    '?3 / 86400000',
    'CAST(?3 AS TEXT)',
    "datetime(?2 / 1000, 'unixepoch', '+2 hours')",
    "strftime('%j %W', ?2 / 1000, 'unixepoch')",
  ],
  ...[
    "date('2024-01-31', '+1 month')",
    "upper('zoë')",
    "'Ä' LIKE 'ä'",
    "length('😀')",
    'hex(jsonb(\'[1,"a"]\'))',
    'json_array(?1 / 7, ?3)',
  ],
  "(SELECT sum(value) FROM json_each('[0.1, 0.2, 0.3]'))",
  "(SELECT group_concat(value, '' ORDER BY value DESC) FROM json_each('[1, 3, 2]'))",
];

const RULE = {
  claims: z.object({ shop: z.string(), roles: z.array(z.string()).default([]) }),
  authorize(db, { user, kind, operation, args, claims }) {
    if (db.get("SELECT 1 FROM items WHERE id = 'bar ' || ?", [user]))
      return refuse('you are barred');
    if (kind === 'query') return undefined;
    if (!claims.roles.includes(operation === 'remove' ? 'manager' : 'clerk'))
      return refuse('you lack the role');
    return args.id === 'locked' ? refuse('that is locked') : undefined;
  },
};

export function till(version, { hasRule = false } = {}) {
  const query = (args, run) => ({ about: 'A query', anonymous: true, args: z.object(args), run });
  const update = (ordering, args, apply) => ({
    about: 'An update',
    anonymous: true,
    ordering,
    args: z.object(args),
    apply,
  });
  return defineService({
    name: 'till',
    version: version + 1,
    migrations: version === 2 ? { 2: '', 3: '' } : { 2: '' },
    ...(hasRule ? RULE : {}),
    tables: {
      items: {
        key: { id },
        columns: {
          title: text.default('untitled'),
          addedMs: now,
          luck: z.number().default(() => Math.random()),
          ...(version === 2 ? { shelf: z.int().default(3) } : {}),
        },
        counters: ['sold'],
      },
      sales: { key: { id }, columns: { total: z.int(), paidMs: now } },
      notes: { key: { id }, columns: { length: z.int(), writtenMs: z.int() }, counters: ['times'] },
    },
    schema: {
      causal:
        'CREATE TABLE sums (x REAL, formula TEXT, value, PRIMARY KEY (x, formula)) WITHOUT ROWID',
      forced: `CREATE TABLE cards (card TEXT PRIMARY KEY, balance INTEGER, due INTEGER) WITHOUT ROWID;
        CREATE INDEX by_due ON cards (due, card DESC)`,
    },
    queries: {
      all: query({}, (db) => ({
        ...Object.fromEntries(
          ['items', 'sales', 'notes'].map((table) => [
            table,
            db.all(`SELECT * FROM ${table} ORDER BY id`),
          ]),
        ),
        cards: db.all('SELECT card, balance FROM cards ORDER BY card'),
        sums: db.all('SELECT * FROM sums ORDER BY x, formula'),
      })),
      item: query(
        { id },
        (db, args) => db.get('SELECT * FROM items WHERE id = ?', [args.id]) ?? null,
      ),
      sold: query(
        { id },
        (db, args) => db.get('SELECT sold FROM items WHERE id = ?', [args.id])?.sold ?? 0,
      ),
      // A change of one and not of the other would show.
      books: query({}, (db) =>
        db.get(
          'SELECT (SELECT count(*) FROM sales) AS sales, (SELECT total(total) FROM sales) + (SELECT total(balance) FROM cards) AS money',
        ),
      ),
      who: query({}, (_db, _args, { user, claims }) => ({ user, claims })),
    },
    updates: {
      put: update('causal', { id, title: text }, (db, args) => db.put('items', args)),
      rename: update('causal', { id, title: text }, (db, args) =>
        db.patch('items', { id: args.id }, { title: args.title }, SKIP),
      ),
      remove: update('causal', { id }, (db, args) => db.remove('items', args)),
      sell: update('causal', { id, title: text.optional(), by: z.int().default(1) }, (db, args) => {
        db.ensure('items', { id: args.id, title: args.title });
        db.add('items', { id: args.id }, { sold: args.by }, SKIP);
      }),
      note: update(
        'causal',
        { id: id.default(() => crypto.randomUUID()), text: z.string().max(70_000), writtenMs: now },
        (db, args) => {
          db.put('notes', { id: args.id, length: args.text.length, writtenMs: args.writtenMs });
          db.add('notes', { id: args.id }, { times: 1 }, SKIP);
        },
      ),
      spoil: update('causal', { id }, (db, args) => {
        db.remove('items', args);
        throw new Error('spoilt');
      }),
      compute: {
        logs: 'call',
        ...update('causal', { x: z.number() }, (db, { x }, context) => {
          const keep = (formula, value) =>
            db.run('/* first */ INSERT OR IGNORE INTO sums VALUES (?, ?, ?) RETURNING x', [
              x,
              formula,
              value,
            ]);
          for (const formula of FORMULAS)
            keep(
              formula,
              db.get(`SELECT ${formula} AS value, ?1, ?2, ?3`, [
                x,
                context.timeMs,
                5_012_345_678_900,
              ]).value,
            );
          keep('changed rows', keep('**', x ** 1.7));
          keep('Date', new Date().toISOString());
          keep('random', `${Math.random()} ${context.random()} ${Math.random()}`);
        }),
      },
      charge: update('forced', { card: text, amount: z.int() }, (db, { card, amount }) => {
        db.run(
          'INSERT INTO cards VALUES (?1, ?2, 0) ON CONFLICT DO UPDATE SET balance = balance + ?2',
          [card, amount],
        );
        return db.get('SELECT balance FROM cards WHERE card = ?', [card]).balance;
      }),
      // The cards are tied, and their index has them backwards: edition 2 takes the first by name.
      pay: update('forced', { sale: id, item: id, total: z.int() }, (db, { sale, item, total }) => {
        const { card, balance } = db.get('SELECT card, balance FROM cards ORDER BY due LIMIT 1');
        db.run('UPDATE cards SET balance = balance - ? WHERE card = ?', [total, card]);
        db.put('sales', { id: sale, total });
        db.ensure('items', { id: item, title: 'Paid' });
        db.add('items', { id: item }, { sold: 1 }, SKIP);
        return balance < total ? refuse('too little on the card') : { card, left: balance - total };
      }),
    },
  });
}
