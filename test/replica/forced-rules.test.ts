import { expect } from 'chai';
import type { Name } from '../../src/base/ids.js';
import { LIMITS } from '../../src/base/limits.js';
import { FormedCluster } from '../../lab/cores/formed-cluster.js';
import { placeOf, WALL_MS } from '../../lab/cores/requests.js';
import { allExecuted, othersThan } from './cluster-support.js';
import { ts } from './support.js';

describe('the normal case of forced updates (B)', () => {
  it('the primary orders and commits an update, returns its result, and all replicas execute it', () => {
    const cluster = new FormedCluster();
    const primary = cluster.elect();
    const answer = cluster.answer(cluster.ask(primary, { amount: 5 }), 'forced-answered');
    expect(answer.outcome).to.deep.equal({ kind: 'value', value: 15 });
    expect(answer.copies).to.equal(2);
    cluster.until('all replicas have executed the log', () => allExecuted(cluster), 1000);
    for (const { service } of cluster.nodes) expect(service.stock).to.equal(15);
  });

  it('a backup forwards a request to the primary, and returns the result', () => {
    const cluster = new FormedCluster();
    const [backup] = othersThan(cluster, cluster.elect());
    const answer = cluster.answer(cluster.ask(backup as Name, { amount: 2 }), 'forced-answered');
    expect(answer.outcome).to.deep.equal({ kind: 'value', value: 12 });
  });

  it('a third replica forwards a request if the sender cannot reach the primary', () => {
    const cluster = new FormedCluster();
    const primary = cluster.elect();
    const [bridge, far] = othersThan(cluster, primary) as [Name, Name];
    cluster.links.only([
      [primary, bridge],
      [bridge, far],
    ]);
    cluster.run(4000);
    const answer = cluster.answer(cluster.ask(far), 'forced-answered');
    expect(answer.outcome.kind).to.equal('value');
    expect(cluster.primary).to.equal(primary);
  });

  it('a retry at any replica returns the first result, even a refusal, and has no effect', () => {
    const cluster = new FormedCluster();
    const primary = cluster.elect();
    const first = cluster.answer(
      cluster.ask(primary, { operation: 'take', amount: 50 }),
      'forced-answered',
    );
    expect(first.outcome).to.deep.equal({ kind: 'refused', message: 'only 10 left' });
    cluster.answer(cluster.ask(primary, { n: 2, amount: 90 }), 'forced-answered');
    for (const { name } of cluster.nodes) {
      const retry = cluster.ask(name, { operation: 'take', amount: 50 });
      const again = cluster.answer(retry, 'forced-answered');
      expect(again.outcome).to.deep.equal(first.outcome);
      expect(placeOf(again.timestamp)).to.equal(placeOf(first.timestamp));
    }
    expect(cluster.node(primary).service.done).to.have.length(2);
  });

  it('the primary orders an update once if its retry arrives before the commit', () => {
    const cluster = new FormedCluster({ networkMs: () => 20 });
    const primary = cluster.elect();
    const first = cluster.ask(primary);
    cluster.run(10);
    for (const request of [cluster.ask(primary), first]) cluster.answer(request, 'forced-answered');
    cluster.run(500);
    expect(cluster.audit.order.filter((entry) => entry.includes('session-1:1:'))).to.have.length(1);
  });

  it('a retry returns `repeated` after the client has freed the result', () => {
    const cluster = new FormedCluster();
    const primary = cluster.elect();
    cluster.answer(cluster.ask(primary), 'forced-answered');
    cluster.answer(cluster.ask(primary, { n: 2, answered: 1 }), 'forced-answered');
    const again = cluster.answer(cluster.ask(primary), 'forced-answered');
    expect(again.outcome).to.deep.equal({ kind: 'repeated' });
  });

  it('the primary rejects another body with the same number', () => {
    const cluster = new FormedCluster();
    const primary = cluster.elect();
    cluster.answer(cluster.ask(primary, { amount: 1 }), 'forced-answered');
    const lie = cluster.answer(cluster.ask(primary, { amount: 2 }), 'declined');
    expect(lie.code).to.equal('INVALID');
  });

  it('missing dependencies delay only their own request, and the error names them (I19)', () => {
    const cluster = new FormedCluster();
    const primary = cluster.elect();
    const prev = ts({ 'rm-9': 5 });
    const stuck = cluster.ask(primary, { session: 'session-2', prev, timeoutMs: 2000 });
    cluster.answer(cluster.ask(primary), 'forced-answered', 100);
    const declined = cluster.answer(stuck, 'declined');
    expect(declined.code).to.equal('TIMEOUT');
    expect(declined.message).to.contain('rm-9:1..5');
    expect(cluster.audit.order.join()).not.to.contain('session-2');
  });

  it('a backup fetches the dependencies of an entry before it stores the entry (F1)', () => {
    const cluster = new FormedCluster({ tuning: { gossip: 'off' } });
    const primary = cluster.elect();
    const past = cluster.ask(primary, { session: 'session-2', operation: 'set' });
    const { timestamp } = cluster.answer(past, 'acknowledged');
    const [backup] = othersThan(cluster, primary) as [Name];
    expect(timestamp.leq(cluster.core(backup).received)).to.equal(false);
    cluster.answer(cluster.ask(primary, { prev: timestamp }), 'forced-answered');
    cluster.until('all replicas have executed the log', () => allExecuted(cluster));
    expect(timestamp.leq(cluster.core(backup).value)).to.equal(true);
  });

  it('the primary rejects a write time that is ahead of its clock', () => {
    const cluster = new FormedCluster();
    const primary = cluster.elect();
    const stampMs = WALL_MS + cluster.time.nowMs + LIMITS.stampAheadMs + 5000;
    const declined = cluster.answer(cluster.ask(primary, { stampMs }), 'declined');
    expect(declined.code).to.equal('INVALID');
    expect(declined.message).to.contain('ahead');
  });

  it('the primary answers EXPIRED to an old update, and orders nothing', () => {
    const cluster = new FormedCluster({ tuning: { resultTtlMs: 10_000 } });
    const primary = cluster.elect();
    cluster.answer(cluster.ask(primary), 'forced-answered');
    const before = cluster.audit.committed;
    const stampMs = WALL_MS + cluster.time.nowMs - 20_000;
    const old = cluster.ask(primary, { session: 'session-2', stampMs });
    expect(cluster.answer(old, 'forced-answered').outcome).to.deep.equal({ kind: 'expired' });
    cluster.run(1000);
    expect(cluster.audit.committed).to.equal(before);
  });

  it('the uncommitted entries always fit into one message', () => {
    const cluster = new FormedCluster();
    const primary = cluster.elect();
    const count = LIMITS.uncommittedEntries + 20;
    const { log } = cluster.core(primary).forced;
    const requests: number[] = [];
    for (let n = 1; n <= count; n++) requests.push(cluster.ask(primary, { n }));
    expect(log.op - log.commit).to.equal(LIMITS.uncommittedEntries);
    for (const request of requests) cluster.answer(request, 'forced-answered');
    expect(cluster.node(primary).service.done).to.have.length(count);
  });

  it('a single replica commits alone (N=1)', () => {
    const cluster = new FormedCluster({ members: 1 });
    const primary = cluster.elect(2000);
    expect(cluster.answer(cluster.ask(primary), 'forced-answered').copies).to.equal(1);
  });
});

