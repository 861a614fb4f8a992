/** A cluster whose messages are as slow as `hearsay up --slow` allows holds together all the same. */

import { expect } from 'chai';
import { SLOW_MAX_MS } from '../../../src/tools/commands/up.js';
import { kv } from '../../../src/services/kv/kv.js';
import { DisturbedTransport } from '../../../src/platform/transport/disturbed.js';
import { World } from '../world.js';

describe('a cluster with slow messages', function () {
  this.timeout(60_000);

  it('is founded, answers, keeps its primary, and replaces one that dies', async () => {
    const world: World = new World({
      ...{ seed: 1, service: kv, replicas: 3, frontends: 1 },
      wrapTransport: (_, inner) => {
        const transport = new DisturbedTransport({ inner, scheduler: world.scheduler });
        transport.disturb({ cutOff: [], delayMs: SLOW_MAX_MS });
        return transport;
      },
    });
    const events = (name: string) => world.events.filter(({ event }) => event.startsWith(name));
    await world.start();
    const client = await world.client();
    const before = { primaries: events('is primary').length, ends: events('disconnected').length };
    for (const value of [1, 2, 3]) {
      const { copies } = await world.until(client.update('set', { key: 'k', value }));
      expect(copies).to.equal(2);
      const read = await world.until(client.query('get', { key: 'k' }));
      expect(read).to.deep.include({ value, guarantee: 'fresh' });
    }
    await world.run(30_000);
    expect(events('is primary')).to.have.length(before.primaries);
    expect(events('disconnected')).to.have.length(before.ends);
    await world.crash(events('is primary').at(-1)?.host ?? '');
    await world.run(10_000);
    expect(events('is primary')).to.have.length(before.primaries + 1);
    await world.until(client.close());
    await world.close();
  });
});
