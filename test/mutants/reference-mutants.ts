/** Bugs in references (rule N20). */

import type * as orphans from '../../src/engine/merged/references/orphans.js';
import type * as parents from '../../src/engine/merged/references/parents.js';
import type * as removals from '../../src/engine/merged/references/removals.js';
import type { Mutant } from './mutant.js';
import { wrap } from './wrappers.js';

const test = {
  file: 'test/sim/tables-and-watches.test.ts',
  title: 'leaves no orphan in a forced table',
};

export const REFERENCE_MUTANTS: readonly Mutant[] = [
  {
    id: 'parent-unchecked',
    rule: 'N20',
    about: 'a write needs no parent',
    wrappers: [
      wrap<typeof parents>('src/engine/merged/references/parents.ts', {
        parentsNeededBy: () => () => [],
      }),
    ],
    test,
  },
  {
    id: 'cascade-reads-no-children',
    rule: 'N20',
    about: 'a removal overlooks the children that no prefix covers',
    wrappers: [
      wrap<typeof removals>('src/engine/merged/references/removals.ts', {
        removalsOf: (real) => (table, key) => real(table, key, () => []),
      }),
    ],
    test,
  },
  {
    id: 'orphans-unreported',
    rule: 'N20',
    about: 'the search for orphans finds none',
    wrappers: [
      wrap<typeof orphans>('src/engine/merged/references/orphans.ts', {
        countOrphans: (real) =>
          function* (db, reference) {
            yield* real(db, reference);
            return 0;
          },
      }),
    ],
    test,
  },
];
