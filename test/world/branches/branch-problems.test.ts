/** What the office learns of a branch's problems, and what an operator can do there (rules K11, K12). */

import { expect } from 'chai';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import type { BackupClient, ClusterStatus } from '../../../src/client/api.js';
import { listUnsettled, settleUpdates } from '../../../src/client/admin/unsettled-updates.js';
import { statusTable } from '../../../src/tools/lines/status-table.js';
import type { Message } from '../../../src/wire/messages.js';
import { BranchScene } from './branch-scene.js';
import type { World } from '../world.js';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const REPORTED_MS = 12_000;

describe('the problems of a branch', function () {
  this.timeout(60_000);
  let scene: BranchScene;
  let world: World;
  /** Replaces the messages on the links of br-1. */
  let change: (message: Message) => Message;
  afterEach(() => world.close());

  async function start(init: Partial<WorldInit> = {}): Promise<void> {
    change = (message) => message;
    scene = new BranchScene({
      replicas: 1,
      branches: 1,
      wrapTransport: (host, transport) =>
        host === 'br-1'
          ? new TappedTransport(transport, { change: (each) => change(each) })
          : transport,
      ...init,
    });
    ({ world } = scene);
    await world.start();
  }

  const operatorAt = async (site: string) => (await scene.clientAt(site)) as BackupClient;
  const statusAt = async (site: string): Promise<ClusterStatus> =>
    world.until((await operatorAt(site)).status());
  const tableAt = async (site: string): Promise<string> => statusTable('kv', await statusAt(site));

  async function breakDiskAndClock(): Promise<void> {
    const branch = world.replica('br-1');
    branch.space = { freeBytes: 1000, sizeBytes: 2 ** 30, snapshotBytes: 0 };
    branch.stepClock(-3 * HOUR_MS);
    await world.run(REPORTED_MS);
  }

  it('reaches the office when it changes, and costs an idle link nothing', async () => {
    await start();
    await breakDiskAndClock();
    expect(await tableAt('rm-1')).to.match(
      /^br-1 .* has a full disk; has a clock that is 3 hours behind$/m,
    );
    let reports = 0;
    change = (message) => {
      if (message.kind === 'branch-report' || message.kind === 'branch-news') reports++;
      return message;
    };
    await world.run(120_000);
    expect(reports).to.equal(0);
    world.replica('br-1').space = null;
    world.replica('br-1').stepClock(3 * HOUR_MS);
    await world.run(REPORTED_MS);
    expect(reports).to.be.within(1, 2);
    expect(await tableAt('rm-1')).not.to.include('attention');
  });

  it('outlasts a restart of the office, and reaches a new member with the absence', async () => {
    await start();
    await scene.visit(await scene.clientAt('br-1'));
    await breakDiskAndClock();
    for (const client of world.clients) client.vanish();
    for (const site of world.sites.toReversed()) await world.until(site.shutDown());
    await world.run(8 * DAY_MS);
    await world.until(world.startReplica('rm-1'));
    const member = world.addReplica();
    await world.until(member.start());
    await world.run(REPORTED_MS);
    const [branch] = member.driver?.figures.branches ?? [];
    expect(branch?.health).to.include({ disk: 'full' });
    expect(branch?.absentMs).to.be.closeTo(8 * DAY_MS, HOUR_MS);
  });

  it('cannot be reported for another branch, and its text stays text', async () => {
    await start({ branches: 2 });
    const id = world.replica('br-2').memberId;
    change = (message) =>
      message.kind === 'branch-report' && id !== null
        ? {
            kind: 'branch-news',
            branches: [{ id, absentSinceMs: 0, report: { atMs: 2 ** 50, health: message.health } }],
          }
        : message;
    await breakDiskAndClock();
    expect(await tableAt('rm-1')).not.to.include('br-2');
    const words = `\u001b[2J\n${'x'.repeat(10_000)}`;
    change = (message) =>
      message.kind === 'branch-report'
        ? { kind: 'rejected', code: 'INVALID', message: words }
        : message;
    world.replica('br-1').space = null;
    await world.run(REPORTED_MS);
    expect(await tableAt('rm-1')).to.match(/^br-1 .* was rejected: \\u001b\[2J\\nx{295}…$/m);
  });

  describe('with unsettled updates', () => {
    /** The operator gives the branch up, and it returns two days later with three updates. */
    async function strandUpdates(replicas: number): Promise<void> {
      await start({ replicas });
      await scene.cutOff('br-1');
      await scene.visit(await scene.clientAt('br-1'), 3);
      await world.until((await operatorAt('rm-1')).retire('br-1', { force: true }));
      for (const client of world.clients) client.vanish();
      for (const site of world.sites) await world.until(site.shutDown());
      await world.run(2 * DAY_MS);
      for (const site of world.replicas) await world.until(site.start());
      await world.run(5000);
      // The members believe so long a downtime only after an hour.
      world.scheduler.skip(HOUR_MS);
      await world.run(5000);
      world.scheduler.skip(HOUR_MS);
      await world.run(5000);
      scene.reconnect('br-1');
      await world.until(world.startReplica('br-1'));
      await scene.await(
        'unsettled updates',
        30_000,
        () => scene.report('br-1')['unsettledUpdates'] === 3,
      );
      await world.run(REPORTED_MS);
    }

    it('ends when an operator at the office settles its updates, through any member', async () => {
      await strandUpdates(3);
      expect(await tableAt('rm-1')).to.match(/^br-1 .* has 3 unsettled updates$/m);
      const operator = await operatorAt('rm-1');
      await scene.cutOff('br-1');
      expect(await world.until(listUnsettled(operator))).to.deep.equal({
        updates: [],
        unreachable: ['br-1'],
      });
      scene.reconnect('br-1');
      await scene.cutOff('br-1', ['rm-1', 'rm-2']);
      await world.run(REPORTED_MS);
      const { updates } = await world.until(listUnsettled(operator));
      expect(updates.map(({ replicas }) => replicas.join())).to.deep.equal([
        'br-1',
        'br-1',
        'br-1',
      ]);
      await world.until(settleUpdates(operator, 'discard', updates.slice(0, 1)));
      for (const _ of [1, 2])
        await world.until(settleUpdates(operator, 'resubmit', updates.slice(1)));
      await scene.expectVisits(2);
      await world.run(REPORTED_MS);
      expect(await tableAt('rm-1')).not.to.include('unsettled');
    });

    it('stops no listing, whatever the branch answers', async () => {
      await strandUpdates(1);
      const operator = await operatorAt('rm-1');
      for (const report of [
        { updates: [{ id: 7 }], next: null },
        { updates: [], next: 0 },
      ]) {
        change = (message) => (message.kind === 'status-report' ? { ...message, report } : message);
        expect(await world.until(listUnsettled(operator))).to.deep.equal({
          updates: [],
          unreachable: ['br-1'],
        });
      }
    });
  });
});
