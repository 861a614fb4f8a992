/** Branches serve alone, gossip through one member, and hold up no member (rules K1 to K6). */

import { expect } from 'chai';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { BranchReport } from '../../../src/base/peer-lag.js';
import { DegradedResults } from '../../../src/tools/lines/degraded-results.js';
import { BranchScene, VISIT, VISITS } from './branch-scene.js';
import { between, cut } from '../crowd.js';
import type { World } from '../world.js';

const FRESH = { consistency: 'fresh' } as const;

let scene: BranchScene;
let world: World;

async function start(init: Partial<WorldInit> = {}): Promise<void> {
  scene = new BranchScene(init);
  ({ world } = scene);
  await world.start();
}

const relaysOf = (branch: string): string[] =>
  world.replicas
    .map(({ name }) => name)
    .filter((member) =>
      (scene.report(member)['branches'] as BranchReport[] | undefined)?.some(
        ({ name, isRelayed }) => name === branch && isRelayed,
      ),
    );

async function tookMs(request: Promise<unknown>): Promise<number> {
  const startMs = world.scheduler.monotonicMs();
  await world.until(request);
  return world.scheduler.monotonicMs() - startMs;
}

describe('a branch', function () {
  this.timeout(60_000);
  afterEach(() => world.close());

  it('answers at local speed, with its link, without it, and after a start without it', async () => {
    await start();
    world.network.distanceMs = (from, to) =>
      from.startsWith('rm') === to.startsWith('rm') ? 0 : 300;
    const client = await scene.clientAt('br-1');
    const seen: unknown[] = [];
    const watching = (async () => {
      for await (const { value } of client.watchQuery('count', VISITS)) seen.push(value);
    })();
    const expectLocal = async (count: number): Promise<void> => {
      const updating = client.update('add', VISIT);
      expect(await tookMs(updating)).to.be.below(100);
      expect(await updating).to.include({ copies: 1 });
      const reading = client.query('count', VISITS);
      expect(await tookMs(reading)).to.be.below(100);
      expect(await reading).to.include({ value: count, guarantee: 'causal' });
      await scene.await('the watch', 500, () => seen.at(-1) === count);
    };
    await expectLocal(1);
    await scene.cutOff('br-1');
    await expectLocal(2);
    await scene.restart('br-1');
    await world.run(2500);
    await expectLocal(3);
    await world.until(Promise.all([client.close(), watching]));
    await scene.expectVisits(3);
  });

  it('runs forced updates, fresh reads and updates with two copies while it has its link', async () => {
    await start();
    const [shop, office] = [await scene.clientAt('br-1'), await scene.clientAt('rm-2')];
    await world.until(shop.update('stock', { key: 'tea', amount: 1 }));
    const taken = await world.until(shop.update('take', { key: 'tea', amount: 1 }));
    expect(taken).to.deep.include({ result: { taken: 1, left: 0 }, copies: 3 });
    for (let count = 2; count <= 20; count += 2) {
      await scene.visit(office);
      expect(await world.until(shop.query('count', VISITS, FRESH))).to.include({
        value: count - 1,
        guarantee: 'fresh',
      });
      expect(await world.until(shop.update('add', VISIT, { minCopies: 2 }))).to.include({
        copies: 3,
      });
      expect(await world.until(office.query('count', VISITS, FRESH))).to.include({ value: count });
    }
    await scene.cutOff('br-1');
    expect(await world.until(shop.query('left', { key: 'tea' }))).to.include({ value: 0 });
    const timeoutMs = 2000;
    for (const request of [
      () => shop.query('count', VISITS, { ...FRESH, timeoutMs }),
      () => shop.update('add', VISIT, { minCopies: 2, timeoutMs }),
      () => shop.update('take', { key: 'tea', amount: 1 }, { timeoutMs }),
    ]) {
      const { code, message } = await scene.failureOf(request());
      expect(code, message).to.be.oneOf(['UNAVAILABLE', 'TIMEOUT']);
      expect(message).to.include('no link');
    }
  });

  it('blames its link, not the members, if a forced update gets no answer', async () => {
    await start({
      wrapTransport: (_host, transport) =>
        new TappedTransport(transport, () => ({
          onSend: (messages) => messages.every(({ kind }) => kind !== 'forward'),
          onReceive: () => true,
        })),
    });
    const shop = await scene.clientAt('br-1', { timeoutMs: 2000 });
    const { message } = await scene.failureOf(shop.update('stock', { key: 'tea', amount: 1 }));
    expect(message).to.include('its link may be slow');
  });

  it('gets each update once, and moves to another member when its relay dies', async () => {
    let bodies = 0;
    await start({
      wrapTransport: (host, inner) =>
        new TappedTransport(inner, {
          onReceive: (messages) => {
            for (const message of messages)
              if (host === 'br-2' && 'records' in message)
                bodies += message.records.filter((each) => 'body' in each).length;
            return true;
          },
        }),
    });
    const [shop, office] = [await scene.clientAt('br-1'), await scene.clientAt('rm-3')];
    await scene.visit(shop, 5);
    await scene.visit(office, 5);
    await world.run(10_000);
    expect(bodies).to.equal(10);
    const [relay = '', ...more] = relaysOf('br-1');
    expect(more).to.deep.equal([]);
    await world.until(world.crash(relay));
    await scene.visit(shop);
    await world.run(2000);
    expect(await scene.visitsAt('br-2')).to.equal(11);
    await scene.expectVisits(11);
  });

  it('causes no warnings about its ordinary results in the commands', async () => {
    await start();
    const warningsAt = async (site: string): Promise<string[]> => {
      const warnings: string[] = [];
      const results = new DegradedResults(
        await scene.clientAt(site),
        (line) => void warnings.push(line),
      );
      results.noteAnswer({ value: 1, guarantee: 'causal', timestamp: {} });
      await world.until(results.noteUpdate({ id: '', result: null, copies: 1, timestamp: {} }));
      return warnings;
    };
    expect(await warningsAt('br-1')).to.deep.equal([]);
    expect(await warningsAt('rm-1')).to.have.length(2);
  });

  it('leaves a relay that is cut off from the other members', async () => {
    await start();
    const [relay = ''] = relaysOf('br-1');
    const others = world.replicas.map(({ name }): string => name).filter((name) => name !== relay);
    cut(world, between([relay], others), 0);
    await scene.await('another relay', 10_000, () => others.includes(relaysOf('br-1')[0] ?? ''));
    await scene.visit(await scene.clientAt('br-1'));
    await world.run(1000);
    expect(await scene.visitsAt(others[0] ?? '')).to.equal(1);
  });

  it('gets lost gossip after two heartbeats', async () => {
    let isDeaf = false;
    await start({
      wrapTransport: (host, inner) =>
        new TappedTransport(inner, {
          onReceive: (messages) =>
            !isDeaf || host !== 'br-1' || !messages.some(({ kind }) => kind === 'gossip'),
        }),
    });
    isDeaf = true;
    await scene.visit(await scene.clientAt('rm-1'));
    await world.run(10_000);
    expect(await scene.visitsAt('br-1')).to.equal(1);
  });

  it('keeps the guarantees of a session that moves, and counts its retry once', async () => {
    await start({ snapshotEvery: 5 });
    const client = await scene.clientAt('br-1', { timeoutMs: 3000 });
    await scene.cutOff('br-1');
    await scene.visit(client);
    scene.move(client, 'br-2');
    expect(await scene.failureOf(client.query('count', VISITS))).to.include({ code: 'TIMEOUT' });
    scene.reconnect('br-1');
    expect(await world.until(client.query('count', VISITS, { timeoutMs: 10_000 }))).to.include({
      value: 1,
    });

    await scene.cutOff('br-2');
    scene.mute('br-2', client);
    const retried = client.update('add', VISIT, { timeoutMs: 10_000 });
    await world.run(100);
    expect(await scene.visitsAt('br-2')).to.equal(2);
    scene.move(client, 'br-1');
    await world.until(retried);
    await scene.expectVisits(2);
  });

  it('keeps the body of an update that another branch may still log again', async () => {
    await start({ snapshotEvery: 5 });
    const client = await scene.clientAt('br-2');
    await scene.cutOff('br-2');
    scene.mute('br-2', client);
    const retried = client.update('add', VISIT);
    await world.run(100);
    scene.move(client, 'br-1');
    await world.until(retried);
    await scene.visit(client, 30);
    await world.run(45_000);
    expect(scene.report('br-1')['logRecords']).to.equal(31);
    await scene.expectVisits(31);
    await scene.visit(client, 10);
    await scene.await('compaction', 45_000, () =>
      world.sites.every(({ name }) => Number(scene.report(name)['logRecords']) <= 10),
    );
  });
});

