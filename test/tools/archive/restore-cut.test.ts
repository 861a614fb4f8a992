import { expect } from 'chai';
import type { FeedRecord } from '../../../src/wire/history/batch.js';
import { RestoreCut } from '../../../src/tools/archive/restore-cut.js';
import { recordOf } from './feed.js';

function choices(...records: readonly FeedRecord[]): string {
  const cut = new RestoreCut(100);
  return records
    .flatMap((record) => cut.choose(record))
    .map(({ update, reason }) => `${update.body.stamp.physicalMs} ${reason ?? 'kept'}`)
    .join(', ');
}

describe('the cut at time 100', () => {
  it('splits a group, and leaves out what depends on the group', () => {
    expect(choices(recordOf('a:1', [98, 100, 99]), recordOf('b:1', [97], { a: 1 }))).to.equal(
      '98 kept, 100 later, 99 kept, 97 dependent',
    );
  });

  it('leaves out what depends on any of several left-out records of an origin', () => {
    expect(
      choices(
        recordOf('a:1', [90]),
        recordOf('a:2', [101]),
        recordOf('a:3', [102]),
        recordOf('b:1', [91], { a: 1 }),
        recordOf('c:1', [92], { a: 2 }),
        recordOf('d:1', [93], { a: 3 }),
      ),
    ).to.equal('90 kept, 101 later, 102 later, 91 kept, 92 dependent, 93 dependent');
  });

  it('keeps a prefix of the forced order, also across a recovery', () => {
    expect(
      choices(
        recordOf('!0:1', [90]),
        recordOf('!0:2', [101]),
        recordOf('!1:3', [95]),
        recordOf('a:1', [91], { '!0': 1 }),
        recordOf('a:2', [92], { '!1': 3 }),
      ),
    ).to.equal('90 kept, 101 later, 95 dependent, 91 kept, 92 dependent');
  });

  it('keeps the old updates of a site that returns late', () => {
    expect(
      choices(
        recordOf('a:1', [10]),
        recordOf('a:2', [500]),
        recordOf('c:1', [20], { a: 1 }),
        recordOf('d:1', [], { a: 1 }, 20),
        recordOf('d:2', [30], { a: 1, c: 1, d: 1 }),
        recordOf('c:2', [200]),
      ),
    ).to.equal('10 kept, 500 later, 20 kept, 30 kept, 200 later');
  });

  it('keeps the updates of a late site, although an older retry is left out', () => {
    expect(
      choices(
        recordOf('a:1', [101]),
        recordOf('a:2', [10]),
        recordOf('c:1', [20]),
        recordOf('d:1', [], {}, 20),
        recordOf('d:2', [30]),
      ),
    ).to.equal('101 later, 10 dependent, 20 kept, 30 kept');
  });

  it('leaves out an update that depends on a left-out update through its second record', () => {
    expect(
      choices(
        recordOf('a:1', [101]),
        recordOf('a:2', [98]),
        recordOf('b:1', [], {}, 98),
        recordOf('c:1', [50], { b: 1 }),
      ),
    ).to.equal('101 later, 98 dependent, 50 dependent');
  });
});
