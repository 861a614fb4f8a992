/** Simulator runs in which many queries move to readers. The mutants of rule A49 name them. */

import { expect } from 'chai';
import { makeComponents } from '../../lab/sim/components.js';
import { FAULT_KINDS } from '../../lab/sim/faults.js';
import type { Plan } from '../../lab/sim/plan.js';
import { playSeed } from '../../lab/sim/play.js';
import { freshKeys } from '../../lab/sim/workloads/kv.js';
import { forcedCells, stocks } from '../../lab/sim/workloads/kv-forced.js';

async function expectSound(seed: number, faults: RegExp, own: Partial<Plan>): Promise<void> {
  const plan: Partial<Plan> = {
    ...{
      service: 'kv',
      hasBuiltInKv: true,
      hasTickets: false,
      hasTransactions: false,
      hasReaders: true,
      sites: null,
    },
    ...{
      members: 'founded',
      replicas: 3,
      branches: 0,
      frontends: 2,
      serves: false,
    },
    ...{ clients: 12, thinkMs: 20, loadMs: 1500, healsInTwoSteps: false, hasLargeValues: false },
    ...{ devices: 0, hasRestore: false, awayDays: 0, faultsAtOnce: 2, calmMs: 100, minZones: 1 },
    ...{ hasWatches: false, hasBursts: false, hasConsumer: false, hasTenants: false, ...own },
    faults: FAULT_KINDS.filter(({ name }) => faults.test(name)),
  };
  const report = await playSeed(seed, await makeComponents(), { trace: false, plan });
  expect(report.problems).to.deep.equal([]);
  expect(report.features).to.include('long queries');
}

describe('a query in a simulated reader', () => {
  it('reads the state of its timestamp', () =>
    expectSound(4, /^crash$/, { workloads: [forcedCells, stocks], hasPages: true }));

  it('is as fresh as any other', () =>
    expectSound(2, /^(isolated replica|partial partition|ring)$/, {
      workloads: [freshKeys],
      hasPages: false,
    }));
});
