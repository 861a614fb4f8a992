/** A few large values reach the bounds of a replica long before their number does. */

import { expect } from 'chai';
import { bytesOf } from '../../src/base/bytes.js';
import { LIMITS } from '../../src/base/limits.js';
import type { UpdateBody } from '../../src/log/record.js';
import type { ReplicaEffect } from '../../src/replica/interface/effects.js';
import { laggards, logBytes } from '../../src/replica/gossip/compaction.js';
import { reflectedBy } from '../../src/replica/snapshots.js';
import type { Heartbeat } from '../../src/wire/messages.js';
import { FormedCluster } from '../../lab/cores/formed-cluster.js';
import {
  body,
  connectedReplica,
  record,
  sends,
  sent,
  type TestReplica,
  ts,
  updateOf,
  WALL_MS,
} from './support.js';

const args = { key: 'k', value: 'x'.repeat(100_000) };
const BYTES = bytesOf(args);
const FULL_QUEUE = Math.ceil(LIMITS.queueBytes / BYTES);

const large = (n: number): UpdateBody => body(n, { args });

/** A replica whose log has reached twice its limit, with four updates. */
function filled(): TestReplica {
  const replica = connectedReplica({ tuning: { logBytesLimit: 2 * BYTES, keepsBacklog: false } });
  for (let n = 1; n <= 4; n++) replica.update(large(n));
  replica.durable();
  replica.hears(2, ts({ 'rm-1': 4 }));
  replica.step({ kind: 'clock', wallMs: WALL_MS });
  return replica;
}

describe('the estimated memory of a value', () => {
  it('covers wide characters and empty objects', () => {
    expect(bytesOf('x'.repeat(10_000))).to.be.closeTo(10_000, 100);
    expect(bytesOf('€'.padEnd(10_000, 'x'))).to.be.closeTo(20_000, 100);
    expect(bytesOf(Array.from({ length: 1000 }, () => ({})))).to.be.above(50_000);
  });
});

describe('the byte limit of the logs (A13)', () => {
  it('declines updates until the member that lacks them is back', () => {
    const replica = filled();
    const { code, message } = sent(replica.update(large(5)), 'declined');
    expect(code).to.equal('OVERLOADED');
    expect(message).to.contain('KiB of updates that rm-3 lack');
    replica.hears(3, ts({ 'rm-1': 3 }));
    replica.step({ kind: 'snapshot-saved', ...reflectedBy(replica.state) });
    expect(logBytes(replica.state)).to.equal(BYTES);
    expect(sends(replica.update(large(5)), 'declined')).to.deep.equal([]);
  });

  it('names that member for retirement', () => {
    const replica = filled();
    replica.nowMs += 10_000;
    replica.step({ kind: 'clock', wallMs: WALL_MS });
    expect(laggards(replica.state).map(({ name }) => name)).to.deep.equal(['rm-3']);
  });

  it('stops the peers of a replica that their updates have filled, until it has room or is gone', () => {
    const full = filled();
    const heartbeatOf = (): Heartbeat => {
      full.nowMs += 1000;
      return sends(full.step({ kind: 'tick' }), 'heartbeat')[0] ?? expect.fail('no heartbeat');
    };
    const withRoom = heartbeatOf();
    full.gossip(2, [record('rm-2', 1, large(5)), record('rm-2', 2, large(6))]);
    const peer = connectedReplica();
    peer.message(12, heartbeatOf());
    expect(sent(peer.update(body(1)), 'declined').message).to.contain('the log of rm-2 is full');
    peer.message(12, withRoom);
    expect(sends(peer.update(body(1)), 'declined')).to.deep.equal([]);
    peer.message(12, heartbeatOf());
    peer.step({ kind: 'link-down', link: 12 });
    expect(sends(peer.update(body(2)), 'declined')).to.deep.equal([]);
  });

  it('counts the two records of an update once', () => {
    const replica = filled();
    replica.gossip(2, [record('rm-2', 1, large(1))]);
    expect([replica.state.log.size, logBytes(replica.state)]).to.deep.equal([5, 4 * BYTES]);
  });

  for (const tuning of [{ logLimit: 3 }, { logBytesLimit: 3 * bytesOf({ amount: 1 }) }]) {
    it(`bounds the forced log by ${Object.keys(tuning).join()}`, () => {
      const cluster = new FormedCluster({ tuning });
      const primary = cluster.elect();
      for (let n = 1; n <= 6; n++) cluster.ask(primary, { n });
      cluster.run(100);
      const [another, retry] = [cluster.ask(primary, { n: 7 }), cluster.ask(primary, { n: 1 })];
      expect(cluster.answer(another, 'declined').code).to.equal('OVERLOADED');
      cluster.answer(retry, 'forced-answered');
    });
  }

  it('is not reached through pauses between full gossip messages', () => {
    const replica = connectedReplica({ tuning: { gossipPauseMs: 20 } });
    for (let n = 1; n <= 3; n++) replica.update(large(n));
    replica.durable();
    const replicaTimestamp = ts({});
    const next = replica.message(12, { kind: 'gossip-acknowledged', serial: 1, replicaTimestamp });
    expect(sent(next, 'gossip').records.map(({ seq }) => seq)).to.deep.equal([2]);
  });
});

