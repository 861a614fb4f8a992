/** Branches whose data no longer fit: damage, copies and a restored office (rules L). */

import { expect } from 'chai';
import { shopService } from '../../../lab/sim/calendar/shop-service.js';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import { type Backup, backUp } from '../../../lab/sim/scenarios/restore.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { LIMITS } from '../../../src/base/limits.js';
import type { BackupClient, Client } from '../../../src/client/api.js';
import { CLUSTER_VERSIONS } from '../../../src/compat/release.js';
import type { DiskReading } from '../../../src/server/replica/disk/disk-reserve.js';
import { absenceNotes } from '../../../src/client/status/member-notes.js';
import type { StoredIdentity } from '../../../src/server/storage/memory-storage.js';
import { decodeGroup } from '../../../src/wire/journal-group.js';
import { BranchScene, VISIT } from './branch-scene.js';
import type { World } from '../world.js';

const DAY_MS = 24 * 3_600_000;
const GIB = 2 ** 30;

let scene: BranchScene;
let world: World;
let shop: ReplicaHost;

async function start(init: Partial<WorldInit> = {}): Promise<void> {
  scene = new BranchScene({ replicas: 1, snapshotEvery: 10, ...init });
  ({ world } = scene);
  await world.start();
  if (init.branches !== 0) shop = world.replica('br-1');
}

async function atSite<Result>(site: string, use: (client: Client) => Promise<Result>) {
  const client = await scene.clientAt(site);
  const result = await world.until(use(client));
  await world.until(client.close());
  return result;
}

const sell = (site: string, times: number): Promise<void> =>
  atSite(site, async (client) => {
    for (let left = times; left > 0; left--) await client.update('add', VISIT);
  });

/** Makes a forced update for each value. */
const put = (site: string, ...values: unknown[]): Promise<void> =>
  atSite(site, async (client) => {
    for (const value of values) await client.update('put', { key: 'a', value });
  });

const said = (text: string): string[] => world.said.filter((line) => line.includes(text));

const unsettledAt = (site: string) =>
  atSite(site, (client) =>
    (client as BackupClient).unsettledAt(site, { action: 'list', ids: [], from: 0 }),
  );

const unsettledValues = async () =>
  (await unsettledAt('br-1')).updates.map(({ args }) => args['value']);

const imageOf = (host: ReplicaHost): StoredIdentity => host.copyDisk() ?? expect.fail('no disk');

async function startAll(but: readonly string[] = []): Promise<void> {
  for (const host of world.sites)
    if (!host.isUp && !but.includes(host.name)) await world.until(host.start());
}

/** Pauses all sites for some days, which costs no CPU, and then lets their floors and horizons follow. */
async function passDays(days: number): Promise<void> {
  const running = world.sites.filter(({ isUp }) => isUp);
  for (const host of running) host.freeze();
  await world.run(days * DAY_MS);
  for (const host of running) host.thaw();
  await world.run(150_000);
}

/** Damages the group of a branch's or member's own sale, counted from its last sale. */
function damageSale(host: ReplicaHost, fromEnd: number): void {
  const { groups = [], trimmed = 0 } = host.disk ?? {};
  const numbers = groups.flatMap((bytes, index) =>
    decodeGroup(bytes).records.some(({ origin }) => origin.startsWith(host.name))
      ? [trimmed + index + 1]
      : [],
  );
  host.damageGroup(numbers.at(-fromEnd) ?? 0);
}

const takeBackup = (refill = true): Promise<Backup> =>
  world.until(backUp(world, { refill, at: ['rm-1'] }));

async function restore(backup: Backup, closed: readonly string[] = []): Promise<void> {
  for (const host of world.replicas) await world.until(host.crash());
  world.restore(backup);
  await startAll(closed);
}

async function putOfficeBack(images: readonly StoredIdentity[]): Promise<void> {
  for (const host of world.sites) await world.until(host.crash());
  world.suspendAudits();
  for (const [index, image] of images.entries()) world.replicas[index]?.putBack(image);
  await startAll(['br-1', 'br-2']);
}

async function untilBack(host: ReplicaHost): Promise<void> {
  const old = host.memberId;
  const isBack = () =>
    host.memberId !== old && host.isMember && host.frontend?.reachableReplicas === 1;
  await scene.await(`the next identity of ${host.name}`, 60_000, isBack);
}

