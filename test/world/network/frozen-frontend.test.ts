/** Clients leave a front end that is paused or slow to connect. */

import { expect } from 'chai';
import { inWorlds, startWorld, type World } from '../world.js';

/** The time that a client needs to reach the next front end. */
const MOVE_MS = 200;

async function timeOf(world: World, request: Promise<unknown>): Promise<number> {
  const fromMs = world.scheduler.monotonicMs();
  await world.until(request);
  return world.scheduler.monotonicMs() - fromMs;
}

describe('a client', function () {
  this.timeout(60_000);

  it('leaves a paused front end after 3 s, and its update executes once', () =>
    inWorlds([1], {}, async (world) => {
      const client = await world.client();
      const used = world.frontends.find(({ address }) => address === client.frontend);
      used?.freeze();
      const tookMs = await timeOf(world, client.update('add', { key: 'k', amount: 1 }));
      expect(tookMs).to.be.within(2900, 3000 + MOVE_MS);
      used?.thaw();
      await world.run(3000);
      expect((await world.until(client.query('count', { key: 'k' }))).value).to.equal(1);
    }));

  it('skips a front end that sends no hello within 1 s', () =>
    inWorlds([2], { frontends: 3 }, async (world) => {
      const host = world.newClient();
      await world.until(host.client.ready());
      const index = world.frontends.findIndex(({ address }) => address === host.client.frontend);
      const next = world.frontends[(index + 1) % 3];
      next?.freeze();
      host.breakConnection();
      const tookMs = await timeOf(world, host.client.query('get', { key: 'k' }));
      expect(tookMs).to.be.at.most(1000 + MOVE_MS);
      expect(host.client.frontend).to.not.equal(next?.address);
    }));

  it('waits longer if every front end is slow to connect', async () => {
    const world: World = await startWorld({
      replicas: 1,
      wrapTransport: (host, transport) => ({
        listen: (init) => transport.listen(init),
        async dial(address) {
          if (host.startsWith('client')) await world.pause(1500);
          return transport.dial(address);
        },
      }),
    });
    const client = await world.client();
    expect((await world.until(client.query('count', { key: 'n' }))).value).to.equal(0);
    await world.close();
  });
});
