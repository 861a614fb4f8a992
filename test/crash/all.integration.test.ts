/** The crash-point test with all subjects. `npm run crash` runs the same. */

import { SUBJECTS } from '../../lab/crash/crash-test.js';
import { expectNoFindings } from './support.js';

const STATES = 3200;
const WEIGHTS = SUBJECTS.reduce((sum, { weight }) => sum + weight, 0);

describe('the product, on the files that crashes leave', function () {
  this.timeout(30 * 60_000);

  for (const { name, weight } of SUBJECTS) {
    const states = Math.floor((STATES * weight) / WEIGHTS);
    it(`passes ${states} states of ${name}`, () =>
      expectNoFindings({ subjects: [name], states, seed: 1 }, states));
  }
});
