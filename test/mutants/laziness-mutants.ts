/** Bugs in what waits while no client reads (rule A48). */

import type * as deferred from '../../src/replica/gossip/links/deferred-execution.js';
import type { Mutant } from './mutant.js';
import { aroundFrontend, aroundReplica, wrap } from './wrappers.js';

const file = 'test/world/queries/laziness.test.ts';

export const LAZINESS_MUTANTS: readonly Mutant[] = [
  {
    id: 'lazy-beside-watch',
    rule: 'A48',
    about: 'a replica forgets a watch that has run no query for a while',
    wrappers: [
      aroundReplica(
        (step) => (state, event) => (event.kind === 'reader' ? [] : step(state, event)),
      ),
    ],
    test: { file, title: 'stay eager for a watch' },
  },
  {
    id: 'answers-unexecuted',
    rule: 'A48',
    about: 'a front end answers an update that no replica has executed',
    wrappers: [
      aroundFrontend((step) => (state, event) => {
        if (!('message' in event) || event.message.kind !== 'acknowledged')
          return step(state, event);
        const message = { ...event.message, isUnexecuted: false };
        return step(state, { ...event, message });
      }),
    ],
    test: { file, title: 'if the second replica has the only copy' },
  },
  {
    id: 'defers-after-concurrent-update',
    rule: 'A48',
    about: 'the second replica defers an update although the first replica lacks an earlier one',
    wrappers: [
      wrap<typeof deferred>('src/replica/gossip/links/deferred-execution.ts', {
        noteReporter: () => (state, _, reporter) => {
          state.reported = { reporter, from: 0 };
        },
      }),
    ],
    test: { file, title: 'an update that the first replica lacks' },
  },
];
