/** Bugs in the groups of updates that share a record (rule A22). */

import type * as groups from '../../src/frontend/updates/groups.js';
import type { Mutant } from './mutant.js';
import { aroundFrontend, aroundReplica, wrap } from './wrappers.js';

export const GROUP_MUTANTS: readonly Mutant[] = [
  {
    id: 'regrouped-retry-executes-again',
    rule: 'A22',
    about:
      'a replica executes all updates of a new body, also those that another body has executed',
    wrappers: [
      aroundReplica((step) => (state, event) => {
        if (event.kind === 'message') state.executed.forgetBefore(Number.POSITIVE_INFINITY);
        return step(state, event);
      }),
    ],
    test: {
      file: 'test/world/updates/groups.test.ts',
      title: 'although its retries arrive in other groups',
    },
  },
  {
    id: 'excepted-update-is-acknowledged',
    rule: 'A22',
    about: 'a front end takes the acknowledgement of a group for all its updates',
    wrappers: [
      aroundFrontend((step) => (state, event) => {
        if (event.kind !== 'replica-message' || event.message.kind !== 'acknowledged')
          return step(state, event);
        return step(state, { ...event, message: { ...event.message, except: [] } });
      }),
    ],
    test: { file: 'test/frontend/groups.test.ts', title: 'sends an excepted update again alone' },
  },
  {
    id: 'forged-dependency-joins-group',
    rule: 'A22',
    about: 'a front end groups updates whatever their dependencies are',
    wrappers: [
      wrap<typeof groups>('src/frontend/updates/groups.ts', {
        groupsOf: () => (_, calls) => (calls.length > 0 ? [calls] : []),
      }),
    ],
    test: {
      file: 'test/frontend/groups.test.ts',
      title: 'excludes an update with unknown dependencies',
    },
  },
];
