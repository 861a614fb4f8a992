import { expect } from 'chai';
import type { Origin } from '../../../src/base/ids.js';
import { LIMITS } from '../../../src/base/limits.js';
import {
  nothingSeen,
  readSeen,
  type Seen,
  seenText,
} from '../../../src/platform/runtime/session-text.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';

const timestamp = (counts: Readonly<Record<string, number>>): VectorTimestamp =>
  VectorTimestamp.of(Object.entries(counts) as [Origin, number][]);

const FIRST = timestamp({ 'rm-1.ab~cd': 12, '!0': 3 });
const SECOND = timestamp({ 'rm-2.ab~ef': 7, '!0': 3 });

const seen: Seen = {
  prev: FIRST,
  alternative: SECOND,
  stamp: { physicalMs: 1_700_000_000_000, logical: 5 },
  slot: 7,
};

const codeOf = (text: string): string => {
  try {
    readSeen('cluster-1', text);
  } catch (error) {
    return String((error as { code?: string }).code);
  }
  return 'none';
};

describe('what a session over HTTP has seen', () => {
  it('comes back as it was told, in both forms', () => {
    const read = readSeen('cluster-1', seenText('cluster-1', seen));
    expect(read).to.deep.equal(seen);
    const one = { ...seen, alternative: FIRST };
    const again = readSeen('cluster-1', seenText('cluster-1', one));
    expect(again.alternative).to.equal(again.prev);
    expect(readSeen('cluster-1', '')).to.deep.equal(nothingSeen());
    // A cluster that began with a backup has a point in its id.
    expect(readSeen('old.x7', seenText('old.x7', seen))).to.deep.equal(seen);
  });

  it('of several answers counts together', () => {
    const other = { ...seen, prev: SECOND, alternative: SECOND, slot: 2 };
    const texts = [seen, other].map((each) => seenText('cluster-1', each)).join(', ');
    const read = readSeen('cluster-1', texts);
    expect(read.prev.toJSON()).to.deep.equal({ 'rm-1.ab~cd': 12, 'rm-2.ab~ef': 7, '!0': 3 });
    expect(read.slot).to.equal(7);
  });

  it('is refused where no front end of this cluster has told it', () => {
    const text = seenText('cluster-1', seen);
    expect(() => readSeen('cluster-2', text)).to.throw(
      /belongs to cluster cluster-1.*leave it out/,
    );
    const counts = ['', '-1', '012', '1e3', '1:2', '9007199254740993'];
    const stamps = ['', '.', '.05', '.5.5', '.4294967296'];
    const wrong = [
      'x',
      ...counts.map((count) => text.replace('12', count)),
      ...stamps.map((logical) => text.replace('.5/', `${logical}/`)),
    ];
    for (const each of [...wrong, text.replace('rm-1.', 'RM-1.'), `${text}/`, text.slice(12)]) {
      expect(codeOf(each), each).to.equal('INVALID');
    }
    const many: Record<string, number> = {};
    for (let n = 0; n <= LIMITS.timestampEntries; n++) many[`rm-1.ab~${n}`] = 1;
    const long = { ...nothingSeen(), prev: timestamp(many) };
    expect(codeOf(seenText('cluster-1', { ...long, alternative: long.prev }))).to.equal(
      'TOO_LARGE',
    );
  });
});
