import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import type { Fetch } from '../../src/wire/messages.js';
import {
  appended,
  applied,
  body,
  effectsOf,
  linksOf,
  origin,
  record,
  sends,
  sent,
  TestReplica,
  ts,
} from './support.js';

describe('requests that wait for their dependencies (A2, A10, A15)', () => {
  let replica: TestReplica;

  beforeEach(() => {
    replica = new TestReplica().peers();
    replica.frontend(1);
  });

  it('never takes the timestamp of a client as a report of a peer', () => {
    replica.query({ prev: ts({ 'rm-1': 5, 'rm-3': 7 }) });
    expect(applied(replica.gossip(3, [record('rm-3', 1)]))).to.deep.equal([101]);
    // A peer that seemed to hold the new record would not receive it.
    replica.update(body(1));
    expect(linksOf(replica.durable(), 'gossip')).to.deep.equal([12, 13]);
  });

  it('declines a request beyond the limit as OVERLOADED', () => {
    const prev = ts({ 'rm-2': 1 });
    for (let id = 1; id <= LIMITS.waitingRequests; id++) replica.query({ requestId: id, prev });
    const refusal = sent(replica.query({ requestId: 0, prev }), 'declined');
    expect(refusal).to.include({ requestId: 0, code: 'OVERLOADED' });
    expect(effectsOf(replica.query({ requestId: 0 }), 'read'), 'served at once').to.have.length(1);
  });

  it('fetches exactly the missing records', () => {
    replica.gossip(2, [record('rm-2', 1)]);
    replica.durable();
    const effects = replica.update(body(1), { prev: ts({ 'rm-2': 3, 'rm-3': 2 }) });
    const asked = sends(effects, 'fetch').flatMap(({ ranges }) => ranges);
    expect(asked).to.deep.equal([
      { origin: origin('rm-2'), from: 2, to: 3 },
      { origin: origin('rm-3'), from: 1, to: 2 },
    ]);
    expect(appended(effects)).to.deep.equal([]);
  });

  it('continues once the last dependency is executed', () => {
    replica.query({ prev: ts({ 'rm-2': 1, 'rm-3': 1 }) });
    expect(effectsOf(replica.gossip(2, [record('rm-2', 1)]), 'read')).to.deep.equal([]);
    const order = replica
      .gossip(3, [record('rm-3', 1)])
      .map(({ kind }) => kind)
      .filter((kind) => ['apply', 'read'].includes(kind));
    expect(order).to.deep.equal(['apply', 'read']);
  });

  it('waits for the disk, and fetches nothing, if it made the dependency itself', () => {
    replica.update(body(1));
    const effects = replica.query({ prev: ts({ 'rm-1': 1 }) });
    expect(effectsOf(effects, 'read')).to.deep.equal([]);
    expect(sends(effects, 'fetch')).to.deep.equal([]);
    expect(effectsOf(replica.durable(), 'read')).to.have.length(1);
  });

  it('names only a few of a thousand missing dependencies', () => {
    const counts = Object.fromEntries(
      Array.from({ length: LIMITS.timestampEntries }, (_, i) => [
        `${'x'.repeat(32)}.nonce~${i}`,
        Number.MAX_SAFE_INTEGER,
      ]),
    );
    replica.query({ prev: ts(counts), timeoutMs: 50 });
    const { message } = sent(replica.wait(100), 'declined');
    expect(message.length).to.be.lessThan(LIMITS.stringLength);
    expect(message).to.include(`and ${LIMITS.timestampEntries - 8} more`);
  });

  it('serves other requests while a forged dependency is missing', () => {
    const forged = ts({ 'rm-9': Number.MAX_SAFE_INTEGER, 'rm-2': 10 ** 12, '!0': 1 });
    replica.update(body(1), { requestId: 1, prev: forged });
    replica.query({ requestId: 2, prev: forged });
    replica.update(body(2), { requestId: 3 });
    expect(sent(replica.durable(), 'acknowledged').requestId).to.equal(3);
    const codes = sends(replica.wait(1100), 'declined').map(({ code }) => code);
    expect(codes).to.deep.equal(['TIMEOUT', 'TIMEOUT']);
    expect(sends(replica.wait(1000), 'fetch'), 'fetches after the deadline').to.deep.equal([]);
  });

  it('replaces a waiting request by a request with the same id', () => {
    for (const seq of [1, 3, 2]) replica.query({ requestId: 4, prev: ts({ 'rm-2': seq }) });
    const readsAt = (seq: number) =>
      effectsOf(replica.gossip(2, [record('rm-2', seq)]), 'read').length;
    expect([1, 2, 3].map(readsAt)).to.deep.equal([0, 1, 0]);
    expect(sends(replica.wait(2000), 'declined')).to.deep.equal([]);
  });

  it('drops the requests of a disconnected front end', () => {
    replica.update(body(1), { prev: ts({ 'rm-2': 1 }) });
    replica.down(1);
    expect(appended(replica.gossip(2, [record('rm-2', 1)]))).to.deep.equal(['rm-2:1']);
  });

  it('fetches a real dependency after many forged ones', () => {
    const fetches: Fetch[] = [];
    for (let id = 1; id <= 8; id++) {
      const counts: Record<string, number> = {};
      for (let i = 0; i < LIMITS.timestampEntries; i++) counts[`rm-2.forged${id}~${i}`] = 1;
      fetches.push(...sends(replica.query({ requestId: id, prev: ts(counts) }), 'fetch'));
    }
    expect(fetches.flatMap(({ ranges }) => ranges).length).to.be.within(
      1,
      4 * LIMITS.timestampEntries,
    );
    replica.hears(3, ts({ 'rm-3': 1 }));
    const asked = sent(replica.query({ requestId: 9, prev: ts({ 'rm-3': 1 }) }), 'fetch');
    expect(asked.ranges).to.deep.equal([{ origin: origin('rm-3'), from: 1, to: 1 }]);
  });
});
