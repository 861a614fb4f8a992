/** What a rejoin has done, or has left to an operator, outlives the next mishap (rules D13, D14, L3). */

import { expect } from 'chai';
import { Operator } from '../../../lab/sim/calendar/operator.js';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import { backUp } from '../../../lab/sim/scenarios/restore.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { decodeSnapshot, encodeSnapshot } from '../../../src/server/replica/disk/snapshot.js';
import { MemoryStorage, type StoredIdentity } from '../../../src/server/storage/memory-storage.js';
import { decodeGroup } from '../../../src/wire/journal-group.js';
import { BranchScene, VISIT } from './branch-scene.js';
import type { World } from '../world.js';

const DAY_MS = 24 * 3_600_000;

let scene: BranchScene;
let world: World;
let shop: ReplicaHost;
let operator: Operator;

async function start(init: Partial<WorldInit> = {}): Promise<void> {
  scene = new BranchScene({ replicas: 1, branches: 1, snapshotEvery: 1000, ...init });
  ({ world } = scene);
  await world.start();
  shop = world.branches[0] ?? world.replica('rm-3');
  operator = new Operator(world);
}

async function sell(times: number, options = {}): Promise<void> {
  const till = await scene.clientAt(shop.name);
  for (let left = times; left > 0; left--) await world.until(till.update('add', VISIT, options));
  await world.until(till.close());
}

/** Pauses all sites for some days, and then lets their horizons follow. */
async function passDays(days: number): Promise<void> {
  const running = world.sites.filter(({ isUp }) => isUp);
  for (const host of running) host.freeze();
  await world.run(days * DAY_MS);
  for (const host of running) host.thaw();
  await world.run(150_000);
}

/** Restarts the shop with its link, and waits for its next identity. */
async function rejoin(changeDisk: () => void = () => {}): Promise<void> {
  await world.until(shop.crash());
  changeDisk();
  const old = shop.memberId;
  world.network.mendAll();
  await world.until(shop.start());
  await scene.await('the next identity', 60_000, () => shop.memberId !== old && shop.isMember);
  await world.run(10_000);
}

/** Returns an image with three unsent sales, of a shop that was given up three days ago. */
async function giveUp(): Promise<StoredIdentity> {
  await scene.cutOff(shop.name);
  await sell(3);
  await operator.retire(shop.name, '--force');
  await passDays(3);
  return shop.copyDisk() ?? expect.fail('no disk');
}

/** Damages the group of the shop's last sale but one. */
function damageSale(): void {
  const { groups = [], trimmed = 0 } = shop.disk ?? {};
  const numbers = groups.flatMap((bytes, index) =>
    decodeGroup(bytes).records.length > 0 ? [trimmed + index + 1] : [],
  );
  shop.damageGroup(numbers.at(-2) ?? 0);
}

async function loseSale(): Promise<void> {
  await scene.cutOff(shop.name);
  await sell(3);
  await rejoin(damageSale);
}

async function refill(whileRunning: () => Promise<void>): Promise<void> {
  const backup = await world.until(backUp(world, { refill: true, at: ['rm-1'] }));
  await whileRunning();
  await world.until(world.crash('rm-1'));
  world.restore(backup);
  await world.until(world.startReplica('rm-1'));
  await rejoin();
}

const listed = async (): Promise<string> => (await operator.type('unsettled')).out;
const resubmitAll = (...flags: string[]) =>
  operator.type('unsettled', 'resubmit', '--all', ...flags);
const reportedLoss = async () => (await operator.healthOf(shop.name))?.lostUpdates;