describe('fresh queries and the forced log (B)', () => {
  it('an answer waits for the entry that a tip names', () => {
    const cluster = new FormedCluster();
    const primary = cluster.elect();
    const [backup] = othersThan(cluster, primary) as [Name];
    cluster.slow.set(`${primary}>${backup}`, 300);
    cluster.answer(cluster.ask(primary), 'forced-answered');
    const told = cluster.answer(cluster.query(primary), 'answer');
    expect(told.tip.seq).to.equal(2);
    const query = cluster.query(backup, { tip: told.tip });
    expect(cluster.answerTo(query)).to.equal(null);
    expect(placeOf(cluster.answer(query, 'answer').valueTimestamp)).to.equal(2);
  });

  it('an answer waits for the first entry of a later view if that entry was discarded', () => {
    const cluster = new FormedCluster();
    const first = cluster.elect();
    cluster.links.isolate(first);
    cluster.ask(first, { timeoutMs: 100 });
    cluster.run(20);
    const { tip } = cluster.answer(cluster.query(first), 'answer');
    expect(tip.seq).to.equal(2);
    cluster.crash(first);
    const second = cluster.elect();
    const answer = cluster.answer(cluster.query(second, { tip }), 'answer');
    expect(placeOf(answer.valueTimestamp)).to.equal(0);
    expect(answer.executedView.n).to.be.greaterThan(tip.view.n);
  });

  it('a query ends with TIMEOUT if the replica cannot learn the outcome of that entry', () => {
    const cluster = new FormedCluster();
    const first = cluster.elect();
    const [backup] = othersThan(cluster, first) as [Name];
    const { view } = cluster.answer(cluster.query(first), 'answer').tip;
    cluster.links.only([]);
    const query = cluster.query(backup, { tip: { view, seq: 9 }, timeoutMs: 1000 });
    const declined = cluster.answer(query, 'declined');
    expect(declined.code).to.equal('TIMEOUT');
    expect(declined.message).to.contain('the latest forced update');
  });
});
