import { expect } from 'chai';
import type { PeerResult } from '../../bench/beside/beside.js';
import { BESIDE_RUNS, type BesideName } from '../../bench/plan.js';
import { summarizeBeside, summarizeRegions } from '../../bench/summaries.js';
import { result } from './support.js';

describe('bench tables for the manual', () => {
  it('divide kv and the merged table by each store', () => {
    const run = { workload: 'updates', shape: 'single', inFlight: 64 } as const;
    const turns = (rate: number) =>
      [1, 2, 3].map((drift) => result({ operationsPerSecond: rate * drift }));
    const store = (peer: BesideName, version: string, rate: number): PeerResult => ({
      ...{ kind: 'measured', peer, version },
      comparisons: [{ run, isCold: false, isWarm: true, ours: turns(6010), theirs: turns(rate) }],
    });
    const [rates, details] = summarizeBeside([
      store('merged', '', 3005),
      store('etcd', '3.4', 1202),
    ]);
    expect(rates).to.deep.equal([
      ['Requests in flight', '`kv`', 'merged table', 'etcd 3.4'],
      ['updates, 64', '12,000 (0.5)', '6,000', '2,400 (2.5)'],
    ]);
    expect(details?.slice(1, 3).map((row) => row.slice(1))).to.deep.equal([
      ['', '2.00 (2.00 to 2.00)', '5.00 (5.00 to 5.00)'],
      ['0.50 (0.50 to 0.50)', '', '2.50 (2.50 to 2.50)'],
    ]);
  });

  it('take the headline from new keys', () => {
    const comparisons = BESIDE_RUNS.map((run) => ({
      ...{ run, isCold: false, isWarm: true },
      ours: [result({ operationsPerSecond: run.keys === undefined ? 2000 : 900 })],
      theirs: [result({ operationsPerSecond: 1000 })],
    }));
    const [, details] = summarizeBeside([
      { kind: 'measured', peer: 'etcd', version: '3.4', comparisons },
    ]);
    expect(details?.[0]?.[0]).to.equal('Updates of new keys, 64 in flight');
    expect(details?.[1]?.[2]).to.equal('0.90 (0.90 to 0.90)');
  });

  it('show failed requests of a region', () => {
    const timing = { succeeded: 9, failed: 1, medianMs: 4.12, p90Ms: 84.4, slowestMs: 90 };
    const table = summarizeRegions([
      { phase: 'idle', request: 'causal update', regions: [timing, timing] },
      { phase: 'cut off', request: 'causal update', regions: [{ ...timing, succeeded: 0 }] },
    ]);
    expect(table[1]?.slice(1)).to.deep.equal(['4.1, 4.1; 2 failed', '', 'all fail']);
  });
});
