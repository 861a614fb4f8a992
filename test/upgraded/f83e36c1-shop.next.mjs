/** The service `shop` of commit f83e36c1, rewritten as docs/reference/upgrades.md says. */

import { defineService, file, refuse } from 'hearsay';
import { z } from 'zod';

const [id, note] = [z.string().max(200), z.string().max(200)];
const image = file({ maxBytes: 1e6, types: ['image/*'] });
const INDEX = 'CREATE UNIQUE INDEX one_seat ON seats (guest)';
const MIGRATIONS = {
  2: '',
  3: `ALTER TABLE tickets RENAME COLUMN note TO title; ALTER TABLE lines RENAME TO entries;
      ALTER TABLE seats ADD COLUMN fee INTEGER; UPDATE seats SET fee = cents / 10; ${INDEX}`,
  4: 'UPDATE seats SET fee = coalesce(fee, 0) + 1',
};

/** Another `price` changes every `apply` that uses it. A replay must not show that. */
export function shop(version, { price = 100, edition = 3, ...more } = {}) {
  const [title, lines] = version < 3 ? ['note', 'lines'] : ['title', 'entries'];
  const query = (run, args = {}) => ({ args: z.object(args), run });
  const update = (args, apply, rest) => ({
    ordering: 'causal',
    args: z.object(args),
    apply,
    ...rest,
  });
  const put = (db, { note, ...row }, { timeMs }) =>
    db.put('tickets', { ...row, [title]: note, atMs: timeMs });
  const sell = (db, key) => (
    db.ensure('items', key), db.add('items', key, { sold: 1, cents: price })
  );
  const tickets = (db) =>
    db.all(`SELECT id, ${title} AS note, luck, parent, atMs FROM tickets ORDER BY 2, id`);
  return defineService({
    name: 'shop',
    version,
    ...(edition < 3 && { edition }),
    ...more,
    migrations: Object.fromEntries(Object.entries(MIGRATIONS).slice(0, version - 1)),
    schema: {
      forced: `CREATE TABLE seats (n INTEGER PRIMARY KEY, guest TEXT, cents INTEGER, luck REAL, atMs INTEGER, code BLOB${version < 3 ? '' : ', fee INTEGER'}) WITHOUT ROWID; ${version < 3 ? '' : INDEX}`,
      causal: 'CREATE TABLE visits (id TEXT PRIMARY KEY, luck REAL, atMs INTEGER) WITHOUT ROWID',
    },
    tables: {
      items: { key: { shop: id, id }, counters: ['sold', 'cents'] },
      tickets: {
        key: { id },
        columns: {
          [title]: note.default(''),
          luck: z.number().default(0),
          parent: id.default(''),
          atMs: z.int(),
          ...(version === 4 && { note: note.default('unused') }),
        },
      },
      [lines]: {
        key: { ticket: id, n: z.int() },
        columns: {
          text: note.nullable(),
          isOdd: z.boolean(),
          about: z.object({ cents: z.int(), tags: z.array(id) }),
        },
        removeBy: [['ticket']],
      },
      ...(edition === 3 && { photos: { key: { shop: id, id }, columns: { image } } }),
    },
    scopes: {
      drum: { by: [], tables: ['tickets'], queries: ['tickets'], allow: () => true },
      ...(edition === 3 && {
        ofShop: {
          by: ['shop'],
          tables: ['photos'],
          queries: [],
          allow: (_db, _key, { user }) => user === 'ann',
        },
      }),
    },
    queries: {
      tickets: query(tickets),
      sales: query((db) =>
        Object.fromEntries(
          db.all('SELECT id, sold FROM items ORDER BY id').map(({ id, sold }) => [id, sold]),
        ),
      ),
      fees: query((db) => db.all('SELECT * FROM seats ORDER BY n').map(({ fee = null }) => fee)),
      everything: query((db) => ({
        tickets: tickets(db),
        items: db.all('SELECT id, sold, cents FROM items ORDER BY id'),
        lines: db.all(`SELECT ticket, n, text, isOdd, about FROM ${lines} ORDER BY ticket, n`),
        seats: db.all(
          'SELECT n, guest, cents, luck, atMs, hex(code) AS code FROM seats ORDER BY n',
        ),
        visits: db.all('SELECT id, luck, atMs FROM visits ORDER BY id'),
      })),
    },
    updates: {
      sell: update({ shop: id, id: id.trim() }, sell),
      issue: update(
        { id: id.default(() => `ticket_${crypto.randomUUID()}`), note, parent: id.default('') },
        put,
      ),
      draw: update({ note }, (db, args, context) =>
        put(db, { ...args, id: `${context.random()}`, luck: Math.random() }, context),
      ),
      clock: update({ note }, (db, args, context) =>
        put(db, { ...args, id: `${context.timeMs}` }, context),
      ),
      annotate: update({ id, note }, (db, { note, ...key }) =>
        db.patch('tickets', key, { [title]: note }),
      ),
      tear: update(
        { id },
        (db, key) => (db.remove('tickets', key), db.removeAll(lines, { ticket: key.id })),
      ),
      list: update({ ticket: id, texts: z.array(note.nullable()) }, (db, { ticket, texts }) => {
        for (const [n, text] of texts.entries())
          db.put(lines, {
            ticket,
            n,
            text,
            isOdd: n % 2 === 1,
            about: { cents: price, tags: [ticket] },
          });
      }),
      tip: update({ ifMissing: z.enum(['skip', 'refuse']).optional() }, (db, options) => {
        sell(db, { shop: 'north', id: 'tip' });
        db.add('items', { shop: 'north', id: 'missing' }, { sold: 1 }, options);
        db.patch('tickets', { id: 'missing' }, { luck: 1 }, options);
      }),
      visit: update(
        {},
        (db, _, { id, random, timeMs }) =>
          void db.run('INSERT INTO visits VALUES (?, ?, ?)', [id, random(), timeMs]),
        edition === 3 && { logs: 'call' },
      ),
      book: update(
        { guest: id.trim() },
        (db, { guest }, { random, timeMs, writeTimeMs }) => {
          if (db.get('SELECT 1 FROM seats WHERE guest = ?', [guest])) return refuse('has a seat');
          const { n } = db.get('SELECT count(*) + 1 AS n FROM seats');
          db.run(
            'INSERT INTO seats (n, guest, cents, luck, atMs, code) VALUES (?, ?, ?, ?, ?, ?)',
            [n, guest, price, random(), timeMs, new Uint8Array([0, n, 255])],
          );
          sell(db, { shop: 'north', id: 'seat' });
          return { n, cents: price, writeTimeMs };
        },
        { ordering: 'forced' },
      ),
      ...(edition === 3 && {
        attach: update({ shop: id, id, image }, (db, row) => db.put('photos', row)),
      }),
    },
  });
}
