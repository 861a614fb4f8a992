/** Scenarios 13 and 21 to 23 on `hungry`: the primary dies, is paused or changes while clients order. */

import { expect } from 'chai';
import type { Message } from '../../../src/wire/messages.js';
import { type Caller, ended } from '../crowd.js';
import {
  answersTo,
  FAILOVER_MS,
  type ForcedScene,
  inScenes,
  ofKind,
  viewsOf,
} from './forced-scene.js';
import { type RawFrontend, sessionNumber } from '../raw-frontend.js';

/** The initial stock of the simulated menu. */
const SOUPS = 8;

const FRESH = { consistency: 'fresh' } as const;

const cartOf = (item: string, quantity: number) => ({
  items: [{ item, quantity }],
  delivery: 'collect',
  tip: 0,
});

/** Its timeout is longer than any failover. */
const order = (caller: Caller, item: string, quantity = 1) =>
  caller.update('order', cartOf(item, quantity), { timeoutMs: 30_000 });

async function readAll(reader: Caller): Promise<void> {
  for (const operation of ['menu', 'motd', 'orders', 'active', 'details']) {
    await reader.query(operation, {}, FRESH);
  }
}

/** Runs `test` on `hungry`. The checker needs the initial menu in the history. */
const inKitchens = (replicas: number, test: (scene: ForcedScene) => Promise<void>): Promise<void> =>
  inScenes([1, 2], { replicas, frontends: 3, service: 'hungry' }, async (scene) => {
    await scene.world.until(readAll(await scene.caller([], { user: 'reader' })));
    await test(scene);
  });

const idOf = (placed: unknown): number => (placed as { orderId: number }).orderId;

async function orderIdsOf({ world }: ForcedScene, caller: Caller): Promise<number[]> {
  const { value } = ended(await world.until(caller.query('orders', {}, FRESH)), 'answered');
  return (value as readonly unknown[]).map(idOf);
}

async function stockOf({ world }: ForcedScene, caller: Caller, item: string): Promise<unknown> {
  const { value } = ended(await world.until(caller.query('menu', {}, FRESH)), 'answered');
  const dishes = (value as readonly { item: string; stock: number }[]).flat();
  return dishes.find((dish) => dish.item === item)?.stock;
}

const isOrder = (messages: readonly Message[]): boolean =>
  ofKind(messages, 'update').some(({ operation }) => operation === 'order');

const hasEntries = (messages: readonly Message[]): boolean =>
  ofKind(messages, 'prepare').some(({ entries }) => entries.length > 0);

const has = (kind: Message['kind']) => (messages: readonly Message[]) =>
  ofKind(messages, kind).length > 0;

/** The frame at which the primary dies, and whether that frame is still delivered. */
const MOMENTS = [
  ['before its log has the order', 'onReceive', isOrder, false],
  ['while its disk writes the order', 'onReceive', isOrder, true],
  ['once its log has the order', 'onSend', hasEntries, false],
  ['before a backup answers', 'onSend', hasEntries, true],
  ['after a backup has answered', 'onReceive', has('prepare-ok'), false],
  ['before it replies', 'onSend', has('forced-answered'), false],
] as const;

