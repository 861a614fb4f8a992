/** A service with each kind of scheduled work. The compiler checks its calls. */

import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import type { ScheduleOptions } from '../../../src/engine/contract/job-definition.js';
import { defineService } from '../../../src/engine/service/define.js';

const member = z.object({ to: z.string() });

export const club = defineService({
  name: 'club',
  tables: {
    members: { key: member.shape, columns: { by: z.string().default('') }, counters: ['mails'] },
  },
  jobs: { mail: { args: member, attempts: 2, concurrency: 3, timeoutMs: 30_000 } },
  schedules: {
    nightly: { cron: '30 2 * * *', zone: 'Europe/Berlin', run: 'mailed', args: { to: 'night' } },
  },
  authorize: (_db, { user }) => (user === 'ann' ? undefined : refuse('only Ann')),
  queries: {
    members: { args: z.object({}), run: (db) => db.all('SELECT * FROM members ORDER BY "to"') },
    count: {
      internal: true,
      args: z.object({}),
      run: (db) => db.all('SELECT 1 FROM members').length,
    },
  },
  updates: {
    plan: {
      ordering: 'causal',
      args: z.object({
        name: z.string().default('mail'),
        args: z.unknown().default({ to: 'bob' }),
        options: z.unknown().default({}),
        count: z.int().default(1),
      }),
      apply(db, { name, args, options, count }) {
        for (let made = 0; made < count; made++)
          db.schedule(name as 'mail', args as { to: string }, options as ScheduleOptions);
      },
    },
    cancel: {
      ordering: 'forced',
      args: z.object({ key: z.string() }),
      apply: (db, { key }) => db.unschedule(key),
    },
    mailed: {
      internal: true,
      ordering: 'forced',
      attempts: 1,
      args: member,
      apply(db, { to }, { user }) {
        if (to === 'bug') throw new Error('a bug');
        db.put('members', { to, by: user });
        db.add('members', { to }, { mails: 1 });
        return to.length;
      },
    },
    mistakes: {
      ordering: 'causal',
      args: z.object({}),
      apply(db) {
        db.schedule('mailed', { to: 'bob' }, { key: 'k', cron: '@daily' });
        // @ts-expect-error -- no job has this name
        db.schedule('mial', { to: 'bob' });
        // @ts-expect-error -- only an internal update is a target
        db.schedule('cancel', { key: 'k' });
        // @ts-expect-error -- the argument has another type
        db.schedule('mail', { to: 1 });
        // @ts-expect-error -- the arguments are missing
        db.schedule('mail');
        // @ts-expect-error -- a cron needs a key
        db.schedule('mail', { to: 'bob' }, { cron: '@daily' });
      },
    },
  },
});
