/** Runs a few seeds that cover every fault, and checks that seeds repeat exactly. `hearsay sim --seeds N` runs more. */

import { expect } from 'chai';
import { makeComponents } from '../../lab/sim/components.js';
import { FAULT_KINDS } from '../../lab/sim/faults.js';
import { BRANCH_FAULTS } from '../../lab/sim/faults/branches.js';
import type { FaultKind } from '../../lab/sim/faults/fault.js';
import { drawPlan, type Plan } from '../../lab/sim/plan.js';
import { type PlayComponents, type PlayOptions, playSeed } from '../../lab/sim/play.js';
import { resultOf, Summary } from '../../lab/sim/summary.js';
import { WORKLOADS } from '../../lab/sim/workloads/all.js';

/** The seeds that once failed, and what each shows. */
const REGRESSIONS = new Map([
  [102, 'renews the token of a client that has just moved to another front end'],
  [1496, 'relays entries to a branch that has fetched earlier entries, which are compacted'],
  [1815, 'lets an answer show a refusal that a restore then undoes'],
  [461, 'lets a branch that joined after a recovery depend on earlier entries'],
  [78, 'enrols a branch again although the answer to its revocation was lost'],
  [170, 'ends an absence before it retires the identity that has returned'],
  [485, 'notices that the only member has retired a branch without its report'],
  [689, 'ends the absence of a retired replica that follows an earlier primary'],
  [834, 'stops a branch in order while its successor joins'],
  [1239, 'orders a late payment after a forced update of the rooms'],
  [1589, 'keeps borrowed rows while a frozen tab stores an older answer'],
]);

const drawn = Array.from({ length: 1000 }, (_, index) => drawPlan(index + 1));

function traitsOf(plan: Plan): string[] {
  const { faults, workloads, members, replicas, minZones } = plan;
  const flags = (
    [
      'serves',
      'hasPages',
      'hasWatches',
      'hasConsumer',
      'hasTenants',
      'hasLargeValues',
      'healsInTwoSteps',
    ] as const
  ).filter((flag) => plan[flag]);
  const names = [...faults, ...workloads].map(({ name }) => name);
  names.push(`${plan.service} in edition ${plan.edition}`);
  if (plan.awayDays > 0) names.push('days offline');
  return [...names, ...flags, members, replicas > 3 ? 'large' : 'small', `${minZones} zones`];
}

/** Adds few and cheap seeds to the regressions, until all together have every fault, workload and feature. */
function coveringPlans(): Plan[] {
  const chosen = [...REGRESSIONS.keys()].map(drawPlan);
  const missing = new Set(drawn.flatMap(traitsOf));
  for (const trait of chosen.flatMap(traitsOf)) missing.delete(trait);
  const gainOf = (plan: Plan): number =>
    traitsOf(plan).filter((trait) => missing.has(trait)).length /
    Math.max(3, plan.replicas + plan.branches);
  while (missing.size > 0) {
    const best = drawn.reduce((one, other) => (gainOf(other) > gainOf(one) ? other : one));
    for (const trait of traitsOf(best)) missing.delete(trait);
    chosen.push(best);
  }
  return chosen;
}

type Outcomes = Record<'acknowledged' | 'answered' | 'failed' | 'unknown', number>;

const failedShareOf = ({ acknowledged, answered, failed, unknown }: Outcomes): number =>
  (failed + unknown) / (acknowledged + answered + failed + unknown);

const plans = coveringPlans();
const SEEDS = plans.length;