/**
 * Lets a machine resume with its memory. Two worlds run alike until `original` runs in the first one. The second world
 * continues from that moment, and the other sites get their disks from the first world.
 */
async function resumeWithMemory(
  others: string | readonly string[],
  original: () => Promise<void>,
  init: Partial<WorldInit> = {},
): Promise<void> {
  const untilSnapshot = async () => {
    await start({ branches: 1, ...init });
    await put('br-1', 'kept');
    await sell('br-1', 1);
    await sell('rm-1', 1);
    await world.run(10_000);
  };
  await untilSnapshot();
  await original();
  await world.run(10_000);
  const images = [others].flat().map((name) => [name, imageOf(world.replica(name))] as const);
  await world.close();
  await untilSnapshot();
  for (const [name] of images) await world.until(world.replica(name).crash());
  world.suspendAudits();
  for (const [name, image] of images) world.replica(name).putBack(image);
  await world.run(20_000);
}

/** Resumes one member of three, whose original has sold three times, and waits for its next identity. */
async function resumeMember(whileAlone: () => Promise<void>): Promise<void> {
  const init = { replicas: 3, tuning: { logLimit: 20 } };
  await resumeWithMemory(['rm-2', 'rm-3', 'br-1'], () => sell('rm-1', 3), init);
  const member = world.replica('rm-1');
  const old = member.memberId;
  await whileAlone();
  await world.run(5000);
  await startAll();
  await scene.await('a new identity', 60_000, () => member.memberId !== old && member.isMember);
}

/** Later clients then have other sessions than the first world's. */
const skipSessions = async (): Promise<void> => {
  for (let left = 3; left > 0; left--) await world.until(world.newClient().client.close());
};

