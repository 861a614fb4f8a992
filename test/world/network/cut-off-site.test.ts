/** A site is cut off past the log's limit and the horizon, while clients write on both sides (rules A13, D7, D10 to D13). */

import { expect } from 'chai';
import { between } from '../../../lab/faults/partitions.js';
import { MemorySpool } from '../../../src/base/byte-source.js';
import type { BackupClient, Client } from '../../../src/client/api.js';
import { absenceNotes } from '../../../src/client/status/member-notes.js';
import { listUnsettled, settleUpdates } from '../../../src/client/admin/unsettled-updates.js';
import { takeBackup } from '../../../src/tools/cli/backups.js';
import { decodeSnapshot } from '../../../src/server/replica/disk/snapshot.js';
import { kv } from '../../../src/services/kv/kv.js';
import { expectRest } from '../crowd.js';
import { World } from '../world.js';

const LOG_LIMIT = 40;
const DAY_MS = 24 * 3_600_000;

/** `local` is a client of the site, and `remote` a client of the majority. */
let world: World;
let local: Client;
let remote: Client;
let acknowledged: number;

async function cutOff(site: readonly string[], replicas: number): Promise<void> {
  world = new World({
    ...{ seed: 1, service: kv, replicas, frontends: 2, trace: false },
    ...{
      tuning: { logLimit: LOG_LIMIT, keepsBacklog: false, recoversPair: true },
      snapshotEvery: 10,
    },
  });
  await world.start();
  local = await clientAt('fe-1', 'fe-2');
  remote = await clientAt('fe-2', 'fe-1');
  acknowledged = 0;
  await add(local, 2);
  await world.run(3000);
  await cutLink(site);
}

async function cutLink(site: readonly string[]): Promise<void> {
  const others = world.replicas.map(({ name }) => name).filter((name) => !site.includes(name));
  for (const [from, to] of between([...site, 'fe-1', 'client-1'], [...others, 'fe-2'])) {
    world.network.cut(from, to, { breakAfterMs: 500 });
  }
  await world.run(6000);
}

async function clientAt(near: string, far: string): Promise<Client> {
  const { client, name } = world.newClient([near]);
  world.network.cut(name, far, { breakAfterMs: 0 });
  await world.until(client.ready());
  return client;
}

async function add(client: Client, times: number): Promise<void> {
  for (let left = times; left > 0; left--) {
    await world.until(client.update('add', { key: 'visits', amount: 1 }));
    acknowledged++;
  }
}

async function read(client: Client, operation: string, key: string): Promise<unknown> {
  return (await world.until(client.query(operation, { key }, { consistency: 'causal' }))).value;
}

const failureOf = (request: Promise<unknown>): Promise<string> =>
  request.then(() => 'no failure', String);

async function outgrowLog(): Promise<void> {
  await add(remote, LOG_LIMIT / 2 + 5);
  await world.run(15_000);
  expect(world.membershipCounts.left, 'retired members').to.equal(1);
}

/** Skips the heartbeats of a long time, and then lets floors and horizons follow. */
async function pass(ms: number): Promise<void> {
  const hosts = [...world.replicas, ...world.frontends, ...world.clients].filter(
    ({ isUp }) => isUp,
  );
  for (const host of hosts) host.freeze();
  await world.run(ms);
  for (const host of hosts) host.thaw();
  await world.run(15_000);
}

async function restart(...names: readonly string[]): Promise<void> {
  for (const name of names) await world.until(world.crash(name));
  for (const name of names) await world.until(world.startReplica(name));
  await world.run(6000);
}

async function expectMerged(): Promise<void> {
  world.network.mendAll();
  await world.run(15_000);
  await expectRest(world, 20_000);
  expect(await read(remote, 'count', 'visits')).to.equal(acknowledged);
  expect(await read(local, 'count', 'visits')).to.equal(acknowledged);
  expect([...world.brokenRules(), ...world.halted]).to.deep.equal([]);
}

const tombstones = (): unknown =>
  world.replica('rm-2').database?.all('SELECT key FROM entries WHERE value IS NULL').length;

