/** Simulator runs with a forced setup. The mutants of merged tables, watches and claims name these tests. */

import { expect } from 'chai';
import type { TableWrite } from '../../lab/check/boards-model.js';
import { isolatedReplica } from '../../lab/faults/partitions.js';
import { observeExecutions } from '../../lab/sim/audit/executions.js';
import { makeComponents } from '../../lab/sim/components.js';
import { FAULT_KINDS } from '../../lab/sim/faults.js';
import { serviceFaults } from '../../lab/sim/faults/service-code.js';
import type { MarkedService } from '../../lab/sim/clients/marks.js';
import type { Plan } from '../../lab/sim/plan.js';
import { playSeed } from '../../lab/sim/play.js';
import { mergedRows, paidRows } from '../../lab/sim/workloads/boards.js';
import { hotKeys } from '../../lab/sim/workloads/kv.js';

/** Many clients on slow links write concurrently. */
const BUSY: Partial<Plan> = {
  ...{ members: 'founded', replicas: 3, frontends: 2, serves: false, hasPages: false },
  ...{ clients: 20, thinkMs: 20, loadMs: 1500, network: { minDelayMs: 1, maxDelayMs: 30 } },
  ...{ faults: [isolatedReplica], healsInTwoSteps: false, hasLargeValues: false, minZones: 1 },
  ...{
    frontendTurnMs: 0,
    hasBursts: false,
    hasBuiltInKv: false,
    hasTickets: false,
    hasTransactions: false,
  },
  hasFolders: false,
};

const TICKETS: Partial<Plan> = {
  ...{ service: 'kv', workloads: [hotKeys], hasTickets: true, hasWatches: false, sites: null },
  ...{ clients: 2, thinkMs: 200, loadMs: 8000, devices: 0 },
};

/** The third replica gets an hour only with the next batch (rule A48), and may be the primary. */
const TRANSACTIONS: Partial<Plan> = {
  ...{ ...TICKETS, hasTickets: false, hasTransactions: true, loadMs: 6000, readForMs: 0 },
  ...{ hasShops: false, branches: 0, network: { minDelayMs: 1, maxDelayMs: 3 } },
};

const FOLDERS: Partial<Plan> = {
  ...{ ...TRANSACTIONS, hasFolders: true, hasShops: false, hasConsumer: true },
  ...{ faults: [], loadMs: 5000 },
};

/** Any change of timing alters what a seed does, so further seeds run until one has the feature. */
async function expectRun(first: number, plan: Partial<Plan>, feature: string): Promise<void> {
  const options = { trace: false, plan: { ...BUSY, ...plan } };
  const components = await makeComponents();
  for (let seed = first; seed < first + 8; seed++) {
    const { problems, features } = await playSeed(seed, components, options);
    expect(problems, `seed ${seed}`).to.deep.equal([]);
    if (features.includes(feature)) return;
  }
  expect.fail(`no seed has reached ${feature}`);
}

interface ExecutedWrite extends TableWrite {
  readonly board: unknown;
  readonly stamp: string;
}

const covers = (removal: ExecutedWrite, write: ExecutedWrite): boolean =>
  removal.method === 'removeAll' &&
  ['put', 'ensure'].includes(write.method) &&
  removal.board === write.board &&
  `${write.table}/${write.id}`.startsWith(`${removal.table}/${removal.id}`);

/** Adds to `events` how removals by prefix meet other writes, as each replica executes them. */
function withRemovalEvents(first: MarkedService, events: Set<string>): MarkedService {
  const executed = new WeakMap<object, ExecutedWrite[]>();
  let newestVersion = 0;

  function note(db: object, write: ExecutedWrite, version: number): void {
    const before = executed.get(db) ?? [];
    const later = before.filter(({ stamp }) => stamp > write.stamp);
    executed.set(db, [...before, write]);
    newestVersion = Math.max(newestVersion, version);
    const when = version < newestVersion ? ' at a replica that awaits its upgrade' : '';
    if (later.some((other) => covers(other, write))) events.add(`late write${when}`);
    if (later.some((other) => covers(write, other))) events.add(`late removal${when}`);
  }

  return observeExecutions(first, ({ db, args, stamp, version }) => {
    for (const write of (args['writes'] ?? []) as TableWrite[])
      note(db, { ...write, board: args['board'], stamp }, version);
  });
}

