import { expect } from 'chai';
import { FormedCluster } from '../../lab/cores/formed-cluster.js';
import { WALL_MS } from '../../lab/cores/requests.js';
import { allExecuted, othersThan, pairsOf } from './cluster-support.js';
import { ts } from './support.js';

describe('an entry that one view ordered and a later view committed', () => {
  it('commits nothing in a view between those two (N=5)', () => {
    const cluster = new FormedCluster({ members: 5 });
    const first = cluster.elect();
    cluster.answer(cluster.ask(first), 'forced-answered');
    const [a, b, c, alone] = cluster.nodes.flatMap(({ name }) =>
      name === first ? [] : [name as string],
    ) as [string, string, string, string];
    // The first primary orders one more entry, which only its own disk has.
    cluster.links.only([]);
    cluster.run(100);
    cluster.ask(first, { n: 2, timeoutMs: 1000 });
    cluster.until('the primary steps down', () => cluster.primary === null);
    // Three other members begin a view. One of them votes, and then hears nothing of that view.
    cluster.links.only(pairsOf([a, b, c]));
    const leads = (name: string) =>
      ['starting', 'primary'].includes(cluster.core(name).forced.role);
    cluster.until('another view', () => [a, b, c].some(leads));
    const between = [a, b, c].find(leads) as string;
    const [follower, voter] = [a, b, c].filter((name) => name !== between) as [string, string];
    const later: [string, string][] = [
      [first, voter],
      [first, alone],
      [voter, alone],
    ];
    cluster.links.only([[between, follower], ...later]);
    // A paused primary does not step down. Meanwhile a third view takes the longer log, and commits the entry.
    cluster.run(100);
    cluster.pause(between, 8000);
    cluster.run(8000);
    expect(cluster.audit.order[2]).to.contain('session-1:2:');
    expect(cluster.core(between).forced.role).to.equal('primary');
    // A session that has seen the entry queries the primary of the view between.
    cluster.links.only([[between, follower], [between, voter], ...later]);
    cluster.run(60);
    cluster.query(between, { prev: ts({ '!0': 3 }) });
    cluster.run(1000);
    cluster.links.heal();
    cluster.until('all logs are equal', () =>
      cluster.nodes.every(({ state }) => state?.forced.executed === cluster.audit.committed),
    );
  });
});

describe('the updates that a view change has discarded', () => {
  it('are ordered at a retry, if their replica is the primary again', () => {
    const cluster = new FormedCluster();
    const first = cluster.elect();
    const others = othersThan(cluster, first);
    cluster.links.only(pairsOf(others));
    const numbers = [1, 2, 3];
    const { log } = cluster.core(first).forced;
    for (const n of numbers) cluster.ask(first, { n, stampMs: WALL_MS, timeoutMs: 200 });
    cluster.until('uncommitted entries', () => log.op === log.commit + numbers.length);
    cluster.until('another primary', () => others.some((name) => name === cluster.primary));
    cluster.elect();
    cluster.links.heal();
    cluster.until('all logs are equal', () => allExecuted(cluster));
    expect(cluster.audit.order.join()).not.to.contain('session-1:');
    for (const name of others) cluster.setStatus(name, 'OFFLINE');
    cluster.until('a handover', () => cluster.primary === first);
    for (const n of numbers) {
      const retry = cluster.ask(first, { n, stampMs: WALL_MS });
      expect(cluster.answer(retry, 'forced-answered').outcome.kind).to.equal('value');
    }
  });
});
