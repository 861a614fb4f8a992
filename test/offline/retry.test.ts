/** A failed update can be repeated with one effect, also if a restore has lost it (rule A29). */

import { expect } from 'chai';
import type { MemoryDevice } from '../../lab/sim/hosts/memory-log.js';
import { type Backup, backUp } from '../../lab/sim/scenarios/restore.js';
import { LIMITS } from '../../src/base/limits.js';
import { DAY_MS, Scene, type Step, type Tab, withoutClock } from './scene.js';
import { shopOf } from './shop.js';

const TEA = { item: 'tea' };

const retryAll = ({ store }: Tab) =>
  Promise.all(store.status.get().failed.map(({ id }) => store.retry(id)));

const lostIn = ({ store }: Tab): string[] =>
  store.status.get().failed.flatMap(({ id, isLost }) => (isLost === true ? [id] : []));

const SMALL = { replicas: 1, frontends: 1 };

let backup: Backup;

const takeBackup = async ({ world }: Scene) => (backup = await backUp(world));

/** `before` takes a backup. `after` runs with the same device, in a cluster that was restored from that backup. */
async function acrossRestore(
  before: readonly Step[],
  after: (scene: Scene, device: MemoryDevice) => Promise<void>,
  laterMs = 0,
): Promise<void> {
  let device: MemoryDevice;
  let wallStartMs = laterMs;
  const leave = async (scene: Scene): Promise<void> => {
    device = scene.device;
    wallStartMs += scene.world.scheduler.wallMs();
  };
  await Scene.play([...before, leave], SMALL);
  await Scene.play((scene) => after(scene, device), { ...backup, wallStartMs, seed: 2 });
}

describe('a retry of a failed update', function () {
  this.timeout(60_000);

  it('has one effect however many tabs call it, keeps the id, and shows at once', () =>
    Scene.play(async (scene) => {
      const { world } = scene;
      const tabs = [await scene.open(), await scene.open(), await scene.open()] as const;
      const { store } = tabs[0];
      const shown = tabs[0].watch();
      const sale = await store.update('sell', { ...TEA, count: 200 });
      const label = await store.update('label', { ...TEA, label: 'sold' }, { dependsOn: sale });
      await store.outcome(await store.update('sell', TEA));
      expect(await store.retry(label)).to.equal(label);
      expect(tabs[0].failed).to.deep.equal(['sell refused INVALID', 'label refused REFUSED']);
      for (const host of [...world.replicas, ...world.frontends]) {
        await host.crash();
        host.service = shopOf(2, 1000);
        await host.start();
        await world.pause(3000);
      }
      const since = shown.length;
      const results = await Promise.all(tabs.map(retryAll));
      expect(results.flat().filter((id) => id !== null)).to.deep.equal([sale, label]);
      expect(shown.at(-1)?.value).to.include({ sold: 201, label: 'sold' });
      expect(await store.outcome(label)).to.include({ outcome: 'done' });
      await world.pause(1000);
      expect(new Set(shown.slice(since).map(({ value }) => value?.sold))).to.deep.equal(
        new Set([201]),
      );
      expect([await scene.item(), await store.retry(sale)]).to.deep.equal([
        { sold: 201, label: 'sold', tickets: 0 },
        null,
      ]);
    }));

  for (const state of ['pending', 'forgotten'])
    it(`yields to a ${state} update that replaces it, and frees its dependants`, () =>
      Scene.play(async (scene) => {
        let tab = await scene.open();
        const type = (label: string) =>
          tab.store.update('label', { ...TEA, label }, { replaces: 'a' });
        const dependsOn = await type(7 as never);
        const dependant = await tab.store.update('ticket', {}, { dependsOn });
        await scene.drained(tab);
        if (state === 'pending') tab.goOffline();
        const newer = await type('newer');
        if (state === 'forgotten') {
          await scene.drained(tab);
          await tab.store.erase();
          tab = await scene.open();
        }
        expect(await tab.store.retry(dependsOn)).to.equal(newer);
        await tab.store.retry(dependant);
        tab.goOnline();
        await scene.drained(tab);
        expect(tab.failed).to.deep.equal([]);
        expect(await scene.item()).to.include({ label: 'newer', tickets: 1 });
      }, SMALL));

  it('does not yield to an update with the same `replaces` that edits something else', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      const type = (label: string, edits: string) =>
        tab.store.update('label', { ...TEA, label }, { replaces: 'a', edits });
      const failed = await type(7 as never, 'tea');
      await scene.drained(tab);
      const other = await type('other', 'coffee');
      expect(await tab.store.retry(failed)).not.to.equal(other);
    }, SMALL));

  it('resolves with null once the failed update that it depends on is dismissed', () =>
    Scene.play(async (scene) => {
      const { store } = await scene.open();
      const sale = await store.update('sell', { ...TEA, count: 200 });
      const label = await store.update('label', { ...TEA, label: 'sold' }, { dependsOn: sale });
      const refusal = await store.outcome(label);
      expect(await store.outcome((await store.retry(label)) as string)).to.deep.equal(refusal);
      await store.dismiss(sale);
      expect(await store.retry(label)).to.equal(null);
    }, SMALL));

  it('gives a new id to a forced update that was refused in the order, and its dependants follow', () =>
    Scene.play(async (scene) => {
      const tab = await scene.open();
      const { store } = tab;
      for (let left = 2; left > 0; left--) await store.update('ticket');
      const ticket = await store.update('ticket');
      const sale = await store.update('sell', TEA, { dependsOn: ticket });
      await scene.drained(tab);
      const ids = await retryAll(tab);
      expect(new Set([ticket, sale, ...ids]).size).to.equal(4);
      await scene.drained(tab);
      expect(tab.sentUpdates.map(({ n }) => n)).to.deep.equal([1, 2, 3, 5]);
      expect(store.status.get().failed.map(({ id }) => id)).to.deep.equal(ids);
    }));
});

