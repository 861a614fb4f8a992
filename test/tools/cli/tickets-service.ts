/** A service of somebody's own, as `--service` loads it: it refuses, looks something up, and has a setting. */

import { defineService, defineUpdate, HearsayError, refuse } from 'hearsay';
import { z } from 'zod';

const SHOW = z.string().min(1).describe('the name of a show');

export const tickets = defineService({
  name: 'tickets',
  version: 1,
  schema: {
    forced: 'CREATE TABLE shows (show TEXT PRIMARY KEY, hall TEXT NOT NULL) WITHOUT ROWID',
  },
  visibleState: ['SELECT show, hall FROM shows ORDER BY show'],
  settings: { mainHall: { default: 'the yard', about: 'where shows are' } },
  queries: {
    hall: {
      about: 'Where a show is',
      anonymous: true,
      args: z.object({ show: SHOW }),
      run(db, { show }) {
        const found = db.get<{ hall: string }>('SELECT hall FROM shows WHERE show = ?', [show]);
        return found?.hall ?? refuse(`there is no show ${show}`);
      },
    },
  },
  updates: {
    open: defineUpdate({
      about: 'Open a show',
      anonymous: true,
      ordering: 'forced',
      args: z.object({ show: SHOW }),
      lookup: {
        found: z.object({ hall: z.string() }),
        look: async ({ show }, { settings }) => {
          if (show === 'Macbeth') throw new HearsayError('INVALID', 'that name brings bad luck');
          return { hall: settings.mainHall ?? '' };
        },
      },
      apply(db, { show, hall }) {
        db.run('INSERT INTO shows (show, hall) VALUES (?, ?) ON CONFLICT DO NOTHING', [show, hall]);
        return { hall };
      },
    }),
  },
});
