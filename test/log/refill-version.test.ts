import { expect } from 'chai';
import { founded } from '../../src/log/membership.js';
import { refilled } from '../../src/log/refill.js';

describe('a refilled cluster', () => {
  it('begins with a version that the branches of its backup can run', () => {
    const versionAfter = (backup: number) =>
      refilled(founded([], 9), founded([], backup), 0).configuration.version;
    expect([8, 9, 10].map(versionAfter)).to.deep.equal([8, 9, 9]);
  });
});
