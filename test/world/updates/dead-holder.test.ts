/** A replica dies before its peers have its record of an acknowledged update (rule A7). */

import { expect } from 'chai';
import { inWorlds } from '../world.js';

const KEY = { key: 'k' };

describe('a session whose replica dies with its record', function () {
  this.timeout(60_000);

  it('is advised to retire the replica if no other replica held its update', () =>
    inWorlds([1], { frontends: 1 }, async (world) => {
      const client = await world.client();
      const survivors = [world.replica('rm-1'), world.replica('rm-2')];
      for (const host of survivors) await host.crash();
      expect((await world.until(client.update('set', { ...KEY, value: 1 }))).copies).to.equal(1);
      await world.crash('rm-3');
      for (const host of survivors) await world.until(host.start());
      const error = await world.until(client.query('get', KEY).then(() => 'answered', String));
      expect(error).to.include('`hearsay retire rm-3`');
    }));

  it('waits for a `serve` that answered alone and then died, and loses nothing', () =>
    inWorlds([1], { serves: true, frontends: 0 }, async (world) => {
      world.network.cut('client-1', 'rm-2', { breakAfterMs: null });
      const client = await world.client(['rm-1', 'rm-2']);
      world.network.mendAll();
      for (const peer of ['rm-2', 'rm-3']) world.network.cut('rm-1', peer, { breakAfterMs: 1 });
      expect((await world.until(client.update('set', { ...KEY, value: 1 }))).copies).to.equal(1);
      await world.crash('rm-1');
      const error = await world.until(client.query('get', KEY).then(() => 'answered', String));
      expect(error).to.include('`hearsay retire rm-1`');
      world.network.mendAll();
      await world.until(world.startReplica('rm-1'));
      expect((await world.until(client.query('get', KEY))).value).to.equal(1);
    }));

  it('continues with the second record, whichever replica of the pair dies', () =>
    inWorlds([1, 2, 3, 4], { trace: true, tuning: { gossip: 'off' } }, async (world, seed) => {
      const client = await world.client();
      const write = async (value: number): Promise<void> => {
        expect((await world.until(client.update('set', { ...KEY, value }))).copies).to.equal(2);
      };
      for (const value of [1, 2, 3]) await write(value);
      const accepted = world.events.filter(({ event }) => event === 'accepted set');
      const pair = [...new Set(accepted.map(({ host }) => host))].sort();
      expect(pair).to.have.length(2);
      await world.crash(pair[seed % 2] ?? '');
      const crashedMs = world.scheduler.monotonicMs();
      const read = await world.until(client.query('get', KEY, { consistency: 'causal' }));
      expect(read.value).to.equal(3);
      await write(4);
      expect(world.scheduler.monotonicMs() - crashedMs).to.be.below(1500);
    }));
});
