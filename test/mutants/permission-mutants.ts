/** Bugs in claims and in a service's rule (rule A9). */

import type * as groups from '../../src/frontend/query-groups.js';
import type * as live from '../../src/server/frontend/live/live-queries.js';
import type * as operations from '../../src/engine/contract/operations.js';
import type { Mutant } from './mutant.js';
import { override, wrap } from './wrappers.js';

const test = { file: 'test/sim/tables-and-watches.test.ts', title: 'keeps callers' };

export const PERMISSION_MUTANTS: readonly Mutant[] = [
  {
    id: 'claims-of-previous-caller',
    rule: 'A9',
    about: 'a query travels with the claims that its user had in an earlier query',
    wrappers: [
      wrap<typeof groups>('src/frontend/query-groups.ts', {
        callOf: (callOf) => {
          const first = new Map<string, ReturnType<typeof callOf>['caller']>();
          return (request) => {
            const call = callOf(request);
            if (call.operation !== 'tenant' || call.caller === undefined) return call;
            const caller = first.get(call.user) ?? call.caller;
            first.set(call.user, caller);
            return { ...call, caller };
          };
        },
      }),
    ],
    test,
  },
  {
    id: 'rule-only-with-check',
    rule: 'A9',
    about: 'the rule does not run before an update that has no check',
    wrappers: [
      wrap<typeof operations>('src/engine/contract/operations.ts', {
        operationsOf: (operationsOf) => (definitions) => operationsOf(definitions),
      }),
    ],
    test,
  },
  {
    id: 'watch-keeps-old-claims',
    rule: 'A9',
    about: 'a watch keeps its answer when a renewed token has other claims',
    wrappers: [
      wrap<typeof live>('src/server/frontend/live/live-queries.ts', {
        LiveQueries: (LiveQueries) => override(LiveQueries, { onClaimsChanged() {} }),
      }),
    ],
    test,
  },
];
