/** A cluster that has lost a part of itself keeps serving, or names the remedy. */

import { expect } from 'chai';
import { between } from '../../../lab/faults/partitions.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { Client } from '../../../src/client/api.js';
import { statusTable } from '../../../src/tools/lines/status-table.js';
import { kv } from '../../../src/services/kv/kv.js';
import { World } from '../world.js';

describe('a degraded cluster', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  async function begin(init: Partial<WorldInit> = {}): Promise<Client> {
    const usual = { seed: 1, service: kv, replicas: 3, frontends: 2, trace: false };
    world = new World({ ...usual, ...init });
    await world.start();
    await world.run(3000);
    return world.client();
  }

  const set = (client: Client) => world.until(client.update('set', { key: 'k', value: 1 }));
  const put = (client: Client) =>
    world.until(client.update('put', { key: 'k', value: 1 }).then(() => 'done', String));
  const status = async (client: Client) => statusTable('kv', await world.until(client.status()));

  function cut(side: readonly string[], others: readonly string[]): void {
    for (const [from, to] of between(side, others))
      world.network.cut(from, to, { breakAfterMs: null });
  }

  it('keeps a client at the only front end that it reaches, while a forced update waits', async () => {
    const client = await begin();
    const [own = '', other = ''] = world.frontends
      .toSorted((one) => (one.address === client.frontend ? -1 : 1))
      .map(({ name }) => name);
    cut(['rm-1', own, 'client-1'], ['rm-2', 'rm-3', other]);
    let moves = 0;
    client.on('disconnected', () => moves++);
    expect(await put(client)).to.include('needs 2 of 3 replicas');
    expect(moves).to.equal(0);
  });

  it('moves a client past the front ends that reach no majority', async () => {
    const client = await begin({ frontends: 3 });
    const at = world.frontends.findIndex(({ address }) => address === client.frontend);
    cut([`fe-${at + 1}`, `fe-${((at + 1) % 3) + 1}`], ['rm-1', 'rm-2', 'rm-3']);
    expect(await put(client)).to.equal('done');
  });

  it('avoids a replica that lags, until it has caught up', async () => {
    const client = await begin();
    for (const slow of world.replicas) {
      slow.diskSpeed = { leastMs: 600, spreadMs: 1 };
      let delayed = 0;
      for (let n = 0; n < 40; n++) {
        const sinceMs = world.scheduler.monotonicMs();
        expect((await set(client)).copies).to.equal(2);
        if (world.scheduler.monotonicMs() - sinceMs > 100) delayed++;
        await world.run(200);
      }
      expect(delayed, `updates that waited for ${slow.name}`).to.be.at.most(1);
      slow.setNormalSpeed();
      await world.run(4000);
    }
  });

  it('avoids a replica that must first fetch what a busy session has written', async () => {
    const writer = await begin();
    const light = [1, 2, 3, 4].map(() => world.newClient().client);
    const names = world.replicas.map(({ name }): string => name);
    world.network.distanceMs = (from, to) => (to === 'rm-3' && names.includes(from) ? 700 : 0);
    const delayed: number[] = [];
    for (let round = 0; round < 10; round++) {
      for (const client of light) {
        await set(writer);
        await world.until(client.query('get', { key: 'k' }));
        const sinceMs = world.scheduler.monotonicMs();
        await set(client);
        if (world.scheduler.monotonicMs() - sinceMs > 100) delayed.push(round);
      }
      await world.run(200);
    }
    expect(delayed.filter((round) => round > 2)).to.deep.equal([]);
  });

  it('names the recovery once a majority is gone, and recovers by it (rules F)', async () => {
    const client = await begin();
    const command = 'hearsay recover --force --survivors rm-1 --lost rm-2,rm-3';
    const lost = world.replicas.slice(1);
    for (const host of lost) await world.until(host.crash());
    const isAlone = (): boolean =>
      world.replica('rm-1').driver?.figures.members.every((each) => !each.isConnected) === true;
    await world.until(world.becomes('both links to end', 1000, isAlone));
    expect(await status(client)).to.include(command);
    expect(world.replica('rm-1').readiness?.waitsFor).to.equal(null);
    for (const host of lost) host.loseDisk();
    for (const host of lost) await world.until(host.start());
    await world.run(5000);
    for (const { readiness } of world.replicas) expect(readiness?.waitsFor).to.include(command);
    expect((await status(client)).match(/ACTIVE|JOINING/g)?.join()).to.equal(
      'ACTIVE,JOINING,JOINING',
    );
    expect(await put(client))
      .to.include('rm-3 (new disk)')
      .and.include('hearsay recover');
    world.acceptLoss(lost);
    const plan = { plan: 'p', survivors: ['rm-1'], lost: ['rm-2', 'rm-3'], abort: false };
    await world.until(client.recover(plan));
    await world.run(20_000);
    expect(world.replicas.map(({ readiness }) => readiness?.waitsFor)).to.eql([null, null, null]);
    expect(await put(client)).to.equal('done');
  });
});
