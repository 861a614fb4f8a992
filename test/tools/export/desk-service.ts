/** A help desk whose keys all begin with the tenant. A user's name ends with the tenant. */

import { defineService, file } from 'hearsay';
import { z } from 'zod';

const [tenant, id, title] = [z.string(), z.string(), z.string()];
const photo = file({ maxBytes: 5e6, acceptsCopies: true }).nullable().default(null);
const OF_TENANT = { columns: ['tenant'], table: 'tenants', onRemove: 'cascade' } as const;

export const desk = defineService({
  name: 'desk',
  tables: {
    tenants: { key: { tenant } },
    tickets: {
      key: { tenant, id },
      columns: { title, photo },
      counters: ['votes'],
      references: [OF_TENANT],
    },
    plans: { key: { id } },
  },
  scopes: {
    ofTenant: {
      by: ['tenant'],
      tables: ['tickets'],
      queries: ['tickets'],
      allow: (_db, key, { user }) => user.endsWith(`@${key.tenant}`) || user === 'admin',
    },
  },
  queries: {
    tickets: {
      args: z.object({ tenant }),
      run: (db, args) =>
        db.all('SELECT title, votes FROM tickets WHERE tenant = ? ORDER BY title, id', [
          args.tenant,
        ]),
    },
  },
  updates: {
    admit: {
      ordering: 'causal',
      args: z.object({ tenant }),
      apply: (db, key) => db.put('tenants', key),
    },
    expel: {
      ordering: 'causal',
      args: z.object({ tenant }),
      apply: (db, key) => db.remove('tenants', key),
    },
    open: {
      ordering: 'causal',
      args: z.object({ tenant, id, title, photo }),
      apply: (db, row) => db.put('tickets', row),
    },
    vote: {
      ordering: 'causal',
      args: z.object({ tenant, id }),
      apply: (db, key) => db.add('tickets', key, { votes: 1 }),
    },
  },
});
