import { expect } from 'chai';
import { MUTANTS } from './mutants.js';
import { tryMutant } from './try-mutant.js';

const SEARCH = { seeds: 2000, jobs: 1, simulator: false };

describe('a directed test or the simulator detects the mutant', function () {
  // If a mutant's seed misses, the simulator tries all other seeds.
  this.timeout(0);

  for (const mutant of MUTANTS) {
    it(mutant.id, async () => {
      const { isFound, by } = await tryMutant(mutant, SEARCH, new AbortController().signal);
      expect(isFound, `${by}: npm run sim:mutants -- --only ${mutant.id}`).to.equal(true);
    });
  }
});
