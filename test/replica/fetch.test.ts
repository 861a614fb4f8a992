import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import type { MissingRange } from '../../src/timestamp/vector-timestamp.js';
import {
  aliasOf,
  appended,
  body,
  connectedReplica,
  effectsOf,
  linksOf,
  origin,
  record,
  sends,
  sent,
  shown,
  TestReplica,
  ts,
} from './support.js';

/** A query that needs these entries: the occasion of most fetches. */
const needs = (replica: TestReplica, counts: Record<string, number>, requestId = 1) =>
  replica.query({ requestId, prev: ts(counts), timeoutMs: 10_000 });

describe('fetching missing records (A12)', () => {
  let replica: TestReplica;

  beforeEach(() => {
    replica = new TestReplica({ members: 4 }).peers();
    replica.frontend(1);
  });

  it('prefers a peer that holds the whole range to its origin', () => {
    replica.hears(2, ts({ 'rm-3': 4 }));
    replica.hears(4, ts({ 'rm-3': 5 }));
    expect(linksOf(needs(replica, { 'rm-3': 5 }), 'fetch')).to.deep.equal([14]);
  });

  it('prefers a peer that holds a part to a peer that holds nothing', () => {
    replica.hears(4, ts({ 'rm-9': 2 }));
    expect(linksOf(needs(replica, { 'rm-9': 3 }), 'fetch')).to.deep.equal([14]);
  });

  it('serves a real dependency that shares its fetch with a forged one', () => {
    replica.hears(4, ts({ 'rm-9': 2 }));
    needs(replica, { 'rm-9': Number.MAX_SAFE_INTEGER }, 1);
    needs(replica, { 'rm-9': 2 }, 2);
    const effects = replica.fetched(4, [record('rm-9', 1), record('rm-9', 2)]);
    expect(effectsOf(effects, 'read').map(({ query }) => query.requestId)).to.deep.equal([2]);
  });

  it('sends all ranges for a peer in one message', () => {
    replica.hears(2, ts({ 'rm-2': 3, 'rm-3': 3 }));
    const { ranges } = sent(needs(replica, { 'rm-2': 3, 'rm-3': 3 }), 'fetch');
    expect(ranges).to.have.length(2);
  });

  it('shares one fetch among waiting requests, and then fetches the rest', () => {
    replica.hears(2, ts({ 'rm-2': 9 }));
    needs(replica, { 'rm-2': 2 }, 1);
    expect(sends(needs(replica, { 'rm-2': 1 }, 2), 'fetch')).to.deep.equal([]);
    expect(sends(needs(replica, { 'rm-2': 4 }, 3), 'fetch')).to.deep.equal([]);
    const answer = replica.fetched(2, [record('rm-2', 1), record('rm-2', 2)]);
    expect(effectsOf(answer, 'read').map(({ query }) => query.requestId)).to.have.members([1, 2]);
    expect(sent(answer, 'fetch').ranges).to.deep.equal([
      { origin: origin('rm-2'), from: 3, to: 4 },
    ]);
  });

  it('tries each peer in turn while none answers', () => {
    const first = linksOf(needs(replica, { 'rm-2': 1 }), 'fetch');
    const rest = linksOf(replica.wait(250), 'fetch');
    expect([...first, ...rest]).to.have.members([12, 13, 14]);
  });

  it('pauses after an empty answer', () => {
    needs(replica, { 'rm-2': 1 });
    expect(sends(replica.fetched(2, []), 'fetch')).to.deep.equal([]);
    expect(sends(replica.wait(100), 'fetch').length).to.be.at.least(1);
  });

  it('fetches only the dependencies of fetched records that are out of order', () => {
    replica.hears(2, ts({ 'rm-2': 2, 'rm-3': 5 }));
    needs(replica, { 'rm-2': 2 });
    const early = [record('rm-2', 1, body(1), ts({ 'rm-3': 5 })), record('rm-2', 2)];
    const asked = sends(replica.fetched(2, early), 'fetch').flatMap(({ ranges }) => ranges);
    expect(asked).to.deep.equal([{ origin: origin('rm-3'), from: 1, to: 5 }]);
    const rest = [1, 2, 3, 4, 5].map((seq) => record('rm-3', seq));
    expect(effectsOf(replica.fetched(2, rest), 'read')).to.have.length(1);
  });

  it('does not repeat a lost fetch if gossip has brought the records', () => {
    const [asked] = linksOf(needs(replica, { 'rm-2': 1 }), 'fetch');
    const other = asked === 13 ? 4 : 3;
    replica.gossip(other, [record('rm-2', 1)]);
    expect(sends(replica.down(asked ?? 0), 'fetch')).to.deep.equal([]);
  });

  it('fetches as soon as a peer connects', () => {
    const alone = new TestReplica();
    alone.frontend(1);
    expect(sends(needs(alone, { 'rm-2': 1 }), 'fetch')).to.deep.equal([]);
    const effects = [...alone.peer(3), ...alone.wait(150)];
    expect(linksOf(effects, 'fetch')).to.include(13);
  });

  it('gives up at the last deadline of the waiting requests', () => {
    replica.query({ requestId: 1, prev: ts({ 'rm-2': 1 }), timeoutMs: 300 });
    replica.query({ requestId: 2, prev: ts({ 'rm-2': 1 }), timeoutMs: 900 });
    expect(sends(replica.wait(700), 'fetch').length).to.be.greaterThan(3);
    replica.wait(500);
    expect(replica.state.fetches.size).to.equal(0);
    expect(sends(replica.wait(2000), 'fetch')).to.deep.equal([]);
  });
});

