import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import {
  aliasOf,
  appended,
  applied,
  body,
  connectedReplica,
  effectsOf,
  linksOf,
  origin,
  record,
  sends,
  sent,
  TestReplica,
  ts,
  WALL_MS,
} from './support.js';

describe('accepting an update (A2)', () => {
  let replica: TestReplica;

  beforeEach(() => {
    replica = new TestReplica().peers();
    replica.frontend(1);
    replica.frontend(2);
  });

  it('acknowledges a record once it is durable, not before', () => {
    const accepted = replica.update(body(1));
    expect(appended(accepted)).to.deep.equal(['rm-1:1']);
    expect(effectsOf(accepted, 'send')).to.deep.equal([]);
    expect(applied(accepted)).to.deep.equal([]);
    const written = replica.durable();
    expect(applied(written)).to.deep.equal([1]);
    expect(sent(written, 'acknowledged').requestId).to.equal(1);
    expect(sent(written, 'acknowledged').timestamp.toJSON()).to.deep.equal(
      ts({ 'rm-1': 1 }).toJSON(),
    );
  });

  it('returns the dependencies plus its own record as the timestamp', () => {
    replica.gossip(2, [record('rm-2', 1)]);
    replica.durable();
    replica.update(body(1), { prev: ts({ 'rm-2': 1 }) });
    const { timestamp } = sent(replica.durable(), 'acknowledged');
    expect(timestamp.toJSON()).to.deep.equal(ts({ 'rm-1': 1, 'rm-2': 1 }).toJSON());
  });

  it('executes, then acknowledges, then gossips', () => {
    replica.update(body(1));
    const order = replica.durable().flatMap((effect) => {
      if (effect.kind === 'apply') return ['apply'];
      return effect.kind === 'send' ? [effect.message.kind] : [];
    });
    expect(order).to.deep.equal(['apply', 'acknowledged', 'gossip', 'gossip']);
  });

  it('returns the first timestamp to a retry, and makes no second record', () => {
    replica.update(body(1));
    const first = sent(replica.durable(), 'acknowledged');
    const again = replica.update(body(1), { requestId: 77, prev: ts({ 'rm-3': 7 }) }, 2);
    expect(appended(again)).to.deep.equal([]);
    expect(linksOf(again, 'acknowledged')).to.deep.equal([2]);
    expect(sent(again, 'acknowledged').timestamp.equals(first.timestamp)).to.equal(true);
  });

  it('acknowledges a retry only after the sync', () => {
    replica.update(body(1));
    expect(sends(replica.update(body(1), { requestId: 2 }, 2), 'acknowledged')).to.deep.equal([]);
    const written = replica.durable();
    expect(linksOf(written, 'acknowledged')).to.have.members([1, 2]);
    expect(applied(written)).to.deep.equal([1]);
  });

  it('acknowledges an update from gossip once it is durable here', () => {
    replica.gossip(2, [record('rm-2', 1, body(1))]);
    expect(sends(replica.update(body(1)), 'acknowledged')).to.deep.equal([]);
    const { timestamp } = sent(replica.durable(), 'acknowledged');
    expect(timestamp.toJSON()).to.deep.equal(ts({ 'rm-2': 1 }).toJSON());
  });

  it('waits for missing dependencies, and fetches them at once', () => {
    const waits = replica.update(body(1), { prev: ts({ 'rm-2': 1 }) });
    expect(appended(waits)).to.deep.equal([]);
    expect(sent(waits, 'fetch').ranges).to.deep.equal([{ origin: origin('rm-2'), from: 1, to: 1 }]);
    expect(linksOf(waits, 'fetch')).to.deep.equal([12]);
    expect(appended(replica.fetched(2, [record('rm-2', 1)]))).to.deep.equal(['rm-2:1', 'rm-1:1']);
  });

  it('times out and names the dependencies that never arrive', () => {
    replica.update(body(1), { requestId: 8, prev: ts({ 'rm-2': 3, 'rm-3': 1 }), timeoutMs: 200 });
    expect(sends(replica.wait(190), 'declined')).to.deep.equal([]);
    const refusal = sent(replica.wait(60), 'declined');
    expect(refusal).to.include({ requestId: 8, code: 'TIMEOUT' });
    expect(refusal.message).to.include('rm-2:1..3, rm-3:1');
    replica.wait(300);
    const { waiting, waitingById, fetches, log } = replica.state;
    expect([waiting.size, waitingById.size, fetches.size, log.length]).to.deep.equal([0, 0, 0, 0]);
    replica.gossip(
      2,
      [1, 2, 3].map((seq) => record('rm-2', seq)),
    );
    replica.gossip(3, [record('rm-3', 1)]);
    expect(appended(replica.durable()), 'it is not taken later').to.deep.equal([]);
  });

  it('treats only the synced prefix of the log as durable', () => {
    replica.update(body(1));
    replica.gossip(2, [record('rm-2', 1)]);
    replica.update(body(2));
    replica.durable(2);
    expect(replica.state.durable.value().toJSON()).to.deep.equal(
      ts({ 'rm-1': 1, 'rm-2': 1 }).toJSON(),
    );
    expect(applied(replica.durable(3))).to.deep.equal([2]);
  });

  it('never takes its replicaTS from the report of a peer', () => {
    replica.gossip(2, [], ts({ 'rm-2': 50, 'rm-3': 50 }));
    replica.hears(3, ts({ 'rm-3': 60 }));
    expect(replica.state.received.value().size).to.equal(0);
    expect(replica.state.durable.value().size).to.equal(0);
  });

  it('makes one record if two copies of an update wait for the same dependency', () => {
    const prev = ts({ 'rm-2': 1 });
    replica.update(body(1), { requestId: 5, prev }, 1);
    replica.update(body(1), { requestId: 6, prev }, 2);
    replica.gossip(2, [record('rm-2', 1)]);
    const written = replica.durable();
    expect(linksOf(written, 'acknowledged')).to.deep.equal([1, 2]);
    expect(applied(written)).to.deep.equal([1]);
    expect(replica.state.log.length).to.equal(2);
  });

  it('returns the timestamp of the first record, not the merge of two (A7)', () => {
    replica.update(body(1));
    replica.durable();
    replica.gossip(2, [aliasOf(record('rm-2', 1, body(1)))]);
    replica.durable();
    expect(sent(replica.update(body(1)), 'acknowledged').timestamp.toJSON()).to.deep.equal(
      ts({ 'rm-1': 1 }).toJSON(),
    );
  });

  it('rejects a second body for an id, also after both have waited', () => {
    const prev = ts({ 'rm-2': 1 });
    replica.update(body(1), { requestId: 5, prev });
    replica.update(body(1, { digest: 'other' }), { requestId: 6, prev });
    const effects = replica.gossip(2, [record('rm-2', 1)]);
    expect(sent(effects, 'declined')).to.include({ requestId: 6, code: 'INVALID' });
  });

  it('accepts a stamp exactly a minute ahead of the clock (A8)', () => {
    const stamp = { physicalMs: WALL_MS + LIMITS.stampAheadMs, logical: 0 };
    expect(appended(replica.update(body(1, { stamp })))).to.have.length(1);
  });
});

