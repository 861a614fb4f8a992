import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import type { Name, SessionId } from '../../src/base/ids.js';
import type { Query } from '../../src/wire/messages.js';
import {
  appended,
  body,
  connectedReplica,
  effectsOf,
  linksOf,
  record,
  sends,
  sent,
  TestReplica,
  ts,
} from './support.js';

describe('answering a query (A10)', () => {
  let replica: TestReplica;

  beforeEach(() => {
    replica = new TestReplica().peers();
    replica.frontend(1);
  });

  it('waits for missing dependencies, and fetches them at once', () => {
    const waits = replica.query({ prev: ts({ 'rm-3': 2 }) });
    expect(effectsOf(waits, 'read')).to.deep.equal([]);
    expect(linksOf(waits, 'fetch')).to.deep.equal([13]);
    expect(effectsOf(replica.fetched(3, [record('rm-3', 1)]), 'read')).to.deep.equal([]);
    const [read] = effectsOf(replica.fetched(3, [record('rm-3', 2)]), 'read');
    expect(read?.basis.valueTimestamp.toJSON()).to.deep.equal(ts({ 'rm-3': 2 }).toJSON());
  });

  it('reports its replicaTS at once if a quorum read has to wait', () => {
    replica.gossip(3, [record('rm-3', 1)]);
    replica.durable();
    const effects = replica.query({ requestId: 7, collect: true, prev: ts({ 'rm-2': 1 }) });
    const collected = sent(effects, 'collected');
    expect(collected).to.include({ requestId: 7, counted: true });
    expect(collected.replicaTimestamp.equals(ts({ 'rm-3': 1 }))).to.equal(true);
    expect(effectsOf(effects, 'read')).to.deep.equal([]);
    const later = replica.gossip(2, [record('rm-2', 1)]);
    expect(effectsOf(later, 'read')).to.have.length(1);
    expect(sends(later, 'collected'), 'told once').to.deep.equal([]);
  });

  describe('that another replica runs', () => {
    const executor = 'rm-2' as Name;
    const runs = (fields: Partial<Query>): boolean =>
      effectsOf(replica.query({ collect: true, ...fields }), 'read').length > 0;

    function acceptUpdate(): void {
      replica.update(body(1));
      replica.durable();
    }

    it('only reports, with the records that it has executed but not written yet', () => {
      replica.gossip(3, [record('rm-3', 1)]);
      const effects = replica.query({ collect: true, executor });
      expect(effectsOf(effects, 'read')).to.deep.equal([]);
      const { standsByAt, replicaTimestamp, counted } = sent(effects, 'collected');
      expect(standsByAt?.equals(ts({ 'rm-3': 1 }))).to.equal(true);
      expect([replicaTimestamp.size, counted]).to.deep.equal([0, true]);
      expect(runs({ executor: 'rm-1' as Name })).to.equal(true);
    });

    it('runs it too while the executor has not confirmed its gossip', () => {
      acceptUpdate();
      expect(runs({ executor })).to.equal(true);
      expect(runs({ reportsOnly: true })).to.equal(false);
      replica.message(12, { kind: 'gossip-acknowledged', serial: 1, replicaTimestamp: ts({}) });
      replica.wait(10);
      expect(runs({ executor })).to.equal(false);
    });

    it('runs it too just after gossip that needs no acknowledgement', () => {
      replica = new TestReplica({ tuning: { gossipPauseMs: 20 } }).peers();
      replica.frontend(1);
      acceptUpdate();
      expect(runs({ executor })).to.equal(true);
      replica.wait(10);
      expect(runs({ executor })).to.equal(false);
    });

    it('runs it too while an unreachable executor is not known to hold its state', () => {
      replica.gossip(3, [record('rm-3', 1)]);
      replica.down(12);
      expect(runs({ executor })).to.equal(true);
    });

    it('stands by only once it could take over', () => {
      const prev = ts({ 'rm-3': 1 });
      const waits = replica.query({ collect: true, reportsOnly: true, prev });
      expect(sent(waits, 'collected').standsByAt).to.equal(undefined);
      const ready = replica.fetched(3, [record('rm-3', 1)]);
      expect(sent(ready, 'collected').standsByAt?.equals(prev)).to.equal(true);
    });

    it('still reports that the update of a check has executed', () => {
      acceptUpdate();
      const { session, n } = body(1);
      const call = { precondition: { session, n }, operation: 'set', args: {}, user: '' };
      const alone = replica.query({ reportsOnly: true, ...call });
      expect(sent(alone, 'answer').outcome.kind).to.equal('executed');
      expect(runs({ reportsOnly: true, calls: [call, call] })).to.equal(true);
    });
  });

  it('accepts either form of the dependencies, so a dead replica blocks no request', () => {
    const past = { prev: ts({ 'rm-2': 1 }), alternative: ts({ 'rm-3': 1 }) };
    replica.query({ requestId: 1, ...past });
    replica.update(body(1), { requestId: 2, ...past });
    const effects = replica.gossip(3, [record('rm-3', 1)]);
    expect(effectsOf(effects, 'read')).to.have.length(1);
    expect(appended(effects)).to.include('rm-1:1');
    expect(replica.state.log.at(1).prev, 'the form that was covered').to.deep.equal(
      past.alternative,
    );
    const again = [...replica.gossip(2, [record('rm-2', 1)]), ...replica.wait(2000)];
    expect(effectsOf(again, 'read'), 'served once').to.deep.equal([]);
    expect(sends(again, 'declined')).to.deep.equal([]);
    expect([replica.state.waiting.size, replica.state.waitingById.size]).to.deep.equal([0, 0]);
  });

  it('drops a cancelled query, but not a query with the same id on another link', () => {
    replica.frontend(2);
    const prev = ts({ 'rm-2': 1 });
    replica.query({ requestId: 4, prev }, 1);
    replica.query({ requestId: 4, prev }, 2);
    replica.message(1, { kind: 'cancel', requestIds: [4, 99] });
    const effects = replica.gossip(2, [record('rm-2', 1)]);
    expect(effectsOf(effects, 'read').map(({ link }) => link)).to.deep.equal([2]);
  });

  it('shows no record that is not durable', () => {
    replica.update(body(1));
    const [read] = effectsOf(replica.query(), 'read');
    expect(read?.basis.valueTimestamp.size).to.equal(0);
    expect(read?.basis.replicaTimestamp.size).to.equal(0);
  });

  it('sends only the answer if a quorum read need not wait', () => {
    const effects = replica.query({ collect: true });
    expect(sends(effects, 'collected')).to.deep.equal([]);
    expect(effectsOf(effects, 'read')).to.have.length(1);
  });
});

