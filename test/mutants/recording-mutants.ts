/** Bugs in recorded writes (rules N), which the simulator's test of releases must find. */

import type * as additions from '../../src/engine/recorded/additions.js';
import type * as identities from '../../src/engine/recorded/identities.js';
import type * as signature from '../../src/server/shared/signatures/signature.js';
import type { Mutant } from './mutant.js';
import { wrap } from './wrappers.js';

const RELEASES = { file: 'test/sim/releases.test.ts', title: 'holds the strict rule through' };

export const RECORDING_MUTANTS: readonly Mutant[] = [
  {
    id: 'second-body-adds',
    rule: 'N3',
    about: 'the additions of both bodies of a call count',
    wrappers: [
      wrap<typeof additions>('src/engine/recorded/additions.ts', { retractRivals: () => () => {} }),
    ],
    test: RELEASES,
  },
  {
    id: 'writes-ignore-renames',
    rule: 'N4',
    about: 'writes name a table or column by its present name',
    wrappers: [
      wrap<typeof identities>('src/engine/recorded/identities.ts', {
        Identities: (Real) =>
          class extends Real {
            constructor(...[moves]: ConstructorParameters<typeof Real>) {
              super(moves.filter(({ to }) => to === null));
            }
          },
      }),
    ],
    test: RELEASES,
  },
  {
    id: 'new-column-is-logged-early',
    rule: 'N4',
    about: 'writes reach a replica that lacks their column',
    wrappers: [
      wrap<typeof signature>('src/server/shared/signatures/signature.ts', {
        unstorableAt: () => () => null,
      }),
    ],
    test: RELEASES,
  },
];