describe('a store whose cluster was restored', function () {
  this.timeout(60_000);

  it('lists the done updates that the backup lacks, and sends them again as they were', async () => {
    const lost: string[] = [];
    let receipt = '';
    await acrossRestore(
      [
        async (scene) => {
          const tab = await scene.open();
          const { store } = tab;
          const sell = (count: number) =>
            Promise.all(Array.from({ length: count }, () => store.update('sell', TEA)));
          await sell(300);
          await store.outcome(await store.update('ticket'));
          await takeBackup(scene);
          lost.push(...(await sell(1000)), await store.update('ticket'));
          await store.close();
          const reloaded = await scene.open();
          const scan = await reloaded.store.update('scan', TEA);
          lost.push(scan);
          await scene.drained(reloaded);
          receipt = (await scene.item()).label;
          reloaded.goOffline();
          await scene.world.pause(100);
          await reloaded.store.update('sell', TEA, { dependsOn: scan });
          await reloaded.store.update('sell', { item: 'milk' });
        },
      ],
      async (scene, device) => {
        const tabs = [await scene.open({ device }), await scene.open({ device })] as const;
        const [tab] = tabs;
        await scene.drained(tab);
        expect(lostIn(tab)).to.deep.equal(lost);
        expect(tab.failed.at(-1)).to.equal('sell refused REFUSED');
        expect(await tab.store.outcome(lost[0] as string)).to.include({
          outcome: 'refused',
          isLost: true,
        });
        expect([(await scene.item()).sold, (await scene.item('milk')).sold]).to.deep.equal([
          300, 1,
        ]);
        const ids = (await Promise.all(tabs.map(retryAll))).flat();
        expect(ids).to.include.members(lost);
        await scene.drained(tab);
        expect(await scene.item()).to.deep.equal({ label: receipt, sold: 1302, tickets: 2 });
        expect(tab.failed).to.deep.equal([]);
      },
    );
  });

  async function sell(scene: Scene): Promise<void> {
    const { store } = await scene.open();
    await store.outcome(await store.update('sell', TEA));
    await store.close();
  }

  it("doubles no old sale, although the device's clock is days behind", () =>
    acrossRestore(
      // After further visits, the first sale has no exact receipt.
      [sell, 2 * DAY_MS, ...Array.from({ length: 9 }, () => sell), takeBackup, sell],
      async (scene, device) => {
        const tab = await scene.open({ device }, scene.newTab().misleadClock(-3 * DAY_MS));
        await scene.becomes('the list', () => tab.failed.length > 0);
        expect(tab.failed).to.deep.equal(['sell refused UNAVAILABLE']);
        await retryAll(tab);
        await scene.drained(tab);
        expect(await scene.item()).to.include({ sold: 11 });
      },
    ));

  it("knows that a recent sale without a receipt is lost, although the device's clock is days ahead", () =>
    acrossRestore([takeBackup, sell], async (scene, device) => {
      const tab = scene.newTab().misleadClock(3 * DAY_MS);
      tab.change = (message) => {
        if (message.kind !== 'answered') return withoutClock(message);
        const { receipts: _, ...answer } = message;
        return answer;
      };
      await scene.open({ device }, tab);
      await scene.becomes('the list', () => tab.failed.length > 0);
      expect(tab.failed).to.deep.equal(['sell refused UNAVAILABLE']);
    }));

  it('knows for months which updates the backup has', async () => {
    for (const [laterMs, failed] of [
      [0, ['sell refused UNAVAILABLE']],
      [80 * DAY_MS, ['sell refused UNAVAILABLE']],
    ] as const) {
      await acrossRestore(
        [sell, 2 * DAY_MS, sell, takeBackup, sell],
        async (scene, device) => {
          const tab = await scene.open({ device });
          await scene.becomes('the list', () => tab.failed.length > 0);
          expect(tab.failed).to.deep.equal(failed);
        },
        laterMs,
      );
    }
  });

  it('lets a correction win over the lost edits, in whatever order they are retried', () =>
    acrossRestore(
      [
        takeBackup,
        async (scene) => {
          const tab = await scene.open();
          for (const item of ['tea', 'milk'])
            for (const label of ['1', '2']) await tab.store.update('label', { item, label });
          await scene.drained(tab);
        },
      ],
      async (scene, device) => {
        const tab = await scene.open({ device });
        const { store } = tab;
        await store.outcome(await store.update('label', { ...TEA, label: '3' }));
        for (const id of lostIn(tab).reverse())
          await store.outcome((await store.retry(id)) as string);
        expect([(await scene.item()).label, (await scene.item('milk')).label]).to.deep.equal([
          '3',
          '2',
        ]);
      },
      3 * DAY_MS,
    ));

  it('keeps a lost edit below a later edit that was waiting at the restore', () => {
    const options = { order: 'dependencies' } as const;
    let scan: string;
    const openWithoutLookups = async (scene: Scene, device: MemoryDevice): Promise<Tab> => {
      const tab = await scene.open({ device, options });
      const down = {
        kind: 'failed',
        code: 'UNAVAILABLE',
        message: 'down',
        definite: true,
      } as const;
      tab.change = (message) =>
        message.kind === 'looked-up' ? { ...down, requestId: message.requestId } : message;
      return tab;
    };
    return acrossRestore(
      [
        takeBackup,
        async (scene) => {
          const { store } = await openWithoutLookups(scene, scene.device);
          await store.update('label', { ...TEA, label: 'earlier' });
          scan = await store.update('scan', TEA);
          await store.outcome(await store.update('sell', TEA));
        },
      ],
      async (scene, device) => {
        const tab = await openWithoutLookups(scene, device);
        await scene.becomes('the list', () => tab.failed.length > 0);
        await tab.store.outcome((await tab.store.retry(lostIn(tab)[0] as string)) as string);
        tab.change = (message) => message;
        await tab.store.outcome(scan);
        expect((await scene.item()).label).to.have.length(36);
      },
    );
  });

  it('learns at once that an old forced update never arrived, although the horizon is still behind', () =>
    acrossRestore(
      [
        takeBackup,
        async (scene) => {
          const tab = await scene.open();
          tab.loses = ['updated'];
          await tab.store.update('ticket');
          await scene.becomes('the attempt', () => tab.sentUpdates.length > 0);
        },
      ],
      async (scene, device) => {
        await (await scene.client()).update('ticket', {});
        await scene.drained(await scene.open({ device }));
        expect((await scene.item()).tickets).to.equal(2);
      },
      3 * DAY_MS,
    ));

  it('keeps a stamped update while a replica that has restarted alone doubts the date', () =>
    acrossRestore(
      [async (scene) => (await scene.client()).update('sell', TEA), takeBackup],
      async (scene, device) => {
        const { replicas, frontends } = scene.world;
        const first = await scene.open({ device });
        for (const host of replicas) host.freeze();
        const id = await first.store.update('sell', TEA);
        await scene.becomes('the attempt', () => first.sentUpdates.length > 0);
        for (const host of [first, ...frontends, ...replicas]) await host.crash();
        for (const host of [...replicas.slice(0, 1), ...frontends]) await host.start();
        const tab = await scene.open({ device });
        await scene.becomes('a reply', () => tab.sentUpdates.length + tab.failed.length > 1);
        expect(tab.failed).to.deep.equal([]);
        expect(tab.store.status.get().error?.message).to.contain('--max-downtime');
        for (const host of replicas.slice(1)) await host.start();
        expect(await tab.store.outcome(id)).to.include({ outcome: 'done' });
        expect((await scene.item()).sold).to.equal(2);
      },
      40 * DAY_MS,
    ));

  it('gives an update the present time after a replica has doubted the date', () =>
    acrossRestore(
      [async (scene) => (await scene.client()).update('sell', TEA), takeBackup],
      async (scene, device) => {
        const { replicas, frontends, scheduler } = scene.world;
        for (const host of [...frontends, ...replicas]) await host.crash();
        for (const host of [...replicas.slice(0, 1), ...frontends]) await host.start();
        const tab = await scene.open({ device });
        const id = await tab.store.update('sell', TEA);
        await scene.becomes('a rejection', () =>
          String(tab.store.status.get().error).includes('--max-downtime'),
        );
        for (const host of replicas.slice(1)) await host.start();
        expect(await tab.store.outcome(id)).to.include({ outcome: 'done' });
        expect(tab.sentUpdates.at(-1)?.stamp.physicalMs).to.be.closeTo(scheduler.wallMs(), 60_000);
        expect((await scene.item()).sold).to.equal(2);
      },
      40 * DAY_MS,
    ));

  it('reports the losses from before a logout, of which it has kept no contents', () =>
    acrossRestore(
      [
        async (scene) => {
          const tab = await scene.open();
          for (const length of [300, 77]) {
            await takeBackup(scene);
            await Promise.all(
              Array.from({ length }, () => tab.store.update('sell', { item: 'private' })),
            );
            await scene.drained(tab);
          }
          await tab.store.erase();
          expect(JSON.stringify(scene.device.entries)).not.to.match(/private|sell/);
        },
      ],
      async (scene, device) => {
        const { store } = await scene.open({ device });
        await store.outcome(await store.update('sell', TEA));
        const { lost, error } = store.status.get();
        expect(lost.map(({ id, count }) => [id.split(':')[1], count])).to.deep.equal([['301', 77]]);
        expect(error?.message).to.contain('lacks 77');
        await store.dismiss(lost[0]?.id as string);
        expect(store.status.get()).to.deep.include({ lost: [], error: null });
      },
      3 * DAY_MS,
    ));

  it('keeps a bounded number of done updates, for a day', () => {
    let store: Tab['store'];
    let ids: string[];
    const outcomesAt = (...indexes: number[]) =>
      Promise.all(indexes.map(async (at) => (await store.outcome(ids.at(at) as string)).outcome));
    async function sellMany(scene: Scene): Promise<void> {
      ({ store } = await scene.open());
      const length = LIMITS.doneUpdates + 1;
      ids = await Promise.all(Array.from({ length }, () => store.update('sell', TEA)));
      await outcomesAt(-1);
      expect(await outcomesAt(0, 1)).to.deep.equal(['unknown', 'done']);
    }
    async function sellOne(): Promise<void> {
      await store.outcome(await store.update('sell', TEA));
      expect(await outcomesAt(-256, -255)).to.deep.equal(['unknown', 'done']);
    }
    return Scene.play([sellMany, DAY_MS, sellOne], SMALL);
  });
});