describe('origins (A1)', () => {
  it('gives each start a new origin', () => {
    const first = new TestReplica({ members: 1, start: 1 });
    first.frontend();
    first.update(body(1));
    first.durable();
    const second = new TestReplica({
      members: 1,
      start: 2,
      recovered: { records: first.records },
    });
    second.frontend();
    expect(appended(second.update(body(2)))).to.deep.equal(['rm-1:1']);
    expect(second.state.log.at(1).origin).to.equal(origin('rm-1', 's2'));
    expect(second.state.log.at(0).origin).to.equal(origin('rm-1', 's1'));
  });
});

describe('update ids (A5, A6)', () => {
  it('does not execute an update again after a restart from a snapshot', () => {
    const replica = connectedReplica();
    replica.update(body(1));
    replica.durable();
    const again = new TestReplica({
      start: 2,
      recovered: {
        records: replica.records,
        snapshot: {
          valueTimestamp: replica.state.value.value(),
          executed: replica.state.executed.entries(),
          latest: replica.state.latest,
          results: replica.state.forced.results.kept(),
        },
      },
    });
    expect(applied(again.startEffects)).to.deep.equal([]);
    again.peers();
    expect(applied(again.gossip(2, [record('rm-2', 1, body(1))]))).to.deep.equal([]);
  });

  it('executes a late update that its client has given up', () => {
    const replica = connectedReplica();
    replica.update(body(2), { answered: 1 });
    replica.durable();
    expect(applied(replica.gossip(2, [record('rm-2', 1, body(1))]))).to.deep.equal([1]);
  });

  it('rejects a second body for an id from a client', () => {
    const replica = connectedReplica();
    replica.update(body(1));
    const refusal = sent(
      replica.update(body(1, { digest: 'other' }), { requestId: 7 }),
      'declined',
    );
    expect(refusal).to.include({ requestId: 7, code: 'INVALID' });
    expect(refusal.message).to.include('session-1:1');
    expect(replica.state.log.length).to.equal(1);
  });

  it('rejects a later body for a compacted id, as from a client that has resumed from a copy', () => {
    const first = body(1);
    const replica = connectedReplica();
    replica.state.executed.add(first.session, first.n, first.stamp);
    const stamp = { ...first.stamp, logical: first.stamp.logical + 1 };
    const refusal = sent(replica.update(body(1, { digest: 'other', stamp })), 'declined');
    expect(refusal.message).to.include('session-1:1 was sent before with other contents');
    expect(sent(replica.update(first, { requestId: 7 }), 'acknowledged').requestId).to.equal(7);
  });

  it('executes a second body for an id from gossip', () => {
    const replica = connectedReplica();
    const twin = body(1, { digest: 'other', args: { key: 'k', value: 'twin' } });
    replica.update(body(1));
    replica.durable();
    expect(applied(replica.gossip(2, [record('rm-2', 1, twin)]))).to.deep.equal([1]);
    const other = connectedReplica();
    expect(applied(other.gossip(2, [record('rm-2', 1, twin)]))).to.deep.equal([1]);
    expect(applied(other.gossip(3, [record('rm-3', 1, body(1))]))).to.deep.equal([1]);
    const second = other.gossip(3, [aliasOf(record('rm-3', 2, twin))]);
    expect([appended(second), applied(second)]).to.deep.equal([["rm-3:2'"], []]);
  });
});

