import { expect } from 'chai';
import { flawsOf } from '../../lab/chaos/branches/books.js';
import type { TillRow } from '../../lab/chaos/branches/shop-service.js';

const ANN: TillRow = { till: 'ann', last: 3, updates: 3, open: 1, sales: 1, seen: '{"bob":2}' };
const BOB: TillRow = { till: 'bob', last: 2, updates: 2, open: 2, sales: 2, seen: '{}' };

describe('the check of an answer in a run with branches', () => {
  it('accepts an answer that includes all wanted updates', () => {
    expect(flawsOf([ANN, BOB], { fresh: { ann: 3, bob: 1 } })).to.deep.equal([]);
  });

  const cases: [string, TillRow[], string][] = [
    ['a repeated update', [{ ...BOB, updates: 3 }], 'once and in order: bob counts 3 of 2'],
    ['a lost update', [{ ...BOB, updates: 1 }], 'once and in order: bob counts 1 of 2'],
    ['a removed row that returns', [{ ...BOB, sales: 3 }], 'rows: bob has 3 sales, not 2'],
    ['a missing dependency', [ANN], 'writes of ann follow reads: bob is at update 0, not 2'],
  ];
  for (const [title, rows, flaw] of cases)
    it(`finds ${title}`, () => expect(flawsOf(rows, {})).to.deep.equal([flaw]));

  it('names the guarantee that an old answer breaks', () => {
    const flaws = flawsOf([BOB], { fresh: { bob: 2 }, 'monotonic reads': { bob: 3 } });
    expect(flaws).to.deep.equal(['monotonic reads: bob is at update 2, not 3']);
  });
});