describe('seeds that cover the simulator', function () {
  this.timeout(300_000);
  let components: PlayComponents;
  const summary = new Summary();
  const failedShares: number[] = [];
  before(async () => {
    components = await makeComponents();
  });

  for (const { seed } of plans) {
    it(`seed ${seed} ${REGRESSIONS.get(seed) ?? 'keeps every promise'}`, async () => {
      const report = await playSeed(seed, components, { trace: false });
      summary.add(resultOf(report));
      failedShares.push(failedShareOf(report.figures));
      expect(report.problems, `hearsay sim --seed ${seed}`).to.deep.equal([]);
    });
  }

  it('saw every kind of fault', () => {
    const struck = Object.keys(summary.figures.faults);
    expect(struck).to.have.members([...FAULT_KINDS, ...BRANCH_FAULTS].map(({ name }) => name));
  });

  for (const kind of ['lost', 'duplicated', 'reordered']) {
    it(`saw ${kind} frames`, async () => {
      // A short fault may meet no frame, so further seeds with that fault run until one does.
      const further = drawn.filter(({ faults }) =>
        faults.some(({ name }) => name === `${kind} frames`),
      );
      let count = summary.figures.frames[kind];
      for (const { seed } of further.slice(0, 5)) {
        if (count === 0)
          count = (await playSeed(seed, components, { trace: false })).figures.frames[kind];
      }
      expect(count).to.be.greaterThan(0);
    });
  }

  it('played every workload, and draws clusters of every size', () => {
    const names = new Set(plans.flatMap(({ workloads }) => workloads.map(({ name }) => name)));
    expect([...names]).to.have.members(WORKLOADS.map(({ name }) => name));
    expect(new Set(drawn.map(({ replicas }) => replicas))).to.have.property('size', 9);
    expect(new Set(drawn.map(({ frontends }) => frontends))).to.have.property('size', 5);
    expect(Math.max(...drawn.map(({ clients }) => clients))).to.be.greaterThan(15);
  });

  it('reports the share of seeds that ran each feature', () => {
    const hosts = ['serve', 'pages', 'restart from pages', 'slow code', 'service upgrade'];
    expect(summary.features).to.include.keys(...hosts, 'backlog');
    expect(new Summary().text()).to.include('features: none');
    expect(summary.text()).to.include(
      `sites ${Math.round((100 * (summary.features['sites'] ?? 0)) / SEEDS)}%`,
    );
  });

  it('draws edition 2 for most seeds, and plays both editions', () => {
    expect(drawn.filter(({ edition }) => edition === 2).length).to.be.above(0.75 * drawn.length);
    const ofEdition1 = plans.filter(({ edition }) => edition === 1).length;
    expect(summary.features).to.include({
      'edition 1': ofEdition1,
      'edition 2': SEEDS - ofEdition1,
    });
  });

  it('compared states under load', () => {
    expect(summary.figures.cuts).to.be.greaterThan(SEEDS);
  });

  it('had far more requests succeed than fail', () => {
    // An outage fails all updates of a burst, so a few seeds dominate the total.
    expect(failedShares.toSorted((a, b) => a - b)[SEEDS >> 1]).to.be.below(0.1);
    expect(failedShareOf(summary.figures)).to.be.below(0.25);
  });
});

describe('a seed', function () {
  this.timeout(300_000);
  const play = async (options: PlayOptions) => playSeed(6, await makeComponents(), options);

  it('keeps every promise with a cluster key', async () => {
    const { problems } = await play({ trace: false, hasKey: true });
    expect(problems, 'hearsay sim --key --seed 6').to.deep.equal([]);
  });

  it('kills a replica under load only after an earlier cut has broken its connections', async () => {
    const breakAfterMs = 20_000;
    let breaksAtMs = Infinity;
    const lateBreak: FaultKind = {
      ...{ name: 'late break', replicasAtLeast: 3 },
      async strike({ world }) {
        world.network.cut('rm-1', 'rm-2', { breakAfterMs });
        breaksAtMs = world.scheduler.wallMs() + breakAfterMs;
        await world.pause(100);
        world.network.mend('rm-1', 'rm-2');
        return true;
      },
    };
    const plan = {
      replicas: 3,
      sites: null,
      loadMs: 1000,
      healsInTwoSteps: true,
      faults: [lateBreak],
    };
    const { problems, events } = await play({ trace: true, plan });
    expect(problems).to.deep.equal([]);
    const death = events.find(({ event }) => event.includes('about to die'));
    expect(death?.at).to.be.at.least(breaksAtMs);
  });

  it('plays the same run each time, with and without a trace', async () => {
    const [first, second] = [await play({ trace: true }), await play({ trace: true })];
    expect(first.events.length).to.be.greaterThan(200);
    expect(JSON.stringify(second.events)).to.equal(JSON.stringify(first.events));
    expect(second.digest).to.equal(first.digest);
    expect((await play({ trace: false })).digest).to.equal(first.digest);
  });
});
