/** What an absent member lacks waits on disk, and both sides of a cut keep writing (rule A38). */

import { expect } from 'chai';
import type { Client } from '../../../src/client/api.js';
import { lagNotes } from '../../../src/client/status/lag-notes.js';
import { kv } from '../../../src/services/kv/kv.js';
import { decodeGroup } from '../../../src/wire/journal-group.js';
import { between, cut, expectRest } from '../crowd.js';
import { RawFrontend, sessionNumber, timestampOf } from '../raw-frontend.js';
import { World } from '../world.js';

const LOG_LIMIT = 40;
const MIB = 2 ** 20;

/** `local` is a client of the site, and `remote` a client of the majority. */
let world: World;
let local: Client;
let remote: Client;
let acknowledged: number;

async function cutOff(site: readonly string[], replicas: number): Promise<void> {
  const tuning = { logLimit: LOG_LIMIT, logBytesLimit: MIB / 2 };
  world = new World({ seed: 1, service: kv, replicas, frontends: 2, trace: false, tuning });
  await world.start();
  [local, remote] = [await clientAt('fe-1', 'fe-2'), await clientAt('fe-2', 'fe-1')];
  acknowledged = 0;
  await add(local, 2);
  await world.run(3000);
  const others = world.replicas.map(({ name }) => name).filter((name) => !site.includes(name));
  cut(world, between([...site, 'fe-1'], [...others, 'fe-2']), 500);
  await world.run(7000);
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
    expectSmallLogs();
  }
}

/** Sends an update with a fixed id to one replica. */
async function addAt(replica: string, wallMs: number, amount: number): Promise<void> {
  const { address } = world.replica(replica);
  const transport = world.network.transport('fe-raw');
  const raw = await world.until(RawFrontend.connect({ transport, address, service: kv, wallMs }));
  const args = { key: 'visits', amount };
  timestampOf(await world.until(raw.update('add', args, { session: sessionNumber(1) })));
  raw.vanish();
}

function expectSmallLogs(): void {
  for (const { name, driver } of world.replicas) {
    const { logRecords = 0, forcedHeld = 0, logBytes = 0 } = driver?.figures ?? {};
    expect(Math.max(logRecords, forcedHeld), `log of ${name}`).to.be.at.most(4 * LOG_LIMIT);
    expect(logBytes, `bytes in the logs of ${name}`).to.be.at.most(3 * MIB);
  }
}

async function restart(...names: readonly string[]): Promise<void> {
  for (const name of names) await world.until(world.crash(name));
  for (const name of names) await world.until(world.startReplica(name));
  expectSmallLogs();
  await world.run(6000);
}

const backlogOf = (name: string) => world.replica(name).disk?.backlog ?? expect.fail('no disk');

const notes = async (): Promise<string> =>
  lagNotes((await world.until(remote.status())).members).join('\n');

async function expectMerged({ retired = 0 } = {}): Promise<void> {
  world.network.mendAll();
  const isDelivered = (): boolean => {
    if (retired === 0) expectSmallLogs();
    return world.replicas.every(({ name }) => backlogOf(name).size === 0);
  };
  await world.until(world.becomes('empty backlogs', 60_000, isDelivered));
  await expectRest(world, 20_000);
  const { value } = await world.until(remote.query('count', { key: 'visits' }));
  expect(value).to.equal(acknowledged);
  expect(world.membershipCounts.left, 'retired members').to.equal(retired);
  expect([...world.brokenRules(), ...world.halted]).to.deep.equal([]);
}