describe('an order', function () {
  this.timeout(60_000);

  for (const [when, filter, isFatal, isDelivered] of MOMENTS) {
    it(`scenario 21: is placed once if the primary dies ${when}`, () =>
      inKitchens(3, async (scene) => {
        const { world, primary } = scene;
        const ada = await scene.caller([], { user: 'ada' });
        const bob = await scene.caller([], { user: 'bob' });
        ended(await world.until(order(bob, 'soup')), 'updated');
        scene[filter] = (host, messages) => {
          if (host !== primary.name || !isFatal(messages)) return true;
          scene[filter] = () => true;
          scene.crashSoon(primary);
          return isDelivered;
        };
        const ordering = order(ada, 'soup', 3);
        await scene.waitFor('the crash', 1000, () => !primary.isUp);
        const { result } = ended(await world.until(ordering), 'updated');
        ended(await world.until(order(bob, 'soup', 2)), 'updated');
        await scene.bringUp(primary);
        expect(await stockOf(scene, bob, 'soup')).to.equal(SOUPS - 6);
        expect(await orderIdsOf(scene, ada)).to.deep.equal([idOf(result)]);
        expect(await orderIdsOf(scene, bob)).to.have.length(2);
        await scene.expectPromisesKept(readAll);
      }));
  }

  it('scenario 13: is placed once if its answer is lost', () =>
    inKitchens(3, async (scene) => {
      const { world } = scene;
      const traveller = await world.travellingClient([], { user: 'ada' });
      const ids: number[] = [];
      for (let round = 1; round <= 3; round++) {
        traveller.loseNextAnswer();
        const { result } = await world.until(traveller.client.update('order', cartOf('soup', 2)));
        ids.push(idOf(result));
        expect(traveller.lostAnswers).to.equal(round);
      }
      const ada = await scene.caller([], { user: 'ada' });
      expect(await orderIdsOf(scene, ada)).to.have.members(ids);
      expect(await stockOf(scene, ada, 'soup')).to.equal(SOUPS - 6);
    }));

  it('scenario 22: is refused by a resumed primary whose successor has sold the stock', () =>
    inKitchens(3, async (scene) => {
      const { world, primary: paused } = scene;
      const ada = await scene.caller([], { user: 'ada' });
      const early = await world.rawFrontend(paused.name);
      const orderAt = (frontend: RawFrontend, n: number): void => {
        void frontend.update('order', cartOf('soup', 2), {
          session: sessionNumber(n),
          user: 'zoe',
        });
      };
      // Only the paused primary's log has the first order. The second order waits in its socket.
      scene.onSend = (host, messages) => host !== paused.name || !hasEntries(messages);
      orderAt(early, 1);
      await world.run(20);
      const { op } = scene.diskLog(paused);
      paused.freeze();
      scene.onSend = () => true;
      orderAt(early, 2);
      await scene.waitFor('a successor', FAILOVER_MS, () => scene.primaries.length === 2);
      ended(await world.until(order(ada, 'soup', SOUPS)), 'updated');
      expect(scene.diskLog(paused)).to.include({ op, commit: op - 1 });
      paused.thaw();
      await world.run(FAILOVER_MS);
      expect(scene.primary.name).to.not.equal(paused.name);
      const late = await world.rawFrontend(paused.name);
      for (const n of [1, 2]) orderAt(late, n);
      await world.run(1000);
      expect(answersTo(late)).to.have.length(2);
      for (const { outcome } of [early, late].flatMap(answersTo)) {
        expect(outcome.kind).to.equal('refused');
      }
      expect(await stockOf(scene, ada, 'soup')).to.equal(0);
      expect(await orderIdsOf(scene, ada)).to.have.length(1);
      await scene.expectPromisesKept(readAll);
    }));

  it('scenario 23: is placed for each portion exactly once while primaries change', () =>
    inKitchens(5, async (scene) => {
      const { world } = scene;
      const ids: number[] = [];
      const progress = { isSoldOut: false };
      const dine = async (diner: Caller): Promise<void> => {
        for (;;) {
          await world.pause(400);
          const outcome = await order(diner, 'bread');
          if (outcome.kind === 'updated') ids.push(idOf(outcome.result));
          else return void expect(outcome).to.include({ kind: 'failed', code: 'REFUSED' });
        }
      };
      const replacePrimaries = async (): Promise<void> => {
        for (let times = 0; !progress.isSoldOut; times++) {
          const [primary] = scene.primaries;
          if (primary === undefined) await world.pause(50);
          else if (times % 2 === 0) {
            await primary.crash();
            await world.pause(1500);
            await primary.start();
          } else {
            primary.freeze();
            await world.pause(6000);
            primary.thaw();
          }
        }
      };
      const diners: Caller[] = [];
      for (let n = 1; n <= 8; n++) diners.push(await scene.caller([], { user: `diner-${n}` }));
      const stock = await stockOf(scene, await scene.caller(), 'bread');
      const views = viewsOf(scene);
      const dinner = Promise.all(diners.map(dine)).finally(() => {
        progress.isSoldOut = true;
      });
      await world.until(Promise.all([dinner, replacePrimaries()]));
      expect(viewsOf(scene), 'views').to.be.above(views);
      expect([ids.length, new Set(ids).size]).to.deep.equal([stock, stock]);
      const stored: number[] = [];
      for (const diner of diners) stored.push(...(await orderIdsOf(scene, diner)));
      expect(stored).to.have.members(ids);
      await scene.expectPromisesKept(readAll);
    }));
});
