/** The test of a chain of shops passes its first seeds (rules K8, K10, L6, Q3). */

import { expect } from 'chai';
import { playChain } from '../../lab/sim/releases/chain/play-chain.js';

describe('the test of a chain', function () {
  this.timeout(120_000);

  // In seeds 5 and 8, the check in a trial meets the old rows of a restored office.
  for (const seed of [1, 5, 8])
    it(`passes seed ${seed}`, async () => {
      const { violations, plan } = await playChain({ seed });
      expect(violations, plan).to.deep.equal([]);
    });
});
