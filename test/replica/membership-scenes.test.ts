import { expect } from 'chai';
import { isReservedOrigin, type MemberId, type Origin } from '../../src/base/ids.js';
import { step } from '../../src/replica/step.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import { MembershipClient, readFresh } from './membership-client.js';
import { clusterOf, FoundedCluster } from '../../lab/cores/founded-cluster.js';
import { atRest } from './membership-rest.js';

const clientsOf = (cluster: FoundedCluster): MembershipClient[] =>
  [1, 2, 3].map((i) => new MembershipClient(cluster, `session-${i}`));

const stop = (clients: readonly MembershipClient[]): void => {
  for (const client of clients) client.isStopped = true;
};

/** Waits until these replicas have acknowledged an update, and returns its timestamp. */
function setAt(cluster: FoundedCluster, n: number, ...places: readonly string[]): VectorTimestamp {
  const asked = places.map((place) => cluster.ask(place, { operation: 'set', n }));
  const [first] = asked.map((each) => cluster.answer(each, 'acknowledged'));
  return first?.timestamp ?? VectorTimestamp.zero;
}

describe('membership changes', () => {
  it('the founder stays primary, whenever a replica joins and however slowly it answers', () => {
    for (let ms = 0; ms < 300; ms += 7) {
      const cluster = new FoundedCluster({ networkMs: () => 1 + (ms % 5) * 9, diskMs: () => 4 });
      cluster.found('rm-1');
      cluster.until('primary', () => cluster.primary !== null);
      cluster.run(ms);
      cluster.join('rm-2');
      cluster.settleAt('rm-1', 'rm-2');
      expect(cluster.primary?.state?.forced.log.view.n, `${ms} ms later`).to.equal(1);
    }
  });

  it('a cluster grows to three members, and shrinks to two', () => {
    const cluster = clusterOf(3);
    expect(cluster.epoch).to.be.at.least(3);
    const asked = cluster.retire('rm-3');
    const { message } = cluster.answer(asked, 'members-changed');
    expect(message).to.include('rm-1, rm-2');
    cluster.settleAt('rm-1', 'rm-2');
    cluster.until('rm-3 ends', () => cluster.node('rm-3').ended === 'removed');
    atRest(cluster);
  });

  it('a replica joins and another is retired under load', () => {
    const cluster = clusterOf(3);
    const clients = clientsOf(cluster);
    let fresh = 0;
    const reading = () => {
      readFresh(cluster, (done) => (fresh += Number(done)));
      if (clients[0]?.isStopped === false) cluster.time.after(40, reading);
    };
    reading();
    cluster.run(1000);
    cluster.join('rm-4');
    cluster.settleAt('rm-1', 'rm-2', 'rm-3', 'rm-4');
    cluster.run(500);
    cluster.answer(cluster.retire('rm-2'), 'members-changed');
    cluster.settleAt('rm-1', 'rm-3', 'rm-4');
    stop(clients);
    atRest(cluster);
    for (const client of clients) expect(client.answered).to.be.at.least(client.n - 2);
    expect(fresh).to.be.above(20);
  });

  it('two replicas that start together both join', () => {
    const cluster = clusterOf(1);
    cluster.join('rm-2');
    cluster.join('rm-3');
    cluster.settleAt('rm-1', 'rm-2', 'rm-3');
    atRest(cluster);
  });

  it('the primary itself is removed', () => {
    const cluster = clusterOf(3);
    const clients = clientsOf(cluster);
    cluster.run(500);
    const { primary } = cluster;
    const place = primary?.place ?? '';
    cluster.retire(place);
    cluster.run(2000);
    // The old primary has handed over, so its successor gets the request.
    cluster.until('a primary', () => cluster.primary !== null);
    cluster.answer(cluster.retire(place), 'members-changed');
    cluster.until('the old primary stops', () => cluster.node(place).ended === 'removed');
    cluster.settleAt(...['rm-1', 'rm-2', 'rm-3'].filter((each) => each !== place));
    cluster.run(500);
    stop(clients);
    atRest(cluster);
  });

  // The retired member may be the last replica that can send those records.
  it('a retired member stays until an absent member has its records, which a joiner lacks', () => {
    const cluster = clusterOf(3);
    cluster.crash('rm-2');
    setAt(cluster, 1, 'rm-1', 'rm-3');
    cluster.join('rm-4');
    cluster.until('rm-4 is a member', () => cluster.members.includes('rm-4'));
    const { directory } = cluster.node('rm-3');
    cluster.answer(cluster.retire('rm-3'), 'members-changed');
    cluster.run(3000);
    expect(cluster.node('rm-3').ended).to.equal(null);
    // Peers still accept the retired member, because no other replica could supply rm-2.
    cluster.links.isolate('rm-3');
    cluster.run(3000);
    cluster.links.heal();
    cluster.run(8000);
    expect(cluster.node('rm-3').ended).to.equal(null);
    cluster.crash('rm-1');
    cluster.loseDisk('rm-1');
    cluster.start('rm-2');
    cluster.join('rm-1', 'replace');
    cluster.settleAt('rm-1', 'rm-2', 'rm-4');
    cluster.until('rm-3 ends', () => cluster.node('rm-3').ended === 'removed');
    expect(cluster.node('rm-3').directory).to.equal(directory);
    atRest(cluster);
  });

  it('a replica with the same name replaces a dead member', () => {
    const cluster = clusterOf(3);
    const clients = clientsOf(cluster);
    cluster.run(1000);
    const before = cluster.node('rm-2').directory?.member;
    cluster.crash('rm-2');
    cluster.loseDisk('rm-2');
    cluster.join('rm-2', 'replace');
    cluster.settleAt('rm-1', 'rm-2', 'rm-3');
    expect(cluster.node('rm-2').directory?.member).not.to.equal(before);
    cluster.run(500);
    stop(clients);
    atRest(cluster);
  });

  it('a member that was retired while dead rejoins with a new identity', () => {
    const cluster = clusterOf(3);
    cluster.links.isolate('rm-3');
    const [only] = [cluster.ask('rm-3', { operation: 'set', n: 1 })];
    cluster.answer(only, 'acknowledged');
    cluster.crash('rm-3');
    cluster.until('a primary', () => cluster.primary !== null);
    cluster.answer(cluster.retire('rm-3'), 'members-changed');
    cluster.settleAt('rm-1', 'rm-2');
    cluster.links.heal();
    cluster.start('rm-3');
    cluster.settleAt('rm-1', 'rm-2', 'rm-3');
    expect(cluster.ends.map(({ reason }) => reason)).to.deep.equal(['retired']);
    atRest(cluster);
    expect([...cluster.node('rm-1').service.applied], 'the update that only rm-3 held').to.include(
      'session-1:1',
    );
  });

  it('origins of earlier starts are dropped, and a session that names them is served', () => {
    const cluster = clusterOf(3);
    let prev = setAt(cluster, 1, 'rm-1', 'rm-2');
    for (let round = 0; round < 3; round++) {
      for (const place of ['rm-1', 'rm-2', 'rm-3']) {
        prev = prev.merge(setAt(cluster, 10 * round + Number(place.slice(3)) + 1, place));
        cluster.run(1000);
        cluster.crash(place);
        cluster.start(place);
        cluster.run(1500);
      }
    }
    atRest(cluster);
    const origins = [...cluster.core('rm-1').value.value()].filter(
      ([each]) => !isReservedOrigin(each),
    );
    expect(origins.length).to.be.at.most(3);
    expect(prev.size).to.be.at.least(5);
    const asked = cluster.query('rm-2', { prev });
    cluster.answer(asked, 'answer', 1000);
    expect(cluster.audit.book.counts.dropped).to.be.at.least(5);
  });

  it('an origin is not dropped because another identity with the name of a member holds it', () => {
    const cluster = clusterOf(3);
    atRest(cluster);
    const place = cluster.primary?.place ?? '';
    const state = cluster.core(place);
    const { membership, peers } = state;
    const closed = 'rm-9.gone~1' as Origin;
    const held = VectorTimestamp.of([[closed, 1]]);
    const { configuration } = membership;
    const epoch = configuration.epoch + 1;
    const finals = [{ origin: closed, final: 1 }];
    state.membership = membership
      .after({ kind: 'configure', configuration: { ...configuration, epoch } })
      .after({ kind: 'activate', epoch, cut: held, finals });
    state.durable.mergeIn(held);
    state.value.mergeIn(held);
    for (const peer of peers.values()) peer.timestamp = peer.timestamp.merge(held);
    let { nowMs } = cluster.time;
    const isDropped = (): boolean => {
      nowMs = Math.max(nowMs + 1, state.nextHeartbeatMs);
      return step(state, { kind: 'tick', nowMs }).some(
        (effect) =>
          effect.kind === 'persist' &&
          effect.transition.entries?.some(
            (entry) => entry.kind === 'change' && entry.change.kind === 'drop',
          ),
      );
    };
    const [peer] = peers.values();
    if (peer === undefined) throw new Error('a peer');
    const { memberId } = peer;
    peer.memberId = `${peer.name}.other` as MemberId;
    peer.joins = null;
    expect(isDropped()).to.equal(false);
    peer.memberId = memberId;
    expect(isDropped()).to.equal(true);
  });

  it('an unclaimed start counts for no quorum', () => {
    const cluster = clusterOf(3);
    for (const place of ['rm-1', 'rm-2']) cluster.crash(place);
    cluster.crash('rm-3');
    cluster.start('rm-3');
    cluster.run(2000);
    const { epoch } = cluster.answer(cluster.ask('rm-3', { operation: 'set' }), 'acknowledged');
    expect(epoch).to.equal(0);
    const answer = cluster.answer(cluster.query('rm-3'), 'answer');
    expect(answer).to.deep.include({ epoch: 0, counted: false });
    cluster.start('rm-1');
    cluster.until('a claim', () => cluster.core('rm-3').label.isStartGranted);
    cluster.start('rm-2');
    atRest(cluster);
  });

  it('settling waits while too few report, until an operator forces it', () => {
    const cluster = clusterOf(5);
    const others = ['rm-1', 'rm-2', 'rm-3', 'rm-4', 'rm-5'].filter(
      (each) => each !== cluster.primary?.place,
    );
    const [one = '', other = ''] = others;
    cluster.crash(one);
    cluster.crash(other);
    cluster.run(500);
    const asked = cluster.retire(one);
    cluster.run(10_000);
    expect(cluster.answerTo(asked)).to.equal(null);
    expect(cluster.core(others[2] ?? '').membership.isActivated).to.equal(false);
    const forced = cluster.retire(other, true);
    cluster.answer(asked, 'members-changed');
    cluster.answer(forced, 'members-changed');
    cluster.settleAt(
      ...['rm-1', 'rm-2', 'rm-3', 'rm-4', 'rm-5'].filter((each) => each !== one && each !== other),
    );
    atRest(cluster);
  });
});

