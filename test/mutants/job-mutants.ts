/** Bugs in scheduled work (rule N25). */

import type * as leases from '../../src/engine/jobs/leases.js';
import type * as table from '../../src/engine/jobs/table.js';
import type { Mutant } from './mutant.js';
import { wrap } from './wrappers.js';

const test = { file: 'test/sim/jobs.test.ts', title: 'passes seed 109' };

export const JOB_MUTANTS: readonly Mutant[] = [
  {
    id: 'job-finishes-without-lease',
    rule: 'N25',
    about: 'an attempt that has lost its job still runs the update of `finish`',
    wrappers: [
      wrap<typeof table>('src/engine/jobs/table.ts', {
        heldRow: (real) => (db, held) =>
          real(db, held) ?? ({ ...held, name: 'settle', user: '', cron: '' } as table.JobRow),
      }),
      wrap<typeof leases>('src/engine/jobs/leases.ts', {
        settle:
          (real) =>
          (db, row, ...rest) =>
            row.state ? real(db, row, ...rest) : undefined,
      }),
    ],
    test,
  },
  {
    id: 'job-lease-never-ends',
    rule: 'N25',
    about: 'no claim takes the job of a dead front end',
    wrappers: [
      wrap<typeof table>('src/engine/jobs/table.ts', {
        dueRows:
          (real) =>
          (db, name, state, ...rest) =>
            state === 'running' ? [] : real(db, name, state, ...rest),
      }),
    ],
    test,
  },
];
