/** The test of jobs passes some seeds (rule N25). */

import { expect } from 'chai';
import { playJobs } from '../../lab/sim/releases/jobs/play-jobs.js';

describe('the test of jobs', function () {
  this.timeout(120_000);

  for (const seed of [109, 192])
    it(`passes seed ${seed}`, async () => {
      const { violations, plan, outcomes } = await playJobs({ seed });
      expect(violations, plan).to.deep.equal([]);
      expect(outcomes).to.include('seeds with a kill between effect and finish');
    });

  it('runs the jobs that a branch with a fast clock has delayed', async () => {
    const { violations, plan, outcomes } = await playJobs({ seed: 76 });
    expect(violations, plan).to.deep.equal([]);
    expect(outcomes).to.include('seeds with a job that a wrong clock delays');
  });
});
