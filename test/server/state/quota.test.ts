import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import { byteSize } from '../../../src/platform/flags/values.js';
import { Quota, quotaFrom } from '../../../src/server/replica/state/quota.js';
import { body } from '../../replica/support.js';

describe('the quota (A18)', () => {
  it('has a default and a maximum only for a state in memory', () => {
    expect(quotaFrom(undefined, true)).to.equal(LIMITS.quotaBytes);
    expect(quotaFrom(undefined, false)).to.equal(Number.POSITIVE_INFINITY);
    expect(quotaFrom(LIMITS.quotaBytesMax, true)).to.equal(LIMITS.quotaBytesMax);
    expect(() => quotaFrom(LIMITS.quotaBytesMax + 1, true)).to.throw('at most 3 GiB');
    expect(quotaFrom(2 ** 40, false)).to.equal(2 ** 40);
    expect(() => quotaFrom(Number.NaN, true)).to.throw('positive whole number');
  });

  it('is typed with a unit', () => {
    const parse = (typed: string): number => byteSize.parse(typed, '--quota');
    expect(['1.5GiB', '500mb', '7B'].map(parse)).to.deep.equal([1.5 * 2 ** 30, 5e8, 7]);
    for (const typed of ['2', '0MB', '-1GB', 'GiB']) expect(() => parse(typed)).to.throw('such as');
  });

  it('lets tombstones add a tenth of the state each time the quota is reached', () => {
    const service = { usedBytes: 1000, growthBy: () => ({ rows: 0, bytes: 50, deletedRows: 0 }) };
    const quota = new Quota({ name: 'rm-1', bytes: 1000, service, sink: { say: () => {} } });
    const accepted = [1000, 1000, 1000, 999, 1000].map((usedBytes) => {
      service.usedBytes = usedBytes;
      return quota.objectionTo(body(1)) === undefined;
    });
    expect(accepted).to.deep.equal([true, true, false, true, true]);
  });

  for (const [usedBytes, rows, bytes, isAccepted, warnings] of [
    [799, 1, 5000, true, 0],
    [999, 1, 5000, true, 1],
    [1000, 1, 1, false, 1],
    [1000, 0, 129, false, 1],
    [1000, 0, 50, true, 1],
    [9000, 0, 128, true, 1],
    [9000, 0, 0, true, 1],
  ] as const) {
    it(`${isAccepted ? 'accepts' : 'refuses'} ${rows} rows of ${bytes} bytes at ${usedBytes} of 1000`, () => {
      const said: string[] = [];
      const service = { usedBytes, growthBy: () => ({ rows, bytes, deletedRows: 0 }) };
      const quota = new Quota({
        name: 'rm-1',
        bytes: 1000,
        service,
        sink: { say: (_, text) => void said.push(text) },
      });
      for (const n of [1, 2]) expect(quota.objectionTo(body(n)) === undefined).to.equal(isAccepted);
      expect(said).to.have.length(warnings);
    });
  }
});
