import { expect } from 'chai';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { replay } from '../../lab/cores/model-replay.js';
import { breaksInvariant, hasQuint, sample } from '../../lab/model/quint.js';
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

const RECORDING_FAULTS = {
  'second-bodies.qnt': [
    [
      'the last body to arrive counts',
      'y.isOutdone(notes)',
      'y != x and y.time / 10 == x.time / 10',
    ],
    [
      'a void body leaves no note',
      'r.notes.union(Set(x))',
      'if (isVoid) r.notes else r.notes.union(Set(x))',
    ],
    ['an addition is retracted twice', 'bodies.intersect(r.additions)', 'bodies'],
  ],
  'forced-trials.qnt': [
    ['a trial ignores unexecuted entries', 'executed == log.length(),', ''],
    ['a trial does not foresee an expiry', 'later(t.latest, e.call.stamp)', 't.latest'],
    ['decisions follow a declined one', 't.hasEnded or ', ''],
    ['a retry is tried as a new call', 't.ids.contains(e.call.id) or ', ''],
    ['a migration ignores the rows', 'not(s.rows.append(e.call).fits())', 'false'],
  ],
  'forced-reads.qnt': [
    ['the writes keep the stamp of their call', ', latestOf(saw) + 1', ''],
    ['no quorum read precedes the trial', 'prev: read', 'prev: Set()'],
    ['the entry omits what the trial has seen', 'x.prev.union(saw)', 'x.prev'],
  ],
} as const;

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

  function withFault(original: string, right: string, wrong: string): string {
    const model = readFileSync(original, 'utf8');
    expect(model.split(right), right).to.have.length(2);
    const file = join(folder, 'faulty.qnt');
    writeFileSync(file, model.replace(right, wrong));
    return file;
  }

  for (const [name, faults] of Object.entries(RECORDING_FAULTS)) {
    const file = join(MODEL_FILE, '..', name);
    const isBroken = (model: string) =>
      breaksInvariant(model, { seed: 1, runs: 1000, steps: 25, invariant: 'safe' });
    it(`keeps ${name} safe`, () => {
      expect(isBroken(file)).to.equal(false);
    });
    for (const [about, right, wrong] of faults) {
      it(`breaks ${name} if ${about}`, () => {
        expect(isBroken(withFault(file, right, wrong))).to.equal(true);
      });
    }
  }

  it('keeps its invariants in new runs, which replay on the cores', () => {
    const { isViolated, traces } = sample(MODEL_FILE, { seed: 2, runs: 12, invariant: 'safe' });
    expect(isViolated).to.equal(false);
    expect(traces).to.have.length(12);
    for (const trace of traces) replay(trace);
  });

  for (const { about, invariant, right, wrong } of FAULTS) {
    it(`breaks ${invariant} if ${about}`, () => {
      const file = withFault(MODEL_FILE, right, wrong);
      expect(sample(file, { seed: 1, runs: 20, invariant, kept: 1 }).isViolated).to.equal(true);
    });
  }
});
