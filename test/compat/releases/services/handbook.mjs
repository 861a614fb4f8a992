/** A service whose query `totals` reads several scopes on a device. Its second version adds a column. */

import { defineService } from 'hearsay';
import { z } from 'zod';

const [team, id, text] = [z.string(), z.string(), z.string()];

const update = (args, apply) => ({
  about: 'An update',
  ordering: 'causal',
  args: z.object({ team, id, ...args }),
  apply,
});

export const handbook = (version) =>
  defineService({
    name: 'handbook',
    version,
    edition: 2,
    ...(version === 2 ? { migrations: { 2: '' } } : {}),
    tables: {
      pages: {
        key: { team, id },
        columns: { text, ...(version === 2 ? { label: text.default('') } : {}) },
        counters: ['likes'],
      },
      authors: { key: { id }, columns: { name: text } },
    },
    scopes: {
      teamPages: { by: ['team'], tables: ['pages'], queries: ['likes'], allow: () => true },
      directory: { by: [], tables: ['authors'], queries: [], allow: () => true },
    },
    queries: {
      likes: {
        about: 'A query',
        args: z.object({ team }),
        run: (db, args) =>
          db.get('SELECT count(*) AS pages, total(likes) AS likes FROM pages WHERE team = ?', [
            args.team,
          ]),
      },
      totals: {
        about: 'A query',
        args: z.object({ teams: z.array(team) }),
        needs: ({ teams }) => [
          ...teams.map((each) => ({ teamPages: { team: each } })),
          { directory: {} },
        ],
        run: (db, { teams }) =>
          db.get(
            `SELECT group_concat(id, '' ORDER BY id) AS ids, total(length(text)) AS length, total(likes) AS likes,
               ${version === 2 ? 'max(label) AS label,' : ''} (SELECT max(name) FROM authors) AS author
             FROM pages WHERE team IN (SELECT value FROM json_each(?))`,
            [JSON.stringify(teams)],
          ),
      },
    },
    updates: {
      write: update({ text }, (db, page) => db.put('pages', page)),
      like: update({}, (db, key) => db.add('pages', key, { likes: 1 })),
      remove: update({}, (db, key) => db.remove('pages', key)),
      hire: update({ name: text }, (db, { id, name }) => db.put('authors', { id, name })),
      ...(version === 2
        ? {
            label: update({ label: text }, (db, { label, ...key }) =>
              db.patch('pages', key, { label }),
            ),
          }
        : {}),
    },
  });
