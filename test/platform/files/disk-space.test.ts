import { expect } from 'chai';
import { spaceOf } from '../../../src/platform/files/disk-space.js';

describe('the space of a file system', () => {
  it('counts fragments if Node.js reports their size, and otherwise blocks', () => {
    const counts = { bsize: 1024 * 1024, bavail: 10, blocks: 100 };
    expect(spaceOf({ ...counts, frsize: 4096 })).to.deep.equal({
      freeBytes: 40_960,
      sizeBytes: 409_600,
    });
    expect(spaceOf(counts).freeBytes).to.equal(10 * 1024 * 1024);
  });
});
