/** Plays the seeds that once failed, and checks that seeds repeat exactly. many-seeds.integration.test.ts plays 2,000. */

import { expect } from 'chai';
import { makeComponents } from '../../lab/sim/components.js';
import { FAULT_KINDS } from '../../lab/sim/faults.js';
import { BRANCH_FAULTS } from '../../lab/sim/faults/branches.js';
import type { FaultKind } from '../../lab/sim/faults/fault.js';
import { crashWithinGroup } from '../../lab/sim/faults/views.js';
import { drawPlan, type Plan } from '../../lab/sim/plan.js';
import {
  type PlayComponents,
  type PlayOptions,
  playSeed,
  simulatedServiceOf,
} from '../../lab/sim/play.js';
import { resultOf, Summary } from '../../lab/sim/summary.js';
import { WORKLOADS } from '../../lab/sim/workloads/all.js';

/** The seeds that once failed with logged calls, and what each shows. */
const CALL_REGRESSIONS = new Map([
  [102, 'renews the token of a client that has just moved to another front end'],
  [1496, 'relays entries to a branch that has fetched earlier entries, which are compacted'],
  [1815, 'lets an answer show a refusal that a restore then undoes'],
  [461, 'lets a branch that joined after a recovery depend on earlier entries'],
  [78, 'enrols a branch again although the answer to its revocation was lost'],
  [170, 'ends an absence before it retires the identity that has returned'],
  [485, 'notices that the only member has retired a branch without its report'],
  [689, 'ends the absence of a retired replica that follows an earlier primary'],
  [440, 'serves a joiner although a message of the snapshot lock was lost'],
  [1935, "lets only other edits pass a full queue with order 'queue'"],
  [346, 'ends the absence of a retired replica whose report comes after the activation'],
  [806, 'keeps the order of salvaged updates that have executed by the records of peers'],
  [834, 'stops a branch in order while its successor joins'],
  [1239, 'orders a late payment after a forced update of the rooms'],
  [1589, 'keeps borrowed rows while a frozen tab stores an older answer'],
  [165, 'raises the cluster version only after a retired branch of the older release has left'],
  [166, 'compares branches only after the update of a check at rest could reach them'],
  [7033, 'ends a drain whose end a cut has swallowed'],
  [7479, 'compares branches only after the last update could reach them'],
  [7488, 'does the same while only one branch lacks that update'],
]);

const SEEDS_WITH_ALL_CLIENTS = new Set([822, 1435, 1830]);

const REGRESSIONS = new Map([
  ...CALL_REGRESSIONS,
  [25, 'lets an upgraded member catch up, although its log is full before the migration'],
  [69, 'serves queries after the row check of a logged call and a stop'],
  [291, 'marks the second body of a retry that meets an upgraded branch'],
  [312, 'lets the office refuse no new update of a home from an old copy of its rows'],
  [460, 'stops a process whose listener has a connection that it has not yet opened'],
  [613, 'waits for a late sweep of tombstones, and for a third member before a disk is lost'],
  [1668, 'names a recent overrun if a front end stops an apply early'],
  [866, 'compares a device only with a replica that has the last updates'],
  [822, 'does the same while only a branch has those updates'],
  [1435, 'expects fresh checks only after an earlier cut has broken its connections'],
  [1578, 'reports a whole table in the feed of a replica that lacks this table'],
  [1740, "judges an erased update by the cluster's clock, which the hello has not named"],
  [1817, 'replays a record after the dropped origins that its dependencies omit'],
  [
    1830,
    'executes the updates of a returning branch once, although a device has reported them as lost',
  ],
]);

function planOf(seed: number): Plan {
  // Further faults, devices and clients would change the schedule in which these seeds have failed.
  const whole = drawPlan(seed);
  if ([312, 460, 613, 1668, 1740].includes(seed)) return whole;
  const faults = whole.faults.filter((fault) => fault !== crashWithinGroup);
  const earlier = { ...whole, faults, hasHomes: false, hasStock: false };
  if (SEEDS_WITH_ALL_CLIENTS.has(seed)) return earlier;
  const plan = { ...earlier, hasShops: false, hasFolders: false };
  return CALL_REGRESSIONS.has(seed)
    ? { ...plan, hasBuiltInKv: true, hasTickets: false, hasTransactions: false }
    : plan;
}

