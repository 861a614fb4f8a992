import { expect } from 'chai';
import { SeededRandom } from '../../../src/base/random.js';
import { convergenceProperty } from '../../../src/tools/kit/convergence/kit.js';
import { hungry } from '../../../src/services/hungry/hungry.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { randomHungryUpdate } from './random-hungry-update.js';
import { smallSource } from './small-data.js';

describe('convergence of hungry', function () {
  this.timeout(240_000);
  for (const seed of [1, 2]) {
    it(`ends in the same state in any order, seed ${seed}`, async () => {
      const database = await openSqlDatabase();
      const summary = convergenceProperty(hungry, {
        database,
        random: new SeededRandom(seed),
        makeUpdate: randomHungryUpdate,
        source: smallSource(),
      });
      database.close();
      expect(summary.reorderings).to.be.greaterThan(150);
    });
  }
});
