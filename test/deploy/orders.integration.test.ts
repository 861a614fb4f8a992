/** Each template in deploy/ founds one cluster, in whatever order its members start (rule C1). */

import { expect } from 'chai';
import { until } from '../../lab/processes/until.js';
import { read } from '../docs/pages.js';
import { canDeploy, Deployment, type Supervised } from './deployment.js';
import {
  composeWorkloads,
  kubernetesWorkloads,
  POD_RESOLVER,
  systemdWorkloads,
  type Workload,
} from './recipes.js';

const SUBNET = '10.0.0.';
const ORDERS = ['012', '021', '102', '120', '201', '210'];

const TEMPLATES: Record<string, () => readonly Workload[]> = {
  'hearsay.service': () => systemdWorkloads('hearsay'),
  'hearsay-replica.service': () => systemdWorkloads('hearsay-replica'),
  'compose.yaml': composeWorkloads,
  'kubernetes.yaml': () => kubernetesWorkloads(read('deploy/kubernetes.yaml'), SUBNET),
};

for (const [template, workloadsOf] of Object.entries(TEMPLATES)) {
  describe(`the members of ${template} (left out without root, or without one of its programs)`, () => {
    let deployment: Deployment;
    let workloads: readonly Workload[];
    let running: Supervised[];

    /** Starts each member once the previous member waits, and returns the number of foundings. */
    async function startInOrder(order: string): Promise<number> {
      running = [];
      for (const index of order) {
        const previous = running.at(-1);
        if (previous !== undefined)
          await until('a wait', async () => /waits for|is ready/.test(previous.stderr()));
        running.push(deployment.start(workloads[Number(index)] ?? expect.fail()));
      }
      await deployment.healthy(...running);
      expect(running.flatMap(({ exits }) => exits)).to.deep.equal([]);
      return running.filter((each) => each.stderr().includes('has founded')).length;
    }

    before(async function () {
      if (!canDeploy()) this.skip();
      deployment = new Deployment(SUBNET);
      workloads = workloadsOf();
      await deployment.prepare(workloads, template === 'kubernetes.yaml' ? POD_RESOLVER : '');
    });

    afterEach(async function () {
      const error = this.currentTest?.err;
      if (error !== undefined) error.message += `\n${deployment.log}`;
      await Promise.all(running.map((each) => each.stop()));
      for (const workload of workloads) deployment.loseVolumes(workload);
    });

    after(() => deployment?.close());

    for (const order of ORDERS) {
      it(`start from nothing in the order ${order}`, async () => {
        expect(await startInOrder(order)).to.equal(1);
      });
    }

    it('found no second cluster if the founder starts first without its volume', async () => {
      await startInOrder('012');
      await Promise.all(running.map((each) => each.stop()));
      const [first = expect.fail(), ...others] = workloads;
      deployment.loseVolumes(first);
      const founder = deployment.start(first);
      running = [founder];
      // A founder listens for 3 s.
      const endMs = performance.now() + 5000;
      await until('a long wait', async () => {
        expect(founder.stderr()).not.to.include('has founded');
        return founder.stderr().includes('whether a cluster exists') && performance.now() > endMs;
      });
      running.push(...others.map((workload) => deployment.start(workload)));
      await deployment.healthy(...running);
      expect(founder.stderr()).to.include('with the snapshot of').and.not.include('has founded');
    });
  });
}
