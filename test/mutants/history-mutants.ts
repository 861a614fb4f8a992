/** Bugs in the history and the change feed (rule A30). */

import type * as reader from '../../src/server/replica/history/reader.js';
import type * as copier from '../../src/server/replica/history/copier.js';
import type * as shared from '../../src/replica/shared-records.js';
import type { Mutant } from './mutant.js';
import { wrap } from './wrappers.js';

export const HISTORY_MUTANTS: readonly Mutant[] = [
  {
    id: 'second-record-is-delivered',
    rule: 'A30',
    about: 'a reader looks for other records of an update only in the segment of its batch',
    wrappers: [
      wrap<typeof reader>('src/server/replica/history/reader.ts', {
        selectEntries: (select) => (history, position, begun) => {
          const segments = history.segments.map((segment) => ({
            ...segment,
            head: { ...segment.head, after: history.segments.at(-1)?.head.after ?? position },
          }));
          return select(begun === undefined ? { ...history, segments } : history, position, begun);
        },
      }),
    ],
    test: { file: 'test/server/history/reader.test.ts', title: 'gets each update once' },
  },
  {
    id: 'unshared-record-is-delivered',
    rule: 'A30',
    about: 'the feed delivers a record that only one replica holds',
    wrappers: [
      wrap<typeof shared>('src/replica/shared-records.ts', {
        isShared: () => () => true,
      }),
    ],
    test: { file: 'test/server/history/feed.test.ts', title: 'holds back a record' },
  },
  {
    id: 'history-is-not-copied',
    rule: 'A30',
    about: 'a replica gives a new peer none of its older history',
    wrappers: [
      wrap<typeof copier>('src/server/replica/history/copier.ts', {
        segmentFor: () => async () => 'none',
      }),
    ],
    test: { file: 'test/server/history/feed.test.ts', title: 'all replicas are rebuilt' },
  },
];
