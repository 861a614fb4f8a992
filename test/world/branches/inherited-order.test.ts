/** A successor's updates wait for their dependencies, which at first only one member has (rule D7). */

import { expect } from 'chai';
import { ThinLine } from '../../../lab/network/thin-line.js';
import { BranchScene, VISITS } from './branch-scene.js';
import { between, mend } from '../crowd.js';
import type { World } from '../world.js';

const [PRIMARY, HOLDER] = ['rm-1', 'rm-2'];
const [SENT, UNSENT] = [20, 3];
const LINE = { bitsPerSecond: 64_000, queueBytes: 3000 };

let scene: BranchScene;
let world: World;

/** Retires a site whose session has sent its first updates only to the holder. The holder's links are thin. */
async function retireAfterPartition(site: string, force = false): Promise<void> {
  scene = new BranchScene({ branches: site === 'br-1' ? 1 : 0, trace: true });
  ({ world } = scene);
  await world.start();
  const operator = await scene.clientAt(PRIMARY);
  const till = await scene.clientAt(site);
  await scene.cutOff(
    site,
    [PRIMARY, HOLDER, 'rm-3'].filter((name) => name !== site),
  );
  await world.run(3000);
  const lines = new Map<string, ThinLine>(
    world.sites.map(({ name }) => [name, new ThinLine(world.scheduler, LINE)]),
  );
  world.network.lineOf = (from, to) =>
    from === HOLDER && to !== HOLDER ? (lines.get(to) ?? null) : null;
  for (let key = 0; key < SENT; key++)
    await world.until(till.update('set', { key: `${key}`, value: world.random.nonce(30_000) }));
  mend(world, between([site], [HOLDER]));
  await scene.await('the gossip', 60_000, () => executedAt(HOLDER).includes(SENT));
  await scene.cutOff(site, [HOLDER]);
  await scene.visit(till, UNSENT);
  // On a new connection, the holder's report does not queue behind its gossip.
  world.network.breakConnectionsOf(HOLDER);
  await world.run(2000);
  if (force) world.acceptLoss([world.replica(site)]);
  await world.until(operator.retire(site, { force }));
}

const executedAt = (site: string): number[] =>
  world.events
    .filter(({ host, event }) => host === site && /^executed (set|add)$/.test(event))
    .map(({ id }) => Number(id?.split(':').at(-1)));

async function rejoinBeforeTheHolderHasSentAll(): Promise<void> {
  const from = world.events.length;
  world.network.mendAll();
  await scene.await('the successor', 30_000, () =>
    world.events.slice(from).some(({ event }) => event === 'ordered activate'),
  );
  await world.run(5000);
  expect(executedAt(PRIMARY)).not.to.include(SENT);
}

async function expectCallOrder(): Promise<void> {
  const calls = Array.from({ length: SENT + UNSENT }, (_, index) => index + 1);
  await scene.await('all updates', 120_000, () => executedAt(PRIMARY).length >= calls.length);
  expect(executedAt(PRIMARY)).to.deep.equal(calls);
  await scene.expectVisits(UNSENT);
}

describe('a retired site that returns keeps the call order', function () {
  this.timeout(60_000);
  afterEach(() => world.close());

  for (const [role, site, force] of [
    ['a branch', 'br-1', false],
    ['an awaited member', 'rm-3', false],
    ['a member that was given up', 'rm-3', true],
  ] as const) {
    it(`as ${role}`, async () => {
      await retireAfterPartition(site, force);
      await rejoinBeforeTheHolderHasSentAll();
      await expectCallOrder();
    });
  }

  it('and serves while the holder is away, and supplies what the holder has lost', async () => {
    await retireAfterPartition('br-1');
    await rejoinBeforeTheHolderHasSentAll();
    await world.until(world.crash(HOLDER));
    await world.run(35_000);
    expect(await scene.visitsAt('br-1')).to.equal(UNSENT);
    world.replica(HOLDER).loseDisk();
    world.network.lineOf = () => null;
    await world.until(world.startReplica(HOLDER));
    await expectCallOrder();
    expect(world.said.join('\n')).to.match(/waits for the earlier updates br-1:\d+\.\.20; if/);
  });

  it('and rejoins if it is retired again while it waits', async () => {
    await retireAfterPartition('rm-3', true);
    await rejoinBeforeTheHolderHasSentAll();
    const retirement = (await scene.clientAt(PRIMARY)).retire('rm-3');
    await world.run(1000);
    // The retirement waits for the holder's records too, and must not time out on the thin lines.
    world.network.lineOf = () => null;
    await world.until(retirement);
    await expectCallOrder();
  });

  it('if its successor is retired while it is cut off, and needs long for the next snapshot', async () => {
    await retireAfterPartition('br-1');
    await rejoinBeforeTheHolderHasSentAll();
    await scene.cutOff('br-1');
    await world.until((await scene.clientAt(PRIMARY)).retire('br-1', { force: true }));
    world.network.lineOf = () => null;
    world.network.distanceMs = (from, to) => (from !== to && to === 'br-1' ? 300 : 0);
    world.network.mendAll();
    await expectCallOrder();
  });

  it('of a session that has come from a member which is lost', async () => {
    scene = new BranchScene({ branches: 1, trace: true });
    ({ world } = scene);
    await world.start();
    const till = await scene.clientAt(HOLDER);
    for (const site of [HOLDER, 'br-1']) await scene.cutOff(site, [PRIMARY, 'rm-3']);
    await scene.visit(till, 2);
    scene.move(till, 'br-1');
    await scene.visit(till, 2);
    await scene.restart('br-1');
    await world.until(world.crash(HOLDER));
    world.acceptLoss([world.replica(HOLDER)]);
    await world.until((await scene.clientAt(PRIMARY)).retire(HOLDER, { force: true }));
    world.network.mendAll();
    await scene.await('all updates', 120_000, () => executedAt(PRIMARY).length >= 4);
    expect(executedAt(PRIMARY)).to.deep.equal([1, 2, 3, 4]);
  });

  it('without gossip', async () => {
    scene = new BranchScene({ branches: 0, trace: true, tuning: { gossip: 'off' } });
    ({ world } = scene);
    await world.start();
    const till = await scene.clientAt('rm-3');
    await scene.cutOff('rm-3', [PRIMARY, HOLDER]);
    await scene.visit(till, 2);
    mend(world, between(['rm-3'], [HOLDER]));
    // The front end redials after a random pause, and only a query that reaches the holder makes it fetch.
    for (let attempt = 0; attempt < 30 && executedAt(HOLDER).length === 0; attempt++) {
      await world.until(till.query('count', VISITS, { consistency: 'causal' }));
      await world.run(1000);
    }
    expect(executedAt(HOLDER)).to.deep.equal([1, 2]);
    await scene.cutOff('rm-3', [HOLDER]);
    await scene.visit(till, 2);
    await world.until((await scene.clientAt(PRIMARY)).retire('rm-3'));
    world.events.length = 0;
    world.network.mendAll();
    await scene.await('the hand-in', 60_000, () => world.said.join().includes('taken over'));
    expect(executedAt('rm-3').slice(0, 4)).to.deep.equal([1, 2, 3, 4]);
  });
});
