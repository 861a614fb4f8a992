import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import {
  aliasOf,
  appended,
  applied,
  body,
  connectedReplica,
  linksOf,
  origin,
  record,
  sends,
  sent,
  TestReplica,
  ts,
} from './support.js';

describe('closed logs (A3)', () => {
  let replica: TestReplica;

  beforeEach(() => {
    replica = connectedReplica();
  });

  it('stores a record only after its dependencies', () => {
    const late = record('rm-2', 1, body(1), ts({ 'rm-3': 2 }));
    expect(appended(replica.gossip(2, [late, record('rm-3', 1)]))).to.deep.equal(['rm-3:1']);
    expect(appended(replica.gossip(3, [record('rm-3', 2)]))).to.deep.equal(['rm-3:2', 'rm-2:1']);
  });

  it('stores no record behind a gap in its origin', () => {
    expect(appended(replica.gossip(2, [record('rm-2', 2)]))).to.deep.equal([]);
    expect(appended(replica.gossip(2, [record('rm-2', 1)]))).to.deep.equal(['rm-2:1', 'rm-2:2']);
  });

  it('fetches the dependencies of out-of-order records', () => {
    replica.gossip(2, [record('rm-2', 3, body(5), ts({ 'rm-3': 2 }))]);
    const asked = sends(replica.wait(40), 'fetch').flatMap(({ ranges }) => ranges);
    expect(asked).to.deep.include({ origin: origin('rm-2'), from: 1, to: 2 });
    expect(asked).to.deep.include({ origin: origin('rm-3'), from: 1, to: 2 });
  });

  it('bounds the out-of-order records, and accepts the dropped ones later', () => {
    const held = ts({ 'rm-2': LIMITS.earlyRecords + 10 });
    const batch = (from: number, to: number) =>
      Array.from({ length: to - from + 1 }, (_, i) => record('rm-2', from + i));
    for (let from = 2; from < LIMITS.earlyRecords + 10; from += 1000) {
      replica.gossip(2, batch(from, Math.min(from + 999, LIMITS.earlyRecords + 10)), held);
    }
    expect(replica.state.early.size).to.equal(LIMITS.earlyRecords);
    // The next record of its origin is never the one too many.
    replica.gossip(2, [record('rm-2', 1)], held);
    expect(replica.state.received.get(origin('rm-2'))).to.equal(LIMITS.earlyRecords + 1);
    expect(replica.state.early.size).to.equal(0);
    replica.gossip(2, batch(LIMITS.earlyRecords + 2, LIMITS.earlyRecords + 10), held);
    replica.durable();
    expect(replica.state.value.get(origin('rm-2'))).to.equal(LIMITS.earlyRecords + 10);
  });

  it('stores a duplicate once', () => {
    replica.gossip(2, [record('rm-2', 1), record('rm-2', 1), record('rm-2', 3)]);
    const effects = replica.gossip(3, [record('rm-2', 1), record('rm-2', 2), record('rm-2', 3)]);
    expect(appended(effects)).to.deep.equal(['rm-2:2', 'rm-2:3']);
  });

  it('ignores records of its current origin from peers', () => {
    expect(appended(replica.gossip(2, [record('rm-1', 1)]))).to.deep.equal([]);
    expect(replica.state.early.size).to.equal(0);
    replica.update(body(1));
    expect(replica.state.log.at(0).body.n).to.equal(1);
  });

  it('accepts records of its earlier origins from peers', () => {
    expect(appended(replica.gossip(2, [record(origin('rm-1', 's0'), 1)]))).to.deep.equal([
      'rm-1:1',
    ]);
  });

  it('delays its acknowledgement while many records are out of order', () => {
    const many = Array.from({ length: LIMITS.earlyRecords / 4 + 1 }, (_, i) =>
      record('rm-2', i + 2),
    );
    expect(sends(replica.gossip(2, many), 'gossip-acknowledged')).to.deep.equal([]);
    const effects = replica.gossip(2, [record('rm-2', 1)]);
    expect(sends([...effects, ...replica.durable()], 'gossip-acknowledged')).to.have.length(1);
  });

  it('fetches nothing if the dependency arrives within a few milliseconds', () => {
    replica.gossip(2, [record('rm-2', 1, body(1), ts({ 'rm-3': 1 }))]);
    replica.nowMs += 3;
    replica.gossip(3, [record('rm-3', 1)]);
    expect(linksOf(replica.wait(50), 'fetch')).to.deep.equal([]);
  });
});

