/**
 * Scenario 5 while a cluster is forming (rule C7): a member with an empty disk recovers from its peers' logs. In a
 * formed cluster it joins as a new identity (membership-identities.test.ts).
 */

import { expect } from 'chai';
import type { Client } from '../../../src/client/api.js';
import { expectRest } from '../crowd.js';
import { FORMING, inWorlds } from '../world.js';

const FRESH = { consistency: 'fresh', timeoutMs: 2000 } as const;
const COUNTER = { key: 'counter' };

describe('scenario 5: a forming cluster', function () {
  this.timeout(60_000);

  it('loses no update with a disk, and reuses no timestamp', () =>
    inWorlds([1, 2, 3], FORMING, async (world, seed) => {
      const clients = [await world.client(['fe-1']), await world.client(['fe-2'])];
      const write = () => Promise.all(clients.map(addTen));
      const victim = world.replica(`rm-${seed}`);
      await world.until(write());
      // Gossip completes first, because a forming cluster cannot settle records that only the victim held.
      await world.run(2000);
      await victim.crash();
      await world.until(write());
      victim.loseDisk();
      await world.until(Promise.all([victim.start(), write()]));
      await world.until(write());
      await expectRest(world, 5000);
      const reader = await world.client();
      expect((await world.until(reader.query('count', COUNTER, FRESH))).value).to.equal(80);
    }));

  it('gives no fresh answer from two members with empty disks', () =>
    inWorlds([1], FORMING, async (world) => {
      await world.until(addTen(await world.client()));
      await world.run(2000);
      for (const host of world.replicas) await host.crash();
      for (const name of ['rm-1', 'rm-2']) {
        world.loseDisk(name);
        await world.until(world.startReplica(name));
      }
      const reader = await world.client();
      const read = () => world.until(reader.query('count', COUNTER, FRESH));
      expect(await read().catch((error: unknown) => error)).to.include({ code: 'UNAVAILABLE' });
      await world.until(world.startReplica('rm-3'));
      expect((await read()).value).to.equal(10);
    }));
});

async function addTen(client: Client): Promise<void> {
  for (let n = 0; n < 10; n++) {
    await client.update('add', { ...COUNTER, amount: 1 }, { minCopies: 2, timeoutMs: 30_000 });
  }
}
