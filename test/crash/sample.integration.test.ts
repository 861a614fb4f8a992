/** A seeded sample of the crash-point test, small enough for every run of CI. */

import { expectNoFindings } from './support.js';

describe('the product, on a sample of the files that crashes leave', () => {
  it('serves each acknowledged update once, and reports no damage', () =>
    expectNoFindings({ subjects: ['lone-disk', 'store-released'], states: 20, seed: 1 }, 20));
});
