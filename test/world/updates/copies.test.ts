/** Scenarios 12 and 13: an update loses one of its two sends, or its answer. It executes once everywhere, or nowhere. */

import { expect } from 'chai';
import { TappedTransport } from '../../../lab/sim/hosts/tapped-transport.js';
import { SeededRandom } from '../../../src/base/random.js';
import type { Message } from '../../../src/wire/messages.js';
import { between, cut } from '../crowd.js';
import { forSeeds, inWorlds, startWorld, type World } from '../world.js';

const SEEDS = [1, 2, 3, 4, 5, 6];
const ONE_MORE = { key: 'counter', amount: 1 };

describe('an update', function () {
  this.timeout(60_000);

  it('scenario 12: executes at all replicas or none if its front end dies between the two sends', async () => {
    const counts = new Set<number>();
    // The seed decides whether the first send survives the crash.
    const seeds = Array.from({ length: 40 }, (_, at) => at + 1);
    await forSeeds(seeds, async (seed) => {
      if (seed > SEEDS.length && counts.size > 1) return;
      const world = await worldWithMortalFrontend(seed);
      const client = await world.client(['fe-1']);
      cut(world, between(['client-1'], ['fe-2']), null);
      const updating = client.update('add', ONE_MORE, { timeoutMs: 3000 });
      expect(await world.until(updating).catch((error: unknown) => error)).to.include({
        definite: false,
      });
      counts.add(await finalCount(world));
      await world.close();
    });
    expect([...counts]).to.have.members([0, 1]);
  });

  it('scenario 12: executes once if the client then retries at another front end', () =>
    forSeeds(SEEDS, async (seed) => {
      const world = await worldWithMortalFrontend(seed);
      const client = await world.client(['fe-1', 'fe-2']);
      await world.until(client.update('add', ONE_MORE));
      expect(client.frontend).to.equal('fe-2:7100');
      expect(await finalCount(world)).to.equal(1);
      await world.close();
    }));

  it('scenario 13: executes once if its answer is lost', async () => {
    for (const replicas of [2, 3, 4]) {
      await inWorlds([replicas], { replicas, frontends: 3 }, async (world, seed) => {
        const random = new SeededRandom(seed).child('losses');
        const traveller = await world.travellingClient();
        for (let n = 0; n < 10; n++) {
          if (n === 0 || random.chance(1, 2)) traveller.loseNextAnswer();
          expect((await world.until(traveller.client.update('add', ONE_MORE))).copies).to.equal(2);
        }
        expect(traveller.lostAnswers).to.be.at.least(1);
        expect(await finalCount(world)).to.equal(10);
      });
    }
  });

  it('scenario 13: executes once if its answer is lost and a replica that accepted it dies', () =>
    inWorlds([1, 2, 3], { trace: true }, async (world) => {
      const traveller = await world.travellingClient();
      traveller.loseNextAnswer();
      const updating = traveller.client.update('add', ONE_MORE);
      await world.until(world.becomes('the loss', 1000, () => traveller.lostAnswers > 0));
      const holder = world.events.find(({ event }) => event === 'accepted add')?.host ?? '';
      await world.crash(holder);
      await world.until(updating);
      await world.until(world.startReplica(holder));
      expect(await finalCount(world)).to.equal(1);
    }));
});

/** Kills fe-1 as soon as it has sent the first frame with an update. */
async function worldWithMortalFrontend(seed: number): Promise<World> {
  let hasSent = false;
  const onSend = (messages: readonly Message[]): boolean => {
    if (hasSent) return false;
    hasSent = messages.some(({ kind }) => kind === 'update');
    if (hasSent) world.scheduler.after(0, () => world.crashFrontend('fe-1'));
    return true;
  };
  const world: World = await startWorld({
    seed,
    wrapTransport: (host, transport) =>
      host === 'fe-1' ? new TappedTransport(transport, { onSend }) : transport,
  });
  return world;
}

/** Expects the replicas to converge, and returns the counter. */
async function finalCount(world: World): Promise<number> {
  await world.run(5000);
  expect(new Set(Object.values(world.stateHashes()))).to.have.property('size', 1);
  const reader = await world.client(['fe-2']);
  const reading = reader.query('count', { key: 'counter' }, { consistency: 'fresh' });
  return Number((await world.until(reading)).value);
}
