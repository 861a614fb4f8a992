import { expect } from 'chai';
import * as fc from 'fast-check';
import { linearTicks, logTicks, numberText } from '../../../bench/plots/ticks.js';

const amount = fc.double({ min: 1e-3, max: 1e9, noNaN: true });

describe('ticks of a plot', () => {
  it('begin at 0, are as far from each other, and end just above the greatest value', async () => {
    await fc.assert(
      fc.property(amount, (most) => {
        const ticks = linearTicks(most, 4);
        const [first, second = 0] = ticks;
        const last = ticks.at(-1) ?? 0;
        expect(first).to.equal(0);
        expect(ticks.length).to.be.within(3, 6);
        expect(last).to.be.at.least(most * 0.999);
        expect(last - second).to.be.below(most);
      }),
    );
  });

  it('are round numbers', () => {
    expect(linearTicks(709, 4)).to.deep.equal([0, 200, 400, 600, 800]);
    expect(linearTicks(1_000_000, 4)).to.deep.equal([0, 250_000, 500_000, 750_000, 1_000_000]);
    expect(linearTicks(0.3, 4)).to.deep.equal([0, 0.1, 0.2, 0.3]);
    expect(linearTicks(0, 4)).to.deep.equal([0, 1]);
  });

  it('are powers of ten on a logarithmic axis', () => {
    expect(logTicks(10, 10_000)).to.deep.equal([10, 100, 1000, 10_000]);
    expect(logTicks(30, 2000)).to.deep.equal([10, 100, 1000, 10_000]);
    expect(logTicks(1000, 1000)).to.deep.equal([1000, 10_000]);
  });

  it('show three digits that count', () => {
    const texts = [0, 0.01234, 1.5, 12.34, 1234.5, 1_000_000].map(numberText);
    expect(texts).to.deep.equal(['0', '0.0123', '1.5', '12.3', '1,235', '1,000,000']);
  });
});
