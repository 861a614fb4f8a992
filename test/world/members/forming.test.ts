/** Clusters that `--members` founds (rule C7). */

import { expect } from 'chai';
import { shrinks } from '../../../lab/sim/checks/liveness.js';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { LIMITS } from '../../../src/base/limits.js';
import type { Client } from '../../../src/client/api.js';
import { kv } from '../../../src/services/kv/kv.js';
import { between, cut } from '../crowd.js';
import { World } from '../world.js';

const LOG_LIMIT = 20;

describe('a cluster from --members', function () {
  this.timeout(120_000);
  let world: World;

  function create(init: Partial<WorldInit> = {}): void {
    world = new World({
      ...{ seed: 1, service: kv, members: 'listed', replicas: 3, frontends: 1 },
      tuning: { logLimit: LOG_LIMIT, recoversPair: true },
      ...init,
    });
  }

  async function until(what: string, isSo: () => boolean): Promise<void> {
    for (let waitedMs = 0; !isSo(); waitedMs += 50) {
      expect(waitedMs, what).to.be.below(40_000);
      await world.run(50);
    }
  }

  const isRecorded = ({ memberId, driver }: ReplicaHost): boolean =>
    memberId !== null && world.isMember(memberId) && driver?.isCounted === true;

  const formed = (): Promise<void> => until('formed', () => world.replicas.every(isRecorded));

  async function start(init: Partial<WorldInit> = {}): Promise<Client> {
    create(init);
    await world.start();
    await formed();
    return world.client();
  }

  async function add(client: Client, times: number): Promise<void> {
    for (let left = times; left > 0; left--) {
      const { copies } = await world.until(client.update('add', { key: 'n', amount: 1 }));
      expect(copies).to.equal(2);
      await world.run(300);
    }
  }

  const count = async (client: Client): Promise<unknown> =>
    (await world.until(client.query('count', { key: 'n' }, { consistency: 'fresh' }))).value;

  async function wipe(host: ReplicaHost): Promise<void> {
    await world.until(host.crash());
    host.loseDisk();
  }

  const failureOf = (promise: Promise<unknown>): Promise<string> =>
    promise.then(() => 'no error', String);

  afterEach(() => world.close());

  it('takes many more updates than its logs hold', async () => {
    create();
    await world.start();
    const client = await world.client();
    await add(client, 5 * LOG_LIMIT);
    expect(await count(client)).to.equal(5 * LOG_LIMIT);
  });

  it('serves without its first member, names that member, and forms when it starts', async () => {
    create();
    for (const host of [...world.replicas.slice(1), ...world.frontends])
      await world.until(host.start());
    await world.run(1000);
    const client = await world.client();
    await add(client, LOG_LIMIT);
    expect(await failureOf(add(client, 1))).to.contain('start rm-1');
    await world.until(world.replica('rm-1').start());
    await formed();
    await world.until(shrinks(world));
    await add(client, 2 * LOG_LIMIT);
    expect(await count(client)).to.equal(3 * LOG_LIMIT);
  });

  it('survives a crash of all, and the loss of any member, when one disk knows of epoch 2', async () => {
    for (const victim of ['rm-1', 'rm-2', 'rm-3']) {
      if (victim !== 'rm-1') await world.close();
      create({ tuning: { formingMs: 2000 }, network: { minDelayMs: 20, maxDelayMs: 20 } });
      await world.start();
      const client = await world.client();
      await add(client, 2);
      while (world.membershipCounts.configurations === 0) await world.run(2);
      await world.until(Promise.all(world.replicas.map((host) => host.crash())));
      world.replica(victim).loseDisk();
      for (const host of world.replicas) await world.until(host.start());
      await formed();
      expect((await world.until(shrinks(world))).problem).to.equal(null);
      expect(await count(client)).to.equal(2);
    }
  });

  it('fences a copy of a disk from before the start that formed the cluster', async () => {
    create({ tuning: { formingMs: 3000 } });
    await world.start();
    const host = world.replica('rm-3');
    const { memberId } = host;
    const copy = host.copyDisk() ?? expect.fail('rm-3 has no disk');
    await world.until(host.crash());
    await world.until(host.start());
    await formed();
    await world.run(2000);
    await world.until(Promise.all(world.replicas.map((each) => each.crash())));
    host.putBack(copy);
    // The copy is still forming, so it announces epoch 1 until a peer rejects it.
    world.knownGap = /^I25: rm-3\S+ tells epoch 1 after/;
    for (const each of world.replicas) await world.until(each.start());
    await formed();
    expect(host.memberId).not.to.equal(memberId);
  });

  /** Loses rm-3's disk in epoch 1, with the only records of its origin. The session's second form names them. */
  async function loseDiskWhileForming(): Promise<Client> {
    create();
    const [lost, peers] = [world.replica('rm-3'), ['rm-1', 'rm-2']];
    // An earlier start makes the cluster wait for outdated front ends.
    for (const host of world.replicas) {
      await world.until(host.start());
      await world.until(host.crash());
    }
    await world.start();
    const client = await world.client();
    cut(world, between(['rm-3'], peers), 0);
    cut(world, between(['fe-1'], ['rm-1']), 0);
    await world.run(100);
    await add(client, 1);
    await wipe(lost);
    await world.run(5000);
    expect(world.isForming).to.equal(true);
    world.network.mendAll();
    await world.until(lost.start());
    await until('in sync', () => lost.driver?.isCounted === true);
    return client;
  }

  it('forms as soon as a member that lost its disk is in sync', async () => {
    await loseDiskWhileForming();
    await world.run(1000);
    expect(world.isForming).to.equal(false);
  });

  it('settles a disk that was lost while it formed, so that a second death blocks no session', async () => {
    const client = await loseDiskWhileForming();
    await formed();
    await world.run(1000);
    cut(world, between(['rm-2'], ['rm-1', 'rm-3']), null);
    cut(world, between(['fe-1'], ['rm-1']), 0);
    const { copies } = await world.until(client.update('add', { key: 'n', amount: 1 }));
    await world.until(world.crash('rm-2'));
    world.network.mendAll();
    const read = client.query('count', { key: 'n' }, { consistency: 'causal' });
    expect([copies, (await world.until(read)).value]).to.deep.equal([2, 2]);
  });

  it('does not count a member in epoch 1 again after its journal has lost epoch 2', async () => {
    await add(await start(), 3);
    const [damaged, frontend] = [world.replica('rm-3'), world.frontend('fe-1')];
    for (const host of world.replicas) await world.until(host.crash());
    frontend.crash();
    damaged.damageGroup(1);
    for (const host of [damaged, frontend]) await world.until(host.start());
    await world.run(1000);
    expect(damaged.driver?.report(false)).to.include({ epoch: 0 });
    for (const host of world.replicas.slice(0, 2)) await world.until(host.start());
    await formed();
    expect(await count(await world.client())).to.equal(3);
    expect(world.brokenRules()).to.deep.equal([]);
  });

  it('grows and shrinks', async () => {
    const client = await start();
    await add(client, 3);
    await world.until(world.addReplica().start());
    await formed();
    await world.until(client.retire('rm-1'));
    await world.until(client.retire('rm-2'));
    await add(client, 3);
    expect(await count(client)).to.equal(6);
  });

  for (const replicas of [2, 3]) {
    it(`takes back one of ${replicas} members with an empty disk, after compaction`, async () => {
      const client = await start({ replicas });
      await add(client, 2 * LOG_LIMIT);
      await wipe(world.replica('rm-2'));
      await world.until(world.replica('rm-2').start());
      await formed();
      await world.run(LIMITS.reconnectMaxMs);
      await add(client, 1);
      expect(await count(client)).to.equal(2 * LOG_LIMIT + 1);
    });
  }

  it('keeps the update and the session of a member that served alone from an empty disk', async () => {
    await add(await start(), 3);
    const [alone, frontend] = [world.replica('rm-3'), world.frontend('fe-1')];
    for (const host of world.replicas) await world.until(host.crash());
    frontend.crash();
    alone.loseDisk();
    for (const host of [alone, frontend]) await world.until(host.start());
    await world.run(1000);
    const client = await world.client();
    const { copies } = await world.until(client.update('add', { key: 'n', amount: 1 }));
    expect(copies).to.equal(1);
    for (const host of world.replicas.slice(0, 2)) await world.until(host.start());
    await formed();
    await world.until(shrinks(world));
    expect(await count(client)).to.equal(4);
  });
});
