/** The benchmark's command line. */

import { expect } from 'chai';
import { type BenchOptions, helpText, readFlags } from '../../bench/flags.js';
import { BESIDE_RUNS } from '../../bench/plan.js';

function optionsOf(...words: string[]): BenchOptions {
  const command = readFlags(words);
  if (command.kind !== 'cluster') throw new Error(`read as ${command.kind}`);
  return command.options;
}

describe('bench flags', () => {
  it('measures everything by default, without a gossip log', () => {
    const { runs, ...options } = optionsOf();
    expect(runs).to.have.length(28);
    expect(options).to.deep.equal({
      seconds: 3,
      inFlight: [1, 16, 64, 256],
      workloads: ['updates', 'forced', 'causal', 'fresh', 'mix'],
      shape: null,
      gossipLog: 'off',
      drivers: 1,
      compare: null,
      beside: null,
      growth: null,
      most: 1_000_000,
      overload: false,
      regions: false,
      serve: false,
      http: false,
      plots: null,
      turns: 9,
      seed: 1,
      data: null,
      profile: null,
      json: { kind: 'nowhere' },
    });
  });

  it('reads values behind a blank and behind an equals sign', () => {
    const options = optionsOf('--in-flight', '1,64', '--only=mix', '--sessions', 'pipelined');
    expect(options.inFlight).to.deep.equal([1, 64]);
    expect(options.workloads).to.deep.equal(['mix']);
    expect(options.shape).to.equal('pipelined');
  });

  it('takes --json with a file and without', () => {
    expect(optionsOf('--json', 'x.json').json).to.deep.equal({ kind: 'file', path: 'x.json' });
    expect(optionsOf('--json').json).to.deep.equal({ kind: 'stdout' });
    const options = optionsOf('--json', '--seconds', '5');
    expect(options.json).to.deep.equal({ kind: 'stdout' });
    expect(options.seconds).to.equal(5);
  });

  it('measures less by default beside others, for that takes its time', () => {
    const options = optionsOf('--beside', 'redis,etcd');
    expect(options.beside).to.deep.equal(['redis', 'etcd']);
    expect(options.runs).to.equal(BESIDE_RUNS);
    expect(options.turns).to.equal(5);
    expect(optionsOf('--beside', 'redis', '--only', 'mix').runs).to.deep.equal([
      { workload: 'mix', shape: 'single', inFlight: 64 },
    ]);
  });

  it('lets one thing grow, or all, as far as is wanted', () => {
    expect(optionsOf('--growth').growth).to.deep.equal(['updates', 'sessions', 'keys', 'members']);
    const options = optionsOf('--growth', '--only', 'keys,members', '--most', '5000');
    expect(options.growth).to.deep.equal(['keys', 'members']);
    expect(options.most).to.equal(5000);
    expect(optionsOf('--overload', '--plots', 'x')).to.deep.include({ overload: true, plots: 'x' });
  });

  const WRONG: readonly (readonly [string, RegExp])[] = [
    ['--onyl mix', /no flag --onyl; did you mean --only\?/],
    ['--toString', /no flag --toString/],
    ['updates', /unexpected argument "updates"/],
    ['--seconds', /--seconds needs a value: --seconds N/],
    ['--seconds 0', /--seconds must be a whole number from 1 to 600/],
    ['--seed 1 --seed 2', /--seed is given twice/],
    ['--only updates,reads', /--only must be updates, forced, causal, fresh or mix, not "reads"/],
    ['--in-flight 1,,2', /--in-flight must be a whole number/],
    ['--micro=yes', /--micro takes no value/],
    ['--compare page', /--compare must be metrics, extras or tls, not "page"/],
    ['--compare metrics --profile x', /takes no --profile/],
    ['--beside mysql', /--beside must be merged, redis, postgres, etcd or couchdb, not "mysql"/],
    ['--beside merged', /--beside merged needs --serve/],
    ['--beside merged --serve --only forced', /has no forced updates/],
    ['--beside', /--beside needs a value: --beside NAME,…/],
    ['--beside redis --drivers 2', /--beside sets up .* takes no --drivers/],
    ['--beside redis --compare metrics', /choose one of them/],
    ['--growth --only causal', /--only must be updates, sessions, keys or members, not "causal"/],
    ['--growth --overload', /--growth and --overload are two measurements/],
    ['--growth --in-flight 3', /--growth sets up its clusters by itself, and takes no --in-flight/],
    ['--overload --most 3', /takes no --most/],
    ['--plots x', /--plots goes with --growth or --overload/],
    ['--micro --seconds 3', /--micro takes no other flags/],
  ];
  for (const [line, message] of WRONG) {
    it(`refuses ${line}`, () => {
      expect(() => readFlags(line.split(' '))).to.throw(message);
    });
  }

  it('knows every flag that its help names', () => {
    const named = [...helpText().matchAll(/^ {2}(?:-h, )?--([a-z-]+)/gm)].map(([, name]) => name);
    expect(named).to.include.members(['seconds', 'profile', 'json', 'help']);
    for (const name of named) {
      try {
        readFlags([`--${name}`]);
      } catch (error) {
        expect(String(error)).not.to.contain('has no flag');
      }
    }
  });
});
