/** Photos of teams. A user belongs to the team of the same name, unless `bar` has run. */

import { z } from 'zod';
import { defineService, file } from '../../src/index.js';

const [team, id] = [z.string(), z.string()];
const image = file({ maxBytes: 600e6, types: ['image/*', 'text/html'] });

export const service = defineService({
  name: 'photos',
  version: 1,
  edition: 3,
  tables: {
    photos: { key: { team, id }, columns: { image: image.nullable() } },
    barred: { key: { team } },
  },
  scopes: {
    ofTeam: {
      by: ['team'],
      tables: ['photos'],
      queries: ['photos'],
      allow: (db, args, { user }) =>
        user === args.team && !db.get('SELECT 1 FROM barred WHERE team = ?', [user]),
    },
  },
  queries: {
    photos: {
      about: 'Lists photos',
      args: z.object({ team }),
      run: (db, args) =>
        db.all<{ id: string; image: string }>(
          'SELECT id, image FROM photos WHERE team = ? ORDER BY id',
          [args.team],
        ),
    },
  },
  updates: {
    attach: {
      about: 'Sets a photo',
      ordering: 'causal',
      args: z.object({ team, id, image: image.nullable() }),
      apply: (db, row) => db.put('photos', row),
    },
    bar: {
      about: 'Bars a team',
      ordering: 'causal',
      args: z.object({ team }),
      apply: (db, row) => db.put('barred', row),
    },
  },
});
