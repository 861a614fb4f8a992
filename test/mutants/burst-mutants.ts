/** Bugs in the order of updates that a program does not await (rule A27). */

import type * as stamps from '../../src/client/session/stamps.js';
import type * as engine from '../../src/engine/engine.js';
import type * as chains from '../../src/frontend/updates/chains.js';
import type * as followers from '../../src/replica/gossip/followers.js';
import type * as serviceState from '../../src/server/replica/state/service-state.js';
import type { Mutant } from './mutant.js';
import { wrap } from './wrappers.js';

export const BURST_MUTANTS: readonly Mutant[] = [
  {
    id: 'follower-without-predecessor',
    rule: 'A27',
    about: 'a replica accepts a follower although it lacks the predecessor',
    wrappers: [
      wrap<typeof followers>('src/replica/gossip/followers.ts', {
        afterPredecessor: () => (_state, _session, _follows, prev) => prev,
      }),
    ],
    test: { file: 'test/sim/bursts.test.ts', title: 'executes bursts in call order' },
  },
  {
    id: 'follower-keeps-earlier-stamp',
    rule: 'A27',
    about: 'a follower keeps its stamp although its predecessor got a later stamp',
    wrappers: [
      wrap<typeof stamps>('src/client/session/stamps.ts', { keepStampOrder: () => () => {} }),
    ],
    test: { file: 'test/client/session-bursts.test.ts', title: 'keeps its stamps in order' },
  },
  {
    id: 'dry-run-applies-nothing',
    rule: 'A27',
    about: 'a replica checks the followers of a burst without their predecessors',
    wrappers: [
      wrap<typeof engine>('src/engine/engine.ts', {
        Engine: (Engine) => {
          Engine.prototype.dryRun = (work) => work(() => {});
          return Engine;
        },
      }),
    ],
    test: { file: 'test/world/updates/dry-runs.test.ts', title: 'at the exact update' },
  },
  {
    id: 'check-seems-to-read-nothing',
    rule: 'A27',
    about: 'a check that reads a table passes without the trial of its predecessors',
    wrappers: [
      wrap<typeof serviceState>('src/server/replica/state/service-state.ts', {
        ServiceState: (ServiceState) => {
          ServiceState.prototype.withDependence = (run) => [run(), false];
          return ServiceState;
        },
      }),
    ],
    test: { file: 'test/world/updates/dry-runs.test.ts', title: 'whose own check reads no table' },
  },
  {
    id: 'check-overtakes-predecessor',
    rule: 'A27',
    about: 'a front end checks a follower at once, without its predecessor',
    wrappers: [
      wrap<typeof chains>('src/frontend/updates/chains.ts', {
        onClientUpdate: (real) => (turn, event) => {
          const { follows: _, ...request } = event.request;
          real(turn, event.hasPrecondition ? { ...event, request } : event);
        },
      }),
    ],
    test: { file: 'test/sim/bursts.test.ts', title: 'shows each check the earlier updates' },
  },
];
