import { expect } from 'chai';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { replay } from '../../lab/cores/model-replay.js';
import { hasQuint, sample } from '../../lab/model/quint.js';
import { MODEL_FILE } from '../../lab/model/trace.js';

/** Each fault replaces a piece of the model, and must break its invariant. */
const FAULTS = [
  {
    about: 'a quorum read consults one replica too few',
    invariant: 'I8',
    right: 'REPLICAS.size() - W + 1',
    wrong: 'REPLICAS.size() - W',
  },
  {
    about: 'a second record executes again',
    invariant: 'I6',
    right: 'if (stateOf(r).contains(x.id)) r.applied else ',
    wrong: '',
  },
  {
    about: 'a record is stored before its dependencies',
    invariant: 'I7',
    right: '+ 1 and x.prev.leq(r.received)',
    wrong: '+ 1',
  },
  {
    about: 'a report counts for discarding before the state covers it',
    invariant: 'A13',
    right: ' and t.leq(r.valueTS)',
    wrong: '',
  },
];

describe('the model under Quint', function () {
  this.timeout(600_000);
  let folder = '';

  before(function () {
    if (!hasQuint()) this.skip();
    folder = mkdtempSync(join(tmpdir(), 'hearsay-faulty-model-'));
  });
  after(() => {
    if (folder !== '') rmSync(folder, { recursive: true });
  });

  it('keeps its invariants in new runs, which replay on the cores', () => {
    const { isViolated, traces } = sample(MODEL_FILE, { seed: 2, runs: 12, invariant: 'safe' });
    expect(isViolated).to.equal(false);
    expect(traces).to.have.length(12);
    for (const trace of traces) replay(trace);
  });

  for (const { about, invariant, right, wrong } of FAULTS) {
    it(`breaks ${invariant} if ${about}`, () => {
      const model = readFileSync(MODEL_FILE, 'utf8');
      expect(model.split(right), right).to.have.length(2);
      const file = join(folder, 'faulty.qnt');
      writeFileSync(file, model.replace(right, wrong));
      expect(sample(file, { seed: 1, runs: 20, invariant, kept: 1 }).isViolated).to.equal(true);
    });
  }
});
