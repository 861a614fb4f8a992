/**
 * The rules of the causal part (docs/rules.md, A1 to A8), one test a sentence, as far as one replica
 * core can show them; A9 to A15 are in exchange-rules. What needs a whole cluster is in test/world.
 */

import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import {
  aliasOf,
  appended,
  applied,
  body,
  connectedReplica as replica,
  effectsOf,
  linksOf,
  origin,
  record,
  sends,
  sent,
  TestReplica,
  ts,
  WALL_MS,
} from '../replica/support.js';

describe('A1 origins', () => {
  it('every start writes an entry of its own, so nothing is told twice with another meaning', () => {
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

describe('A2 accepting', () => {
  it('acknowledges a record once it is durable, not before', () => {
    const one = replica();
    const accepted = one.update(body(1));
    expect(appended(accepted)).to.deep.equal(['rm-1:1']);
    expect(effectsOf(accepted, 'send')).to.deep.equal([]);
    expect(applied(accepted)).to.deep.equal([]);
    const written = one.durable();
    expect(applied(written)).to.deep.equal([1]);
    expect(sent(written, 'acknowledged').requestId).to.equal(1);
    expect(sent(written, 'acknowledged').timestamp.toJSON()).to.deep.equal(
      ts({ 'rm-1': 1 }).toJSON(),
    );
  });

  it('ts is prev with the own entry set to seq', () => {
    const one = replica();
    one.gossip(2, [record('rm-2', 1)]);
    one.durable();
    one.update(body(1), { prev: ts({ 'rm-2': 1 }) });
    const { timestamp } = sent(one.durable(), 'acknowledged');
    expect(timestamp.toJSON()).to.deep.equal(ts({ 'rm-1': 1, 'rm-2': 1 }).toJSON());
  });

  it('executes, then acknowledges, then gossips', () => {
    const one = replica();
    one.update(body(1));
    const order = one.durable().flatMap((effect) => {
      if (effect.kind === 'apply') return ['apply'];
      return effect.kind === 'send' ? [effect.message.kind] : [];
    });
    expect(order).to.deep.equal(['apply', 'acknowledged', 'gossip', 'gossip']);
  });

  it('answers a known id with the timestamp it gave then, and makes no second record', () => {
    const one = replica();
    one.update(body(1));
    const first = sent(one.durable(), 'acknowledged');
    const again = one.update(body(1), { requestId: 77, prev: ts({ 'rm-3': 7 }) }, 2);
    expect(appended(again)).to.deep.equal([]);
    expect(linksOf(again, 'acknowledged')).to.deep.equal([2]);
    expect(sent(again, 'acknowledged').timestamp.equals(first.timestamp)).to.equal(true);
  });

  it('answers a known id that is not durable yet after the flush', () => {
    const one = replica();
    one.update(body(1));
    expect(sends(one.update(body(1), { requestId: 2 }, 2), 'acknowledged')).to.deep.equal([]);
    const written = one.durable();
    expect(linksOf(written, 'acknowledged')).to.have.members([1, 2]);
    expect(applied(written)).to.deep.equal([1]);
  });

  it('an id that came by gossip counts as a copy once it is durable here', () => {
    const one = replica();
    one.gossip(2, [record('rm-2', 1, body(1))]);
    expect(sends(one.update(body(1)), 'acknowledged')).to.deep.equal([]);
    const { timestamp } = sent(one.durable(), 'acknowledged');
    expect(timestamp.toJSON()).to.deep.equal(ts({ 'rm-2': 1 }).toJSON());
  });

  it('waits until prev is covered, fetching what is missing at once', () => {
    const one = replica();
    const waits = one.update(body(1), { prev: ts({ 'rm-2': 1 }) });
    expect(appended(waits)).to.deep.equal([]);
    expect(sent(waits, 'fetch').ranges).to.deep.equal([{ origin: origin('rm-2'), from: 1, to: 1 }]);
    expect(linksOf(waits, 'fetch')).to.deep.equal([12]);
    expect(appended(one.fetched(2, [record('rm-2', 1)]))).to.deep.equal(['rm-2:1', 'rm-1:1']);
  });

  it('a prev that cannot be covered ends as TIMEOUT, names it, and leaves nothing behind', () => {
    const one = replica();
    one.update(body(1), { requestId: 8, prev: ts({ 'rm-2': 3, 'rm-3': 1 }), timeoutMs: 200 });
    expect(sends(one.wait(190), 'declined')).to.deep.equal([]);
    const refusal = sent(one.wait(60), 'declined');
    expect(refusal).to.include({ requestId: 8, code: 'TIMEOUT' });
    expect(refusal.message).to.include('rm-2:1..3, rm-3:1');
    one.wait(300);
    const { waiting, waitingById, fetches, log } = one.state;
    expect([waiting.size, waitingById.size, fetches.size, log.length]).to.deep.equal([0, 0, 0, 0]);
    one.gossip(
      2,
      [1, 2, 3].map((seq) => record('rm-2', seq)),
    );
    one.gossip(3, [record('rm-3', 1)]);
    expect(appended(one.durable()), 'it is not taken later').to.deep.equal([]);
  });

  it('records are written in one order, and durable is a prefix of it', () => {
    const one = replica();
    one.update(body(1));
    one.gossip(2, [record('rm-2', 1)]);
    one.update(body(2));
    one.durable(2);
    expect(one.state.durable.value().toJSON()).to.deep.equal(ts({ 'rm-1': 1, 'rm-2': 1 }).toJSON());
    expect(applied(one.durable(3))).to.deep.equal([2]);
  });

  it('replicaTS never follows from what a sender says it holds', () => {
    const one = replica();
    one.gossip(2, [], ts({ 'rm-2': 50, 'rm-3': 50 }));
    one.hears(3, ts({ 'rm-3': 60 }));
    expect(one.state.received.value().size).to.equal(0);
    expect(one.state.durable.value().size).to.equal(0);
  });
});

describe('A3 closed logs', () => {
  it('a record is stored only when its prev is in the log', () => {
    const one = replica();
    const late = record('rm-2', 1, body(1), ts({ 'rm-3': 2 }));
    expect(appended(one.gossip(2, [late, record('rm-3', 1)]))).to.deep.equal(['rm-3:1']);
    expect(appended(one.gossip(3, [record('rm-3', 2)]))).to.deep.equal(['rm-3:2', 'rm-2:1']);
  });

  it('a gap in an origin is not stored over', () => {
    const one = replica();
    expect(appended(one.gossip(2, [record('rm-2', 2)]))).to.deep.equal([]);
    expect(appended(one.gossip(2, [record('rm-2', 1)]))).to.deep.equal(['rm-2:1', 'rm-2:2']);
  });

  it('what early records depend on is fetched when it does not come by itself', () => {
    const one = replica();
    one.gossip(2, [record('rm-2', 3, body(5), ts({ 'rm-3': 2 }))]);
    const asked = sends(one.wait(40), 'fetch').flatMap(({ ranges }) => ranges);
    expect(asked).to.deep.include({ origin: origin('rm-2'), from: 1, to: 2 });
    expect(asked).to.deep.include({ origin: origin('rm-3'), from: 1, to: 2 });
  });

  it('early records wait in bounded memory, and those after the bound come again', () => {
    const one = replica();
    const held = ts({ 'rm-2': LIMITS.earlyRecords + 10 });
    const batch = (from: number, to: number) =>
      Array.from({ length: to - from + 1 }, (_, i) => record('rm-2', from + i));
    for (let from = 2; from < LIMITS.earlyRecords + 10; from += 1000) {
      one.gossip(2, batch(from, Math.min(from + 999, LIMITS.earlyRecords + 10)), held);
    }
    expect(one.state.early.size).to.equal(LIMITS.earlyRecords);
    // The next record of its origin is never the one too many.
    one.gossip(2, [record('rm-2', 1)], held);
    expect(one.state.received.get(origin('rm-2'))).to.equal(LIMITS.earlyRecords + 1);
    expect(one.state.early.size).to.equal(0);
    one.gossip(2, batch(LIMITS.earlyRecords + 2, LIMITS.earlyRecords + 10), held);
    one.durable();
    expect(one.state.value.get(origin('rm-2'))).to.equal(LIMITS.earlyRecords + 10);
  });
});

describe('A4 two records, one update', () => {
  it('an update executes at its first record; the other only merges its timestamp', () => {
    const one = replica();
    one.update(body(1));
    one.durable();
    const other = one.gossip(2, [aliasOf(record('rm-2', 1, body(1)))]);
    expect(applied(other)).to.deep.equal([]);
    expect(one.state.value.value().toJSON()).to.deep.equal(ts({ 'rm-1': 1, 'rm-2': 1 }).toJSON());
  });

  it('an alias without its body is not stored, and the body is asked for', () => {
    const one = replica();
    const second = record('rm-3', 1, body(1));
    expect(appended(one.gossip(3, [aliasOf(second)]))).to.deep.equal([]);
    const asked = sent(one.wait(25), 'fetch');
    expect(asked.ranges).to.deep.equal([{ origin: origin('rm-3'), from: 1, to: 1 }]);
    const came = one.fetched(3, [second]);
    expect([appended(came), applied(came)]).to.deep.equal([['rm-3:1'], [1]]);
    expect(one.state.missingBodies.size).to.equal(0);
  });

  it('an alias is stored once the body comes with another record', () => {
    const one = replica();
    one.gossip(2, [aliasOf(record('rm-2', 1, body(1)))]);
    expect(appended(one.gossip(3, [record('rm-3', 1, body(1))]))).to.deep.equal([
      'rm-3:1',
      "rm-2:1'",
    ]);
  });
});

describe('A5 executed table, A6 same id, two bodies', () => {
  it('is part of the snapshot: what was executed before is not executed again', () => {
    const one = replica();
    one.update(body(1));
    one.durable();
    const again = new TestReplica({
      start: 2,
      recovered: {
        records: one.records,
        snapshot: {
          valueTimestamp: one.state.value.value(),
          executed: one.state.executed.entries(),
          latest: one.state.latest,
          results: one.state.forced.results.kept(),
        },
      },
    });
    expect(applied(again.startEffects)).to.deep.equal([]);
    again.peers();
    expect(applied(again.gossip(2, [record('rm-2', 1, body(1))]))).to.deep.equal([]);
  });

  it('from a client, a known n with another digest is INVALID', () => {
    const one = replica();
    one.update(body(1));
    const refusal = sent(one.update(body(1, { digest: 'other' }), { requestId: 7 }), 'declined');
    expect(refusal).to.include({ requestId: 7, code: 'INVALID' });
    expect(refusal.message).to.include('session-1:1');
    expect(one.state.log.length).to.equal(1);
  });

  it('by gossip it is another update and executes everywhere', () => {
    const one = replica();
    const twin = body(1, { digest: 'other', args: { key: 'k', value: 'twin' } });
    one.update(body(1));
    one.durable();
    expect(applied(one.gossip(2, [record('rm-2', 1, twin)]))).to.deep.equal([1]);
    const other = replica();
    expect(applied(other.gossip(2, [record('rm-2', 1, twin)]))).to.deep.equal([1]);
    expect(applied(other.gossip(3, [record('rm-3', 1, body(1))]))).to.deep.equal([1]);
    const second = other.gossip(3, [aliasOf(record('rm-3', 2, twin))]);
    expect([appended(second), applied(second)]).to.deep.equal([["rm-3:2'"], []]);
  });
});

describe('A7 answers, A8 stamps', () => {
  it('answers carry the greatest stamp applied, never a clock', () => {
    const one = replica();
    one.gossip(2, [
      record('rm-2', 1, body(9, { stamp: { physicalMs: WALL_MS + 30_000, logical: 4 } })),
    ]);
    one.update(body(1));
    expect(sent(one.durable(), 'acknowledged').latest).to.deep.equal({
      physicalMs: WALL_MS + 30_000,
      logical: 4,
    });
    const late = replica();
    const stamp = { physicalMs: WALL_MS - 5000, logical: 3 };
    late.update(body(1, { stamp }));
    expect(sent(late.durable(), 'acknowledged').latest).to.deep.equal(stamp);
  });

  it('a stamp more than a minute ahead of the clock and of all applied is refused', () => {
    const stamp = { physicalMs: WALL_MS + LIMITS.stampAheadMs + 1, logical: 0 };
    const one = replica();
    const { code, message } = sent(one.update(body(1, { stamp })), 'declined');
    expect(code).to.equal('INVALID');
    expect(message).to.include('60 s ahead');
    expect(one.state.log.length).to.equal(0);
    one.gossip(2, [record('rm-2', 1, body(9, { stamp }))]);
    expect(appended(one.update(body(1, { stamp })))).to.deep.equal(['rm-1:1']);
  });
});
