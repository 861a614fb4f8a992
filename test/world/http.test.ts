/** Sessions over HTTP, kept by who asks: what is promised to a client holds for them at every front end. */

import { expect } from 'chai';
import { SeededRandom } from '../../src/base/random.js';
import { Api } from '../../src/server/http/api.js';
import { kv } from '../../src/service/kv/kv.js';
import { after, ask } from '../server/api/support.js';
import { between, cut, mend } from './crowd.js';
import { World } from './world.js';

const SEEDS = Array.from({ length: 5 }, (_, index) => index + 1);

const ONE_MORE = { key: 'counter', amount: 1 };

describe('requests over HTTP', function () {
  this.timeout(60_000);

  const worldOf = async (seed: number, replicas: number): Promise<World> => {
    const world = new World({ members: 'fixed', seed, service: kv, replicas, frontends: 2 });
    await world.start();
    return world;
  };

  const apiAt = (world: World, name: string): Api => {
    const frontend = world.frontend(name).driver?.here;
    if (frontend === undefined) throw new Error(`${name} does not run`);
    return new Api({ service: kv, scheduler: world.scheduler, random: world.random, frontend });
  };

  const keyFrom = async (api: Api): Promise<Readonly<Record<string, string>>> => ({
    'idempotency-key': (await ask(api, '/v1/key')).body.trim(),
  });

  const count = async (world: World, name: string): Promise<unknown> => {
    const asked = { body: { key: 'counter' } };
    const { body } = await world.until(
      ask(apiAt(world, name), '/v1/query/count?consistency=fresh', asked),
    );
    return (JSON.parse(body) as { value?: unknown }).value;
  };

  it('an update whose front end dies is sent again to another one, and done once', async () => {
    for (const seed of SEEDS) {
      const world = await worldOf(seed, 3);
      const here = apiAt(world, 'fe-1');
      const asked = { body: ONE_MORE, headers: await keyFrom(here) };
      const lost = ask(here, '/v1/update/add', asked);
      await world.run(new SeededRandom(seed).below(4));
      world.crashFrontend('fe-1');
      const again = await world.until(ask(apiAt(world, 'fe-2'), '/v1/update/add', asked));
      expect(again.status, `seed ${seed}`).to.equal(200);
      await lost;
      await world.run(3000);
      expect(await count(world, 'fe-2'), `seed ${seed}`).to.equal(1);
      await world.close();
    }
  });

  it('an update that both sides of a partition are sent is done once after healing', async () => {
    for (const seed of SEEDS.slice(0, 3)) {
      const world = await worldOf(seed, 2);
      const asked = { body: ONE_MORE, headers: await keyFrom(apiAt(world, 'fe-1')) };
      const links = between(['rm-1', 'fe-1'], ['rm-2', 'fe-2']);
      cut(world, links, 400);
      for (const name of ['fe-1', 'fe-2']) {
        const { status } = await world.until(ask(apiAt(world, name), '/v1/update/add', asked));
        expect(status, `seed ${seed} at ${name}`).to.equal(200);
      }
      mend(world, links);
      await world.run(20_000);
      expect(new Set(Object.values(world.stateHashes())), `seed ${seed}`).to.have.property(
        'size',
        1,
      );
      expect(await count(world, 'fe-1'), `seed ${seed}`).to.equal(1);
      await world.close();
    }
  });

  it('a forced update has one result, at every front end', async () => {
    const world = await worldOf(1, 3);
    const [here, there] = [apiAt(world, 'fe-1'), apiAt(world, 'fe-2')];
    await world.until(ask(here, '/v1/update/stock', { body: { key: 'seats', amount: 1 } }));
    const asked = { body: { key: 'seats', amount: 1 }, headers: await keyFrom(here) };
    const first = await world.until(ask(here, '/v1/update/take', asked));
    const second = await world.until(ask(there, '/v1/update/take', asked));
    // `copies` may have grown between the attempts.
    for (const { body } of [first, second])
      expect(body).to.contain('{"result":{"taken":1,"left":0},');
    const other = await world.until(ask(there, '/v1/update/take', { body: asked.body }));
    expect(other.body).not.to.equal(first.body);
    await world.close();
  });

  it('a session reads what it has written, wherever it asks', async () => {
    for (const seed of SEEDS) {
      const world = await worldOf(seed, 3);
      const [here, there] = [apiAt(world, 'fe-1'), apiAt(world, 'fe-2')];
      let last = await world.until(ask(here, '/v1/update/add', { body: ONE_MORE }));
      for (let n = 2; n <= 5; n++) {
        const at = n % 2 === 0 ? there : here;
        const read = await world.until(
          ask(at, '/v1/query/count?consistency=causal', {
            body: { key: 'counter' },
            headers: after(last),
          }),
        );
        expect(JSON.parse(read.body), `seed ${seed}`).to.have.property('value', n - 1);
        last = await world.until(
          ask(at, '/v1/update/add', { body: ONE_MORE, headers: after(read) }),
        );
      }
      await world.close();
    }
  });
});
