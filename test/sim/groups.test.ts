/** A simulator run in which busy front ends group the updates of many sessions. A mutant of rule A22 names it. */

import { expect } from 'chai';
import { makeComponents } from '../../lab/sim/components.js';
import { FAULT_KINDS } from '../../lab/sim/faults.js';
import type { Plan } from '../../lab/sim/plan.js';
import { playSeed } from '../../lab/sim/play.js';
import { freshKeys } from '../../lab/sim/workloads/kv.js';

describe('a simulated cluster', () => {
  it('regroups retries, and fails single updates of a group', async () => {
    const plan: Partial<Plan> = {
      ...{ service: 'kv', workloads: [freshKeys], hasBursts: true, hasWatches: false, sites: null },
      ...{ members: 'founded', replicas: 3, frontends: 2, serves: false, hasPages: false },
      ...{ clients: 6, thinkMs: 20, loadMs: 1000, healsInTwoSteps: false, hasLargeValues: false },
      ...{ hasBuiltInKv: false, frontendTurnMs: 20, faultsAtOnce: 2, calmMs: 100 },
      faults: FAULT_KINDS.filter(({ name }) => /^(failing apply|client moves)$/.test(name)),
    };
    const report = await playSeed(2, await makeComponents(), { trace: false, plan });
    expect(report.problems).to.deep.equal([]);
    expect(report.features).to.include.members([
      'groups',
      'regrouped retries',
      'failures in groups',
    ]);
  });
});
