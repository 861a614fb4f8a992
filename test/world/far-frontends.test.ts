import { expect } from 'chai';
import { kv } from '../../src/service/kv/kv.js';
import { World } from './world.js';

describe('a client whose every front end is slow to connect', () => {
  it('waits longer, instead of moving on for ever', async () => {
    const world: World = new World({
      members: 'fixed',
      ...{ seed: 1, service: kv, replicas: 1, frontends: 2 },
      wrapTransport: (host, transport) => ({
        listen: (init) => transport.listen(init),
        async dial(address) {
          if (host.startsWith('client')) await world.pause(1500);
          return transport.dial(address);
        },
      }),
    });
    await world.start();
    const client = await world.client();
    expect((await world.until(client.query('count', { key: 'n' }))).value).to.equal(0);
    await world.close();
  });
});
