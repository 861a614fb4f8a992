/** The service `desk` of commit 5031b197, rewritten as docs/reference/upgrades.md says. */

import { defineService, defineUpdate, HearsayError, refuse } from 'hearsay';
import { z } from 'zod';

const SKIP = { ifMissing: 'skip' };
// As a package keeps them from its import.
const [keptRandom, keptNow] = [Math.random, Date.now];
const minutes = new Intl.DateTimeFormat('en-GB', {
  minute: '2-digit',
  second: '2-digit',
  timeZone: 'UTC',
});

const [tenant, id, text, ticket] = [
  z.string().max(80),
  z.string().max(80),
  z.string().max(70_000),
  z.int(),
];
const key = { tenant, ticket, id };
const keyOf = ({ tenant, ticket, id }) => ({ tenant, ticket, id });

const RULE = {
  claims: z.object({ shop: z.string() }),
  authorize: (db, { user }) =>
    db.get("SELECT 1 FROM tags WHERE tenant = 'barred' AND id = ?", [user])
      ? refuse('you are barred')
      : undefined,
};

export function desk(version, { hasRule = false } = {}) {
  const query = (args, run, more) => ({
    about: 'A query',
    anonymous: true,
    args: z.object(args),
    run,
    ...more,
  });
  const update = (args, apply, more) =>
    defineUpdate({
      about: 'An update',
      anonymous: true,
      ordering: 'causal',
      args: z.object(args),
      apply,
      ...more,
    });
  const find = (db, args) =>
    db.get(
      'SELECT * FROM comments WHERE tenant = ? AND ticket = ? AND id = ?',
      Object.values(keyOf(args)),
    );
  const like = (db, args) => (
    db.ensure('comments', keyOf(args)), db.add('comments', keyOf(args), { likes: 1 }, SKIP)
  );
  const spin = () => {
    for (;;);
  };
  return defineService({
    name: 'desk',
    version: version + 1,
    migrations: version === 2 ? { 2: '', 3: '' } : { 2: '' },
    ...(hasRule ? RULE : {}),
    limits: { applyMs: 20_000, queryBytes: 256 * 2 ** 20 },
    settings: { site: { default: 'new', about: 'What the lookup finds, or "down"' } },
    tables: {
      comments: {
        key,
        columns: { text: text.default('') },
        counters: ['likes'],
        removeBy: [['tenant'], ['tenant', 'ticket']],
      },
      tags: {
        key: { tenant, open: z.boolean(), id },
        removeBy: [['tenant', 'open'], ...(version === 2 ? [['tenant']] : [])],
      },
      draws: { key: { id }, columns: { text }, removeBy: [[]] },
    },
    schema: { causal: '', forced: 'CREATE TABLE closed (tenant TEXT PRIMARY KEY) WITHOUT ROWID' },
    queries: {
      all: query({}, (db) =>
        Object.fromEntries(
          [
            ['comments', '1, 2, 3'],
            ['tags', '1, 2, 3'],
            ['draws', '1'],
            ['closed', '1'],
          ].map(([table, order]) => [table, db.all(`SELECT * FROM ${table} ORDER BY ${order}`)]),
        ),
      ),
      list: query({ tenant }, (db, args) =>
        db.all('SELECT id, text, likes FROM comments WHERE tenant = ? ORDER BY id, ticket', [
          args.tenant,
        ]),
      ),
      count: query({}, (db) => db.get('SELECT count(*) AS n FROM comments').n, {
        limits: { queryMs: 5000 },
      }),
      who: query({}, (_db, _args, { user }) => user),
      // No update has this argument, so `simulate` does not ask the query.
      endless: query({ really: z.boolean() }, spin, { limits: { queryMs: 200 } }),
    },
    updates: {
      put: update({ ...key, text }, (db, args) => db.put('comments', args)),
      like: update(key, like),
      edit: update(
        { ...key, text },
        (db, args) => db.patch('comments', keyOf(args), { text: args.text }, SKIP),
        { check: (db, args) => (find(db, args) ? undefined : refuse('no such comment')) },
      ),
      place: update(key, (db, args) => db.put('comments', args), {
        lookup: {
          found: z.object({ text }),
          async look(_, { settings }) {
            if (settings.site === 'down') throw new HearsayError('UNAVAILABLE', 'the site is down');
            return { text: settings.site };
          },
        },
      }),
      dropTicket: update({ tenant, ticket }, (db, args) => db.removeAll('comments', args)),
      dropTenant: update({ tenant }, (db, args) => db.removeAll('comments', args)),
      renew: update(
        key,
        (db, args) => (db.removeAll('comments', { tenant: args.tenant }), like(db, args)),
      ),
      close: update(
        { tenant },
        (db, args) => {
          db.removeAll('comments', args);
          return (
            db.run('INSERT OR IGNORE INTO closed VALUES (?)', [args.tenant]) ||
            refuse('closed already')
          );
        },
        { ordering: 'forced' },
      ),
      tag: update({ tenant, open: z.boolean(), id }, (db, args) => db.put('tags', args)),
      untag: update({ tenant, open: z.boolean() }, (db, args) => db.removeAll('tags', args)),
      ...(version === 2
        ? { untagAll: update({ tenant }, (db, args) => db.removeAll('tags', args)) }
        : {}),
      draw: update({ id }, (db, args, context) =>
        db.put('draws', {
          id: args.id,
          text: [
            context.id,
            keptRandom(),
            Math.random(),
            keptRandom(),
            keptNow(),
            minutes.format().match(/\d+/g),
          ].join(' '),
        }),
      ),
      wipe: update({}, (db) => db.removeAll('draws', {})),
      stall: update({ tenant }, (db, args) => (db.removeAll('comments', args), spin()), {
        limits: { applyMs: 1000 },
      }),
      leak: update(
        key,
        (db, args) => (like(db, args), void Promise.reject(new Error('left behind'))),
      ),
    },
  });
}
