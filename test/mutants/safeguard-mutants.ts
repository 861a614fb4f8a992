/** Bugs in the safeguards around service code and its state (rules A17 to A19 and A24 to A26). */

import type * as failed from '../../src/engine/execution/failed-updates.js';
import type * as bodies from '../../src/engine/execution/update-bodies.js';
import type * as readings from '../../src/server/replica/state/state-readings.js';
import type * as verdicts from '../../src/server/replica/work/verdicts.js';
import type * as probation from '../../src/server/shared/probation.js';
import type { Mutant } from './mutant.js';
import { aroundReplica, override, wrap } from './wrappers.js';

export const SAFEGUARD_MUTANTS: readonly Mutant[] = [
  {
    id: 'cut-is-not-common',
    rule: 'A17',
    about: 'under load, each member hashes its copy as it was taken, and not at the common cut',
    wrappers: [
      wrap<typeof readings>('src/server/replica/state/state-readings.ts', {
        CutReading: (Real) =>
          class extends Real {
            override onCut(basis: string): void {
              super.onCut(basis, this.from);
            }
          },
      }),
    ],
    test: { file: 'test/world/state/busy-comparison.test.ts', title: 'in memory' },
  },
  {
    id: 'quota-is-skipped-after-waiting',
    rule: 'A18',
    about: 'an update that waits for its dependencies loses the mark of the quota',
    wrappers: [
      aroundReplica((step) => (state, event, ...rest) => {
        const waits = event.kind === 'update' && !event.request.prev.leq(state.value);
        return step(state, waits ? { ...event, objection: undefined } : event, ...rest);
      }),
    ],
    test: {
      file: 'test/replica/byte-limits.test.ts',
      title: 'is declined also after it has waited',
    },
  },
  {
    id: 'retried-update-stays-failed',
    rule: 'A19',
    about: 'a successful retry keeps the failed update, so the next retry doubles it',
    wrappers: [
      wrap<typeof failed>('src/engine/execution/failed-updates.ts', {
        FailedUpdates: (Real) => override(Real, { remove() {} }),
      }),
    ],
    test: {
      file: 'test/world/service/overruns.test.ts',
      title: 'lets an operator retry the failed update',
    },
  },
  {
    id: 'forwarded-update-is-judged-again',
    rule: 'A24',
    about: 'the primary parses the arguments of a forwarded update a second time',
    wrappers: [
      wrap<typeof bodies>('src/engine/execution/update-bodies.ts', {
        UpdateBodies: (Real) =>
          class extends Real {
            override bodyOf(request: bodies.UnjudgedUpdate, hasPeers?: boolean) {
              return super.bodyOf({ ...request, kind: 'update' }, hasPeers);
            }
          },
      }),
    ],
    test: {
      file: 'test/engine/update-bodies.test.ts',
      title: 'stays the same when it is forwarded',
    },
  },
  {
    id: 'overrun-has-no-probation',
    rule: 'A25',
    about: 'a caller gets the full time for each repeat of a runaway query',
    wrappers: [
      wrap<typeof probation>('src/server/shared/probation.ts', {
        Probation: (Real) => override(Real, { leftMs: () => 0 }),
      }),
    ],
    test: {
      file: 'test/world/service/overruns.test.ts',
      title: 'gives a caller who repeats it little time',
    },
  },
  {
    id: 'executed-update-is-failed',
    rule: 'A26',
    about: 'a slow replica counts a peer that has executed the update as a peer that gave it up',
    wrappers: [
      wrap<typeof verdicts>('src/server/replica/work/verdicts.ts', {
        Verdicts: (Real) =>
          class extends Real {
            override onMessage(
              ...[link, message]: Parameters<verdicts.Verdicts['onMessage']>
            ): void {
              const report = message.report === 'executed' ? 'gave-up' : message.report;
              super.onMessage(link, { ...message, report });
            }
          },
      }),
    ],
    test: {
      file: 'test/world/service/overruns.test.ts',
      title: 'does not fail an update that a learner has executed',
    },
  },
];
