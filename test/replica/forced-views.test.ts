import { expect } from 'chai';
import type { Name } from '../../src/base/ids.js';
import { FormedCluster } from '../../lab/cores/formed-cluster.js';
import { allExecuted, othersThan, pairsOf } from './cluster-support.js';

const viewOf = (cluster: FormedCluster, name: string): number =>
  cluster.core(name).forced.log.view.n;

describe('views and their primaries (B)', () => {
  it('a new primary keeps the committed entries, and the entries that a majority held', () => {
    const cluster = new FormedCluster({ members: 3 });
    const first = cluster.elect();
    cluster.answer(cluster.ask(first), 'forced-answered');
    cluster.ask(first, { n: 2 });
    // A backup has stored the entry when the primary dies, but has not learned of a commit.
    cluster.until('a backup holds the entry', () =>
      othersThan(cluster, first).some((name) => cluster.core(name).forced.durable.op >= 3),
    );
    cluster.crash(first);
    const second = cluster.elect();
    expect(second).not.to.equal(first);
    expect(cluster.audit.order[1]).to.contain('session-1:1:');
    expect(cluster.audit.order[2]).to.contain('session-1:2:');
    expect(cluster.answer(cluster.ask(second, { n: 2 }), 'forced-answered').outcome.kind).to.equal(
      'value',
    );
    expect(cluster.node(second).service.done).to.have.length(2);
  });

  it('an entry that only the old primary held is replaced, and its retry is executed once', () => {
    const cluster = new FormedCluster();
    const first = cluster.elect();
    cluster.links.isolate(first);
    const lost = cluster.ask(first, { amount: 3, timeoutMs: 60_000 });
    cluster.run(50);
    expect(cluster.core(first).forced.durable.op).to.equal(2);
    cluster.until('another primary', () => cluster.primary !== first && cluster.primary !== null);
    const second = cluster.elect();
    cluster.answer(cluster.ask(second, { session: 'session-2' }), 'forced-answered');
    cluster.links.heal();
    expect(cluster.answer(lost, 'forced-answered').outcome.kind).to.equal('value');
    cluster.until('all replicas have executed the log', () => allExecuted(cluster));
    const done = cluster.node(first).service.done.filter((id) => id === 'session-1:1');
    expect(done).to.have.length(1);
  });

  it('a primary without a majority answers nothing, and steps down', () => {
    const cluster = new FormedCluster();
    const first = cluster.elect();
    cluster.links.isolate(first);
    const request = cluster.ask(first, { timeoutMs: 10_000 });
    cluster.run(2500);
    expect(cluster.core(first).forced.role).to.equal('primary');
    cluster.run(1500);
    expect(cluster.core(first).forced.role).not.to.equal('primary');
    expect(cluster.answerTo(request)).to.equal(null);
    expect(cluster.answer(request, 'declined').code).to.equal('UNAVAILABLE');
  });

  it('a returning replica does not depose a working primary', () => {
    const cluster = new FormedCluster({ members: 5 });
    const primary = cluster.elect();
    const [away] = othersThan(cluster, primary) as [Name];
    cluster.links.isolate(away);
    cluster.run(30_000);
    const view = viewOf(cluster, primary);
    cluster.links.heal();
    cluster.run(10_000);
    expect(cluster.primary).to.equal(primary);
    expect(viewOf(cluster, primary)).to.equal(view);
  });

  it('a replica that reaches the primary only through a third does not depose it', () => {
    const cluster = new FormedCluster();
    const primary = cluster.elect();
    const [bridge, far] = othersThan(cluster, primary) as [Name, Name];
    cluster.links.only([
      [primary, bridge],
      [bridge, far],
    ]);
    cluster.answer(cluster.ask(primary), 'forced-answered');
    cluster.run(20_000);
    expect(cluster.primary).to.equal(primary);
    cluster.until('all replicas have executed the log', () => allExecuted(cluster));
  });

  it('a primary that can send and not receive steps down', () => {
    const cluster = new FormedCluster();
    const first = cluster.elect();
    for (const name of othersThan(cluster, first)) cluster.network.block(name, first);
    cluster.until('another primary', () => cluster.primary !== first && cluster.primary !== null);
  });

  it('a backup that can send but not receive causes no view change', () => {
    const cluster = new FormedCluster({ members: 3 });
    const primary = cluster.elect();
    const [deaf] = othersThan(cluster, primary) as [Name];
    for (const name of othersThan(cluster, deaf)) cluster.network.block(name, deaf);
    const view = viewOf(cluster, primary);
    cluster.run(20_000);
    expect(cluster.primary).to.equal(primary);
    expect(viewOf(cluster, primary)).to.equal(view);
  });

  it('a lagging replica at the centre of a star adopts the better log (N=5)', () => {
    const cluster = new FormedCluster({ members: 5 });
    const first = cluster.elect();
    const [centre, ...leaves] = othersThan(cluster, first) as [Name, ...Name[]];
    cluster.links.isolate(centre);
    cluster.answer(cluster.ask(first), 'forced-answered');
    cluster.until('the leaves hold the entry', () =>
      leaves.every((name) => cluster.core(name).forced.durable.op === 2),
    );
    cluster.links.only([...leaves, first].map((leaf) => [centre, leaf]));
    cluster.crash(first);
    cluster.until('the centre leads', () => cluster.primary === centre, 30_000);
    expect(cluster.core(centre).forced.log.at(2)?.kind).to.equal('update');
  });

  it('a view that was promised but never started is skipped (N=3, one more down)', () => {
    const cluster = new FormedCluster({ networkMs: () => 10 });
    const first = cluster.elect();
    const [candidate, voter] = othersThan(cluster, first) as [Name, Name];
    cluster.links.only([[candidate, voter]]);
    cluster.until('both replicas have promised the view', () =>
      [candidate, voter].every((name) => {
        const { view, isNormal } = cluster.core(name).forced.log;
        return view.n === 2 && !isNormal;
      }),
    );
    // The candidate dies at once, so the voter has promised a view without a primary.
    const stands = [candidate, voter].find(
      (name) => cluster.core(name).forced.log.view.owner === cluster.core(name).self.memberId,
    ) as Name;
    cluster.crash(stands);
    const left = [candidate, voter].find((name) => name !== stands) as Name;
    expect(cluster.core(left).forced.log.isNormal).to.equal(false);
    cluster.links.mend(first, left);
    cluster.links.connect();
    cluster.elect();
    cluster.answer(cluster.ask(left), 'forced-answered');
    expect(viewOf(cluster, left)).to.be.greaterThan(2);
  });

  it('a new primary leads within a second after the old primary dies', () => {
    const cluster = new FormedCluster();
    const first = cluster.elect();
    cluster.run(1000);
    cluster.crash(first);
    expect(cluster.elect(1000)).not.to.equal(first);
  });

  it('the state and the results survive a restart of all replicas', () => {
    const cluster = new FormedCluster();
    cluster.answer(cluster.ask(cluster.elect(), { amount: 4 }), 'forced-answered');
    cluster.save('rm-1');
    cluster.run(1000);
    for (const { name } of cluster.nodes) cluster.crash(name);
    for (const { name } of cluster.nodes) cluster.start(name);
    const primary = cluster.elect();
    const answer = cluster.answer(cluster.ask(primary, { n: 2, amount: 1 }), 'forced-answered');
    expect(answer.outcome).to.deep.equal({ kind: 'value', value: 15 });
    expect(
      cluster.answer(cluster.ask(primary, { amount: 4 }), 'forced-answered').outcome,
    ).to.deep.equal({ kind: 'value', value: 14 });
  });

  it('a paused primary does not mistake its pause for silence of the backups', () => {
    const cluster = new FormedCluster();
    const primary = cluster.elect();
    cluster.run(1000);
    cluster.pause(primary, 1800);
    cluster.run(5000);
    expect(cluster.primary).to.equal(primary);
  });

  it('the three replicas on one side of a partition continue (N=4)', () => {
    const cluster = new FormedCluster({ members: 4 });
    const first = cluster.elect();
    const rest = othersThan(cluster, first);
    cluster.links.only(pairsOf(rest));
    cluster.until('another primary', () => cluster.primary !== first && cluster.primary !== null);
    cluster.answer(cluster.ask(cluster.elect()), 'forced-answered');
  });
});

describe('a replica with a damaged log (B)', () => {
  it('does not vote until it has recovered the lost entries', () => {
    const cluster = new FormedCluster({ members: 3 });
    const first = cluster.elect();
    const [damaged, other] = othersThan(cluster, first) as [Name, Name];
    cluster.run(1000);
    const kept = cluster.node(damaged).directory?.disk.synced ?? 0;
    cluster.links.sever(first, other);
    cluster.links.sever(damaged, other);
    const request = cluster.ask(first);
    cluster.answer(request, 'forced-answered');
    cluster.crash(damaged);
    cluster.damageDisk(damaged, kept);
    cluster.crash(first);
    cluster.start(damaged);
    cluster.links.mend(damaged, other);
    cluster.run(15_000);
    expect(cluster.primary).to.equal(null);
    cluster.start(first);
    cluster.links.mend(first, other);
    cluster.elect();
    cluster.until('all replicas have executed the log', () => allExecuted(cluster));
    expect(cluster.audit.order[1]).to.contain('session-1:1:');
  });
});
