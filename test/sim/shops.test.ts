/** A simulator run with devices that edit predicted rows, and create scopes. The mutants of rule N12 name this test. */

import { expect } from 'chai';
import { isolatedReplica } from '../../lab/faults/partitions.js';
import { makeComponents } from '../../lab/sim/components.js';
import type { Plan } from '../../lab/sim/plan.js';
import { playSeed } from '../../lab/sim/play.js';
import { hotKeys } from '../../lab/sim/workloads/kv.js';

const PLAN: Partial<Plan> = {
  ...{
    service: 'kv',
    workloads: [hotKeys],
    hasBuiltInKv: false,
    hasTransactions: true,
    hasShops: true,
    devices: 0,
  },
  ...{ members: 'founded', replicas: 3, frontends: 2, serves: false, hasPages: false, sites: null },
  ...{ clients: 1, loadMs: 6000, faults: [isolatedReplica], healsInTwoSteps: false, minZones: 1 },
  ...{ hasBursts: false, hasLargeValues: false, hasWatches: false, hasConsumer: true },
};

describe('simulated devices with predictions', function () {
  this.timeout(120_000);

  it('write only to the rows that their users have seen', async () => {
    const options = { trace: false, plan: PLAN };
    const components = await makeComponents();
    const missing = new Set([
      'edits of predicted rows',
      'edits of rows that got another key',
      'scopes begun on devices',
    ]);
    // The schedule decides whether two devices take the same number.
    for (let seed = 1; seed <= 8 && missing.size > 0; seed++) {
      const { problems, features } = await playSeed(seed, components, options);
      expect(problems, `seed ${seed}`).to.deep.equal([]);
      for (const feature of features) missing.delete(feature);
    }
    expect([...missing]).to.deep.equal([]);
  });
});
