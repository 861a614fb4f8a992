/** A simulator run with bursts on links that lose, repeat and reorder frames. A mutant of rule A27 names it. */

import { expect } from 'chai';
import { makeComponents } from '../../lab/sim/components.js';
import { FAULT_KINDS } from '../../lab/sim/faults.js';
import type { Plan } from '../../lab/sim/plan.js';
import { playSeed } from '../../lab/sim/play.js';
import { freshKeys } from '../../lab/sim/workloads/kv.js';

describe('a simulated cluster', () => {
  it('executes bursts in call order at every replica', async () => {
    const plan: Partial<Plan> = {
      ...{ service: 'kv', workloads: [freshKeys], hasBursts: true, hasWatches: false, sites: null },
      ...{ members: 'founded', replicas: 3, frontends: 2, serves: false, hasPages: false },
      ...{ clients: 4, thinkMs: 20, loadMs: 1000, healsInTwoSteps: false, hasLargeValues: false },
      faults: FAULT_KINDS.filter(({ name }) => name.endsWith(' frames')),
    };
    const report = await playSeed(2, await makeComponents(), { trace: false, plan });
    expect(report.problems).to.deep.equal([]);
    expect(report.features).to.include('bursts');
  });
});
