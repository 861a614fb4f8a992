/** HTTP clients get the session guarantees and exactly-once retries at every front end. */

import { expect } from 'chai';
import { Api } from '../../../src/server/http/api.js';
import { kv } from '../../../src/services/kv/kv.js';
import { after, ask } from '../../server/api/support.js';
import { between, cut, expectRest, mend } from '../crowd.js';
import { inWorlds, type World } from '../world.js';

const ONE_MORE = { key: 'counter', amount: 1 };

function apisOf(world: World): [Api, Api] {
  const apiAt = (name: string): Api => {
    const frontend = world.frontend(name).driver?.here;
    if (frontend === undefined) throw new Error(`${name} does not run`);
    return new Api({ service: kv, scheduler: world.scheduler, random: world.random, frontend });
  };
  return [apiAt('fe-1'), apiAt('fe-2')];
}

const keyFrom = async (api: Api): Promise<Readonly<Record<string, string>>> => ({
  'idempotency-key': (await ask(api, '/v1/key')).body.trim(),
});

async function expectAddedOnce(world: World, api: Api): Promise<void> {
  await expectRest(world, 20_000);
  const asking = ask(api, '/v1/query/count?consistency=fresh', { body: { key: 'counter' } });
  expect(JSON.parse((await world.until(asking)).body)).to.have.property('value', 1);
}

describe('over HTTP', function () {
  this.timeout(60_000);

  it('an update executes once if its front end dies and the client retries at another', () =>
    inWorlds([1, 2, 3, 4], {}, async (world, seed) => {
      const [first, second] = apisOf(world);
      const request = { body: ONE_MORE, headers: await keyFrom(first) };
      const lost = ask(first, '/v1/update/add', request);
      await world.run(seed - 1);
      world.crashFrontend('fe-1');
      expect((await world.until(ask(second, '/v1/update/add', request))).status).to.equal(200);
      await lost;
      await expectAddedOnce(world, second);
    }));

  it('an update executes once if both sides of a partition accept it', () =>
    inWorlds([1, 2], { replicas: 2 }, async (world) => {
      const apis = apisOf(world);
      const request = { body: ONE_MORE, headers: await keyFrom(apis[0]) };
      const links = between(['rm-1', 'fe-1'], ['rm-2', 'fe-2']);
      cut(world, links, 400);
      for (const api of apis) {
        expect((await world.until(ask(api, '/v1/update/add', request))).status).to.equal(200);
      }
      mend(world, links);
      await expectAddedOnce(world, apis[0]);
    }));

  it('a retry keeps the dependencies that its first attempt lacked', () =>
    inWorlds([1], {}, async (world) => {
      const [api] = apisOf(world);
      const seen = after(await world.until(ask(api, '/v1/update/stock', { body: ONE_MORE })));
      const key = await keyFrom(api);
      await world.until(ask(api, '/v1/update/add', { body: ONE_MORE, headers: key }));
      const retry = ask(api, '/v1/update/add', { body: ONE_MORE, headers: { ...key, ...seen } });
      expect(after(await world.until(retry))['hearsay-timestamp']).to.contain('!0:');
    }));

  it('a forced update has one result at every front end', () =>
    inWorlds([1], {}, async (world) => {
      const [first, second] = apisOf(world);
      const body = { key: 'seats', amount: 1 };
      await world.until(ask(first, '/v1/update/stock', { body }));
      const headers = await keyFrom(first);
      const taken = '{"result":{"taken":1,"left":0},';
      for (const api of [first, second]) {
        const answer = await world.until(ask(api, '/v1/update/take', { body, headers }));
        expect(answer.body).to.contain(taken);
      }
      const withoutKey = await world.until(ask(second, '/v1/update/take', { body }));
      expect(withoutKey.body).not.to.contain(taken);
    }));

  it('a session reads its writes at every front end', () =>
    inWorlds([1, 2], {}, async (world) => {
      const [first, second] = apisOf(world);
      let last = await world.until(ask(first, '/v1/update/add', { body: ONE_MORE }));
      for (const [index, api] of [second, first, second, first].entries()) {
        const query = { body: { key: 'counter' }, headers: after(last) };
        const read = await world.until(ask(api, '/v1/query/count?consistency=causal', query));
        expect(JSON.parse(read.body)).to.have.property('value', index + 1);
        const update = { body: ONE_MORE, headers: after(read) };
        last = await world.until(ask(api, '/v1/update/add', update));
      }
    }));
});