describe('stamps (A7, A8)', () => {
  it('returns the greatest applied stamp, never the clock', () => {
    const replica = connectedReplica();
    replica.gossip(2, [
      record('rm-2', 1, body(9, { stamp: { physicalMs: WALL_MS + 30_000, logical: 4 } })),
    ]);
    replica.update(body(1));
    expect(sent(replica.durable(), 'acknowledged').latest).to.deep.equal({
      physicalMs: WALL_MS + 30_000,
      logical: 4,
    });
    const late = connectedReplica();
    const stamp = { physicalMs: WALL_MS - 5000, logical: 3 };
    late.update(body(1, { stamp }));
    expect(sent(late.durable(), 'acknowledged').latest).to.deep.equal(stamp);
  });

  it('rejects a stamp more than a minute ahead of the clock and of all applied stamps', () => {
    const stamp = { physicalMs: WALL_MS + LIMITS.stampAheadMs + 1, logical: 0 };
    const replica = connectedReplica();
    const { code, message } = sent(replica.update(body(1, { stamp })), 'declined');
    expect(code).to.equal('INVALID');
    expect(message).to.include('60 s ahead');
    expect(replica.state.log.length).to.equal(0);
    replica.gossip(2, [record('rm-2', 1, body(9, { stamp }))]);
    expect(appended(replica.update(body(1, { stamp })))).to.deep.equal(['rm-1:1']);
  });
});