const drawn = Array.from({ length: 1000 }, (_, index) => drawPlan(index + 1));

const sizeOf = ({ replicas, branches, clients }: Plan): number => (replicas + branches) * clients;

type Outcomes = Record<'acknowledged' | 'answered' | 'failed' | 'unknown', number>;

const failedShareOf = ({ acknowledged, answered, failed, unknown }: Outcomes): number =>
  (failed + unknown) / (acknowledged + answered + failed + unknown);

const plans = [...REGRESSIONS.keys()].map(planOf);
const SEEDS = plans.length;

describe('the simulator', function () {
  this.timeout(300_000);
  let components: PlayComponents;
  const summary = new Summary();
  const failedShares: number[] = [];
  before(async () => {
    components = await makeComponents();
  });

  for (const [seed, title] of REGRESSIONS) {
    it(`seed ${seed} ${title}`, async () => {
      const report = await playSeed(seed, components, { trace: false, plan: planOf(seed) });
      summary.add(resultOf(report));
      failedShares.push(failedShareOf(report.figures));
      expect(report.problems, `hearsay sim --seed ${seed}`).to.deep.equal([]);
    });
  }

  // A seed fails if one of its faults never strikes.
  it('draws every kind of fault', () => {
    const names = new Set(drawn.flatMap(({ faults }) => faults.map(({ name }) => name)));
    const kinds = [...FAULT_KINDS, ...BRANCH_FAULTS, crashWithinGroup];
    expect([...names]).to.have.members(kinds.map(({ name }) => name));
  });

  for (const kind of ['lost', 'duplicated', 'reordered']) {
    it(`saw ${kind} frames`, async () => {
      // A short fault may meet no frame, so further seeds with that fault run until one does.
      const further = drawn
        .filter(({ faults }) => faults.some(({ name }) => name === `${kind} frames`))
        .sort((one, other) => sizeOf(one) - sizeOf(other));
      let count = summary.figures.frames[kind];
      for (const { seed } of further.slice(0, 5)) {
        if (count === 0)
          count = (await playSeed(seed, components, { trace: false })).figures.frames[kind];
      }
      expect(count).to.be.greaterThan(0);
    });
  }

  it('draws every workload, and clusters of every size', () => {
    const names = new Set(drawn.flatMap(({ workloads }) => workloads.map(({ name }) => name)));
    expect([...names]).to.have.members(WORKLOADS.map(({ name }) => name));
    expect(new Set(drawn.map(({ replicas }) => replicas))).to.have.property('size', 9);
    expect(new Set(drawn.map(({ frontends }) => frontends))).to.have.property('size', 5);
    expect(Math.max(...drawn.map(({ clients }) => clients))).to.be.greaterThan(15);
  });

  it('reports the share of seeds that ran each feature', () => {
    const hosts = ['serve', 'pages', 'restart from pages', 'slow code', 'service upgrade'];
    expect(summary.features).to.include.keys(...hosts, 'backlog', 'built-in kv');
    expect(new Summary().text()).to.include('features: none');
    expect(summary.text()).to.include(
      `sites ${Math.round((100 * (summary.features['sites'] ?? 0)) / SEEDS)}%`,
    );
  });

  it("records the main workload's causal writes in a third of the seeds", () => {
    const recorded = drawn.filter((plan) => {
      const { recording } = simulatedServiceOf(plan, components).service;
      return ['set', 'edit'].some((operation) => recording.covers(operation));
    });
    expect(recorded.length).to.be.at.least(drawn.length / 3);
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

  it('passes although the devices of earlier seeds have filled their SQLite', async () => {
    const components = await makeComponents();
    const earlier = await components.loadDeviceSqlite();
    expect(() => {
      for (;;) void new earlier.Database();
    }).to.throw('out of memory');
    const { problems, features } = await playSeed(1121, components, { trace: false });
    expect(features).to.include('predicted rows');
    expect(problems).to.deep.equal([]);
  });

  it('plays the same run with and without a trace', async () => {
    const [traced, plain] = [await play({ trace: true }), await play({ trace: false })];
    expect(traced.events.length).to.be.greaterThan(200);
    expect(plain.digest).to.equal(traced.digest);
  });
});
