/** A seeded sample of the crash-point test, small enough for every run of CI. */

import { expectNoFindings } from './support.js';

describe('the product, on a sample of the files that crashes leave', () => {
  it('serves each acknowledged update once, and reports no damage', () =>
    Promise.all([
      expectNoFindings({ subjects: ['migration-disk'], states: 4, seed: 1 }, 4),
      expectNoFindings({ subjects: ['store-released'], states: 20, seed: 1 }, 20),
    ]));
});
