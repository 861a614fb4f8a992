/** A service of edition 3 whose rows hold files. */

import { defineService, file } from 'hearsay';
import { z } from 'zod';

const [team, id, image] = [z.string(), z.string(), file({ maxBytes: 1e6 })];

export const album = (version) =>
  defineService({
    name: 'album',
    version,
    edition: 3,
    tables: { photos: { key: { team, id }, columns: { image } } },
    scopes: { ofTeam: { by: ['team'], tables: ['photos'], queries: ['all'], allow: () => true } },
    queries: {
      all: {
        about: 'A query',
        args: z.object({ team }),
        run: (db, args) =>
          db.all('SELECT id, image FROM photos WHERE team = ? ORDER BY id', [args.team]),
      },
    },
    updates: {
      attach: {
        about: 'An update',
        ordering: 'causal',
        args: z.object({ team, id, image }),
        apply: (db, photo) => db.put('photos', photo),
      },
    },
  });
