/** Simulator runs with offline stores. The mutants of rule A29 name this test. */

import { expect } from 'chai';
import { makeComponents } from '../../lab/sim/components.js';
import { FAULT_KINDS } from '../../lab/sim/faults.js';
import { BRANCH_FAULTS } from '../../lab/sim/faults/branches.js';
import type { FaultKind } from '../../lab/sim/faults/fault.js';
import type { Plan } from '../../lab/sim/plan.js';
import { playSeed } from '../../lab/sim/play.js';
import { resultOf, Summary } from '../../lab/sim/summary.js';
import { freshKeys } from '../../lab/sim/workloads/kv.js';

const PLAN: Partial<Plan> = {
  ...{ service: 'kv', workloads: [freshKeys], hasBursts: false, hasWatches: false, sites: null },
  ...{ members: 'founded', replicas: 2, frontends: 2, serves: false, hasPages: false, minZones: 1 },
  ...{ clients: 1, thinkMs: 100, loadMs: 4000, healsInTwoSteps: false, hasLargeValues: false },
  ...{ hasBuiltInKv: true, hasTickets: false, hasTransactions: false },
  ...{ devices: 4, awayDays: 21, hasRestore: true },
  faults: FAULT_KINDS.filter(({ name }) => /^(lost frames|slow network)$/.test(name)),
};

const lostLoneMember: FaultKind = {
  name: 'lost disk of a lone member',
  replicasAtLeast: 3,
  losesDisk: true,
  async strike(scene) {
    const { world } = scene;
    const host = scene.pickReplicaHost();
    if (host === undefined) return false;
    const others = world.replicas.filter((other) => other !== host);
    for (const other of others) await other.crash();
    await world.pause(2500);
    const isStruck = host.driver !== null && scene.takeDiskLoss(host);
    await host.crash();
    if (isStruck) host.loseDisk();
    for (const each of [...others, host]) await scene.bringUp(each);
    return isStruck;
  },
};

const SEEDS = { least: 5, most: 20 };

const EVENTS = [
  ...['done', 'rejected', 'refused (service)', 'refused (dependant)', 'logouts'],
  ...['frozen with a claim', 'sent again', 'summaries', 'opened offline', 'prepared and done'],
  ...['waited, then done', 'waited, then withdrawn', 'withdrawn', 'too late to withdraw'],
  ...['retried', 'retried with a new id', 'refused (lost)', 'retried after a restore'],
  ...[
    'met a full quota',
    'passed a stalled queue',
    'stamped again after days',
    'lost after a logout',
  ],
  'overtaken, and lost to the later call',
  ...['queue', 'claim', 'report', 'answer'].flatMap((step) => [
    `crash before ${step}`,
    `crash after ${step}`,
  ]),
];

describe('simulated devices', function () {
  this.timeout(600_000);

  it('give each update one effect, through crashes, weeks offline, logouts and a restore', async () => {
    const components = await makeComponents();
    const summary = new Summary();
    const hasAllEvents = () => EVENTS.every((event) => event in summary.figures.offline);
    let seed = 0;
    // Any change of timing alters what a seed does, so further seeds run until each event has occurred.
    while (seed < SEEDS.least || (seed < SEEDS.most && !hasAllEvents())) {
      const report = await playSeed(++seed, components, { trace: false, plan: PLAN });
      expect(report.problems, `seed ${seed}`).to.deep.equal([]);
      summary.add(resultOf(report));
    }
    expect(summary.features).to.include({ 'offline stores': seed, 'days offline': seed });
    expect(summary.figures.offline).to.include.keys(EVENTS);
  });

  it('send an update again, or list it, if it has died with the disk of a branch (rule K13)', async () => {
    const lostDisk = BRANCH_FAULTS.filter(({ name }) => name === 'lost disk of a branch');
    const plan = {
      ...{ ...PLAN, frontends: 0, serves: true, branches: 2, hasRows: false },
      ...{ loadMs: 6000, awayDays: 0, hasRestore: false },
      faults: [...lostDisk, ...lostDisk, ...lostDisk],
    };
    const components = await makeComponents();
    const summary = new Summary();
    for (const seed of [3, 10, 11]) {
      const report = await playSeed(seed, components, { trace: false, plan });
      expect(report.problems, `seed ${seed}`).to.deep.equal([]);
      summary.add(resultOf(report));
    }
    expect(summary.figures.offline).to.include.keys('sent again after a lost disk');
  });

  it('send an update again if it has died with the disk of a lone member (rule K13)', async () => {
    const plan = { ...PLAN, replicas: 3, branches: 0, hasRows: false, faults: [lostLoneMember] };
    const components = await makeComponents();
    let resends = 0;
    for (let seed = 1; seed <= SEEDS.most && resends < 3; seed++) {
      const report = await playSeed(seed, components, {
        trace: false,
        plan: { ...plan, loadMs: 8000, awayDays: 0, hasRestore: false },
      });
      expect(report.problems, `seed ${seed}`).to.deep.equal([]);
      const summary = new Summary();
      summary.add(resultOf(report));
      resends += Number('sent again after a lost disk' in summary.figures.offline);
    }
    expect(resends).to.equal(3);
  });

  it('open with the last stored answer, if a failed read has kept a later answer from the storage', async () => {
    const report = await playSeed(1151, await makeComponents(), {
      trace: false,
      plan: { hasTickets: false, hasTransactions: false },
    });
    expect(report.problems).to.deep.equal([]);
    expect(resultOf(report).features).to.include('offline stores');
  });

  it("ignore a frozen tab's answer from before an origin was dropped", async () => {
    const report = await playSeed(723, await makeComponents(), {
      trace: false,
      plan: { hasTickets: false, hasTransactions: false },
    });
    expect(report.problems).to.deep.equal([]);
    expect(resultOf(report).features).to.include('offline stores');
  });
});
