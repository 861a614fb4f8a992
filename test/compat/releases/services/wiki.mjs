/** A service whose rows live on devices. */

import { defineService } from 'hearsay';
import { z } from 'zod';

const [team, id, text] = [z.string(), z.string(), z.string()];

const update = (args, apply) => ({
  about: 'An update',
  ordering: 'causal',
  args: z.object({ team, id, ...args }),
  apply,
});

export const wiki = (version) =>
  defineService({
    name: 'wiki',
    version,
    edition: 2,
    tables: { pages: { key: { team, id }, columns: { text }, counters: ['likes'] } },
    scopes: {
      teamPages: { by: ['team'], tables: ['pages'], queries: ['totals'], allow: () => true },
    },
    queries: {
      totals: {
        about: 'A query',
        args: z.object({ team }),
        run: (db, args) =>
          db.get(
            `SELECT group_concat(id, '' ORDER BY id) AS ids, total(length(text)) AS length, total(likes) AS likes
             FROM pages WHERE team = ?`,
            [args.team],
          ),
      },
    },
    updates: {
      write: update({ text }, (db, page) => db.put('pages', page)),
      like: update({}, (db, key) => db.add('pages', key, { likes: 1 })),
      remove: update({}, (db, key) => db.remove('pages', key)),
    },
  });
