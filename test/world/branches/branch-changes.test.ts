/** Branches that are replaced, retired or outdated, and members that recover without them (rules K7, K8). */

import { expect } from 'chai';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { MemorySpool } from '../../../src/base/byte-source.js';
import type { BackupClient } from '../../../src/client/api.js';
import { takeBackup } from '../../../src/tools/cli/backups.js';
import type { Change } from '../../../src/wire/history/change.js';
import { BranchScene, VISITS } from './branch-scene.js';
import { between, cut, expectRest } from '../crowd.js';
import { firstTill, secondTill } from '../releases/till-versions.js';
import type { World } from '../world.js';

let scene: BranchScene;
let world: World;

async function start(init: Partial<WorldInit> = {}): Promise<void> {
  scene = new BranchScene(init);
  ({ world } = scene);
  await world.start();
}

const transferInto = (warnings: string[]) => ({
  newSpool: () => new MemorySpool(),
  progressOf: () => () => {},
  warn: (line: string) => void warnings.push(line),
});

describe('the members of a cluster with branches', function () {
  this.timeout(60_000);
  afterEach(() => world.close());

  it('replace a branch that has lost its disk, and keep the updates that it had sent', async () => {
    await start();
    await scene.visit(await scene.clientAt('br-1'), 3);
    await world.run(1000);
    const { memberId } = world.replica('br-1');
    await world.until(world.crash('br-1'));
    world.loseDisk('br-1');
    await scene.expectVisits(3);
    expect(world.replica('br-1').memberId).not.to.equal(memberId);
  });

  it('keep a cursor valid at a new branch that has not copied the older history yet', async () => {
    let withholdsHistory = true;
    await start({
      keepHistoryMs: 3_600_000,
      wrapTransport: (_host, transport) =>
        new TappedTransport(transport, () => ({
          onSend: (messages) =>
            !withholdsHistory || messages.every(({ kind }) => kind !== 'segment'),
          onReceive: () => true,
        })),
    });
    const office = await scene.clientAt('rm-1');
    await scene.visit(office, 3);
    const { cursor: after } = (await world.until(office.changes().next())).value as Change;
    await world.until(world.crash('br-1'));
    world.loseDisk('br-1');
    await world.until(world.startReplica('br-1'));
    await world.run(10_000);
    await scene.cutOff('br-1');
    const next = (await scene.clientAt('br-1')).changes({ after, follow: true }).next();
    expect(await world.until(Promise.race([next, world.pause(5000)]))).to.equal(undefined);
    withholdsHistory = false;
    scene.reconnect('br-1');
    expect((await world.until(next)).value).to.include({ operation: 'add' });
  });

  it('retire a branch only once the member with its last updates answers', async () => {
    await start();
    await scene.cutOff('br-1', ['rm-1', 'rm-2']);
    cut(world, between(['rm-3'], ['rm-1', 'rm-2', 'br-2']), 0);
    await world.run(5000);
    await scene.visit(await scene.clientAt('br-1'));
    await world.run(1000);
    const branch = world.replica('br-1');
    await world.until(branch.crash());
    world.forget(branch);
    const operator = await scene.clientAt('rm-1');
    const { message } = await scene.failureOf(operator.retire('br-1'));
    expect(message).to.include('all voting members to answer (no answer from rm-3)');
    world.network.mendAll();
    await world.until(operator.retire('br-1'));
    await scene.expectVisits(1);
  });

  it('take the updates of a branch that was retired while it served', async () => {
    await start();
    const client = await scene.clientAt('br-1');
    await scene.cutOff('br-1');
    await scene.visit(client, 3);
    await world.until((await scene.clientAt('rm-1')).retire('br-1'));
    scene.reconnect('br-1');
    await scene.visit(client, 3);
    await world.run(10_000);
    expect(await world.until(client.query('count', VISITS))).to.include({ value: 6 });
    await scene.expectVisits(6);
  });

  it('await no branch that has left, even if the primary never heard its report', async () => {
    await start();
    await scene.visit(await scene.clientAt('br-1'));
    await scene.cutOff('br-1', ['rm-1']);
    await world.run(5000);
    await world.until((await scene.clientAt('rm-1')).retire('br-1'));
    await world.run(15_000);
    await scene.expectVisits(1);
    await scene.await(
      'the end of the absence',
      30_000,
      () => String(scene.report('rm-1')['awaited']) === '',
    );
  });

  it('retire the successor of a branch only after it has resubmitted', async () => {
    await start();
    await scene.cutOff('br-1');
    await scene.visit(await scene.clientAt('br-1'), 3);
    const operator = await scene.clientAt('rm-1');
    await world.until(operator.retire('br-1'));
    world.replica('br-1').diskSpeed = { leastMs: 200, spreadMs: 1 };
    scene.reconnect('br-1');
    await scene.await(
      'the successor',
      30_000,
      () => world.book.membership?.configuration.branches?.length === 2,
    );
    await world.until(operator.retire('br-1'));
    await world.run(15_000);
    expect(scene.report('rm-1')['awaited']).to.deep.equal([]);
    await scene.expectVisits(3);
  });

  it('take the updates of a branch that has served from an old copy of its disk', async () => {
    await start({ snapshotEvery: 5 });
    const branch = world.replica('br-1');
    const copy = branch.copyDisk();
    await scene.visit(await scene.clientAt('br-1'), 20);
    await world.run(45_000);
    await world.until(branch.crash());
    if (copy !== null) branch.putBack(copy);
    await scene.cutOff('br-1');
    await world.until(branch.start());
    await scene.visit(await scene.clientAt('br-1'), 2);
    await scene.expectVisits(22);
  });

  it('name the remedy if the old disk of a branch lacks what a session has seen', async () => {
    await start();
    const branch = world.replica('br-1');
    const copy = branch.copyDisk();
    await scene.cutOff('br-1');
    const client = await scene.clientAt('br-1', { timeoutMs: 3000 });
    await scene.visit(client);
    await world.until(branch.crash());
    if (copy !== null) branch.putBack(copy);
    scene.reconnect('br-1');
    await world.until(branch.start());
    await world.run(3000);
    for (const site of ['br-1', 'rm-1']) {
      scene.move(client, site);
      expect((await scene.failureOf(client.query('count', VISITS))).message).to.include(
        'older copy of its disk, run `hearsay retire br-1`',
      );
    }
    await world.until(client.retire('br-1'));
    expect(await world.until(client.query('count', VISITS))).to.include({ value: 0 });
  });

  it('take the updates of their branches after a recovery from a lost majority', async () => {
    await start();
    const client = await scene.clientAt('br-1');
    await world.until(client.update('put', { key: 'a', value: 1 }));
    await scene.cutOff('br-1');
    await scene.visit(client, 3);
    const lost = ['rm-2', 'rm-3'];
    const hosts = lost.map((name) => world.replica(name));
    for (const host of hosts) await world.until(host.crash());
    for (const host of hosts) world.forget(host);
    world.acceptLoss(hosts);
    await world.run(10_000);
    const operator = await scene.clientAt('rm-1');
    await world.until(operator.recover({ plan: 'fire', survivors: ['rm-1'], lost }));
    await world.until(operator.update('put', { key: 'a', value: 2 }));
    // The cluster is also at rest between the branch's rejoining and its resubmission.
    scene.reconnect('br-1');
    await scene.await('the resubmission', 30_000, () =>
      world.said.some((line) => line.includes('3 updates of the previous identity')),
    );
    await scene.expectVisits(3);
  });

  it('are backed up at a branch: with their latest update, or with all that the branch has once they are gone', async () => {
    await start({ replicas: 1 });
    const warnings: string[] = [];
    const transfer = transferInto(warnings);
    const client = await scene.clientAt('br-1');
    const backUp = async (options = {}) =>
      (await world.until(takeBackup(client as BackupClient, world.scheduler, transfer, options)))
        .header;
    await scene.visit(await scene.clientAt('rm-1'));
    expect(await backUp()).to.include({ replica: 'br-1', guarantee: 'fresh' });
    expect(warnings).to.deep.equal([]);
    await world.until(world.crash('rm-1'));
    await scene.visit(client);
    expect(await backUp().catch(String)).to.include('--allow-stale');
    expect(await backUp({ allowStale: true })).to.include({ replica: 'br-1', guarantee: 'causal' });
    expect(warnings.join()).to.include('may lack');
  });

  it('name an absent branch at a backup', async () => {
    await start({ replicas: 1 });
    const warnings: string[] = [];
    const client = (await scene.clientAt('rm-1')) as BackupClient;
    const backUp = () => world.until(takeBackup(client, world.scheduler, transferInto(warnings)));
    await backUp();
    expect(warnings).to.deep.equal([]);
    await world.until(world.crash('br-1'));
    await world.run(5000);
    await backUp();
    expect(warnings).to.deep.equal([
      'warning: this snapshot lacks any unsent updates of absent branches: br-1',
    ]);
  });

  it('await no member that has learned of its retirement from another replica than the primary', async () => {
    await start();
    await scene.visit(await scene.clientAt('rm-3'));
    cut(world, between(['rm-3'], ['rm-1']), 0);
    await world.run(5000);
    await world.until((await scene.clientAt('rm-1')).retire('rm-3'));
    await world.run(15_000);
    await scene.expectVisits(1);
    await scene.await(
      'the end of the absence',
      30_000,
      () => String(scene.report('rm-1')['awaited']) === '',
    );
  });

  it('use a new version of the service while a branch is away, and take its older updates', async () => {
    await start({ service: firstTill });
    const [shop, office] = [await scene.clientAt('br-1'), await scene.clientAt('rm-1')];
    await scene.cutOff('br-1');
    await world.until(shop.update('sell', { id: 'a' }));
    const upgrade = async (name: string): Promise<void> => {
      world.replica(name).service = secondTill;
      await scene.restart(name);
      await world.run(3000);
    };
    for (const name of ['rm-1', 'rm-2', 'rm-3', 'br-2']) await upgrade(name);
    await world.until(office.update('refund', { id: 'b' }));
    scene.reconnect('br-1');
    await scene.await('the notice', 10_000, () => scene.report('br-1')['outdated'] !== null);
    await world.until(shop.update('sell', { id: 'c' }));
    await world.run(30_000);
    expect((await world.until(office.query('ids', {}))).value).to.deep.equal(['a', 'b', 'c']);
    expect((await world.until(shop.query('ids', {}))).value).to.deep.equal(['a', 'c']);
    await upgrade('br-1');
    await expectRest(world, 10_000);
  });
});
