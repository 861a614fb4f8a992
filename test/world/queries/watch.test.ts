/** Watches of `kv` while processes die, and their cost. live-queries.test.ts covers the sharing of runs. */

import { expect } from 'chai';
import { inWorlds } from '../world.js';

const KEY = { key: 'n' };

describe('a watch', function () {
  this.timeout(60_000);

  it('reports changes in order, although a front end and a replica die', () =>
    inWorlds([1, 2], {}, async (world, seed) => {
      const [writer, reader] = [await world.client(['fe-2']), await world.client()];
      const consistency = seed === 1 ? 'causal' : 'auto';
      const seen: number[] = [];
      const watching = (async () => {
        for await (const { value } of reader.watchQuery('count', KEY, { consistency })) {
          seen.push(Number(value));
        }
      })();
      for (let n = 1; n <= 20; n++) {
        if (n === 8) world.crashFrontend('fe-1');
        if (n === 12) await world.crash('rm-1');
        await world.until(writer.update('add', { ...KEY, amount: 1 }));
        await world.run(150);
      }
      await world.run(2000);
      expect(seen.at(-1)).to.equal(20);
      expect(seen).to.deep.equal([...new Set(seen)].sort((a, b) => a - b));
      expect(seen.length).to.be.above(8);
      await world.until(Promise.all([reader.close(), watching]));
    }));

  it('ends with the reason of its signal', () =>
    inWorlds([1], { replicas: 1, frontends: 1 }, async (world) => {
      const stop = new AbortController();
      const answers = (await world.client()).watchQuery('count', KEY, { signal: stop.signal });
      await world.until(answers.next());
      const next = answers.next().catch((error: unknown) => error);
      await world.run(1000);
      const reason = new Error('enough');
      stop.abort(reason);
      expect(await world.until(next)).to.equal(reason);
    }));

  it('runs no query while nothing changes, or after its end', () =>
    inWorlds([1], { frontends: 1, trace: true }, async (world) => {
      const answers = (await world.client()).watchQuery('count', KEY);
      await world.until(answers.next());
      const next = answers.next();
      const runs = (): number => world.events.filter(({ event }) => event === 'query count').length;
      await world.run(3000);
      const before = runs();
      await world.run(60_000);
      await answers.return?.();
      await next;
      await world.run(60_000);
      expect(runs()).to.equal(before);
    }));
});