describe('an update over the quota (A18)', () => {
  const ask = (replica: TestReplica, n: number, prev = ts({})): ReplicaEffect[] =>
    replica.step({
      kind: 'update',
      link: 1,
      request: updateOf(body(n), { prev }),
      body: body(n),
      ordering: 'causal',
      objection: { code: 'TOO_LARGE', message: 'full' },
      wallMs: WALL_MS,
    });

  it('is acknowledged if a peer has accepted it', () => {
    const replica = connectedReplica();
    expect(sent(ask(replica, 1), 'declined').code).to.equal('TOO_LARGE');
    replica.gossip(2, [record('rm-2', 1, body(1))]);
    replica.durable();
    sent(ask(replica, 1), 'acknowledged');
  });

  it('is declined also after it has waited for its dependencies', () => {
    const replica = connectedReplica();
    ask(replica, 1, ts({ 'rm-2': 1 }));
    expect(sent(replica.gossip(2, [record('rm-2', 1)]), 'declined').code).to.equal('TOO_LARGE');
  });
});

describe('the byte limit of queues', () => {
  for (const ordering of ['causal', 'forced'] as const) {
    it(`bounds waiting ${ordering} updates, until their time is up`, () => {
      const replica = connectedReplica();
      const declinesOf = (n: number): string[] => {
        const request = updateOf(large(n), { requestId: n, prev: ts({ 'rm-2': 1 }) });
        const update = { link: 1, request, body: large(n), ordering, wallMs: WALL_MS };
        return sends(replica.step({ kind: 'update', ...update }), 'declined').map(
          ({ code }) => code,
        );
      };
      for (let n = 1; n <= FULL_QUEUE; n++) expect(declinesOf(n)).to.deep.equal([]);
      expect(declinesOf(FULL_QUEUE + 1)).to.deep.equal(['OVERLOADED']);
      replica.nowMs += LIMITS.timeoutMs;
      replica.step({ kind: 'tick' });
      expect(declinesOf(FULL_QUEUE + 1)).to.deep.equal([]);
    });
  }

  it('bounds out-of-order records, and still takes the one that they wait for', () => {
    const replica = connectedReplica();
    for (let seq = 2; seq < 2 * FULL_QUEUE; seq++)
      replica.gossip(2, [record('rm-2', seq, large(seq))]);
    expect(replica.state.early.size).to.equal(FULL_QUEUE);
    replica.gossip(2, [record('rm-2', 1, large(1))]);
    expect([replica.state.log.size, replica.state.early.bytes]).to.deep.equal([FULL_QUEUE + 1, 0]);
  });
});
