/** Watched queries in a cluster: told of changes, in causal order, whatever front ends come and go. */

import { expect } from 'chai';
import { kv } from '../../src/service/kv/kv.js';
import { World } from './world.js';

describe('a watched query', function () {
  this.timeout(60_000);

  it('tells what others write, never an older answer, and goes on at another front end', async () => {
    for (const seed of [1, 2, 3]) {
      const world = new World({ members: 'fixed', seed, service: kv, replicas: 3, frontends: 2 });
      await world.start();
      const writer = await world.client(['fe-2']);
      const reader = await world.client();
      const consistency = seed === 1 ? 'causal' : 'auto';
      const answers = reader.watchQuery('count', { key: 'n' }, { consistency });
      const told: number[] = [];
      const watching = (async () => {
        for await (const { value } of answers) told.push(Number(value));
      })();
      for (let n = 1; n <= 20; n++) {
        if (n === 8) world.crashFrontend('fe-1');
        if (n === 12) await world.crash('rm-1');
        await world.until(writer.update('add', { key: 'n', amount: 1 }));
        await world.run(150);
      }
      await world.run(2000);
      expect(told.at(-1), `seed ${seed}`).to.equal(20);
      expect(told, `seed ${seed}`).to.deep.equal([...new Set(told)].sort((a, b) => a - b));
      expect(told.length, `seed ${seed}`).to.be.greaterThan(8);
      await world.until(reader.close());
      await world.until(watching);
      await world.close();
    }
  });

  it('tells of forced updates too, soon after', async () => {
    const world = new World({ members: 'fixed', seed: 1, service: kv, replicas: 3, frontends: 2 });
    await world.start();
    const writer = await world.client(['fe-2']);
    const reader = await world.client(['fe-1']);
    const answers = reader.watchQuery('left', { key: 'seats' });
    const first = await world.until(answers.next());
    expect(first.value).to.have.property('value', null);
    const next = answers.next();
    await world.until(writer.update('stock', { key: 'seats', amount: 3 }));
    const beganMs = world.scheduler.wallMs();
    expect((await world.until(next)).value).to.have.property('value', 3);
    expect(world.scheduler.wallMs() - beganMs).to.be.below(1000);
    await world.close();
  });

  it('ends with the reason of its signal', async () => {
    const world = new World({ members: 'fixed', seed: 1, service: kv, replicas: 1, frontends: 1 });
    await world.start();
    const reader = await world.client();
    const stop = new AbortController();
    const answers = reader.watchQuery('count', { key: 'n' }, { signal: stop.signal });
    await world.until(answers.next());
    const next = answers.next().catch((error: unknown) => error);
    await world.run(1000);
    const reason = new Error('enough');
    stop.abort(reason);
    expect(await world.until(next)).to.equal(reason);
    await world.close();
  });

  it('costs nothing while nobody writes, and nothing while nobody watches', async () => {
    const world = new World({ members: 'fixed', seed: 1, service: kv, replicas: 3, frontends: 1 });
    await world.start();
    const reader = await world.client();
    const answers = reader.watchQuery('count', { key: 'n' });
    await world.until(answers.next());
    const next = answers.next();
    const asked = (): number => world.events.filter(({ event }) => event === 'query count').length;
    await world.run(3000);
    const before = asked();
    await world.run(60_000);
    expect(asked() - before).to.equal(0);
    await answers.return?.();
    await next;
    const after = asked();
    await world.run(60_000);
    expect(asked()).to.equal(after);
    await world.close();
  });
});
