/** Bugs in claims and in a service's rule (rules A9, A23). */

import type * as groups from '../../src/frontend/queries/query-groups.js';
import type * as live from '../../src/server/frontend/live/live-queries.js';
import type * as operations from '../../src/engine/contract/operations.js';
import type * as sharing from '../../src/engine/contract/sharing.js';
import type * as shared from '../../src/engine/execution/shared-runs.js';
import type { Json } from '../../src/engine/contract/contract.js';
import type { Mutant } from './mutant.js';
import { override, wrap } from './wrappers.js';

type Answering = Parameters<shared.SharedRuns['answer']>;

const test = { file: 'test/sim/tables-and-watches.test.ts', title: 'keeps callers' };

export const PERMISSION_MUTANTS: readonly Mutant[] = [
  {
    id: 'claims-of-previous-caller',
    rule: 'A9',
    about: 'a query travels with the claims that its user had in an earlier query',
    wrappers: [
      wrap<typeof groups>('src/frontend/queries/query-groups.ts', {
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
        operationsOf: (operationsOf) => (definitions, options) =>
          operationsOf(definitions, { ...options, isAlwaysChecked: false }),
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
  {
    id: 'personal-run-is-shared',
    rule: 'A23',
    about: 'users share a run that has read its caller',
    wrappers: [
      wrap<typeof shared>('src/engine/execution/shared-runs.ts', {
        SharedRuns: (SharedRuns) =>
          class extends SharedRuns {
            override answer(...[call, tracking, query, check]: Answering): Json {
              const unobserved: typeof query = (around) =>
                query((run, args, caller) => around(() => run(caller), args, caller));
              return super.answer(call, tracking, unobserved, check);
            }
          },
      }),
    ],
    test: { file: 'test/world/queries/shared-runs.test.ts', title: 'part and join again' },
  },
  {
    id: 'undeclared-run-is-shared',
    rule: 'A23',
    about: 'users share a run although a rule has seen the caller',
    wrappers: [
      wrap<typeof sharing>('src/engine/contract/sharing.ts', {
        shareableQueries: (real) => (definition) => ({
          ...real(definition),
          allowed: Object.keys(definition.queries),
        }),
      }),
    ],
    test: { file: 'test/world/queries/passed-callers.test.ts', title: 'authorize' },
  },
  {
    id: 'shared-run-skips-rule',
    rule: 'A23',
    about: 'the rule judges only the first user of a shared run',
    wrappers: [
      wrap<typeof shared>('src/engine/execution/shared-runs.ts', {
        SharedRuns: (SharedRuns) =>
          class extends SharedRuns {
            #firstQuery: Answering[2] | undefined;
            override answer(...[call, tracking, query, check]: Answering): Json {
              if (!this.has(call) || call.operation !== 'common') this.#firstQuery = undefined;
              return super.answer(call, tracking, (this.#firstQuery ??= query), check);
            }
          },
      }),
    ],
    test: { file: 'test/world/queries/shared-runs.test.ts', title: 'share a fresh run' },
  },
];
