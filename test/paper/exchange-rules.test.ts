/** The rules of the causal part, continued: what is asked, gossiped and fetched, and recovery. */

import { expect } from 'chai';
import type { Name, SessionId } from '../../src/base/ids.js';
import { LIMITS } from '../../src/base/limits.js';
import {
  appended,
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
} from '../replica/support.js';

describe('A9 preconditions', () => {
  it('an executed id answers "executed", never "refused"', () => {
    const one = replica();
    one.update(body(1));
    one.durable();
    const precondition = { session: 'session-1' as SessionId, n: 1 };
    expect(sent(one.query({ precondition }), 'answer').outcome).to.deep.equal({ kind: 'executed' });
    const next = { session: 'session-1' as SessionId, n: 2 };
    expect(effectsOf(one.query({ precondition: next }), 'read')).to.have.length(1);
  });
});

describe('A10 queries', () => {
  it('a query is answered when prev is covered, and fetches what is missing at once', () => {
    const one = replica();
    const waits = one.query({ prev: ts({ 'rm-3': 2 }) });
    expect(effectsOf(waits, 'read')).to.deep.equal([]);
    expect(linksOf(waits, 'fetch')).to.deep.equal([13]);
    expect(effectsOf(one.fetched(3, [record('rm-3', 1)]), 'read')).to.deep.equal([]);
    const [read] = effectsOf(one.fetched(3, [record('rm-3', 2)]), 'read');
    expect(read?.basis.valueTimestamp.toJSON()).to.deep.equal(ts({ 'rm-3': 2 }).toJSON());
  });

  it('a collecting query that has to wait tells replicaTS at once', () => {
    const one = replica();
    one.gossip(3, [record('rm-3', 1)]);
    one.durable();
    const effects = one.query({ requestId: 7, collect: true, prev: ts({ 'rm-2': 1 }) });
    const collected = sent(effects, 'collected');
    expect(collected).to.include({ requestId: 7, counted: true });
    expect(collected.replicaTimestamp.equals(ts({ 'rm-3': 1 }))).to.equal(true);
    expect(effectsOf(effects, 'read')).to.deep.equal([]);
    const later = one.gossip(2, [record('rm-2', 1)]);
    expect(effectsOf(later, 'read')).to.have.length(1);
    expect(sends(later, 'collected'), 'told once').to.deep.equal([]);
  });

  it('either form of the past will do: the record of a dead replica blocks nobody', () => {
    const one = replica();
    const past = { prev: ts({ 'rm-2': 1 }), alternative: ts({ 'rm-3': 1 }) };
    one.query({ requestId: 1, ...past });
    one.update(body(1), { requestId: 2, ...past });
    const effects = one.gossip(3, [record('rm-3', 1)]);
    expect(effectsOf(effects, 'read')).to.have.length(1);
    expect(appended(effects)).to.include('rm-1:1');
    expect(one.state.log.at(1).prev, 'the form that was covered').to.deep.equal(past.alternative);
    const again = [...one.gossip(2, [record('rm-2', 1)]), ...one.wait(2000)];
    expect(effectsOf(again, 'read'), 'served once').to.deep.equal([]);
    expect(sends(again, 'declined')).to.deep.equal([]);
    expect([one.state.waiting.size, one.state.waitingById.size]).to.deep.equal([0, 0]);
  });

  it('a cancelled query is not answered; one of the same number on another link is', () => {
    const one = replica();
    one.frontend(2);
    const prev = ts({ 'rm-2': 1 });
    one.query({ requestId: 4, prev }, 1);
    one.query({ requestId: 4, prev }, 2);
    one.message(1, { kind: 'cancel', requestIds: [4, 99] });
    const effects = one.gossip(2, [record('rm-2', 1)]);
    expect(effectsOf(effects, 'read').map(({ link }) => link)).to.deep.equal([2]);
  });
});