describe('the rejoin', function () {
  this.timeout(120_000);
  afterEach(() => world.close());

  it('counts the front end of a new branch as ready only once the primary has listed the branch', async () => {
    await start({ replicas: 3, branches: 0 });
    for (const name of ['rm-2', 'rm-3']) await world.until(world.crash(name));
    shop = world.addBranch();
    await world.until(shop.start());
    await scene.await('the learner', 30_000, () => shop.frontend?.reachableReplicas === 1);
    await world.run(10_000);
    expect([shop.isMember, shop.frontend?.isOfUse]).to.deep.equal([false, false]);
    await startAll();
    await scene.await('the front end', 30_000, () => shop.frontend?.isOfUse === true);
    await sell('br-1', 1);
  });

  describe('of a damaged replica', () => {
    it('serves the sales behind the damage, hands them in, and reports the unreadable sale', async () => {
      await start({ snapshotEvery: 1000 });
      await sell('br-1', 3);
      await scene.cutOff('br-1');
      await sell('br-1', 8);
      await world.until(shop.crash());
      damageSale(shop, 6);
      await startAll();
      await sell('br-1', 2);
      expect(await scene.visitsAt('br-1')).to.equal(12);
      await scene.restart('br-1');
      await sell('br-1', 1);
      await scene.expectVisits(13);
      expect(said('an estimated 1 updates are lost')).to.have.length(1);
    });

    it('reports a loss, if the office has more records of the unreadable writes than there are writes', async () => {
      await start({ snapshotEvery: 1000 });
      await sell('br-1', 1);
      const tills = [];
      for (let left = 12; left > 0; left--) tills.push(await scene.clientAt('br-1'));
      const { lastGroup = 0 } = shop.disk ?? {};
      await world.until(Promise.all(tills.map((till) => till.update('add', VISIT))));
      await world.run(100);
      await scene.cutOff('br-1');
      await sell('br-1', 1);
      await world.until(shop.crash());
      for (let group = shop.disk?.lastGroup ?? 0; group > lastGroup; group--)
        shop.damageGroup(group);
      await startAll();
      await scene.expectVisits(13);
      expect(said('updates are lost')).to.have.length(1);
    });

    for (const [situation, lostSegments, hasSnapshot] of [
      ['it is retired, and its history begins late', [0, 1, 2], true],
      ['it has no snapshot, and its history has a gap', [3], false],
    ] as const) {
      it(`hands in a session's sales in call order, if ${situation}`, async () => {
        await start({ branches: 1, trace: true });
        await scene.cutOff('br-1');
        await sell('br-1', 60);
        await world.until(shop.crash());
        const segments = shop.disk?.segments ?? expect.fail('no disk');
        const numbers = [...segments.keys()];
        for (const index of lostSegments)
          expect(segments.delete(numbers[index] ?? -1)).to.equal(true);
        if (hasSnapshot) await atSite('rm-1', (client) => client.retire('br-1'));
        else shop.damageSnapshots();
        await scene.expectVisits(60);
        const executed = world.events
          .filter(({ host, event }) => host === 'rm-1' && event === 'executed add')
          .map(({ id }) => Number(id?.split(':').at(-1)));
        expect(executed).to.have.length(60);
        expect(executed).to.deep.equal(executed.toSorted((one, other) => one - other));
      });
    }

    it('loses nothing, and repeats nothing that the office has forgotten, if the damaged sale was sent', async () => {
      await start({ snapshotEvery: 1000 });
      await sell('br-1', 8);
      await passDays(3);
      await world.until(shop.crash());
      damageSale(shop, 6);
      await startAll();
      await scene.expectVisits(8);
      expect(said('are lost')).to.deep.equal([]);
      expect((await unsettledAt('br-1')).updates).to.deep.equal([]);
    });

    it('hands in week-old sales from its files, if no snapshot is left', async () => {
      await start();
      await scene.cutOff('br-1');
      await sell('br-1', 25);
      await passDays(3);
      await world.until(shop.crash());
      shop.damageSnapshots();
      await startAll();
      expect(shop.readiness?.waitsFor).to.equal('its cluster');
      await scene.expectVisits(25);
    });

    it('reports why the office rejects it, and rejoins with a new credential', async () => {
      await start({ hasKey: true, branches: 1 });
      await sell('br-1', 3);
      await world.until(shop.crash());
      shop.damageSnapshots();
      world.keys?.revoke(shop.name);
      await scene.await(
        'the revocation',
        30_000,
        () => world.replica('rm-1').driver?.credentials.get(shop.name) === null,
      );
      await startAll();
      await world.run(5000);
      expect(said('waits for its cluster').join()).to.include('credential of br-1 is revoked');
      world.keys?.issue(shop.name);
      await scene.expectVisits(3);
    });

    it('reports an office that was restored without a refill', async () => {
      await start({ branches: 1 });
      const backup = await takeBackup(false);
      await world.until(shop.crash());
      shop.damageSnapshots();
      await restore(backup);
      await world.run(10_000);
      expect(shop.readiness?.waitsFor).to.include('does not ask for the updates of this branch');
    });

    it('rejoins if its backlog has lost a segment, which would block all later sales', async () => {
      await start({ tuning: { logLimit: 40 } });
      await scene.cutOff('br-1');
      await sell('br-1', 90);
      await world.until(shop.shutDown());
      const [oldest = 0] = shop.disk?.backlog.keys() ?? [];
      expect(shop.disk?.backlog.delete(oldest)).to.equal(true);
      await startAll();
      await scene.expectVisits(90);
    });

    it('saves the only copies of a voting member', async () => {
      await start({ replicas: 3, branches: 1, snapshotEvery: 1000 });
      const member = world.replica('rm-3');
      await scene.cutOff('rm-3', ['rm-1', 'rm-2', 'br-1']);
      await sell('rm-3', 8);
      await world.until(member.crash());
      damageSale(member, 6);
      await scene.expectVisits(7);
      expect(said('no member has')).to.have.length(1);
      const { members } = await atSite('rm-3', (client) => client.status());
      expect(absenceNotes(members).join()).to.contain('lost to damage: an estimated 1 at rm-3');
    });

    it('survives a kill at each of its steps', async () => {
      await start({ branches: 1, snapshotEvery: 1000 });
      let sales = 0;
      for (let actions = 1, isDone = false; !isDone; actions += 1 + (actions >> 3)) {
        await scene.cutOff('br-1');
        await sell('br-1', 3);
        sales += 2;
        await world.until(shop.crash());
        damageSale(shop, 2);
        scene.reconnect('br-1');
        const old = shop.memberId;
        const starting = shop.start();
        shop.crashAfter(actions);
        await world.until(starting);
        await scene.await('the kill or the end', 60_000, () => !shop.isUp || shop.memberId !== old);
        isDone = shop.isUp;
        await world.until(shop.crash());
        await scene.expectVisits(sales);
      }
      expect(sales).to.be.above(20);
    });
  });

  describe('of a copied branch', () => {
    it('takes the sales of an old image, however long it has sold without a link', async () => {
      await start();
      const image = imageOf(shop);
      await sell('br-1', 20);
      await world.run(45_000);
      await world.until(shop.crash());
      shop.putBack(image);
      await scene.cutOff('br-1');
      await startAll();
      await sell('br-1', 2);
      await passDays(3);
      await scene.expectVisits(22);
    });

    it('lists an update of an old image instead of bringing back a removed row', async () => {
      await start({ service: shopService(1) });
      const image = imageOf(shop);
      await world.until(shop.crash());
      await scene.cutOff('br-1');
      await startAll();
      await atSite('br-1', (client) => client.update('offer', { id: 'a' }));
      const forked = imageOf(shop);
      await world.until(shop.crash());
      shop.putBack(image);
      scene.reconnect('br-1');
      await startAll();
      await atSite('rm-1', (client) => client.update('withdraw', { id: 'a' }));
      await passDays(3);
      await world.until(shop.crash());
      shop.putBack(forked);
      await startAll();
      await untilBack(shop);
      expect((await unsettledAt('br-1')).updates).to.have.length(1);
      expect(world.replica('rm-1').database?.all('SELECT id FROM offers')).to.deep.equal([]);
    });

    it('sells on and tells the office, while its service is too old to rejoin', async () => {
      await start({ service: shopService(1), branches: 1 });
      const image = imageOf(shop);
      await scene.restart('br-1');
      world.replica('rm-1').service = shopService(2);
      await scene.restart('rm-1');
      await world.run(10_000);
      await world.until(shop.crash());
      shop.putBack(image);
      await startAll();
      await world.run(10_000);
      await atSite('br-1', (client) => client.update('sell', { id: 'a' }));
      expect(JSON.stringify(scene.report('rm-1')['branches'])).to.include(
        'version 1 of the service',
      );
      shop.service = shopService(2);
      await scene.restart('br-1');
      await untilBack(shop);
      await world.run(5000);
      expect(world.replica('rm-1').database?.all('SELECT id FROM sales')).to.deep.equal([
        { id: 'a' },
      ]);
    });

    for (const sales of [2, 5]) {
      it(`takes ${sales} sales of a branch that has resumed with its memory, after 3 of its original`, async () => {
        await resumeWithMemory('rm-1', () => sell('br-1', 3));
        await skipSessions();
        await sell('br-1', sales);
        await startAll();
        await untilBack(shop);
        await scene.expectVisits(2 + 3 + sales);
        expect(said('are lost')).to.deep.equal([]);
      });
    }

    it('reports the sales of a till that has resumed with the branch, and repeats the ids of its original', async () => {
      await resumeWithMemory('rm-1', () => sell('br-1', 3));
      const till = await scene.clientAt('br-1');
      await sell('br-1', 4);
      await scene.visit(till, 5);
      await startAll();
      await untilBack(shop);
      await scene.expectVisits(2 + 4 + 5);
      expect(said('an estimated 3 updates are lost')).to.have.length(1);
    });

    it('reports the sales of a till that has resumed with the branch, if the branch has restarted since', async () => {
      await resumeWithMemory('rm-1', () => sell('br-1', 3));
      await sell('br-1', 5);
      await scene.restart('br-1');
      await startAll();
      await untilBack(shop);
      await scene.expectVisits(2 + 5);
      expect(said('updates are lost')).to.have.length(1);
    });

    it('reports the sales of a till that has resumed with the branch, if both copies have restarted since', async () => {
      await resumeWithMemory('rm-1', async () => {
        await sell('br-1', 3);
        await world.run(5000);
        await scene.restart('br-1');
      });
      await sell('br-1', 5);
      await scene.restart('br-1');
      await startAll();
      await untilBack(shop);
      await scene.expectVisits(2 + 5);
      expect(said('an estimated 3 updates are lost')).to.have.length(1);
    });

    it('reports the sales of a till that has resumed with the branch, if they are in the backlog', async () => {
      await resumeWithMemory('rm-1', () => sell('br-1', 3), { tuning: { logLimit: 20 } });
      await sell('br-1', 60);
      await world.run(5000);
      await startAll();
      await untilBack(shop);
      await scene.expectVisits(2 + 60);
      expect(said('an estimated 3 updates are lost')).to.have.length(1);
    });

    for (const [place, sales] of [
      ['log', 5],
      ['backlog', 60],
    ] as const) {
      it(`takes the sales in the ${place} of a voting member that has resumed with its memory`, async () => {
        await resumeMember(() => skipSessions().then(() => sell('rm-1', sales)));
        await scene.expectVisits(2 + 3 + sales);
        expect(said('are lost')).to.deep.equal([]);
      });
    }

    it('reports the sales of a till that has resumed with a voting member', async () => {
      await resumeMember(() => sell('rm-1', 5));
      await scene.expectVisits(2 + 5);
      expect(said('an estimated 3 updates are lost')).to.have.length(1);
    });

    it('costs the real shop no sale, while a clone has its name', async () => {
      await start();
      await sell('br-1', 3);
      const clone = world.clone(shop, imageOf(shop));
      await scene.cutOff('br-1');
      await world.until(clone.start());
      await world.run(5000);
      await sell('br-1', 3);
      scene.reconnect('br-1');
      await world.run(40_000);
      await sell('br-1', 3);
      await world.until(clone.crash());
      world.forget(clone);
      await scene.expectVisits(9);
    });
  });

  describe('to an office on an older copy', () => {
    const changes: Record<string, () => Promise<unknown>> = {
      entries: () => put('br-1', 1),
      records: () => sell('rm-1', 1),
      starts: () => scene.restart('rm-1'),
    };
    for (const [what, change] of Object.entries(changes)) {
      it(`is refused if the office has forgotten ${what}, until a restore merges all sales`, async () => {
        await start();
        const images = world.replicas.map(imageOf);
        await change();
        await sell('br-1', 3);
        await world.run(5000);
        await putOfficeBack(images);
        await put('rm-1', 2, 3, 4);
        await startAll();
        await world.run(5000);
        expect(said('rm-1 runs on an older copy of its disk: br-1 has seen')).to.not.be.empty;
        await sell('br-1', 2);
        expect(await scene.visitsAt('rm-1')).to.equal(0);
        await restore(await takeBackup());
        await scene.expectVisits(what === 'records' ? 6 : 5);
        expect(await unsettledValues()).to.deep.equal(what === 'entries' ? [1] : []);
      });
    }

    for (const copied of ['running', 'stopped']) {
      it(`lists the lost forced updates days later, if the office was copied while it was ${copied}`, async () => {
        await start({ branches: 1 });
        await put('br-1', 'kept');
        if (copied === 'stopped') await world.until(world.replica('rm-1').shutDown());
        const images = world.replicas.map(imageOf);
        await startAll();
        await put('br-1', 'lost', 'lost too');
        await putOfficeBack(images);
        await put('rm-1', 1, 2, 3, 4);
        await passDays(2);
        await put('rm-1', 5);
        await restore(await takeBackup());
        await untilBack(shop);
        expect(await unsettledValues()).to.deep.equal(['lost', 'lost too']);
        expect(said('cannot be compared')).to.deep.equal([]);
      });
    }

    it('lists the forced updates that it made at the copy, if the office has returned to its original disk', async () => {
      await start({ branches: 1 });
      await put('br-1', 'kept');
      const copy = world.replicas.map(imageOf);
      await world.until(shop.shutDown());
      await put('rm-1', 1, 2, 3, 4);
      const original = world.replicas.map(imageOf);
      await putOfficeBack(copy);
      await startAll();
      await put('br-1', 'lost');
      await putOfficeBack(original);
      await passDays(2);
      await put('rm-1', 5);
      await restore(await takeBackup());
      await untilBack(shop);
      expect(await unsettledValues()).to.deep.equal(['lost']);
    });

    for (const [what, original, sales, lost] of [
      ['entries', () => put('br-1', 'lost', 'lost too'), 0, ['lost', 'lost too']],
      ['records', () => sell('rm-1', 2), 2, []],
    ] as const) {
      it(`is refused if the office has resumed with its memory and replaced ${what}, and refills it days later`, async () => {
        await resumeWithMemory('br-1', original);
        await skipSessions();
        await put('rm-1', 1, 2, 3);
        await sell('rm-1', 3);
        await startAll();
        await world.run(5000);
        expect(said('br-1 has seen another update at')).to.not.be.empty;
        await passDays(2);
        await put('rm-1', 4);
        await restore(await takeBackup());
        await untilBack(shop);
        await scene.expectVisits(2 + sales + 3);
        expect(await unsettledValues()).to.deep.equal(lost);
        expect(said('cannot be compared')).to.deep.equal([]);
      });

      async function expectRefusalAfterBacklog(hasClientResumed: boolean): Promise<void> {
        await resumeWithMemory('br-1', original, { tuning: { logLimit: 20 } });
        if (!hasClientResumed) await skipSessions();
        if (what === 'entries') await put('rm-1', ...Array(60).keys());
        else await sell('rm-1', 60);
        await world.run(5000);
        await startAll();
        await world.run(60_000);
        expect(said('br-1 has seen another update at')).to.not.be.empty;
        expect(await scene.visitsAt('br-1')).to.equal(2 + sales);
      }

      it(`is refused if the office has moved the other ${what} to its backlog`, () =>
        expectRefusalAfterBacklog(false));

      it(`is refused if the backlog has the ${what} of a resumed client`, () =>
        expectRefusalAfterBacklog(true));
    }

    it('is refused if three members have returned to one moment', async () => {
      await start({ replicas: 3 });
      const images = world.replicas.map(imageOf);
      await changes['entries']?.();
      await putOfficeBack(images);
      await world.run(5000);
      await startAll();
      await world.run(10_000);
      for (const { name } of world.replicas)
        expect(said(`${name} runs on an older copy of its disk`), name).to.not.be.empty;
    });
  });

  describe('to a restored office', () => {
    it('refills it once with the sales of all sites, also those that a backup has forgotten', async () => {
      await start({ replicas: 3, branches: 3 });
      await sell('br-1', 10);
      await passDays(3);
      const backup = await takeBackup();
      for (const site of ['rm-2', 'br-1', 'br-2']) await sell(site, 15);
      await passDays(2);
      await scene.cutOff('br-3');
      await sell('br-3', 5);
      const till = await scene.clientAt('br-2');
      await restore(backup);
      await scene.visit(till, 2);
      await scene.expectVisits(62);
      await scene.visit(till);
      await scene.expectVisits(63);
      const counts = said('updates of the previous identity').map((line) =>
        Number(/: (\d+)/.exec(line)?.[1]),
      );
      expect(counts.reduce((sum, count) => sum + count)).to.equal(52);
      expect(scene.report('rm-1')['awaited']).to.deep.equal([]);
    });

    it('keeps the write times, so that no removed row returns', async () => {
      await start({ service: shopService(1) });
      const backup = await takeBackup();
      await atSite('br-1', (client) => client.update('offer', { id: 'a' }));
      await atSite('br-1', (client) => client.update('offer', { id: 'b' }));
      await restore(backup, []);
      await scene.cutOff('br-1');
      await scene.cutOff('br-2');
      await atSite('rm-1', (client) => client.update('withdraw', { id: 'a' }));
      await passDays(3);
      world.network.mendAll();
      await untilBack(shop);
      await world.run(5000);
      expect(world.replica('rm-1').database?.all('SELECT id FROM offers')).to.deep.equal([
        { id: 'b' },
      ]);
    });

    it('waits for a branch that opened after the backup, and is cut off for longer than its history', async () => {
      await start({ branches: 1 });
      const backup = await takeBackup();
      const late = world.addBranch();
      await world.until(late.start());
      await scene.await('the new branch', 10_000, () => late.isMember);
      await world.until(shop.shutDown());
      await sell('br-2', 25);
      await world.run(45_000);
      await scene.cutOff('br-2');
      await restore(backup);
      await passDays(10);
      expect(await scene.visitsAt('rm-1')).to.equal(0);
      await scene.expectVisits(25);
    });

    it('holds the cluster version until the refill ends, so that a late branch of an older release returns its sales', async () => {
      const [oldest, present] = CLUSTER_VERSIONS;
      const version = (): unknown => scene.report('rm-1')['clusterVersion'];
      await start({ branches: 1 });
      const backup = await takeBackup();
      await sell('br-1', 3);
      await world.until(shop.shutDown());
      world.replica('rm-1').versions = [oldest, present + 1];
      await restore(backup, ['br-1']);
      await world.run(10_000);
      expect(version()).to.equal(present);
      await startAll();
      await scene.expectVisits(3);
      shop.versions = [oldest, present + 1];
      await scene.restart('br-1');
      await passDays(37);
      expect(version()).to.equal(present + 1);
    });

    it('ends its wait after five weeks, and then repeats nothing from an image of the earlier cluster', async () => {
      await start({ branches: 1 });
      const backup = await takeBackup();
      await sell('br-1', 25);
      await world.run(45_000);
      const image = imageOf(shop);
      await restore(backup);
      await scene.expectVisits(25);
      await passDays(37);
      expect(scene.report('rm-1')).to.not.have.property('refillsForMs');
      await world.until(shop.crash());
      shop.putBack(image);
      await scene.expectVisits(25);
    });

    it('keeps its history while its clock is years ahead', async () => {
      await start({ branches: 1 });
      const backup = await takeBackup();
      await sell('rm-1', 25);
      await world.run(5000);
      shop.stepClock(1000 * DAY_MS);
      await world.run(5000);
      shop.stepClock(-1000 * DAY_MS);
      await restore(backup);
      await scene.expectVisits(25);
    });

    for (const [keepHistoryMs, outcome] of [
      [undefined, 'drops its oldest history, before that history fills its disk'],
      [1000, 'drops the expired history that it keeps without a link, if its disk fills'],
      [DAY_MS, 'keeps the history that --keep-history asks for, although its disk fills'],
    ] as const) {
      it(outcome, async () => {
        await start({ branches: 1, ...(keepHistoryMs && { keepHistoryMs }) });
        await scene.cutOff('br-1');
        await sell('br-1', 100);
        await world.run(2000);
        const historyBytes = (): number =>
          [...(shop.disk?.segments.values() ?? [])].reduce(
            (sum, { content }) => sum + content.length,
            0,
          );
        const heldBytes = historyBytes();
        const space = { freeBytes: 4 * GIB, sizeBytes: 8 * GIB, snapshotBytes: GIB };
        shop.space = space;
        await world.run(2000);
        const { reserveBytes } = scene.report('br-1')['disk'] as DiskReading;
        const neededBytes = reserveBytes + LIMITS.diskMarginBytes;
        shop.space = {
          ...space,
          get freeBytes(): number {
            return neededBytes + heldBytes / 2 - historyBytes();
          },
        };
        await world.run(5000);
        const isAskedFor = keepHistoryMs === DAY_MS;
        if (isAskedFor) expect(historyBytes()).to.equal(heldBytes);
        else expect(historyBytes()).to.be.within(heldBytes / 4, heldBytes / 2);
        expect(said('drops the oldest updates')).to.have.length(isAskedFor ? 0 : 1);
        await scene.expectVisits(100);
      });
    }

    it('lists the forced updates that cannot run again', async () => {
      await start({ branches: 1 });
      await atSite('br-1', (client) => client.update('put', { key: 'old', value: 1 }));
      const backup = await takeBackup();
      await atSite('br-1', (client) => client.update('put', { key: 'new', value: 1 }));
      await restore(backup);
      await untilBack(shop);
      const { updates } = await unsettledAt('br-1');
      expect(updates.map(({ args, isForced }) => [args['key'], isForced])).to.deep.equal([
        ['new', true],
      ]);
    });

    it('lists no old forced update that the backup has, if the branch has missed a restart of the office', async () => {
      await start({ branches: 1 });
      await put('br-1', 1, 2);
      await scene.restart('rm-1');
      await put('br-1', 3);
      await scene.cutOff('br-1');
      await put('rm-1', 4);
      await scene.restart('rm-1');
      await passDays(2);
      await put('rm-1', 5);
      await restore(await takeBackup());
      world.network.mendAll();
      await untilBack(shop);
      expect(await unsettledValues()).to.deep.equal([]);
      expect(said('cannot be compared')).to.deep.equal([]);
    });

    it('lists the forced update that a recovery has lost, and counts the forced updates of the new cluster', async () => {
      await start({ replicas: 3, branches: 1 });
      // Another member becomes the primary, so that the view outlasts rm-1.
      await world.until(world.replica('rm-1').shutDown());
      await put('br-1', 'first');
      await startAll();
      await put('br-1', 'kept');
      await world.run(5000);
      await world.until(world.replica('rm-1').shutDown());
      await put('br-1', 'lost');
      await world.until(shop.shutDown());
      const lost = ['rm-2', 'rm-3'];
      const hosts = lost.map((name) => world.replica(name));
      for (const host of hosts) await world.until(host.crash());
      for (const host of hosts) world.forget(host);
      world.acceptLoss(hosts);
      world.suspendAudits();
      await world.until(world.replica('rm-1').start());
      await world.run(10_000);
      await atSite('rm-1', (client) => client.recover({ plan: 'fire', survivors: ['rm-1'], lost }));
      await put('rm-1', 1, 2, 3);
      await passDays(2);
      await put('rm-1', 4);
      await restore(await takeBackup());
      await untilBack(shop);
      expect(await unsettledValues()).to.deep.equal(['lost']);
      await put('rm-1', 5);
      expect(scene.report('rm-1')['valueTS']).to.have.property('!0');
    });

    it('lists no old forced update that the horizon has passed', async () => {
      await start({ branches: 1 });
      await put('br-1', 1, 2);
      await passDays(3);
      await put('br-1', 3);
      await world.run(150_000);
      await restore(await takeBackup());
      await untilBack(shop);
      expect(await unsettledValues()).to.deep.equal([]);
      expect(said('cannot be compared')).to.deep.equal([]);
    });

    it('warns of its old forced updates if the office was copied before it joined, and so has not waited for it', async () => {
      await start({ branches: 0 });
      const images = world.replicas.map(imageOf);
      shop = world.addBranch();
      await world.until(shop.start());
      await scene.await('the new branch', 10_000, () => shop.isMember);
      await put('br-1', 'lost');
      await putOfficeBack(images);
      await put('rm-1', 1, 2, 3, 4, 5, 6);
      await passDays(2);
      await put('rm-1', 7);
      await world.run(150_000);
      await restore(await takeBackup());
      await untilBack(shop);
      expect(said('1 older forced updates cannot be compared')).to.have.length(1);
    });

    it('attracts no branch without the option, and all of them at a second try', async () => {
      await start();
      const [plain, refilled] = [await takeBackup(false), await takeBackup()];
      await sell('br-1', 3);
      await restore(plain);
      await world.run(20_000);
      expect(await scene.visitsAt('rm-1')).to.equal(0);
      expect(said('which does not ask for the updates of this branch')).to.have.length(2);
      await restore(refilled);
      await scene.expectVisits(3);
      await sell('br-2', 2);
      await restore(refilled);
      await scene.expectVisits(5);
    });

    it('takes a branch that has missed two restores', async () => {
      await start();
      const first = await takeBackup();
      await scene.cutOff('br-2');
      await sell('br-2', 4);
      await sell('br-1', 3);
      await restore(first);
      await untilBack(shop);
      await restore(await takeBackup());
      await passDays(2);
      await scene.expectVisits(7);
    });

    it('keeps its history while it rejoins, although its disk fills', async () => {
      await start({ branches: 1 });
      await scene.cutOff('br-1');
      await sell('br-1', 100);
      await world.until(shop.crash());
      damageSale(shop, 1);
      await startAll();
      shop.space = { freeBytes: 0, sizeBytes: 8 * GIB, snapshotBytes: GIB };
      await world.run(5000);
      expect(scene.report('br-1')).to.include({ standsIn: true });
      expect(said('drops the oldest updates')).to.deep.equal([]);
    });

    it('reports a history that does not reach the backup', async () => {
      await start({ branches: 1 });
      const backup = await takeBackup();
      await sell('br-1', 25);
      await passDays(10);
      await restore(backup);
      await untilBack(shop);
      expect(said('after the backup: only another branch can supply')).to.have.length(1);
    });
  });
});