describe('a site that is cut off', function () {
  this.timeout(120_000);
  afterEach(() => world.close());

  it('with two of four replicas cannot be retired, and the error names a recovery that works', async () => {
    await cutOff(['rm-1', 'rm-2'], 4);
    await add(local, 3);
    const failure = await world.until(failureOf(remote.retire('rm-1', { force: true })));
    expect(failure).to.include('needs a majority, even with --force');
    const [, survivors = '', lost = ''] =
      /hearsay recover --force --survivors (\S+) --lost (\S+)$/.exec(failure) ?? [];
    expect([survivors, lost]).to.deep.equal(['rm-3,rm-4', 'rm-1,rm-2']);
    const plan = { plan: 'a'.repeat(20), survivors: survivors.split(','), lost: lost.split(',') };
    world.acceptLoss(plan.lost.map((name) => world.replica(name)));
    await world.until(remote.recover(plan));
    await world.until(remote.update('put', { key: 'door', value: 'open' }));
    await expectMerged();
  });

  describe('with one of three replicas', () => {
    beforeEach(() => cutOff(['rm-1'], 3));

    it('merges updates that are days old, and revives no deleted key', async () => {
      await add(local, 10);
      await world.until(local.update('set', { key: 'door', value: 'open' }));
      await world.run(1000);
      await world.until(remote.update('delete', { key: 'door' }));
      await outgrowLog();
      await pass(30 * DAY_MS);
      await restart('rm-1', 'rm-2', 'rm-3');
      await add(local, 10);
      await add(remote, 10);
      await expectMerged();
      expect(await read(local, 'get', 'door')).to.equal(null);
      expect(tombstones()).to.equal(0);
    });

    it('executes an old update once if both sides accepted it', async () => {
      for (const [from, to] of between(['fe-1'], ['rm-2'])) world.network.mend(from, to);
      await world.run(8000);
      const client = await clientAt('fe-1', 'fe-2');
      const { copies } = await world.until(client.update('add', { key: 'both', amount: 1 }));
      expect(copies).to.equal(2);
      await outgrowLog();
      await pass(2 * DAY_MS);
      await expectMerged();
      expect(await read(remote, 'count', 'both')).to.equal(1);
      expect(world.said.join('\n')).not.to.contain('too old');
    });

    it('shows its sessions their own writes throughout the merge', async () => {
      await world.until(local.update('set', { key: 'door', value: 'open' }));
      await outgrowLog();
      world.network.mendAll();
      for (let reads = 0; reads < 150; reads++) {
        expect(await read(local, 'get', 'door')).to.equal('open');
        await world.run(100);
      }
      await expectMerged();
    });

    it('loses nothing if its replica crashes again and again during the merge', async () => {
      await add(local, 20);
      await outgrowLog();
      await pass(2 * DAY_MS);
      const host = world.replica('rm-1');
      world.network.mendAll();
      for (let actions = 5; actions < 200; actions += 5) {
        host.crashAfter(actions);
        while (host.isUp) await world.run(100);
        await world.until(host.start());
      }
      await expectMerged();
    });

    it('is still awaited after the other two have recovered from a lost disk', async () => {
      await add(local, 10);
      await outgrowLog();
      await pass(2 * DAY_MS);
      await world.until(world.crash('rm-3'));
      world.replica('rm-3').loseDisk();
      await world.until(world.startReplica('rm-3'));
      await world.run(25_000);
      expect(world.replica('rm-3').driver?.isMember).to.equal(true);
      await expectMerged();
    });

    it("is named in a backup's header, but not in its snapshot, which earlier builds must read", async () => {
      await outgrowLog();
      const transfer = { newSpool: () => new MemorySpool(), progressOf: () => () => {}, warn() {} };
      const { header, snapshot } = await world.until(
        takeBackup(remote as BackupClient, world.scheduler, transfer),
      );
      expect(JSON.stringify(decodeSnapshot(snapshot).state)).not.to.include('"absent"');
      expect(header).to.deep.include({ awaited: ['rm-1'] });
    });

    it('blocks its sessions elsewhere until an operator retires it', async () => {
      await world.until(local.update('set', { key: 'door', value: 'open' }));
      await outgrowLog();
      await world.until(world.crash('rm-1'));
      world.network.mendAll();
      await world.run(8000);
      expect(await failureOf(read(local, 'get', 'door'))).to.contain('hearsay retire rm-1');
      expect((await world.until(remote.status())).members[0]?.awaited).to.deep.equal(['rm-1']);
      await world.until(remote.retire('rm-1'));
      expect(await read(local, 'get', 'door')).to.equal(null);
    });

    it('serves its sessions throughout its return, whenever its link fails again', async () => {
      await add(local, 3);
      await outgrowLog();
      const host = world.replica('rm-1');
      const { memberId } = host;
      const stages = {
        'the news of its retirement': () => host.driver?.report(false)['standsIn'] === true,
        'the snapshot': () => host.disks.length === 2,
        'the switch': () => host.memberId !== memberId,
      };
      for (const [stage, isReached] of Object.entries(stages)) {
        world.network.mendAll();
        await world.until(world.becomes(stage, 20_000, isReached));
        await cutLink(['rm-1']);
        await add(local, 1);
        await restart('rm-1');
        await world.until(local.update('set', { key: 'stage', value: stage }));
        expect(await read(local, 'get', 'stage')).to.equal(stage);
        await pass(2 * DAY_MS);
      }
      await expectMerged();
      expect(world.membershipCounts.begun, 'identities, with one download').to.equal(4);
    });

    it('is awaited if it falls silent while an operator retires it', async () => {
      await expectMerged();
      const name = world.replicas.find(({ driver }) => driver?.figures.isPrimary === false)?.name;
      world.replica(name ?? '').freeze();
      await world.until(remote.retire(name ?? ''));
      await world.run(1000);
      expect((await world.until(remote.status())).members[0]?.awaited).to.deep.equal([name]);
    });

    it('keeps the unsettled updates of two absences, also through a restart', async () => {
      for (const amount of [1, 10]) {
        if (amount > 1) await cutLink(['rm-1']);
        await world.until(local.update('add', { key: 'late', amount }));
        world.acceptLoss([world.replica('rm-1')]);
        await world.until(remote.retire('rm-1', { force: true }));
        await pass(2 * DAY_MS);
        world.network.mendAll();
        await world.run(10_000);
      }
      await restart('rm-1');
      const { updates } = await world.until(listUnsettled(remote as BackupClient));
      expect(updates.map(({ args }) => args['amount'])).to.deep.equal([1, 10]);
    });

    it('keeps its old updates for an operator who has given them up, and resubmits them once', async () => {
      const operator = remote as BackupClient;
      const notes = async (): Promise<string> =>
        absenceNotes((await world.until(remote.status())).members).join();
      for (const amount of [1, 10, 100])
        await world.until(local.update('add', { key: 'late', amount }));
      await world.until(remote.update('delete', { key: 'door' }));
      await outgrowLog();
      expect(await notes()).to.contain(
        'to give those updates up, run: hearsay retire rm-1 --force',
      );
      await world.until(remote.retire('rm-1', { force: true }));
      await pass(2 * DAY_MS);
      expect(tombstones()).to.equal(0);
      await add(local, 3);
      await expectMerged();
      await world.until(remote.rebuild('rm-1', { from: 'rm-2' }));
      expect(await notes()).to.contain('unsettled updates: 3 at rm-1');
      const { updates } = await world.until(listUnsettled(operator));
      expect(updates.map(({ args }) => args['amount'])).to.deep.equal([1, 10, 100]);
      await world.until(settleUpdates(operator, 'discard', updates.slice(1, 2)));
      const host = world.replica('rm-1');
      const { unsettled = [] } = host.copyDisk() ?? {};
      await world.until(settleUpdates(operator, 'resubmit', updates));
      // A crash just before the list is saved would leave this disk.
      await world.until(host.crash());
      const disk = host.copyDisk();
      if (disk !== null) host.putBack({ ...disk, unsettled });
      await restart('rm-1');
      expect(await notes()).to.equal('');
      await world.until(settleUpdates(operator, 'resubmit', updates));
      await expectMerged();
      expect(await read(remote, 'count', 'late')).to.equal(101);
    });
  });

  describe('with two of five replicas', () => {
    beforeEach(() => cutOff(['rm-1', 'rm-5'], 5));

    it('answers without delay after a restart', async () => {
      world.crashFrontend('fe-1');
      await world.until(world.startFrontend('fe-1'));
      await restart('rm-1', 'rm-5');
      await add(local, 1);
      const beganMs = world.scheduler.monotonicMs();
      await add(local, 5);
      await world.until(local.query('count', { key: 'visits' }));
      expect(world.scheduler.monotonicMs() - beganMs).to.be.below(300);
      await expectMerged();
    });

    it('refuses updates once the logs are full, and merges all others days later', async () => {
      for (const client of [local, remote]) {
        expect(await failureOf(add(client, 3 * LOG_LIMIT))).to.contain('accepts no more');
      }
      await pass(2 * DAY_MS);
      await restart('rm-1', 'rm-2');
      await expectMerged();
      await add(local, 5);
    });

    it('keeps an update with two copies if it is retired by force and loses one disk', async () => {
      await add(local, 3);
      // rm-5 gets this update by gossip, and so creates no record of its own.
      world.network.cut('fe-1', 'rm-5', { breakAfterMs: 0 });
      await world.run(1000);
      const update = local.update('add', { key: 'visits', amount: 1 }, { minCopies: 2 });
      await world.run(500);
      world.network.mend('fe-1', 'rm-5');
      await world.until(update);
      acknowledged++;
      world.acceptLoss([world.replica('rm-1'), world.replica('rm-5')]);
      for (const name of ['rm-1', 'rm-5']) await world.until(remote.retire(name, { force: true }));
      await add(remote, 2 * LOG_LIMIT);
      await world.until(world.crash('rm-1'));
      world.forget(world.replica('rm-1'));
      await expectMerged();
    });
  });
});
