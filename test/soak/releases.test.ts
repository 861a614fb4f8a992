import { expect } from 'chai';
import { RELEASES, sourceAfter } from '../../lab/soak/releases.js';

describe('the releases of the soak test', () => {
  it("fit the board's sources, and raise the version for each change of the tables", () => {
    const versionAfter = (count: number): number =>
      Number(/version: (\d+)/.exec(sourceAfter(count, 'service.js'))?.[1]);
    expect(versionAfter(RELEASES.length)).to.equal(versionAfter(0) + 2);
    expect(sourceAfter(RELEASES.length, 'page.jsx')).to.include('cacheVersion: 2');
  });
});
