/** `checkConvergence` and `simulate` run scheduled updates. */

import { expect } from 'chai';
import { checkConvergence, simulate } from '../../../src/testing.js';
import { club } from './club.js';

const failureOf = (work: Promise<unknown>): Promise<string> =>
  work.then(() => 'no failure', String);

describe('scheduled work', function () {
  this.timeout(120_000);

  it('lets the testing kits find the mistake of an update that is due next week', async () => {
    const workloadOf = (to: string) => ({
      makeUpdate: () =>
        ({
          operation: 'plan',
          user: 'ann',
          args: { name: 'mailed', args: { to }, options: { afterMs: 6e8 } },
        }) as const,
    });
    expect(await failureOf(checkConvergence(club, workloadOf('bug')))).to.include('a bug');
    expect(await failureOf(simulate(club, workloadOf('bug'), { seed: 1 }))).to.include('a bug');
    expect(
      (await checkConvergence(club, { ...workloadOf('bob'), histories: 3 })).forced,
    ).to.be.above(0);
    expect((await simulate(club, workloadOf('bob'), { seed: 1 })).updates).to.be.above(0);
  });
});