describe('answering a fetch (A12)', () => {
  let replica: TestReplica;
  const ask = (...ranges: MissingRange[]) =>
    sent(replica.message(12, { kind: 'fetch', serial: 7, ranges }), 'fetched');

  beforeEach(() => {
    replica = new TestReplica().peers();
    replica.gossip(2, [record('rm-2', 1, body(1)), record('rm-2', 2)]);
    replica.gossip(3, [aliasOf(record('rm-3', 1, body(1)))]);
    replica.durable();
  });

  it('returns the ranges in log order, with the bodies of second records', () => {
    const answer = ask(
      { origin: origin('rm-3'), from: 1, to: 1 },
      { origin: origin('rm-2'), from: 2, to: 2 },
    );
    expect(answer.serial).to.equal(7);
    expect(answer.records.map(shown)).to.deep.equal(['rm-2:2', 'rm-3:1']);
  });

  it('returns the existing part of a range of any size', () => {
    const from = Number.MAX_SAFE_INTEGER - 1;
    const answer = ask(
      { origin: origin('rm-2'), from: 1, to: Number.MAX_SAFE_INTEGER },
      { origin: origin('rm-3'), from, to: Number.MAX_SAFE_INTEGER },
      { origin: origin('rm-9'), from: 1, to: 5 },
    );
    expect(answer.records.map(shown)).to.deep.equal(['rm-2:1', 'rm-2:2']);
  });

  it('bounds the records of an answer', () => {
    const small = (seq: number) => record('rm-3', seq, body(100 + seq, { user: '', args: {} }));
    const many = Array.from({ length: LIMITS.gossipRecords + 5 }, (_, i) => small(i + 2));
    replica.gossip(3, many);
    replica.durable();
    const to = LIMITS.gossipRecords + 5;
    const { records } = ask({ origin: origin('rm-3'), from: 1, to });
    expect(records).to.have.length(LIMITS.gossipRecords);
    expect(records.map(({ seq }) => seq).at(-1)).to.equal(LIMITS.gossipRecords);
  });

  it('bounds the bytes of an answer, but returns at least one record', () => {
    const large = (seq: number) =>
      record('rm-3', seq, body(100 + seq, { args: { value: 'x'.repeat(LIMITS.gossipBytes / 8) } }));
    replica.gossip(3, [large(2), large(3), large(4), large(5)]);
    replica.durable();
    const { records } = ask({ origin: origin('rm-3'), from: 2, to: 5 });
    expect(records.length).to.be.within(1, 3);
  });

  it('ignores fetches and their answers from a front end', () => {
    replica.frontend(1);
    const ranges = [{ origin: origin('rm-2'), from: 1, to: 2 }];
    expect(replica.message(1, { kind: 'fetch', serial: 1, ranges })).to.deep.equal([]);
    expect(
      appended(
        replica.message(1, {
          kind: 'fetched',
          serial: 1,
          replicaTimestamp: ts({}),
          epoch: 1,
          records: [record('rm-3', 2)],
          entries: [],
        }),
      ),
    ).to.deep.equal([]);
  });
});

describe('fetches among three replicas (A12)', () => {
  it('waits longer for an answer if messages are delayed on purpose', () => {
    const replica = connectedReplica();
    replica.step({ kind: 'disturbance', gossip: 'on', delayMs: 200 });
    replica.query({ prev: ts({ 'rm-2': 1 }) });
    expect(linksOf(replica.wait(490), 'fetch')).to.deep.equal([]);
    expect(linksOf(replica.wait(50), 'fetch')).to.deep.equal([13]);
  });

  it('tries another peer at once when a connection ends', () => {
    const replica = connectedReplica();
    replica.query({ prev: ts({ 'rm-2': 1 }) });
    expect(linksOf(replica.down(12), 'fetch')).to.deep.equal([13]);
  });

  it('serves only durable records', () => {
    const replica = connectedReplica();
    replica.update(body(1));
    const ranges = [{ origin: origin('rm-1'), from: 1, to: 5 }];
    const ask = () => sent(replica.message(12, { kind: 'fetch', serial: 1, ranges }), 'fetched');
    expect(ask().records).to.deep.equal([]);
    replica.durable();
    expect(ask().records.map(({ seq }) => seq)).to.deep.equal([1]);
  });
});
