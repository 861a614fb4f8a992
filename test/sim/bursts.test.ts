/** Simulator runs with bursts on links that lose, repeat and reorder frames. Mutants of rule A27 name them. */

import { expect } from 'chai';
import { makeComponents } from '../../lab/sim/components.js';
import { FAULT_KINDS } from '../../lab/sim/faults.js';
import type { Plan } from '../../lab/sim/plan.js';
import { playSeed } from '../../lab/sim/play.js';
import { freshKeys } from '../../lab/sim/workloads/kv.js';

const PLAN: Partial<Plan> = {
  ...{ service: 'kv', workloads: [freshKeys], hasBursts: true, hasWatches: false, sites: null },
  ...{ members: 'founded', replicas: 3, frontends: 2, serves: false, hasPages: false },
  ...{ clients: 4, thinkMs: 20, loadMs: 1000, healsInTwoSteps: false, hasLargeValues: false },
  ...{ hasBuiltInKv: false, hasTickets: false, hasTransactions: false },
  faults: FAULT_KINDS.filter(({ name }) => name.endsWith(' frames')),
};

describe('a simulated cluster', () => {
  it('shows each check the earlier updates of its burst, under a rule', async () => {
    const plan = { ...PLAN, clients: 2, loadMs: 2000, hasTenants: true };
    const report = await playSeed(2, await makeComponents(), { trace: false, plan });
    expect(report.problems).to.deep.equal([]);
    expect(report.features).to.include.members(['bursts', 'claims']);
  });

  it('executes bursts in call order at every replica', async () => {
    const report = await playSeed(2, await makeComponents(), { trace: false, plan: PLAN });
    expect(report.problems).to.deep.equal([]);
    expect(report.features).to.include('bursts');
  });
});
