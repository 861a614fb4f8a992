import { expect } from 'chai';
import { CLUSTER_VERSIONS } from '../../src/compat/release.js';
import { inWorlds } from './world.js';

describe('a simulated world', () => {
  it('starts as a formed cluster at the newest version', () =>
    inWorlds([1], {}, async (world) => {
      for (const { driver } of world.replicas) {
        const expected = { isMember: true, epoch: 3, clusterVersion: CLUSTER_VERSIONS[1] };
        expect(driver?.report(false)).to.include({ ...expected, waitsFor: null });
      }
    }));
});
