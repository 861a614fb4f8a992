/** The results of forced updates and fresh queries, with repeated requests, wrong clocks and discarded entries. */

import { expect } from 'chai';
import type { ReplicaHost } from '../../../lab/sim/hosts/replica-host.js';
import { type Caller, ended } from '../crowd.js';
import { answersTo, FAILOVER_MS, inScenes, viewsOf } from './forced-scene.js';
import { sessionNumber } from '../raw-frontend.js';

const SEEDS = [1, 2];
const HOUR_MS = 3_600_000;

const put = (caller: Caller, value: number, timeoutMs = 20_000) =>
  caller.update('put', { key: 'cell', value }, { timeoutMs });

const readCell = (reader: Caller) =>
  reader.query('forced', { key: 'cell' }, { consistency: 'fresh', timeoutMs: 15_000 });

describe('a forced update', function () {
  this.timeout(60_000);

  it('stays refused if its second copy arrives after the stock was raised', () =>
    inScenes(SEEDS, { replicas: 3, service: 'hungry' }, async (scene) => {
      const { world, primary } = scene;
      const orderAt = async ({ name }: ReplicaHost) => {
        const frontend = await world.rawFrontend(name);
        const cart = { items: [{ item: 'soup', quantity: 9 }], delivery: 'collect', tip: 0 };
        void frontend.update('order', cart, { session: sessionNumber(1), user: 'ada' });
        await world.run(500);
        return answersTo(frontend).map(({ outcome, timestamp }) => [
          outcome.kind,
          timestamp.toJSON(),
        ]);
      };
      const first = await orderAt(primary);
      expect(first.map(([kind]) => kind)).to.deep.equal(['refused']);
      const admin = await scene.caller([], { user: 'admin' });
      const more = { item: 'soup', name: 'Soup', price: 450, stock: 100 };
      ended(await world.until(admin.update('setItem', more)), 'updated');
      const [backup] = scene.without(primary) as [ReplicaHost];
      expect(await orderAt(backup)).to.deep.equal(first);
    }));

  it('returns its stored result after a restart of all replicas', () =>
    inScenes(SEEDS, { replicas: 3, snapshotEvery: 1 }, async (scene) => {
      const { world } = scene;
      const caller = await scene.caller();
      ended(await world.until(caller.update('stock', { key: 'units', amount: 10 })), 'updated');
      for (let copy = 1; copy <= 2; copy++) {
        const frontend = await world.rawFrontend(scene.primary.name);
        void frontend.update('take', { key: 'units', amount: 3 }, { session: sessionNumber(1) });
        await world.run(1000);
        expect(answersTo(frontend).map(({ outcome }) => outcome)).to.deep.equal([
          { kind: 'value', value: { taken: 3, left: 7 } },
        ]);
        frontend.vanish();
        for (const host of world.replicas) await world.until(host.shutDown());
        await scene.bringUp(...world.replicas);
        await scene.waitFor('a primary', FAILOVER_MS, () => scene.primaries.length === 1);
      }
    }));

  it('also executes at a replica with its clock an hour ahead', () =>
    inScenes(SEEDS, { replicas: 2, tuning: { resultTtlMs: 60_000 } }, async (scene) => {
      for (const backup of scene.without(scene.primary)) backup.stepClock(HOUR_MS);
      await scene.world.run(2000);
      const caller = await scene.caller();
      for (const value of [1, 2, 3]) ended(await scene.world.until(put(caller, value)), 'updated');
      await scene.expectPromisesKept(readCell);
    }));

  it('succeeds although the primary has a wrong clock and is cut off', () =>
    inScenes(SEEDS, { replicas: 3 }, async (scene) => {
      const { world, primary } = scene;
      const caller = await scene.caller();
      ended(await world.until(put(caller, 1)), 'updated');
      primary.stepClock(-HOUR_MS);
      await world.run(2000);
      scene.cut([primary], scene.without(primary));
      ended(await world.until(put(caller, 2)), 'updated');
      await scene.expectPromisesKept(readCell);
    }));
});

describe('a fresh query', function () {
  this.timeout(60_000);

  it('does not wait for an entry that a later view has discarded', () =>
    inScenes(SEEDS, { replicas: 5, frontends: 1 }, async (scene) => {
      const { world, primary } = scene;
      const caller = await scene.caller();
      ended(await world.until(put(caller, 1)), 'updated');
      await world.run(1000);
      const [holder, other] = scene.without(primary) as [ReplicaHost, ReplicaHost];
      const writers = [caller, await scene.caller(), await scene.caller()];
      scene.cut([primary, holder], scene.without(primary, holder));
      // The next view's first entry replaces only one of these. They must arrive together, because a trial waits for earlier commits.
      primary.freeze();
      const puts = writers.map((writer, at) => put(writer, 2 + at, 300));
      await world.run(50);
      primary.thaw();
      for (const end of await world.until(Promise.all(puts))) ended(end, 'unknown');
      expect(scene.diskLog(holder).op).to.be.above(scene.diskLog(other).op + 1);
      // The primary would report that the entries are not committed, which the backup cannot know.
      scene.cutOneWay('fe-1', primary.name);
      scene.cutOneWay(primary.name, 'fe-1');
      const answer = ended(await world.until(readCell(await scene.caller())), 'answered');
      expect(answer).to.include({ value: 1, guarantee: 'fresh' });
      expect(viewsOf(scene), 'views').to.be.above(1);
      await scene.expectPromisesKept(readCell);
    }));
});
