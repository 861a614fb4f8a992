/** Simulator runs with a device that holds rows. The mutants of rules A40 to A45 name tests of `test/device`, or this one. */

import { expect } from 'chai';
import { isolatedReplica } from '../../lab/faults/partitions.js';
import { makeComponents } from '../../lab/sim/components.js';
import { serviceFaults } from '../../lab/sim/faults/service-code.js';
import type { Plan } from '../../lab/sim/plan.js';
import { playSeed } from '../../lab/sim/play.js';
import { mergedRows } from '../../lab/sim/workloads/boards.js';

const PLAN: Partial<Plan> = {
  ...{ service: 'boards', hasTickets: false, workloads: [mergedRows], hasRows: true, devices: 0 },
  ...{ members: 'founded', replicas: 3, frontends: 2, serves: false, hasPages: false, sites: null },
  ...{ clients: 1, loadMs: 4000, faults: [isolatedReplica], healsInTwoSteps: false, minZones: 1 },
  ...{ hasBursts: false, hasLargeValues: false, hasWatches: false, hasConsumer: true },
};

describe('a simulated device with rows', function () {
  this.timeout(120_000);

  it("answers as the service's query would, through crashes, a lost right and a restore", async () => {
    const components = await makeComponents();
    const features = new Set<string>();
    // Half of the seeds end with a restore.
    for (let seed = 5; seed < 15 && !features.has('rows after a restore'); seed++) {
      const report = await playSeed(seed, components, { trace: false, plan: PLAN });
      expect(report.problems, `seed ${seed}`).to.deep.equal([]);
      for (const feature of report.features) features.add(feature);
    }
    expect([...features]).to.include.members([
      'predicted rows',
      'rows of several scopes',
      'rows after a restore',
    ]);
  });

  it('shows the same rows in both builds, through a release', async () => {
    const faults = serviceFaults.filter(({ name }) => name === 'service upgrade');
    const report = await playSeed(1, await makeComponents(), {
      trace: false,
      plan: { ...PLAN, faults },
    });
    expect(report.problems).to.deep.equal([]);
    expect([...report.features]).to.include('rows after a release');
  });
});
