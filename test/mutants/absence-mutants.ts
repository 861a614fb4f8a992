/** Bugs in seals, and in the return of a retired site (rules D10 to D12). */

import type * as absence from '../../src/replica/members/absence.js';
import type * as ending from '../../src/replica/members/ending.js';
import type * as seal from '../../src/replica/members/seal.js';
import type { Mutant } from './mutant.js';
import { wrap } from './wrappers.js';

const CALENDAR = 'test/sim/calendar.test.ts';

export const ABSENCE_MUTANTS: readonly Mutant[] = [
  {
    id: 'never-seals',
    rule: 'D',
    about: 'origins close only while all members are connected',
    wrappers: [wrap<typeof seal>('src/replica/members/seal.ts', { advanceSeals: () => () => {} })],
    test: { file: CALENDAR, title: 'while two of six are away' },
  },
  {
    id: 'confirms-with-more-records',
    rule: 'D',
    about: 'a member confirms a seal although it holds more records',
    wrappers: [
      wrap<typeof seal>('src/replica/members/seal.ts', {
        confirmedSeq: () => (state) => state.forced.durable.commit,
      }),
    ],
    test: { file: 'test/world/members/seals.test.ts', title: 'its creator was rolled back' },
  },
  {
    id: 'retire-gives-up',
    rule: 'D',
    about: 'a retirement without --force gives up the updates of a silent member',
    wrappers: [
      wrap<typeof absence>('src/replica/members/absence.ts', {
        isGivenUp: () => () => true,
        nextAbsences: () => () => null,
      }),
    ],
    test: { file: CALENDAR, title: 'an operator has retired' },
  },
  {
    id: 'no-stand-in',
    rule: 'D',
    about: 'a retired identity ends before its successor can serve',
    wrappers: [
      wrap<typeof ending>('src/replica/members/ending.ts', {
        onRetired: (real) => (turn, retired) => real(turn, { ...retired, isAwaited: false }),
      }),
    ],
    test: {
      file: 'test/world/network/cut-off-site.test.ts',
      title: 'whenever its link fails again',
    },
  },
];
