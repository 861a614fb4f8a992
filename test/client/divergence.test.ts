import { expect } from 'chai';
import { divergences, type StateReport } from '../../src/client/status/member-notes.js';

const reports = (...states: Partial<StateReport>[]): StateReport[] =>
  states.map((state, index) => ({ name: `rm-${index + 1}`, stateHash: null, ...state }));

const at = (statePosition: string, stateHash: string) => ({ statePosition, stateHash });

describe('divergences in a status', () => {
  it('name the member that stands out', () => {
    expect(divergences(reports(at('p', 'a'), at('p', 'b'), at('p', 'a')))).to.deep.equal([
      'the state of rm-2 differs from rm-1, rm-3 after the same updates',
    ]);
  });

  it('ignore hashes at different or unknown positions', () => {
    const members = reports(at('p', 'a'), at('q', 'b'), { stateHash: 'c' }, { stateHash: 'd' });
    expect(divergences(members)).to.deep.equal([]);
  });

  it("use a replica's own finding unless newer hashes contradict it", () => {
    const finder = { ...at('p', 'a'), differsFrom: ['rm-2'] };
    expect(divergences(reports(finder, {}))).to.have.length(1);
    expect(divergences(reports(finder, at('p', 'a')))).to.deep.equal([]);
  });
});
