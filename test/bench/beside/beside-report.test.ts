import { expect } from 'chai';
import { reportBeside } from '../../../bench/beside/beside-report.js';
import { type PeerComparison, type PeerResult, statusOf } from '../../../bench/beside/beside.js';
import { PEERS } from '../../../bench/beside/peers.js';
import type { RunResult } from '../../../bench/result.js';
import { result } from '../support.js';

const run = { workload: 'updates', shape: 'single', inFlight: 64 } as const;

const turns = (...speeds: number[]): RunResult[] =>
  speeds.map((operationsPerSecond) => result({ operationsPerSecond }));

const measured = (given: Partial<PeerComparison> = {}): PeerResult => ({
  kind: 'measured',
  peer: 'redis',
  version: '7.0.15',
  comparisons: [
    {
      run,
      isCold: false,
      isWarm: true,
      ours: turns(100, 300, 200),
      theirs: turns(500, 400, 300),
      ...given,
    },
  ],
});

const textOf = (...results: PeerResult[]): string => reportBeside(results).join('\n');

describe('bench beside other stores', () => {
  it('tells the ratio of the medians, and how far the quarters let it change', () => {
    const text = textOf(measured());
    expect(text).to.contain('hearsay beside redis 7.0.15');
    expect(text).to.match(
      /updates single 64: operations a second +200 \(150 to 250\) +400 \(350 to 450\) +0\.50 \(0\.33 to 0\.71\)/,
    );
    expect(text).not.to.match(/^!/m);
  });

  it('gives a cold start a line of its own, measured once', () => {
    const text = textOf(
      measured({ isCold: true, isWarm: false, ours: turns(100), theirs: turns(400) }),
    );
    expect(text).to.match(/cold updates single 64: operations a second +100 +400 +0\.25$/m);
    expect(text).not.to.match(/^!/m);
  });

  it('says when a side was not warm, or had errors', () => {
    const theirs = [result({ errors: 2, errorMessages: ['no replica of Redis has the update'] })];
    const text = textOf(measured({ isWarm: false, theirs }));
    expect(text).to.contain('! updates single 64: a side still got faster');
    expect(text).to.contain('! updates single 64: 2 errors of redis, such as: no replica of Redis');
  });

  it('names the package of a peer that is not installed, and goes on', () => {
    const missing = { kind: 'missing', peer: 'etcd', install: PEERS.etcd.install } as const;
    const text = textOf(missing, measured());
    expect(text).to.contain('etcd is not installed: on Debian, apt-get install etcd-server');
    expect(text).to.contain('hearsay beside redis');
    expect(statusOf([missing, measured()])).to.equal(0);
    expect(statusOf([missing])).to.equal(3);
  });

  it('tells by its status of a peer that could not be measured, and of errors', () => {
    const failed = { kind: 'failed', peer: 'postgres', message: 'no space' } as const;
    expect(textOf(failed)).to.contain('! postgres was not measured: no space');
    expect(statusOf([failed, measured()])).to.equal(1);
    expect(statusOf([measured({ ours: [result({ errors: 1 })] })])).to.equal(1);
  });
});
