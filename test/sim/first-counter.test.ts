/** The test of a first counter passes some seeds (rule N26). */

import { expect } from 'chai';
import { playFirstCounter } from '../../lab/sim/releases/first-counter/play-first-counter.js';

describe('the test of a first counter', function () {
  this.timeout(120_000);

  it('passes a seed with a like that races with a removal', async () => {
    const { violations, outcomes } = await playFirstCounter({ seed: 4 });
    expect(violations).to.deep.equal([]);
    expect(outcomes).to.include('seeds with a held like that a later row has');
  });
});