describe('two records of one update (A4)', () => {
  let replica: TestReplica;

  beforeEach(() => {
    replica = new TestReplica().peers();
    replica.frontend(1);
  });

  it('executes the first record, and only merges the timestamp of the second', () => {
    replica.update(body(1));
    replica.durable();
    const other = replica.gossip(2, [aliasOf(record('rm-2', 1, body(1)))]);
    expect(applied(other)).to.deep.equal([]);
    expect(replica.state.value.value().toJSON()).to.deep.equal(
      ts({ 'rm-1': 1, 'rm-2': 1 }).toJSON(),
    );
  });

  it('fetches the body of an alias before it stores the alias', () => {
    const second = record('rm-3', 1, body(1));
    expect(appended(replica.gossip(3, [aliasOf(second)]))).to.deep.equal([]);
    const asked = sent(replica.wait(25), 'fetch');
    expect(asked.ranges).to.deep.equal([{ origin: origin('rm-3'), from: 1, to: 1 }]);
    const came = replica.fetched(3, [second]);
    expect([appended(came), applied(came)]).to.deep.equal([['rm-3:1'], [1]]);
    expect(replica.state.missingBodies.size).to.equal(0);
  });

  it('stores an alias once another record brings the body', () => {
    replica.gossip(2, [aliasOf(record('rm-2', 1, body(1)))]);
    expect(appended(replica.gossip(3, [record('rm-3', 1, body(1))]))).to.deep.equal([
      'rm-3:1',
      "rm-2:1'",
    ]);
  });

  it('executes the record of a peer that arrives before its own is durable', () => {
    replica.update(body(1));
    expect(applied(replica.gossip(2, [aliasOf(record('rm-2', 1, body(1)))]))).to.deep.equal([1]);
    const written = replica.durable();
    expect(applied(written)).to.deep.equal([]);
    expect(sends(written, 'acknowledged')).to.have.length(1);
    expect(replica.state.value.value().equals(ts({ 'rm-1': 1, 'rm-2': 1 }))).to.equal(true);
  });

  it('writes the second record as an alias, even if it arrived with its body', () => {
    replica.gossip(2, [record('rm-2', 1, body(1))]);
    expect(appended(replica.gossip(3, [record('rm-3', 1, body(1))]))).to.deep.equal(["rm-3:1'"]);
  });

  it('executes each record after its own dependencies', () => {
    replica.gossip(2, [record('rm-2', 1, body(1), ts({ 'rm-3': 1 }))]);
    replica.gossip(3, [aliasOf(record('rm-3', 2, body(1)))], ts({ 'rm-3': 2 }));
    expect(replica.state.log.length, 'neither can be stored yet').to.equal(0);
    replica.gossip(3, [record('rm-3', 1)]);
    replica.durable();
    expect(replica.state.value.value().equals(ts({ 'rm-2': 1, 'rm-3': 2 }))).to.equal(true);
  });

  it('stores an alias once the client sends the body', () => {
    replica.gossip(3, [aliasOf(record('rm-3', 1, body(1)))]);
    expect(appended(replica.update(body(1)))).to.deep.equal(['rm-1:1', "rm-3:1'"]);
    expect(sends(replica.wait(50), 'fetch')).to.deep.equal([]);
  });

  it('keeps the body of a waiting record when its alias arrives', () => {
    const whole = record('rm-3', 1, body(1), ts({ 'rm-2': 1 }));
    replica.fetched(3, [whole]);
    replica.gossip(3, [aliasOf(whole)]);
    expect(appended(replica.gossip(2, [record('rm-2', 1)]))).to.deep.equal(['rm-2:1', 'rm-3:1']);
  });

  it('blocks only the origin of an alias without a body', () => {
    const second = aliasOf(record('rm-3', 1, body(1)));
    expect(appended(replica.gossip(3, [second, record('rm-3', 2)]))).to.deep.equal([]);
    expect(appended(replica.gossip(2, [record('rm-2', 1)]))).to.deep.equal(['rm-2:1']);
  });

  it('keeps fetching a missing body from all peers, with pauses', () => {
    replica.gossip(3, [aliasOf(record('rm-3', 1, body(1)))]);
    expect(new Set(linksOf(replica.wait(250), 'fetch'))).to.deep.equal(new Set([12, 13]));
    expect(linksOf(replica.wait(5000), 'fetch').length, 'but not without pause').to.be.at.most(60);
  });
});
