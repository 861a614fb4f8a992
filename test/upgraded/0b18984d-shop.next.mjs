/** The service `shop` of commit 0b18984d, rewritten as docs/reference/upgrades.md says. */

import { defineService, file, refuse } from 'hearsay';
import { z } from 'zod';

const [id, note] = [z.string().max(200), z.string().max(200)];
const image = file({ maxBytes: 1e6 });
const MIGRATIONS = {
  2: '',
  3: 'DROP TABLE drafts; ALTER TABLE tickets DROP COLUMN colour; UPDATE ledger SET amount = amount * 10',
};

/** Another `price` changes every `apply` that uses it. A replay must not show that. */
export function shop(version, { price = 100 } = {}) {
  const [isAdded, isDropped] = [version >= 2, version >= 3];
  const query = (run) => ({ args: z.object({}), run });
  const update = (args, apply, rest) => ({
    ordering: 'causal',
    args: z.object(args),
    apply,
    ...rest,
  });
  const forced = (args, apply, rest) => update(args, apply, { ordering: 'forced', ...rest });
  const sell = (db, key) => (
    db.ensure('items', key), db.add('items', key, { sold: 1, cents: price })
  );
  const seats = (db) => db.all('SELECT id, seat, n, cents, changes FROM seats ORDER BY n');
  const key = { shop: id, id };
  return defineService({
    name: 'shop',
    version,
    migrations: Object.fromEntries(Object.entries(MIGRATIONS).slice(0, version - 1)),
    schema: {
      forced: `CREATE TABLE ledger (n INTEGER PRIMARY KEY, amount INTEGER) WITHOUT ROWID; ${isAdded ? 'CREATE INDEX by_amount ON ledger (amount)' : ''}`,
    },
    tables: {
      items: { key, counters: ['sold', 'cents', ...(isAdded ? ['returned'] : [])] },
      tickets: {
        key: { id },
        columns: {
          note,
          atMs: z.int(),
          ...(!isDropped && { colour: note.default('') }),
          ...(isAdded && { tag: note.default('none') }),
        },
      },
      fees: { key: { id }, columns: { cents: z.int() } },
      seats: {
        ordering: 'forced',
        key: { id },
        columns: { seat: z.int(), n: z.int(), cents: z.int() },
        counters: ['changes'],
        unique: [['seat']],
      },
      nicks: {
        key: { id },
        columns: { nick: note.nullable() },
        ...(isAdded && { ordering: 'forced', unique: [['nick']] }),
      },
      photos: { key, columns: { image } },
      shares: { key, columns: { image: file({ maxBytes: 1e6, acceptsCopies: true }) } },
      ...(!isDropped && { drafts: { key: { id }, columns: { note } } }),
      ...(isAdded && {
        remarks: {
          key: { ...key, n: z.int() },
          columns: { about: z.object({ words: z.array(note) }), image: image.nullable() },
          removeBy: [['shop', 'id']],
        },
      }),
    },
    scopes: {
      drum: {
        by: [],
        tables: ['tickets', 'fees', 'seats'],
        queries: ['tickets', 'seats'],
        allow: () => true,
      },
      ofShop: {
        by: ['shop'],
        tables: ['photos', 'shares', ...(isAdded ? ['remarks'] : [])],
        queries: [],
        allow: (_db, _key, { user }) => user === 'ann',
      },
    },
    queries: {
      tickets: query((db) => db.all('SELECT id, note, atMs FROM tickets ORDER BY note, id')),
      seats: query(seats),
      everything: query((db) => ({
        tickets: db.all('SELECT id, note, atMs FROM tickets ORDER BY note, id'),
        items: db.all('SELECT id, sold, cents FROM items ORDER BY id'),
        fees: db.all('SELECT id, cents FROM fees ORDER BY id'),
        seats: seats(db),
        nicks: db.all('SELECT id, nick FROM nicks ORDER BY id'),
      })),
      ledger: query((db) => db.get('SELECT count(*) AS count, sum(amount) AS sum FROM ledger')),
      ...(isAdded && {
        added: query((db) => ({
          tags: db.all('SELECT id, tag FROM tickets ORDER BY id'),
          returned: db.all('SELECT id, returned FROM items ORDER BY id'),
          remarks: db.all('SELECT id, n, about, image FROM remarks ORDER BY id, n'),
        })),
      }),
    },
    updates: {
      sell: update({ shop: id, id }, sell),
      issue: update({ id, note }, (db, row, { timeMs }) =>
        db.put('tickets', { ...row, atMs: timeMs }),
      ),
      clock: update({ note }, (db, { note }, { timeMs }) =>
        db.put('tickets', { id: `${timeMs}`, note, atMs: timeMs }),
      ),
      annotate: update({ id, note }, (db, { note, ...key }) => db.patch('tickets', key, { note })),
      charge: update({ cents: z.int() }, (db, { cents }) => db.put('fees', { id: 'fee', cents })),
      name: (isAdded ? forced : update)({ id, nick: note.nullable() }, (db, row) =>
        db.put('nicks', row),
      ),
      book: forced(
        { seat: z.int() },
        (db, { seat }, context) => {
          if (seat < 1) return refuse('no such seat');
          const cents = price + (db.get('SELECT cents FROM fees')?.cents ?? 0);
          const { n } = db.get('SELECT coalesce(max(n), 0) + 1 AS n FROM seats');
          db.put('seats', { id: context.id, seat, n, cents });
          sell(db, { shop: 'north', id: 'seat' });
          return { n, cents };
        },
        { predict: true },
      ),
      swap: forced({ one: z.int(), other: z.int() }, (db, { one, other }) => {
        for (const { id, seat } of db.all(
          'SELECT id, seat FROM seats WHERE seat IN (?, ?) ORDER BY id',
          [one, other],
        )) {
          db.patch('seats', { id }, { seat: one + other - seat });
          db.add('seats', { id }, { changes: 1 });
        }
      }),
      cancel: forced({ seat: z.int() }, (db, { seat }) =>
        db.remove('seats', db.get('SELECT id FROM seats WHERE seat = ?', [seat])),
      ),
      raise: forced({}, (db) =>
        db.put('fees', { id: 'fee', cents: db.get('SELECT cents FROM fees').cents + price }),
      ),
      enter: forced({ count: z.int() }, (db, { count }) => {
        const { last } = db.get('SELECT coalesce(max(n), 0) AS last FROM ledger');
        for (let n = 1; n <= count; n++)
          db.run('INSERT INTO ledger (n, amount) VALUES (?, ?)', [last + n, price]);
      }),
      attach: update({ ...key, image }, (db, row) => db.put('photos', row)),
      detach: update(key, (db, row) => db.remove('photos', row)),
      move: update(
        { ...key, image, to: id },
        (db, { to, image, ...from }) => (
          db.remove('photos', from), db.put('photos', { shop: to, id: from.id, image })
        ),
      ),
      share: update({ ...key, image }, (db, row) => db.put('shares', row)),
      ...(!isDropped && {
        draft: update(
          { id, note },
          (db, row) => (
            db.put('drafts', row),
            db.put('tickets', { ...row, atMs: 0, colour: `colour of ${row.id}` })
          ),
        ),
      }),
      ...(isAdded && {
        remark: update(
          { ...key, n: z.int(), image: image.nullable().default(null) },
          (db, { shop, id, n, image }) => {
            db.put('remarks', { shop, id, n, about: { words: [`${price}`] }, image });
            db.patch('tickets', { id }, { tag: `tag ${n}` });
            db.ensure('items', { shop, id });
            db.add('items', { shop, id }, { returned: 1 });
          },
        ),
        unsay: update(key, (db, row) => db.removeAll('remarks', row)),
      }),
    },
  });
}