describe('a replica that is OVERLOADED', () => {
  it(`sheds queries beyond ${LIMITS.queueForQueries} requests in progress, but accepts checks and updates`, () => {
    const replica = connectedReplica();
    const wait = (requestId: number) => replica.query({ requestId, prev: ts({ 'rm-2': 1 }) }, 2);
    for (let id = 1; id <= LIMITS.queueForQueries; id++) wait(id);
    replica.status('OVERLOADED');
    expect(effectsOf(replica.query({ requestId: 1 }), 'read')).to.have.length(1);
    wait(0);
    const { code, message } = sent(replica.query({ requestId: 2, collect: true }), 'declined');
    expect(code).to.equal('OVERLOADED');
    expect(message).to.contain('2001 requests in progress');
    const precondition = { session: 'session-1' as SessionId, n: 1 };
    expect(effectsOf(replica.query({ requestId: 3, precondition }), 'read')).to.have.length(1);
    expect(effectsOf(replica.query({ requestId: 5, operation: '!now' }), 'read')).to.have.length(1);
    replica.update(body(1));
    expect(sends(replica.durable(), 'acknowledged')).to.have.length(1);
    replica.status('ACTIVE');
    expect(effectsOf(replica.query({ requestId: 4 }), 'read')).to.have.length(1);
  });
});

describe('a replica that is OFFLINE', () => {
  let replica: TestReplica;

  beforeEach(() => {
    replica = new TestReplica().peers();
    replica.frontend(1);
  });

  it('reports its status to front ends and peers at once', () => {
    const heartbeats = sends(replica.status('OFFLINE'), 'heartbeat');
    expect(heartbeats).to.have.length(3);
    for (const { status } of heartbeats) {
      expect(status).to.deep.equal({ value: 'OFFLINE', source: 'hand' });
    }
  });

  it('declines queries, quorum reads and updates', () => {
    replica.status('OFFLINE');
    const query = replica.query({ collect: true });
    expect(sent(query, 'declined').code).to.equal('UNAVAILABLE');
    expect(sends(query, 'collected')).to.deep.equal([]);
    expect(sent(replica.update(body(1)), 'declined').code).to.equal('UNAVAILABLE');
    expect(replica.state.log.length).to.equal(0);
  });

  it('completes requests that were already waiting', () => {
    replica.update(body(1), { prev: ts({ 'rm-2': 1 }) });
    replica.query({ requestId: 2, prev: ts({ 'rm-2': 1 }) });
    replica.status('OFFLINE');
    const effects = replica.gossip(2, [record('rm-2', 1)]);
    expect(effectsOf(effects, 'read')).to.have.length(1);
    expect(sends([...effects, ...replica.durable()], 'acknowledged')).to.have.length(1);
  });

  it('still acknowledges accepted updates, gossips and serves fetches', () => {
    replica.update(body(1));
    replica.status('OFFLINE');
    const written = replica.durable();
    expect(sends(written, 'acknowledged')).to.have.length(1);
    expect(sends(written, 'gossip')).to.have.length(2);
    const ranges = [{ origin: replica.state.self.origin, from: 1, to: 1 }];
    expect(
      sent(replica.message(12, { kind: 'fetch', serial: 1, ranges }), 'fetched').records,
    ).to.have.length(1);
  });

  it('accepts requests again when it is ACTIVE', () => {
    replica.status('OFFLINE');
    replica.status('ACTIVE');
    expect(effectsOf(replica.query(), 'read')).to.have.length(1);
  });
});

describe('a precondition (A9)', () => {
  it('waits for its dependencies before it looks for the update', () => {
    const replica = connectedReplica();
    const precondition = { session: 'session-1' as SessionId, n: 1 };
    replica.query({ precondition, prev: ts({ 'rm-2': 1 }) });
    const effects = replica.gossip(2, [record('rm-2', 1, body(1))]);
    expect(sent(effects, 'answer').outcome).to.deep.equal({ kind: 'executed' });
  });

  it('reports an executed update as executed, and does not check it again', () => {
    const replica = connectedReplica();
    replica.update(body(1));
    replica.durable();
    const precondition = { session: 'session-1' as SessionId, n: 1 };
    expect(sent(replica.query({ precondition }), 'answer').outcome).to.deep.equal({
      kind: 'executed',
    });
    const next = { session: 'session-1' as SessionId, n: 2 };
    expect(effectsOf(replica.query({ precondition: next }), 'read')).to.have.length(1);
  });
});
