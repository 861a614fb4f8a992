import { expect } from 'chai';
import {
  aliasOf,
  applied,
  body,
  effectsOf,
  origin,
  record,
  sent,
  shown,
  TestReplica,
  ts,
} from './support.js';

describe('a replica that restarts', () => {
  it('rejects a snapshot that is ahead of its log', () => {
    const snapshot = { valueTimestamp: ts({ 'rm-1': 1 }) };
    const start = () => new TestReplica({ recovered: { snapshot } });
    expect(start).to.throw(/more than the log/);
  });

  it('executes all of the log above its snapshot, each update once', () => {
    const [first, second] = [record('rm-2', 1, body(1)), record('rm-1', 1, body(1))];
    const records = [first, aliasOf(second), record('rm-1', 2, body(2))];
    const snapshot = {
      valueTimestamp: ts({ 'rm-2': 1 }),
      executed: [['session-1', [[1, 1]], body(1).stamp]] as never,
      latest: body(1).stamp,
    };
    const replica = new TestReplica({ start: 2, recovered: { records, snapshot } });
    expect(effectsOf(replica.startEffects, 'apply').map((effect) => effect.body.n)).to.deep.equal([
      2,
    ]);
    expect(replica.state.value.value().equals(ts({ 'rm-1': 2, 'rm-2': 1 }))).to.equal(true);
    expect(replica.state.latest).to.deep.equal(body(2).stamp);
  });

  it('finds the body of an alias in a later record, if a snapshot of 0.3.0 lacks it', () => {
    const records = [aliasOf(record('rm-1', 1, body(1))), record('rm-3', 1, body(1))];
    const snapshot = { executed: [['session-1', [[1, 1]], body(1).stamp]] as never };
    const replica = new TestReplica({ start: 2, recovered: { records, snapshot } });
    expect(effectsOf(replica.startEffects, 'apply')).to.deep.equal([]);
    expect(replica.state.value.value().equals(ts({ 'rm-1': 1, 'rm-3': 1 }))).to.equal(true);
  });

  it('executes the whole log if it has no snapshot', () => {
    const records = [1, 2, 3].map((seq) => record('rm-2', seq));
    const replica = new TestReplica({ start: 2, recovered: { records } });
    expect(effectsOf(replica.startEffects, 'apply')).to.have.length(3);
  });

  describe('keeps the order of its log around an origin that later records may omit', () => {
    const closing = origin('rm-3');
    const open = new TestReplica().state.membership.kept();
    const seal = { origin: closing, final: 1, seq: 1 };
    const MEMBERSHIPS = {
      frozen: { isActivated: false, configuration: { ...open.configuration, closing: [closing] } },
      sealed: { seals: { seals: [seal], confirmations: [], cut: ts({}) } },
      settled: { settled: [[closing, { final: 1, cut: ts({}) }] as const] },
    };
    for (const [title, change] of Object.entries(MEMBERSHIPS))
      it(`if that origin is ${title}`, () => {
        const records = [
          record('rm-2', 1, body(1)),
          record('rm-3', 1, body(2)),
          record('rm-2', 2, body(3)),
        ];
        const snapshot = { membership: { ...open, ...change } };
        const replica = new TestReplica({ start: 2, recovered: { records, snapshot } });
        expect(applied(replica.startEffects)).to.deep.equal([1, 2, 3]);
      });
  });

  it('acknowledges a retry of an update from its earlier start', () => {
    const records = [record('rm-1', 1, body(1))];
    const replica = new TestReplica({ start: 2, recovered: { records } });
    replica.frontend(1);
    const effects = replica.update(body(1));
    expect(sent(effects, 'acknowledged').timestamp.equals(ts({ 'rm-1': 1 }))).to.equal(true);
    expect(effectsOf(effects, 'append')).to.deep.equal([]);
  });

  it('counts as no copy while it may have forgotten a later epoch', () => {
    const epochAfterStart = (hasForgotten: boolean) => {
      const replica = new TestReplica({ start: 2, recovered: { hasForgotten } }).peers();
      replica.frontend();
      replica.update(body(1));
      return sent(replica.durable(), 'acknowledged').epoch;
    };
    expect([epochAfterStart(false), epochAfterStart(true)]).to.deep.equal([1, 0]);
  });

  it('sends its earlier start’s records to peers that lack them', () => {
    const records = [record('rm-1', 1, body(1))];
    const replica = new TestReplica({ start: 2, recovered: { records } });
    expect(sent(replica.peer(2), 'gossip').records.map(shown)).to.deep.equal(['rm-1:1']);
  });

  it('rejoins once every member has reported that it lacks the damaged records', () => {
    const replica = new TestReplica({ start: 2, recovered: { mustRecover: ts({ 'rm-3': 4 }) } });
    expect(effectsOf(replica.peer(2, ts({ 'rm-3': 3 })), 'end')).to.deep.equal([]);
    const [end] = effectsOf(replica.peer(3, ts({ 'rm-3': 2 })), 'end');
    expect(end?.message).to.include('no member has rm-3:4');
  });

  it('halts with a remedy if it is the only member, and lacks damaged records', () => {
    const recovered = { mustRecover: ts({ 'rm-3': 4 }) };
    const { startEffects } = new TestReplica({ members: 1, start: 2, recovered });
    expect(effectsOf(startEffects, 'end')).to.deep.equal([]);
    expect(effectsOf(startEffects, 'halt')[0]?.message).to.include('restore a backup');
  });

  it('does not miss the records of a dropped origin, which 0.4.0 noted as lost', () => {
    const mustRecover = ts({ 'rm-3': 4 });
    const dropped = [...mustRecover].map(([origin, final]) => ({ origin, final }));
    const membership = { ...new TestReplica({ members: 1 }).state.membership.kept(), dropped };
    const recovered = { mustRecover, snapshot: { membership } };
    const { startEffects } = new TestReplica({ members: 1, start: 2, recovered });
    const kinds = startEffects.map(({ kind }) => kind);
    expect(kinds).to.include('repaired').and.not.include('halt').and.not.include('end');
  });

  it('reports the repair once the damaged records are durable again', () => {
    const replica = new TestReplica({
      members: 2,
      start: 2,
      recovered: { mustRecover: ts({ 'rm-2': 1 }) },
    });
    replica.peer(2, ts({ 'rm-2': 1 }));
    replica.gossip(2, [record('rm-2', 1)]);
    expect(effectsOf(replica.durable(), 'repaired')).to.have.length(1);
    expect(effectsOf(replica.durable(), 'repaired'), 'once').to.have.length(0);
  });
});
