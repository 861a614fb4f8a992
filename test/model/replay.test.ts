import { expect } from 'chai';
import { readFileSync } from 'node:fs';
import { replay } from '../../lab/cores/model-replay.js';
import {
  MODEL_FILE,
  modelDigest,
  type ModelRecord,
  REPLICAS,
  type Step,
  storedTraces,
  type Trace,
} from '../../lab/model/trace.js';

const isKept = ({ kept }: Step, { origin, seq }: ModelRecord): boolean =>
  kept.includes(`${origin}:${seq}`);

const isExecuted = ({ valueTS }: Step, { origin, seq }: ModelRecord): boolean =>
  seq <= (valueTS[REPLICAS.findIndex((name) => name === origin)] ?? 0);

const recordsOf = (trace: Trace, id: string): ModelRecord[] =>
  trace
    .flatMap(({ batches }) => batches.flatMap(({ records }) => records))
    .filter((record) => record.id === id);

/** Without these cases, a replay would show little. */
const CASES: Record<string, (step: Step, trace: Trace) => boolean> = {
  'an answered query': ({ answers }) => answers,
  'a query that comes too early': ({ event, answers }) => event.tag === 'Query' && !answers,
  'a record that comes too early': (step) =>
    step.event.tag === 'Receive' &&
    step.event.value.records.some((record) => !isExecuted(step, record)),
  'a second record': ({ valueTS, applied }) =>
    valueTS.reduce((sum, count) => sum + count) > applied.length,
  'a repeated update whose records are discarded': (step, trace) =>
    step.event.tag === 'Update' &&
    step.acknowledgements.some(
      ({ id }) => !recordsOf(trace, id).some((each) => isKept(step, each)),
    ),
};

describe('the stored traces of the model', () => {
  const { digest, traces } = storedTraces();

  it('come from the present model, which is short', () => {
    expect(digest, 'run `npm run model`').to.equal(modelDigest());
    expect(readFileSync(MODEL_FILE, 'utf8').split('\n')).to.have.length.below(300);
  });

  it('replay on the cores', () => {
    const discarded = traces.map(replay).reduce((sum, count) => sum + count);
    expect(discarded, 'records that the cores have discarded').to.be.above(10);
  });

  for (const [name, isCase] of Object.entries(CASES)) {
    it(`include ${name}`, () => {
      expect(traces.some((trace) => trace.some((step) => isCase(step, trace)))).to.equal(true);
    });
  }
});
