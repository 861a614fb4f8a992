import { expect } from 'chai';
import { grade } from '../../lab/exercise/grade.js';
import type { Functions } from '../../lab/exercise/replica.js';
import * as solution from '../../lab/exercise/solution.js';

describe("the runs around a student's functions", () => {
  it('accept the model solution', () => {
    expect(grade(solution, 1, 50)).to.equal(null);
  });

  it("accept hearsay's stricter stability, which also keeps the order of each origin", () => {
    const isStable: Functions['isStable'] = (record, valueTS) =>
      record.seq === valueTS[record.origin] + 1 && solution.isStable(record, valueTS);
    expect(grade({ ...solution, isStable }, 1, 50)).to.equal(null);
  });

  it('shrink a stale read to its two writes', () => {
    const finding = grade({ ...solution, isStable: () => true }, 1, 5);
    expect(finding?.failure.guarantee).to.equal('read your writes');
    expect(finding?.script.map(({ kind }) => kind)).to.deep.equal(['write', 'write', 'read']);
  });
});