describe('A11 gossip', () => {
  it('waits while it is switched off, and answers fetches; all of it follows when it is on', () => {
    const one = replica();
    one.step({ kind: 'disturbance', gossip: 'off', delayMs: 0 });
    one.update(body(1));
    expect(sends([...one.durable(), ...one.wait(3000)], 'gossip')).to.deep.equal([]);
    const ranges = [{ origin: origin('rm-1'), from: 1, to: 1 }];
    const answer = one.message(12, { kind: 'fetch', serial: 1, ranges });
    expect(sent(answer, 'fetched').records).to.have.length(1);
    const on = one.step({ kind: 'disturbance', gossip: 'on', delayMs: 0 });
    expect(linksOf(on, 'gossip')).to.deep.equal([12, 13]);
  });

  it('is sent at once, and coalesced behind the message under way', () => {
    const one = replica();
    one.update(body(1));
    expect(linksOf(one.durable(), 'gossip')).to.deep.equal([12, 13]);
    one.update(body(2));
    one.update(body(3));
    expect(sends(one.durable(), 'gossip')).to.deep.equal([]);
    const replicaTimestamp = ts({ 'rm-1': 1 });
    const next = one.message(12, { kind: 'gossip-acknowledged', serial: 1, replicaTimestamp });
    expect(sent(next, 'gossip').records.map(({ seq }) => seq)).to.deep.equal([2, 3]);
  });

  it('the first-named replica sends the body onward, the second the alias', () => {
    const holders = (names: string[]): boolean[] => {
      const one = replica();
      one.update(body(1), { holders: names as Name[] });
      return sends(one.durable(), 'gossip').map(({ records }) => 'body' in (records[0] ?? {}));
    };
    expect(holders(['rm-1', 'rm-2']), 'to rm-2 and rm-3').to.deep.equal([false, true]);
    expect(holders(['rm-2', 'rm-1']), 'to rm-2 and rm-3').to.deep.equal([false, false]);
  });

  it('hello sets tableTS, also downwards, and sending starts over from there', () => {
    const one = replica();
    one.update(body(1));
    one.durable();
    one.message(12, {
      kind: 'gossip-acknowledged',
      serial: 1,
      replicaTimestamp: ts({ 'rm-1': 1 }),
    });
    one.down(12);
    const again = one.peer(2, ts({}), { link: 22, disk: 'd2' });
    expect(one.state.peers.get('rm-2' as Name)?.timestamp.size).to.equal(0);
    expect(sent(again, 'gossip').records.map(({ seq }) => seq)).to.deep.equal([1]);
  });

  it('anti-entropy sends what a peer lacks, whoever made it', () => {
    const one = replica();
    one.gossip(2, [record('rm-2', 1)]);
    expect(sends(one.durable(), 'gossip'), 'not at once: rm-2 does').to.deep.equal([]);
    const repairs = one.wait(2500);
    expect(linksOf(repairs, 'gossip')).to.deep.equal([13]);
    expect(sent(repairs, 'gossip').records[0]?.origin).to.equal(origin('rm-2'));
  });

  it('gossip that is not acknowledged is sent again', () => {
    const one = replica();
    one.update(body(1));
    one.durable();
    const again = sends(one.wait(3000), 'gossip');
    expect(again.some(({ records }) => records.some(({ seq }) => seq === 1))).to.equal(true);
  });
});

describe('A12 fetch', () => {
  it('asks another one after a timeout, and one fetch serves all who wait', () => {
    const one = replica();
    one.query({ requestId: 1, prev: ts({ 'rm-2': 1 }) });
    expect(sends(one.query({ requestId: 2, prev: ts({ 'rm-2': 1 }) }), 'fetch')).to.deep.equal([]);
    expect(linksOf(one.wait(150), 'fetch')).to.deep.equal([13]);
    expect(effectsOf(one.fetched(3, [record('rm-2', 1)]), 'read')).to.have.length(2);
  });

  it('gives an answer more time where messages are made slow', () => {
    const one = replica();
    one.step({ kind: 'disturbance', gossip: 'on', delayMs: 200 });
    one.query({ prev: ts({ 'rm-2': 1 }) });
    expect(linksOf(one.wait(490), 'fetch')).to.deep.equal([]);
    expect(linksOf(one.wait(50), 'fetch')).to.deep.equal([13]);
  });

  it('asks elsewhere at once when the one asked goes away', () => {
    const one = replica();
    one.query({ prev: ts({ 'rm-2': 1 }) });
    expect(linksOf(one.down(12), 'fetch')).to.deep.equal([13]);
  });

  it('serves only what is durable here', () => {
    const one = replica();
    one.update(body(1));
    const ranges = [{ origin: origin('rm-1'), from: 1, to: 5 }];
    const ask = () => sent(one.message(12, { kind: 'fetch', serial: 1, ranges }), 'fetched');
    expect(ask().records).to.deep.equal([]);
    one.durable();
    expect(ask().records.map(({ seq }) => seq)).to.deep.equal([1]);
  });
});

describe('A15 bounds', () => {
  it('client timestamps are never evidence about logs', () => {
    const one = replica();
    one.query({ prev: ts({ 'rm-2': 5, 'rm-3': 7 }) });
    for (const peer of one.state.peers.values()) expect(peer.timestamp.size).to.equal(0);
    expect(one.state.received.value().size).to.equal(0);
  });

  it('waiting requests are bounded: one too many is OVERLOADED', () => {
    const one = replica();
    const prev = ts({ 'rm-2': 1 });
    for (let id = 1; id <= LIMITS.waitingRequests; id++) one.query({ requestId: id, prev });
    const refusal = sent(one.query({ requestId: 0, prev }), 'declined');
    expect(refusal).to.include({ requestId: 0, code: 'OVERLOADED' });
    expect(effectsOf(one.query({ requestId: 0 }), 'read'), 'served at once').to.have.length(1);
  });
});

describe('recovery', () => {
  it('a snapshot above the log is a broken invariant', () => {
    const snapshot = { valueTimestamp: ts({ 'rm-1': 1 }) };
    const start = () => new TestReplica({ recovered: { snapshot } });
    expect(start).to.throw(/more than the log/);
  });
});
