/** A store at a shop sends the updates of that shop's home without the office (rule Q3). */

import { expect } from 'chai';
import type { QueryState } from '../../src/offline/api.js';
import { DAY_MS } from '../offline/scene.js';
import { till } from '../world/branches/till-service.js';
import { between, cut, mend } from '../world/crowd.js';
import { RowScene } from './scene.js';

const SHOP = { service: till, replicas: 1, branches: 1, frontends: 0, serves: true };
const LINK = between(['br-1'], ['rm-1']);
const TEA = { shop: 'br-1', item: 'tea' };
const AT_SHOP = { site: 'br-1', order: 'dependencies' } as const;

const receive = (left: number) => async (rows: RowScene) => {
  const { client } = rows.scene.world.newClient(['br-1'], { user: 'bob' });
  await client.update('receive', { ...TEA, left });
  await client.close();
};

describe('a store at a shop', function () {
  this.timeout(60_000);

  it('predicts its sales, and sends them while the shop is cut off', () =>
    RowScene.playIn(SHOP, receive(3), async (rows) => {
      const { world } = rows.scene;
      cut(world, LINK, 0);
      const { store, moveTo } = await rows.open(AT_SHOP);
      const shown: QueryState[] = [];
      store.query('numbers', { shop: 'br-1' }).subscribe((state) => shown.push(state));
      await rows.becomes(shown, 'the rows', ({ guarantee }) => guarantee === 'causal');
      const voucher = await store.update('issue', { code: 'waits for the office' });
      await world.pause(5000);

      moveTo('nowhere');
      const sales = [await store.update('sell', TEA), await store.update('sell', TEA)];
      await rows.becomes(shown, 'a prediction', ({ value }) => String(value) === '1,2');
      const { client } = world.newClient(['br-1'], { user: 'bob' });
      await client.update('sell', TEA);
      await client.update('sell', TEA);
      moveTo('br-1');
      const [sold, refused] = await Promise.all(sales.map((id) => store.outcome(id)));
      expect(sold).to.include({ outcome: 'done', result: 3 });
      expect(refused).to.include({ outcome: 'refused' });
      await rows.becomes(shown, 'the real rows', ({ value }) => String(value) === '1,2,3');

      mend(world, LINK);
      expect(await store.outcome(voucher)).to.include({ outcome: 'done' });
    }));

  for (const [what, left, outcome] of [
    ['result', 1, { outcome: 'done', result: 1 }],
    ['refusal', 0, { outcome: 'refused' }],
  ] as const)
    it(`learns its unanswered ${what} after weeks`, () => {
      let sale = '';
      return RowScene.playIn(
        SHOP,
        receive(left),
        async (rows) => {
          const { store, tab } = await rows.open(AT_SHOP);
          tab.loses = ['updated', 'failed'];
          sale = await store.update('sell', TEA);
          await rows.scene.world.pause(10_000);
          tab.crash();
        },
        40 * DAY_MS,
        receive(5),
        async (rows) => {
          const { store } = await rows.open(AT_SHOP);
          expect(await store.outcome(sale)).to.include(outcome);
          const { client } = rows.scene.world.newClient(['br-1'], { user: 'bob' });
          expect((await client.update('sell', TEA)).result).to.equal(left + 1);
        },
      );
    });
});
