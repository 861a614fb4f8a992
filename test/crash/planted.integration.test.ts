/** The crash-point test can fail: it finds each fault that is planted in a copy of the product. */

import { expect } from 'chai';
import { testCrashes } from '../../lab/crash/crash-test.js';
import { PLANTED_FAULTS, type PlantedFault } from '../../lab/crash/product.js';

describe('the crash-point test', () => {
  for (const planted of Object.keys(PLANTED_FAULTS) as PlantedFault[]) {
    it(`finds the fault ${planted}`, async () => {
      const { findings } = await testCrashes({
        subjects: ['lone-memory'],
        states: 300,
        seed: 1,
        planted,
      });
      expect(findings).to.not.be.empty;
    });
  }
});
