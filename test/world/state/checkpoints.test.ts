/** A replica with `--state disk` that dies between the writes of its journal and its checkpoints (rule A14). */

import { expect } from 'chai';
import { kv } from '../../../src/services/kv/kv.js';
import { World } from '../world.js';

describe('a replica on pages', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  it('executes each update once, wherever it dies, and when its state moves into memory', async () => {
    let starts = 0;
    const usesPages = () => ++starts % 5 !== 0;
    const init = { seed: 1, service: kv, replicas: 1, frontends: 1, snapshotEvery: 2 };
    world = new World({ ...init, usesPages, trace: false });
    await world.start();
    const host = world.replica('rm-1');
    host.diskSpeed = { leastMs: 1, spreadMs: 20 };
    const connect = () => world.client([], { timeoutMs: 60_000 });
    const clients = [await connect(), await connect(), await connect()] as const;
    let value = 0;
    const end = new AbortController();
    const load = clients.map(async (client) => {
      for (; !end.signal.aborted; value++) await client.update('add', { key: 'k', amount: 1 });
    });
    for (let effects = 1; effects <= 24; effects++) {
      await world.until(clients[0].update('add', { key: 'other', amount: 1 }));
      host.crashAfter(effects);
      while (host.isUp) await world.run(10);
      await world.until(host.start());
      // The second start depends on what the first has saved.
      await host.crash();
      await world.until(host.start());
    }
    end.abort();
    await world.until(Promise.all(load));
    expect(await world.until(clients[0].query('count', { key: 'k' }))).to.include({ value });
    expect(world.features).to.include('restart from pages');
  });
});