describe('the backlog (A38)', function () {
  this.timeout(120_000);
  afterEach(() => world.close());

  it('lets both sides of 2 + 2 + 2 write ten times the limit, across restarts', async () => {
    await cutOff(['rm-5', 'rm-6'], 6);
    for (const restarted of [
      ['rm-1', 'rm-5'],
      ['rm-2', 'rm-3', 'rm-4', 'rm-6'],
    ]) {
      await add(local, 2.5 * LOG_LIMIT);
      // Each forced update depends on a record, and each record on a forced update.
      for (let value = 0; value < 2.5 * LOG_LIMIT; value++) {
        await add(remote, 1);
        await world.until(remote.update('put', { key: 'door', value }));
      }
      await restart(...restarted);
    }
    await expectMerged();
  });

  describe('for one of three replicas', () => {
    beforeEach(() => cutOff(['rm-3'], 3));

    it('takes large values', async () => {
      const value = 'x'.repeat(60_000);
      for (let n = 0; n < 80; n++) {
        await world.until(remote.update(n % 2 ? 'set' : 'put', { key: `k${n % 2}`, value }));
        expectSmallLogs();
      }
      await expectMerged();
    });

    for (const { title, laterMs, amount, total } of [
      { title: 'an update once that both sides accepted', laterMs: 0, amount: 1000, total: 1000 },
      { title: 'two bodies under one id everywhere', laterMs: 30_000, amount: 2000, total: 3000 },
    ]) {
      it(`executes ${title}`, async () => {
        const wallMs = world.scheduler.wallMs();
        await addAt('rm-1', wallMs, 1000);
        await addAt('rm-3', wallMs + laterMs, amount);
        acknowledged += total;
        for (const client of [local, remote]) await add(client, 2 * LOG_LIMIT);
        await restart('rm-1');
        await expectMerged();
      });
    }

    it('loses nothing if its only holder crashes again and again while it writes', async () => {
      const host = world.replica('rm-3');
      for (let actions = 20; actions < 50; actions += 3) {
        host.crashAfter(actions);
        const restarted = world
          .becomes('the crash', 60_000, () => !host.isUp)
          .then(() => host.start());
        await add(local, LOG_LIMIT / 2);
        await world.until(restarted);
      }
      await expectMerged();
    });

    it('is removed although the members appear during different starts', async () => {
      await add(remote, 2 * LOG_LIMIT);
      await world.run(3000);
      await world.until(world.crash('rm-2'));
      await world.run(7000);
      await restart('rm-1');
      expect(backlogOf('rm-1').has(1)).to.equal(true);
      world.network.mendAll();
      await world.until(world.becomes('the removal', 30_000, () => !backlogOf('rm-1').has(1)));
      await world.until(world.startReplica('rm-2'));
      await expectMerged();
    });

    it('is resubmitted in parts if an operator has retired its holder, also across a crash', async () => {
      await add(local, 8 * LOG_LIMIT);
      await world.until(remote.retire('rm-3'));
      const host = world.replica('rm-3');
      const { memberId } = host;
      const logged = (): number =>
        (host.disks[1]?.groups ?? [])
          .flatMap((bytes) => decodeGroup(bytes).records)
          .filter(({ origin }) => origin.startsWith('rm-3') && !origin.startsWith(`${memberId}`))
          .length;
      world.network.mendAll();
      await world.until(world.becomes('the first parts', 30_000, () => logged() > 0));
      expect(logged()).to.be.below(4 * LOG_LIMIT);
      expect(host.memberId).to.equal(memberId);
      await restart('rm-3');
      await expectMerged({ retired: 1 });
    });

    it('stops growing on a full disk, and still merges', async () => {
      await add(local, 2 * LOG_LIMIT);
      await add(remote, 3 * LOG_LIMIT);
      const segments = backlogOf('rm-3').size;
      world.replica('rm-3').space = {
        freeBytes: 200 * MIB,
        sizeBytes: 4096 * MIB,
        snapshotBytes: 0,
      };
      await world.run(2000);
      const overwrite = async (): Promise<void> => {
        for (let n = 0; n < 3 * LOG_LIMIT; n++)
          await local.update('add', { key: 'visits', amount: 0 });
      };
      expect(await world.until(overwrite().catch(String))).to.contain('free space on its disk');
      expect(backlogOf('rm-3').size).to.equal(segments);
      await expectMerged();
    });

    it('comes from another member if one copy is damaged', async () => {
      await add(remote, 2 * LOG_LIMIT);
      backlogOf('rm-1').delete(2);
      await expectMerged();
    });

    it('ends no identity if its only copy is damaged, and merges once that is restored', async () => {
      await add(local, 2 * LOG_LIMIT);
      const segment = backlogOf('rm-3').get(2) ?? expect.fail('no segment');
      backlogOf('rm-3').delete(2);
      world.network.mendAll();
      await world.run(20_000);
      await restart('rm-3');
      await world.run(15_000);
      expect(await notes()).to.contain('the backlog of rm-3 is damaged');
      backlogOf('rm-3').set(2, segment);
      await restart('rm-3');
      await expectMerged();
    });

    it('is not needed if its holder becomes the survivor of a recovery', async () => {
      for (const client of [local, remote]) await add(client, 2 * LOG_LIMIT);
      backlogOf('rm-3').delete(2);
      world.network.mendAll();
      await world.run(15_000);
      const lost = ['rm-1', 'rm-2'];
      for (const name of lost) await world.until(world.crash(name));
      await world.run(5000);
      await world.until(local.recover({ plan: 'a'.repeat(20), survivors: ['rm-3'], lost }));
      for (const name of lost) await world.until(world.startReplica(name));
      await world.run(10_000);
      await expectMerged();
    });

    it('shows since when a member is absent, also after restarts, and how it catches up', async () => {
      await add(remote, 3 * LOG_LIMIT);
      await world.run(60_000);
      const absent =
        /^rm-3 is absent since 2023-11-14 22:13 UTC, and lacks 240 records from .*22:13 UTC on\nbacklog on disk: .* at rm-1, .* at rm-2$/;
      expect(await notes()).to.match(absent);
      await restart('rm-1', 'rm-2');
      expect(await notes()).to.match(absent);
      world.replica('rm-3').diskSpeed = { leastMs: 700, spreadMs: 1 };
      world.network.mendAll();
      const percents = new Set<string>();
      for (let seconds = 0; seconds < 30; seconds++) {
        await world.run(1000);
        const [, percent] = /rm-3 is catching up since .* \((\d+)% done/.exec(await notes()) ?? [];
        if (percent !== undefined) percents.add(percent);
      }
      expect(percents.size).to.be.above(2);
      world.replica('rm-3').setNormalSpeed();
      await expectMerged();
      expect(await notes()).to.equal('');
    });
  });
});
