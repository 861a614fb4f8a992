/** Bugs in the rights of branches (rules M). */

import type * as port from '../../src/server/frontend/branch-port.js';
import type * as rights from '../../src/server/replica/branch-rights.js';
import type { Mutant } from './mutant.js';
import { wrap } from './wrappers.js';

const RIGHTS = 'src/server/replica/branch-rights.ts';
const PORT_TESTS = 'test/world/branch-port.test.ts';

export const BRANCH_RIGHTS_MUTANTS: readonly Mutant[] = [
  {
    id: 'branch-port-operates-all',
    rule: 'M1',
    about: "the front end of a branch passes every operator's request on",
    wrappers: [
      wrap<typeof port>('src/server/frontend/branch-port.ts', { mayOperate: () => () => true }),
    ],
    test: { file: PORT_TESTS, title: 'refuses every request about another site' },
  },
  {
    id: 'branch-may-send-all',
    rule: 'M2',
    about: 'a member handles every message of a branch',
    wrappers: [wrap<typeof rights>(RIGHTS, { isAllowedFromBranch: () => () => true })],
    test: { file: PORT_TESTS, title: 'is refused by a member too' },
  },
];