describe('closed branches', function () {
  this.timeout(60_000);
  afterEach(() => world.close());

  it('hold up no forced update, fresh read or join, and leave the logs in memory short', async () => {
    await start({ replicas: 1, branches: 3, tuning: { logLimit: 40 } });
    for (const host of world.branches) await world.until(host.shutDown());
    const office = await scene.clientAt('rm-1');
    expect(await tookMs(office.update('put', { key: 'a', value: 1 }))).to.be.below(100);
    await scene.visit(office, 200);
    expect(await world.until(office.query('count', VISITS, FRESH))).to.include({ value: 200 });
    expect(scene.report('rm-1')['logRecords']).to.be.at.most(80);
    for (const host of [world.addReplica(), world.addBranch()]) {
      await world.until(host.start());
      await scene.await(`${host.name} to join`, 10_000, () => host.isMember);
    }
    const ids = world.branches.map(({ memberId }) => memberId);
    await scene.expectVisits(200);
    expect(world.branches.map(({ memberId }) => memberId)).to.deep.equal(ids);
  });

  it('catch up on many origins in a few round trips', async () => {
    await start({ replicas: 1 });
    await world.until(world.replica('br-2').shutDown());
    const client = await scene.clientAt('br-1');
    for (let left = 12; left > 0; left--) {
      await scene.visit(client);
      await world.run(500);
      await scene.restart('br-1');
      await scene.await('the drop', 40_000, () => scene.originsAt('br-1').length === 0);
    }
    world.network.distanceMs = (...hosts) => (hosts.includes('rm-1') ? 300 : 0);
    await world.until(world.startReplica('br-2'));
    await world.run(5000);
    expect(await scene.visitsAt('br-2')).to.equal(12);
  });

  it('get the records of origins that have left the timestamps, before they serve a session that has seen them', async () => {
    await start();
    await scene.cutOff('br-2');
    const client = await scene.clientAt('br-1', { timeoutMs: 3000 });
    await scene.visit(client, 3);
    const [origin = ''] = scene.originsAt('br-1');
    await world.run(1000);
    await scene.restart('br-1');
    await scene.await('the drop', 40_000, () => !scene.originsAt('br-1').includes(origin));
    const { timestamp } = await world.until(client.query('count', VISITS));
    expect(timestamp).not.to.have.property(origin);
    scene.move(client, 'br-2');
    expect(await scene.failureOf(client.query('count', VISITS))).to.include({ code: 'TIMEOUT' });
    const { memberId } = world.replica('br-2');
    await scene.expectVisits(3);
    expect(world.replica('br-2').memberId).to.equal(memberId);
  });
});
