import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import { FormedCluster } from '../../lab/cores/formed-cluster.js';
import { ts } from './support.js';

const MISSING = ts({ 'rm-9': 5 });

describe('forced updates that wait at a primary with two forms of their dependencies', () => {
  it('count once each toward the limit, also across ticks', () => {
    const cluster = new FormedCluster({ tuning: { trace: false } });
    const primary = cluster.elect();
    const alternative = ts({ 'rm-8': 5 });
    for (let n = 1; n <= LIMITS.parkedForced; n++) {
      const form = n % 2 === 0 ? {} : { alternative };
      cluster.ask(primary, { session: 'session-2', n, prev: MISSING, ...form });
    }
    expect(cluster.answers.size, 'at once').to.equal(0);
    cluster.run(500);
    expect(cluster.answers.size, 'after some ticks').to.equal(0);
  });
  it('are not rejected by a tick once they are accepted', () => {
    const cluster = new FormedCluster({ tuning: { trace: false } });
    const primary = cluster.elect();
    const alternative = ts({ 'rm-8': 5 });
    for (let n = 1; n < LIMITS.parkedForced; n++)
      cluster.ask(primary, { session: 'session-2', n, prev: MISSING });
    cluster.ask(primary, { session: 'session-3', prev: MISSING, alternative });
    expect(cluster.answers.size, 'at once').to.equal(0);
    cluster.run(500);
    expect(cluster.answers.size, 'after some ticks').to.equal(0);
  });
});
