import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import type { Client } from '../../../src/client/api.js';
import { DegradedResults } from '../../../src/tools/lines/degraded-results.js';
import { runLines } from '../../../src/tools/lines/line-mode.js';
import { FakeClient } from '../terminal/fake-client.js';

describe('warnings about missing replicas', () => {
  const answer = (guarantee: string) => ['genres', { value: 1, guarantee, timestamp: {} }] as const;
  const update = (copies: number) =>
    ['rate movieId=1 rating=2', { result: 1, copies, timestamp: {} }] as const;

  /** Runs the lines with these results. Null members: the status request fails. */
  async function warningsOf(
    steps: readonly (readonly [string, object])[],
    members: number | null = 3,
    consistency?: 'causal',
  ): Promise<string[]> {
    const results = steps.map(([, result]) => result);
    const next = async () => results.shift();
    const status = async () => {
      if (members === null) throw new HearsayError('TIMEOUT', 'no status');
      return { members: Array.from({ length: members }) };
    };
    const client = {
      operations: new FakeClient().operations,
      query: next,
      update: next,
      status,
    } as unknown as Client;
    const warnings: string[] = [];
    await runLines(client, {
      lines: (async function* () {
        yield* steps.map(([line]) => line);
      })(),
      write: (text) => expect(text).to.equal('1\n'),
      json: false,
      degraded: new DegradedResults(client, (line) => warnings.push(line), consistency),
    });
    return warnings;
  }

  it('come once for each run of answers that may be stale', async () => {
    const steps = ['fresh', 'causal', 'causal', 'fresh', 'causal'].map(answer);
    expect(await warningsOf(steps)).to.have.length(2);
    expect(await warningsOf(steps, 3, 'causal')).to.have.length(0);
  });

  it('come for a single copy, unless the cluster has one member', async () => {
    const steps = [2, 1, 1, 2].map(update);
    expect(await warningsOf(steps)).to.have.length(1);
    expect(await warningsOf(steps, null)).to.have.length(1);
    expect(await warningsOf(steps, 1)).to.have.length(0);
  });
});