describe('a second mishap', function () {
  this.timeout(120_000);
  afterEach(() => world.close());

  it('lists no sale of an old image that an earlier rejoin has brought', async () => {
    await start();
    await scene.cutOff(shop.name);
    await sell(3);
    const image = shop.copyDisk() ?? expect.fail('no disk');
    await operator.retire(shop.name);
    await rejoin();
    await passDays(200);
    await rejoin(() => shop.putBack(image));
    expect(await listed()).to.equal('no unsettled updates');
    await scene.expectVisits(3);
  });

  it('lists no sale that an operator has resubmitted, although the image has the list, and the office was restored', async () => {
    await start();
    await giveUp();
    await rejoin();
    const image = shop.copyDisk() ?? expect.fail('no disk');
    expect((await resubmitAll()).out).to.equal('3 resubmitted');
    await passDays(60);
    await refill(async () => {});
    await rejoin(() => shop.putBack(image));
    expect(await listed()).to.equal('no unsettled updates');
    await scene.expectVisits(3);
  });

  it('lists no update of a member whose second record has reached the cluster', async () => {
    await start({ replicas: 3, branches: 0, frontends: 1 });
    await scene.cutOff('rm-3', ['rm-1', 'rm-2']);
    world.network.cut('fe-1', 'rm-2', { breakAfterMs: 0 });
    await world.run(3000);
    const client = await scene.clientAt('fe-1');
    await world.until(client.update('add', VISIT, { minCopies: 2 }));
    await world.until(client.close());
    world.crashFrontend('fe-1');
    world.acceptLoss([shop]);
    const atOffice = await scene.clientAt('rm-1');
    await world.until(atOffice.retire('rm-3', { force: true }));
    await world.until(atOffice.close());
    await passDays(3);
    await rejoin();
    expect(await listed()).to.equal('no unsettled updates');
    await scene.expectVisits(1);
  });

  describe('at an office that has dropped the ids of that time', () => {
    beforeEach(async () => {
      await start();
      await giveUp();
      await scene.visit(await scene.clientAt('rm-1'));
      const office = world.replica('rm-1');
      await world.until(office.shutDown());
      const sinceMs = world.scheduler.wallMs() - DAY_MS;
      const snapshots = office.disk?.snapshots ?? expect.fail('no disk');
      for (const [key, bytes] of snapshots) {
        const { state, database, transitions } = decodeSnapshot(bytes);
        const archive = { sinceMs, records: [] };
        snapshots.set(key, encodeSnapshot({ ...state, archive }, database, transitions));
      }
      await world.until(office.start());
      await rejoin();
    });

    it('marks the sales, and resubmits them only by id or with a flag', async () => {
      const ids = [...(await listed()).matchAll(/^(\S+) \(may have taken effect already\)$/gm)];
      expect(ids).to.have.length(3);
      const { out, warnings } = await resubmitAll();
      expect(out).to.equal('0 resubmitted');
      expect(warnings).to.include('3 updates stay listed');
      const skipped = ids.map(([, id]) => id);
      expect(JSON.parse((await resubmitAll('--json')).out)).to.deep.equal({
        resubmitted: [],
        skipped,
      });
      const one = await operator.type('unsettled', 'resubmit', '--', ids[0]?.[1] ?? '');
      expect([one.out, (await resubmitAll('--include-marked')).out]).to.deep.equal([
        '1 resubmitted',
        '2 resubmitted',
      ]);
      await scene.expectVisits(4);
    });

    it('skips the list of release 0.4.0, which lacks what later releases have added', async () => {
      await world.until(shop.shutDown());
      const disk = shop.copyDisk() ?? expect.fail('no disk');
      shop.putBack({
        ...disk,
        unsettled: disk.unsettled.map((each) => ({ ...each, isChecked: undefined })),
      });
      await world.until(shop.start());
      await world.run(10_000);
      expect((await resubmitAll()).out).to.equal('0 resubmitted');
      expect((await resubmitAll('--include-marked')).out).to.equal('3 resubmitted');
    });
  });

  it('retires no branch with unsettled sales, and such a branch rejoins if a program retires it', async () => {
    await start();
    await giveUp();
    await rejoin();
    const refusal = await operator.type('retire', shop.name).catch(String);
    expect(refusal).to.include('br-1 holds 3 unsettled updates');
    const old = shop.memberId;
    await world.until((await scene.clientAt('rm-1')).retire(shop.name));
    await scene.await('the next identity', 60_000, () => shop.memberId !== old && shop.isMember);
    await world.run(10_000);
    expect((await resubmitAll()).out).to.equal('3 resubmitted');
    await operator.type('retire', shop.name);
    await scene.await('the exit', 10_000, () => !shop.isUp);
    await scene.expectVisits(3);
  });

  it('retires no branch whose list of unsettled sales is unreadable', async () => {
    await start();
    const { prototype } = MemoryStorage;
    const read = Object.getOwnPropertyDescriptor(prototype, 'unsettled') ?? {};
    try {
      await world.until(shop.shutDown());
      prototype.unsettled = () => Promise.reject(new Error('cannot read unsettled.json'));
      await world.until(shop.start());
      await world.run(10_000);
      const refusal = await operator.type('retire', shop.name).catch(String);
      expect(refusal).to.include('at br-1: cannot read unsettled.json; repair the file');
      const old = shop.memberId;
      await world.until((await scene.clientAt('rm-1')).retire(shop.name));
      await scene.await('the next identity', 60_000, () => shop.memberId !== old && shop.isMember);
    } finally {
      Object.defineProperty(prototype, 'unsettled', read);
    }
  });

  it('adds to the note of a loss, which outlives rejoins and a refill, and ends after 30 days', async () => {
    await start();
    await loseSale();
    await rejoin(() => shop.damageSnapshots());
    expect(await reportedLoss()).to.equal(1);
    await loseSale();
    await refill(async () => {});
    expect(await reportedLoss()).to.equal(2);
    await passDays(31);
    expect(await reportedLoss()).to.equal(0);
  });

  it('leaves the note of a loss at the office, if the shop gets a new disk', async () => {
    await start();
    await loseSale();
    await rejoin(() => shop.loseDisk());
    expect(await reportedLoss()).to.equal(1);
  });

  it('reports no loss in a refill, if the history has only second records of some sales', async () => {
    await start({ snapshotEvery: 5 });
    await refill(async () => {
      // The office's record of each sale arrives before the shop's own record is durable.
      shop.diskSpeed = { leastMs: 100, spreadMs: 1 };
      await sell(20, { minCopies: 2 });
      shop.setNormalSpeed();
      await sell(1);
      for (const _ of [1, 2]) {
        await world.run(40_000);
        await scene.restart(shop.name);
      }
    });
    await scene.expectVisits(21);
    expect(await reportedLoss()).to.equal(0);
  });

  it('lets a shop sell without a link, if damage has hit the entry that lists it', async () => {
    await start();
    await scene.cutOff(shop.name);
    await sell(3);
    await world.until(shop.crash());
    shop.damageGroup(1);
    await world.until(shop.start());
    await sell(2);
    expect(await scene.visitsAt(shop.name)).to.equal(5);
    await scene.expectVisits(5);
  });
});
