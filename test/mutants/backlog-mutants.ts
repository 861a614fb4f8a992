/** Bugs in the backlog for absent members (rule A38). */

import type * as spilled from '../../src/replica/gossip/retention/spilled-updates.js';
import type * as next from '../../src/server/replica/backlog/next-segment.js';
import type * as search from '../../src/server/replica/backlog/search.js';
import type { Mutant } from './mutant.js';
import { wrap } from './wrappers.js';

const file = 'test/world/network/backlog.test.ts';

export const BACKLOG_MUTANTS: readonly Mutant[] = [
  {
    id: 'backlog-is-not-searched',
    rule: 'A38',
    about: 'a second body under one id is skipped if the first has left the memory',
    wrappers: [
      wrap<typeof spilled>('src/replica/gossip/retention/spilled-updates.ts', {
        awaitsSearch: () => () => false,
      }),
    ],
    test: { file, title: 'two bodies under one id' },
  },
  {
    id: 'backlog-search-misses',
    rule: 'A38',
    about: 'a second record executes its update again if the first has left the memory',
    wrappers: [
      wrap<typeof search>('src/server/replica/backlog/search.ts', {
        searchBacklog: (searchBacklog) => async (state, segments) =>
          new Map([...(await searchBacklog(state, segments))].map(([key]) => [key, false])),
      }),
    ],
    test: { file, title: 'an update once that both sides accepted' },
  },
  {
    id: 'backlog-fills-the-reserve',
    rule: 'A38',
    about: 'the backlog keeps growing on a full disk',
    wrappers: [
      wrap<typeof next>('src/server/replica/backlog/next-segment.ts', {
        nextSegment: (nextSegment) => (state) => nextSegment(state, 0.5),
      }),
    ],
    test: { file, title: 'stops growing on a full disk' },
  },
];