describe('a simulated cluster', function () {
  this.timeout(120_000);

  it('removes rows by prefix as the model does, against late writes and during an upgrade', async () => {
    const events = new Set<string>();
    const components = await makeComponents();
    const { boards } = components.services;
    const service = withRemovalEvents(boards.service, events);
    const services = { ...components.services, boards: { ...boards, service } };
    const plan: Partial<Plan> = {
      ...BUSY,
      ...{ service: 'boards', workloads: [mergedRows], hasWatches: false, sites: null },
      ...{ hasTenants: false, clients: 12, loadMs: 500 },
      faults: serviceFaults.filter(({ name }) => name === 'service upgrade'),
    };
    // A wrong merge shows only if no later write hides it, so one seed is not enough.
    for (let seed = 1; seed <= 3 || (seed <= 6 && events.size < 4); seed++) {
      const { problems } = await playSeed(
        seed,
        { ...components, services },
        { trace: false, plan },
      );
      expect(problems, `seed ${seed}`).to.deep.equal([]);
    }
    expect([...events]).to.have.members([
      'late write',
      'late removal',
      'late write at a replica that awaits its upgrade',
      'late removal at a replica that awaits its upgrade',
    ]);
  });

  it('follows the model of merged tables, and keeps updates with minZones if a site is lost', () =>
    expectRun(
      2,
      { service: 'boards', workloads: [mergedRows], hasWatches: false, sites: [5, 5] },
      'minZones',
    ));

  it('merges the writes of forced updates in their order, and drops those of refusals', () =>
    expectRun(
      3,
      { service: 'boards', workloads: [paidRows], hasWatches: true, sites: null },
      'watches',
    ));

  it('refuses exactly the edits whose rows are missing', () =>
    expectRun(3, TICKETS, 'missing rows'));

  it('gives each transaction the result of a serial replay', async () => {
    for (const seed of [1, 2]) await expectRun(seed, TRANSACTIONS, 'transactions');
  });

  it('leaves no orphan in a forced table, and reports each other orphan', () =>
    expectRun(5, FOLDERS, 'orphans'));

  it('keeps callers with different claims apart, in queries, watches and updates', () =>
    expectRun(
      2,
      {
        service: 'kv',
        workloads: [hotKeys],
        hasTenants: true,
        clients: 2,
        loadMs: 5000,
        sites: null,
      },
      'claims',
    ));

  it('follows ranges through the migration of an upgrade', () =>
    expectRun(
      1,
      {
        ...{ service: 'kv', workloads: [hotKeys], hasWatches: true, sites: null },
        ...{ clients: 2, loadMs: 500 },
        faults: serviceFaults.filter(({ name }) => name === 'service upgrade'),
      },
      'service upgrade',
    ));

  it('sends differences through lost frames, moves and upgrades', async () => {
    const plan: Partial<Plan> = {
      ...BUSY,
      ...{ service: 'boards', workloads: [mergedRows], hasWatches: true, sites: null },
      ...{ hasTenants: false, devices: 0, clients: 4, thinkMs: 100, loadMs: 3000 },
      faults: FAULT_KINDS.filter(({ name }) =>
        /^(lost frames|client moves|service upgrade)$/.test(name),
      ),
    };
    const missing = new Set(['differences', 'bases from another connection', 'service upgrade']);
    const components = await makeComponents();
    for (let seed = 1; seed <= 2 || (seed <= 12 && missing.size > 0); seed++) {
      const { problems, features } = await playSeed(seed, components, { trace: false, plan });
      expect(problems, `seed ${seed}`).to.deep.equal([]);
      for (const feature of features) missing.delete(feature);
    }
    expect([...missing]).to.deep.equal([]);
  });

  // Only some runs let a watcher meet an outdated shared run.
  it('gives watches valid answers, up to the final value', async () => {
    const plan: Partial<Plan> = {
      service: 'kv',
      workloads: [hotKeys],
      hasWatches: true,
      sites: null,
    };
    for (const seed of [2, 3, 4, 5]) await expectRun(seed, plan, 'watches');
  });
});
