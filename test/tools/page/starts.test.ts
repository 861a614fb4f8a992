import { expect } from 'chai';
import { executedBy, Starts } from '../../../src/tools/page/starts.js';

describe("the page's starts", () => {
  const [first, second, third, other] = [
    'rm-1.aa~z',
    'rm-1.aa~m',
    'rm-1.bb~a',
    'rm-2.cc~q',
  ] as const;
  const member = {
    origin: third,
    valueTS: { [third]: 1, [second]: 4, '!0': 3 },
    finishedStarts: { [first]: 2 },
  };

  it('are numbered by age, whatever their names', () => {
    const starts = new Starts();
    starts.learn([member, { origin: other, valueTS: {} }]);
    const columns = starts.columnsOf([other, third, first, '!0', second, third]);
    expect(columns.map(starts.labelOf)).to.deep.equal([
      'order',
      'rm-1~1',
      'rm-1~2',
      'rm-1~3',
      'rm-2',
    ]);
    expect(columns.slice(1, 4)).to.deep.equal([first, second, third]);
  });

  it('keep the numbers of an earlier visit to the same cluster', () => {
    const labelAfter = (remembered: string[]): string => {
      const starts = new Starts(remembered);
      starts.learn([member]);
      return starts.labelOf(third);
    };
    expect(labelAfter([first, second, 'rm-1.bb~idle', third])).to.equal('rm-1~4');
    expect(labelAfter(['rm-1.zz~a', 'rm-1.zz~b'])).to.equal('rm-1~3');
  });

  it('keep their counts after they have left the timestamps', () => {
    expect(executedBy(member)).to.include({ [first]: 2, [second]: 4 });
    expect(executedBy({ origin: null, valueTS: null })).to.equal(null);
  });
});
