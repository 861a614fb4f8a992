/** Clusters that `--members` founds (rule C1). */

import { expect } from 'chai';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { LIMITS } from '../../../src/base/limits.js';
import type { Client } from '../../../src/client/api.js';
import { kv } from '../../../src/services/kv/kv.js';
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
    await world.run(LIMITS.reconnectMaxMs);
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
    const client = await start();
    await add(client, 5 * LOG_LIMIT);
    expect(await count(client)).to.equal(5 * LOG_LIMIT);
  });

  it('gives no answer from two members with empty disks', async () => {
    await add(await start(), 3);
    for (const host of world.replicas) await world.until(host.crash());
    for (const host of world.replicas.slice(0, 2)) {
      host.loseDisk();
      await world.until(host.start());
    }
    await world.run(10_000);
    expect(await failureOf(count(await world.client()))).to.match(/a fresh answer needs 2/);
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
});
