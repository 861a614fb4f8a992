/** No caller can choose what a lookup finds (rule A50). */

import { expect } from 'chai';
import { z } from 'zod';
import { LIMITS } from '../../../src/base/limits.js';
import type { Client, PreparedUpdate } from '../../../src/client/api.js';
import { defineService, defineUpdate, type MergedDatabase, refuse } from '../../../src/index.js';
import { Api } from '../../../src/server/http/api.js';
import { ask } from '../../server/api/support.js';
import { startWorld, type World } from '../world.js';

let price: number;
let looks: number;

const tables = {
  orders: { key: { id: z.string() }, columns: { item: z.string(), cents: z.int() } },
};

const orderOf = (ordering: 'causal' | 'forced') =>
  defineUpdate({
    about: 'Orders an item at the price that a lookup finds',
    ordering: ordering as 'causal',
    args: z.object({ item: z.string() }),
    lookup: {
      found: z.object({ cents: z.int().default(0) }),
      async look({ item }) {
        looks++;
        if (Number.isNaN(price)) throw new Error('the price list is down');
        return item === 'banned' ? refuse('not for sale') : { cents: price };
      },
    },
    apply: (db, order, { id }) =>
      (db as MergedDatabase<typeof tables>).put('orders', { ...order, id }),
  });

const SHOP = defineService({
  name: 'shop',
  tables,
  queries: {
    prices: {
      args: z.object({}),
      run: (db) =>
        db.all('SELECT cents FROM orders ORDER BY cents').map(({ cents }) => Number(cents)),
    },
  },
  updates: { order: orderOf('causal'), reserve: orderOf('forced') },
});

const LAMP = { item: 'lamp' };

/** The simulated fe-1 and fe-2 share a key, which fe-3 lacks. */
describe('the values of a lookup', () => {
  let world: World;

  beforeEach(async () => {
    [price, looks] = [4900, 0];
    world = await startWorld({ service: SHOP, frontends: 3 });
  });

  afterEach(() => world.close());

  const clientAt = (name: string, user = 'ann'): Promise<Client> =>
    world.client([name], { user, timeoutMs: 3000 });
  const prepareAt = async (name: string, operation = 'order'): Promise<PreparedUpdate> =>
    world.until((await clientAt(name)).prepare(operation, LAMP));
  const sendAt = async (name: string, update: PreparedUpdate): Promise<string> =>
    world.until((await clientAt(name, update.user)).send(update)).then(
      () => 'done',
      ({ code }: { code: string }) => code,
    );
  const prices = async (): Promise<unknown> =>
    (await world.until((await clientAt('fe-1')).query('prices', {}, { consistency: 'fresh' })))
      .value;

  function postAt(name: string, path: string, body?: object, headers = {}) {
    const frontend = world.frontend(name).driver?.here ?? expect.fail();
    const { scheduler, random } = world;
    const api = new Api({ service: SHOP, scheduler, random, frontend });
    return world.until(ask(api, `/v1/${path}`, { body, headers }));
  }

  for (const operation of ['order', 'reserve'])
    it(`cannot be changed in a prepared ${operation}, at any front end`, async () => {
      const update = await prepareAt('fe-1', operation);
      for (const name of ['fe-1', 'fe-2', 'fe-3'])
        for (const change of [{ cents: 1 }, { item: 'banned' }])
          expect(await sendAt(name, { ...update, args: { ...update.args, ...change } })).to.equal(
            'REFUSED',
          );
      expect(await sendAt('fe-2', update)).to.equal('done');
      expect(await prices()).to.deep.equal([4900]);
    });

  it('cannot be changed under the id of an executed update', async () => {
    const update = await prepareAt('fe-1');
    await sendAt('fe-1', update);
    await sendAt('fe-1', { ...update, args: { ...LAMP, cents: 1 } });
    expect(await prices()).to.deep.equal([4900]);
  });

  it('cannot be chosen or left out over HTTP, with or without a key', async () => {
    const key = { 'idempotency-key': (await postAt('fe-1', 'key')).body.trim() };
    for (const [body, headers] of [
      [{ ...LAMP, cents: 1 }, {}],
      [{ ...LAMP, cents: 1, '!found': `${world.scheduler.wallMs()}.x` }, key],
      [LAMP, key],
    ] as const)
      expect((await postAt('fe-1', 'update/order?user=ann', body, headers)).status).to.equal(409);
    expect((await postAt('fe-1', 'update/order?user=ann', LAMP)).status).to.equal(200);
    expect(await prices()).to.deep.equal([4900]);
  });

  it('count at a front end with the key, without a second lookup, but only for their user', async () => {
    const args = JSON.parse((await postAt('fe-1', 'lookup/order?user=ann', LAMP)).body) as object;
    price = 5900;
    const key = { 'idempotency-key': (await postAt('fe-3', 'key')).body.trim() };
    expect((await postAt('fe-2', 'update/order?user=ann', args, key)).status).to.equal(200);
    expect(looks).to.equal(1);
    expect((await postAt('fe-2', 'update/order?user=bob', args)).status).to.equal(409);
    expect(await prices()).to.deep.equal([4900]);
  });

  it('count without a key at their own front end, and elsewhere if the lookup finds them again', async () => {
    const [first, second, third] = [
      await prepareAt('fe-3'),
      await prepareAt('fe-3'),
      await prepareAt('fe-3'),
    ];
    expect([await sendAt('fe-3', first), looks]).to.deep.equal(['done', 3]);
    expect([await sendAt('fe-1', second), looks]).to.deep.equal(['done', 4]);
    price = 5900;
    expect(await sendAt('fe-2', third)).to.equal('REFUSED');
  });

  it('need no lookup for the retry of an executed update', async () => {
    const update = await prepareAt('fe-1');
    await sendAt('fe-1', update);
    for (price of [5900, Number.NaN]) expect(await sendAt('fe-3', update)).to.equal('done');
    expect(await prices()).to.deep.equal([4900]);
  });

  it('expire', async () => {
    const { args } = await prepareAt('fe-1');
    price = 5900;
    world.scheduler.skip(LIMITS.foundMs);
    await world.run(20_000);
    for (const name of ['fe-1', 'fe-2'])
      expect(await sendAt(name, { ...(await prepareAt(name)), args })).to.equal('REFUSED');
  });
});
