/** Bugs in the runs of long queries (rule A49). */

import type * as sendQuery from '../../src/frontend/queries/send-query.js';
import type * as target from '../../src/frontend/queries/target.js';
import type * as serviceState from '../../src/server/replica/state/service-state.js';
import type { Mutant } from './mutant.js';
import { override, wrap } from './wrappers.js';

const file = 'test/sim/readers.test.ts';

export const READER_MUTANTS: readonly Mutant[] = [
  {
    id: 'reader-sees-later-write',
    rule: 'A49',
    about:
      'a view opens when its reader begins, and so shows more than the timestamp of the answer',
    wrappers: [
      wrap<typeof serviceState>('src/server/replica/state/service-state.ts', {
        ServiceState(real) {
          const { fileView } = real.prototype as Pick<serviceState.ServiceState, 'fileView'>;
          return override(real, {
            fileView() {
              let view: ReturnType<typeof fileView> | undefined;
              const open = () => (view ??= fileView.call(this));
              return {
                get length() {
                  return open().length;
                },
                subarray: (start, end) => open().subarray(start, end),
                close: () => view?.close(),
              };
            },
          });
        },
      }),
    ],
    test: { file, title: 'reads the state of its timestamp' },
  },
  {
    id: 'long-query-loses-freshness',
    rule: 'A49',
    about: 'the run of a fresh query does not depend on the answer that has called the query long',
    wrappers: [
      wrap<typeof sendQuery>('src/frontend/queries/send-query.ts', {
        openLongQuery:
          (real) =>
          (...given) =>
            Object.assign(real(...given), { target: null }),
      }),
    ],
    test: { file: 'test/world/queries/long-queries.test.ts', title: 'stays fresh' },
  },
  {
    id: 'stale-long-answer-counts-as-fresh',
    rule: 'A49',
    about: 'a front end takes every answer `long` for fresh, whatever its replica lacks',
    wrappers: [
      wrap<typeof target>('src/frontend/queries/target.ts', {
        reflects: (real) => (answer, wanted) =>
          answer.outcome.kind === 'long' || real(answer, wanted),
      }),
    ],
    test: { file: 'test/world/queries/long-queries.test.ts', title: 'its nearest replica lacks' },
  },
];
