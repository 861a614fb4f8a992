/** Two or three mishaps in a row at one branch (rules L, D13). `SEED=7 SEEDS=200` plays other or more sequences. */

import { expect } from 'chai';
import { Calendar } from '../../lab/sim/calendar/calendar.js';
import { Sequence } from '../../lab/sim/calendar/sequence.js';
import { shopService } from '../../lab/sim/calendar/shop-service.js';
import { World } from '../world/world.js';

const FIRST = Number(process.env['SEED'] ?? 1);
const SEEDS = Number(process.env['SEEDS'] ?? 12);

describe('a sequence of mishaps at one branch', function () {
  this.timeout(300_000);
  let world: World;
  afterEach(() => world.close());

  for (let seed = FIRST; seed < FIRST + SEEDS; seed++) {
    it(`costs no readable sale and no note of a loss, and doubles no sale: seed ${seed}`, async () => {
      const sites = { replicas: seed % 4 === 0 ? 3 : 1, branches: 2, frontends: 0, serves: true };
      const snapshotEvery = seed % 3 === 0 ? 1000 : 10;
      world = new World({ seed, service: shopService(1), trace: false, snapshotEvery, ...sites });
      await world.start();
      const calendar = new Calendar(world);
      const sequence = new Sequence(world, calendar, world.replica('br-1'));
      const problems = await sequence.play().then(
        () => calendar.audit(),
        (error: unknown) => [String(error)],
      );
      expect(problems, `${sequence.story.join(', ')}: ${problems[0]}`).to.deep.equal([]);
    });
  }
});
