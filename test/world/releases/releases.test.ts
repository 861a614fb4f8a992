/** A few seeds of `npm run sim:releases`: no release doubles or loses a call unnoticed. */

import { expect } from 'chai';
import { playReleases } from '../../../lab/sim/releases/play-releases.js';

describe('releases of a service', () => {
  it('roll out new transforms, defaults and names', async () => {
    const releases = [
      ['trim', 'rename-column'],
      ['new-default', 'nested-default', 'tighter-bound'],
    ] as const;
    const { violations, refusals, outcomes } = await playReleases({
      seed: 3,
      releases,
      forced: true,
    });
    expect([...violations, ...refusals]).to.deep.equal([]);
    expect(outcomes.filter((outcome) => outcome === 'calls done')).to.have.length.above(20);
  });

  it('roll out a changed default, a renamed argument and references', async () => {
    const releases = [
      ['changed-default', 'references'],
      ['renamed-argument', 'new-column'],
    ] as const;
    const { violations, refusals } = await playReleases({
      seed: 3,
      releases,
      forced: true,
    });
    expect([...violations, ...refusals]).to.deep.equal([]);
  });
});