describe('lost, rolled-back and cloned disks', () => {
  it('a session that saw records of a lost disk is served once they are void', () => {
    const cluster = clusterOf(3);
    const kept = setAt(cluster, 1, 'rm-1', 'rm-2');
    cluster.run(500);
    cluster.links.isolate('rm-3');
    const seen = kept.merge(setAt(cluster, 2, 'rm-3'));
    cluster.crash('rm-3');
    cluster.loseDisk('rm-3');
    cluster.links.heal();
    const early = cluster.query('rm-1', { prev: seen, timeoutMs: 60_000 });
    cluster.run(3000);
    expect(cluster.answerTo(early), 'the query waits for the settlement').to.equal(null);
    cluster.join('rm-3', 'replace');
    cluster.settleAt('rm-1', 'rm-2', 'rm-3');
    cluster.answer(early, 'answer', 2000);
    const late = cluster.query('rm-2', { prev: seen });
    const { valueTimestamp } = cluster.answer(late, 'answer', 2000);
    expect(cluster.core('rm-2').membership.cut.leq(valueTimestamp)).to.equal(true);
    atRest(cluster);
  });

  it('a replica on a rolled-back disk rejoins with a new identity', () => {
    const cluster = clusterOf(3);
    const clients = clientsOf(cluster);
    cluster.run(500);
    const old = cluster.backUp('rm-2');
    cluster.run(3000);
    cluster.crash('rm-2');
    cluster.putBack('rm-2', old);
    cluster.start('rm-2');
    cluster.until('the rollback is detected', () => cluster.ends.length > 0);
    expect(cluster.ends[0]?.reason).to.equal('rolled-back');
    cluster.settleAt('rm-1', 'rm-2', 'rm-3');
    cluster.run(500);
    stop(clients);
    atRest(cluster);
  });

  it('a clone that starts beside the original stops, and the original continues', () => {
    const cluster = clusterOf(3);
    const clients = clientsOf(cluster);
    cluster.run(1000);
    const copy = cluster.clone('rm-2', cluster.backUp('rm-2'));
    cluster.until('the clone stops', () => copy.ended !== null, 20_000);
    cluster.run(500);
    expect(copy.ended).to.be.oneOf(['halt', 'duplicate name']);
    expect(cluster.node('rm-2').ended).to.equal(null);
    cluster.run(500);
    stop(clients);
    atRest(cluster);
  });

  it('at most one of two simultaneous clones is claimed', () => {
    const cluster = clusterOf(3);
    cluster.run(1000);
    cluster.crash('rm-2');
    const directory = cluster.backUp('rm-2');
    const copies = [cluster.clone('rm-2', directory), cluster.clone('rm-2', directory)];
    cluster.run(15_000);
    const claimed = copies.filter(({ state }) => state?.label.isStartGranted === true);
    expect(claimed.length).to.be.at.most(1);
    cluster.settleAt('rm-1', 'rm-2', 'rm-3');
  });
});
