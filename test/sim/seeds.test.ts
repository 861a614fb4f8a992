/** Runs a few seeds that cover every fault, and checks that seeds repeat exactly. `hearsay sim --seeds N` runs more. */

import { expect } from 'chai';
import { makeComponents } from '../../lab/sim/components.js';
import { FAULT_KINDS } from '../../lab/sim/faults.js';
import { drawPlan, type Plan } from '../../lab/sim/plan.js';
import { type PlayComponents, playSeed } from '../../lab/sim/play.js';
import { resultOf, Summary } from '../../lab/sim/summary.js';
import { WORKLOADS } from '../../lab/sim/workloads/all.js';

const FIRST_SEEDS = 10;

/** The first seeds, and each later seed that adds a fault, a workload or a size of cluster. */
function coveringPlans(): Plan[] {
  const covered = new Set<string | number>();
  return Array.from({ length: 200 }, (_, index) => drawPlan(index + 1)).filter((plan) => {
    const before = covered.size;
    for (const { name } of [...plan.faults, ...plan.workloads]) covered.add(name);
    return covered.add(plan.replicas).size > before || plan.seed <= FIRST_SEEDS;
  });
}

const plans = coveringPlans();
const SEEDS = plans.length;

describe('seeds that cover the simulator', function () {
  this.timeout(120_000);
  let components: PlayComponents;
  const summary = new Summary();
  before(async () => {
    components = await makeComponents();
  });

  for (const { seed } of plans) {
    it(`seed ${seed} keeps every promise`, async () => {
      const report = await playSeed(seed, components, { trace: false });
      summary.add(resultOf(report));
      expect(report.problems, `hearsay sim --seed ${seed}`).to.deep.equal([]);
    });
  }

  it('saw every kind of fault', () => {
    const struck = Object.keys(summary.figures.faults);
    expect(struck).to.have.members(FAULT_KINDS.map(({ name }) => name));
    const { lost, duplicated, reordered } = summary.figures.frames;
    for (const count of [lost, duplicated, reordered]) expect(count).to.be.greaterThan(SEEDS / 4);
  });

  it('played every workload, in clusters of every size', () => {
    const names = new Set(plans.flatMap(({ workloads }) => workloads.map(({ name }) => name)));
    expect([...names]).to.have.members(WORKLOADS.map(({ name }) => name));
    expect(new Set(plans.map(({ replicas }) => replicas))).to.have.property('size', 9);
    expect(new Set(plans.map(({ frontends }) => frontends))).to.have.property('size', 5);
    expect(Math.max(...plans.map(({ clients }) => clients))).to.be.greaterThan(15);
  });

  it('reports the share of seeds that ran each feature', () => {
    const hosts = ['serve', 'pages', 'restart from pages', 'slow code', 'service upgrade'];
    expect(summary.features).to.include.keys(hosts);
    expect(summary.text()).to.include(
      `sites ${Math.round((100 * (summary.features['sites'] ?? 0)) / SEEDS)}%`,
    );
  });

  it('compared states under load', () => {
    expect(summary.figures.cuts).to.be.greaterThan(SEEDS);
  });

  it('had more requests succeed than fail', () => {
    const { acknowledged, answered, failed, unknown } = summary.figures;
    expect(acknowledged + answered).to.be.greaterThan(10 * (failed + unknown));
  });
});

describe('a cluster with a key', function () {
  this.timeout(60_000);

  it('keeps every promise', async () => {
    const report = await playSeed(3, await makeComponents(), { trace: false, hasKey: true });
    expect(report.problems, 'hearsay sim --key --seed 3').to.deep.equal([]);
  });
});

describe('a seed', function () {
  this.timeout(60_000);

  for (const seed of [3, 7]) {
    it(`tells the same story each time (${seed})`, async () => {
      const components = await makeComponents();
      const [first, second] = [
        await playSeed(seed, components, { trace: true }),
        await playSeed(seed, components, { trace: true }),
      ];
      expect(first.events.length).to.be.greaterThan(200);
      expect(JSON.stringify(second.events)).to.equal(JSON.stringify(first.events));
      expect(second.digest).to.equal(first.digest);
    });
  }

  it('goes the same way whether its story is told or not', async () => {
    const components = await makeComponents();
    const told = await playSeed(5, components, { trace: true });
    const untold = await playSeed(5, components, { trace: false });
    expect(untold.digest).to.equal(told.digest);
  });
});
