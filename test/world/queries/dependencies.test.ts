/**
 * Scenario 18: only one replica holds a request's dependency. The request waits, fetches or fails in time, and never
 * sees older data.
 */

import { expect } from 'chai';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import { type FinalAnswer, sessionNumber, timestampOf, valueOf } from '../raw-frontend.js';
import { inWorlds, type World } from '../world.js';

const SEEDS = [1, 2];
const HOLDER = 'rm-1';
const LACKING = ['rm-2', 'rm-3'];
const KEY = { key: 'key' };

describe('scenario 18: a dependency that only one replica holds', function () {
  this.timeout(60_000);

  it('is fetched before the query runs', () =>
    withOneHolder(async (world, prev) => {
      for (const name of LACKING) {
        const since = world.events.length;
        expect(valueOf(await read(world, name, prev))).to.equal('new');
        const events = world.events
          .slice(since)
          .flatMap(({ host, event }) => (host === name ? [event] : []))
          .filter((event) => /^(query|fetch|executed)/.test(event));
        expect(events.join(', ')).to.equal(
          'query waits, fetch sent, fetch received, executed set, query get',
        );
      }
    }));

  it('delays the query while the holder is slow', () =>
    withOneHolder(async (world, prev) => {
      world.network.cut('rm-2', HOLDER, { breakAfterMs: null });
      world.scheduler.after(1500, () => world.network.mendAll());
      const askedMs = world.scheduler.monotonicMs();
      expect(valueOf(await read(world, 'rm-2', prev))).to.equal('new');
      expect(world.scheduler.monotonicMs() - askedMs).to.be.at.least(1500);
    }));

  it('is fetched from a second holder if the first is cut off', () =>
    withOneHolder(async (world, prev) => {
      expect(valueOf(await read(world, 'rm-2', prev))).to.equal('new');
      world.network.cut('rm-3', HOLDER, { breakAfterMs: null });
      expect(valueOf(await read(world, 'rm-3', prev))).to.equal('new');
    }));

  it('is named in a TIMEOUT while the holder is dead', () =>
    withOneHolder(async (world, prev) => {
      await world.crash(HOLDER);
      const askedMs = world.scheduler.monotonicMs();
      const answer = await read(world, 'rm-2', prev, 2000);
      expect(answer).to.include({ kind: 'declined', code: 'TIMEOUT' });
      expect(answer).to.have.property('message').that.includes('rm-2 still lacks rm-1:1');
      expect(world.scheduler.monotonicMs() - askedMs).to.be.below(2500);
      await world.until(world.startReplica(HOLDER));
      for (const name of LACKING) expect(valueOf(await read(world, name, prev))).to.equal('new');
    }));

  it('delays an update, which has no effect if it times out', () =>
    withOneHolder(async (world, prev) => {
      await world.crash(HOLDER);
      const declined = await write(world, 'rm-2', 'newer', 3, prev, 1000);
      expect(declined).to.include({ kind: 'declined', code: 'TIMEOUT' });
      expect(world.events.filter(({ event }) => event === 'accepted set')).to.have.length(2);
      await world.until(world.startReplica(HOLDER));
      expect(await write(world, 'rm-2', 'newer', 3, prev)).to.include({ kind: 'acknowledged' });
      expect(valueOf(await read(world, 'rm-2', VectorTimestamp.zero))).to.equal('newer');
    }));

  it('fails the reads of its writer at every level while the holder is dead', () =>
    inWorlds(SEEDS, {}, async (world) => {
      const traveller = await world.travellingClient();
      const { client } = traveller;
      await world.until(client.update('set', { ...KEY, value: 'old' }));
      await world.run(500);
      for (const name of LACKING) await world.crash(name);
      const { copies } = await world.until(client.update('set', { ...KEY, value: 'new' }));
      expect(copies).to.equal(1);
      await world.crash(HOLDER);
      for (const name of LACKING) await world.until(world.startReplica(name));
      for (const consistency of ['causal', 'auto', 'fresh'] as const) {
        await world.until(traveller.move());
        const reading = client.query('get', KEY, { consistency, timeoutMs: 2000 });
        const error = await world.until(reading).catch((reason: unknown) => reason);
        expect(error, consistency).to.have.property('code').oneOf(['TIMEOUT', 'UNAVAILABLE']);
      }
      await world.until(world.startReplica(HOLDER));
      expect((await world.until(client.query('get', KEY))).value).to.equal('new');
    }));
});

/** Gossip is off. All replicas hold `old`, and only rm-1 holds `new`, which `prev` names. */
const withOneHolder = (test: (world: World, prev: VectorTimestamp) => Promise<void>) =>
  inWorlds(SEEDS, { frontends: 1, trace: true, tuning: { gossip: 'off' } }, async (world) => {
    const old = timestampOf(await write(world, 'rm-2', 'old', 1));
    for (const name of ['rm-1', 'rm-3']) await read(world, name, old);
    const prev = timestampOf(await write(world, HOLDER, 'new', 2));
    for (const name of LACKING) expect(valueOf(await read(world, name, old))).to.equal('old');
    await test(world, prev);
  });

/** Sends the test's `n`-th update to one replica. */
async function write(
  world: World,
  replica: string,
  value: string,
  n: number,
  prev = VectorTimestamp.zero,
  timeoutMs = 10_000,
): Promise<FinalAnswer> {
  const frontend = await world.rawFrontend(replica);
  const stamp = { physicalMs: 1_700_000_000_000, logical: n };
  const fields = { session: sessionNumber(n), stamp, prev, timeoutMs };
  const answer = await world.until(frontend.update('set', { ...KEY, value }, fields));
  frontend.vanish();
  return answer;
}

async function read(
  world: World,
  replica: string,
  prev: VectorTimestamp,
  timeoutMs = 10_000,
): Promise<FinalAnswer> {
  const frontend = await world.rawFrontend(replica);
  const answer = await world.until(frontend.query('get', KEY, { prev, timeoutMs }));
  frontend.vanish();
  return answer;
}
