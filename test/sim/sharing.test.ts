/** Scopes with relations in a simulated cluster, against an independent model (rules A40 to A46). */

import { expect } from 'chai';
import { playSharing } from '../../lab/sim/releases/sharing/play-sharing.js';

describe('shared documents', function () {
  this.timeout(120_000);

  it('reach exactly the devices of their readers, through cuts, kills and releases', async () => {
    const reached = new Set<string>();
    for (const seed of [1, 2, 3]) {
      const { violations, plan, outcomes } = await playSharing({ seed });
      expect(violations, `seed ${seed} (${plan})`).to.deep.equal([]);
      for (const outcome of outcomes) reached.add(outcome);
    }
    expect([...reached]).to.include.members([
      'seeds with a document that the cluster takes off a device',
      'seeds with a document that a pending update takes off a device',
      'seeds with a release that changes the scope',
    ]);
  });
});
