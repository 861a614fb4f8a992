/** A cluster of real processes that is told nothing but where etcd is. The tests share it, and run in order. */

import { expect } from 'chai';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import type { Client } from '../../src/client/api.js';
import { connect } from '../../src/client/connect.js';
import { openDiscovery } from '../../src/platform/discovery/open.js';
import { RealScheduler, SystemRandom } from '../../src/platform/runtime/system.js';
import type { Discovery } from '../../src/platform/ports/discovery.js';
import { RealEtcd } from '../platform/discovery/real-etcd.js';
import { Load } from './support/load.js';
import { until } from '../../lab/processes/until.js';

/** Longer than it takes to find another front end, or a primary. */
const TIMEOUT_MS = 60_000;

describe('a cluster that finds itself by etcd', () => {
  let etcd: RealEtcd;
  let place: string;
  let cluster: ProcessCluster;
  let clients: Client[];
  let views: Discovery[];

  before(async () => {
    [clients, views] = [[], []];
    etcd = await RealEtcd.start();
    place = `etcd://${etcd.address}/test/shop`;
    cluster = await ProcessCluster.open({ replicas: 3, frontends: 2, meet: { place } });
  });

  after(async () => {
    for (const each of [...clients, ...views]) await each.close();
    await cluster.close();
    await etcd.close();
  });

  async function client(): Promise<Client> {
    const connected = await connect(place, { timeoutMs: TIMEOUT_MS });
    clients.push(connected);
    return connected;
  }

  /** Waits until exactly these are registered, as somebody sees it who looks for the first time. */
  async function registered(kind: 'replica' | 'frontend', ...names: string[]): Promise<void> {
    const components = { scheduler: new RealScheduler(), random: new SystemRandom() };
    const view = openDiscovery(place, kind, { ...components, say: () => {} });
    views.push(view);
    const wanted = names.map((name) => cluster.addressOf(name)).sort();
    await until(`${names.join(', ')} in etcd`, async () => {
      return [...view.addresses()].sort().join() === wanted.join();
    });
  }

  it('waits for each other in any order, and for etcd', async () => {
    await etcd.kill();
    for (const name of ['fe-1', 'rm-2', 'rm-1']) cluster.part(name).start();
    await until('rm-1 to say what it waits for', async () =>
      (await cluster.part('rm-1').readiness()).startsWith('not ready'),
    );
    await etcd.start();
    await cluster.ready('fe-1', 'rm-1', 'rm-2');
    const one = await client();
    await one.update('set', { key: 'a', value: 1 });
    expect((await one.query('get', { key: 'a' })).value).to.equal(1);
    const { members } = await one.status();
    expect(members.map(({ name }) => name)).to.have.members(['rm-1', 'rm-2']);
  });

  it('works on under load while etcd is away, and grows when it is back', async () => {
    const load = new Load([await client(), await client()]);
    load.begin();
    await load.answers(30);

    await etcd.kill();
    await load.answers(30);
    // Members know each other: one that was killed comes back without etcd.
    await cluster.kill('rm-2');
    await load.answers(30);
    await cluster.start('rm-2');
    await load.answers(30);

    await etcd.start();
    await cluster.start('rm-3');
    await registered('replica', 'rm-1', 'rm-2', 'rm-3');

    await etcd.kill();
    await etcd.wipe();
    await etcd.start();
    await registered('replica', 'rm-1', 'rm-2', 'rm-3');
    await registered('frontend', 'fe-1');

    // Clients go to a front end that was not there when they began.
    await cluster.start('fe-2');
    await registered('frontend', 'fe-1', 'fe-2');
    expect(await cluster.part('fe-1').end()).to.include({ exitStatus: 0 });
    await load.answers(30);
    await load.end();
    expect(load.failures).to.deep.equal([]);
    await load.expectKept(await client());
    await registered('frontend', 'fe-2');
  });

  it('says what is wrong with a place that cannot be read', async () => {
    const meet = { place: `etcd://${etcd.address}` };
    const bad = await ProcessCluster.open({ replicas: 1, frontends: 0, meet });
    try {
      bad.part('rm-1').start();
      const { exitStatus, stderr } = await bad.part('rm-1').ended();
      expect(exitStatus).to.equal(2);
      expect(stderr).to.contain('etcd:// takes a prefix of its own');
    } finally {
      await bad.close();
    }
  });
});
