/**
 * Walks the rules in section 2 of Ladin, Liskov, Shrira and Ghemawat, "Providing high availability using lazy
 * replication" (1992). The replica under test is rm-1, and its peers are rm-2 and rm-3.
 */

import { expect } from 'chai';
import { reflectedBy } from '../../src/replica/snapshots.js';
import {
  applied,
  body,
  connectedReplica,
  effectsOf,
  linksOf,
  record,
  sends,
  sent,
  shown,
  type TestReplica,
  ts,
} from './support.js';

const [TO_RM2, TO_RM3] = [12, 13];

describe('the rules of lazy replication', () => {
  let replica: TestReplica;
  const replicaTS = () => replica.state.durable.value();
  const valueTS = () => replica.state.value.value();

  beforeEach(() => {
    replica = connectedReplica();
  });

  describe('accepting (onUpdates in updates.ts)', () => {
    it("logs an update, and returns its prev with the replica's own component advanced", () => {
      replica.gossip(2, [record('rm-2', 1)]);
      const beforeDisk = replica.update(body(1), { prev: ts({ 'rm-2': 1 }) });
      expect(sends(beforeDisk, 'acknowledged')).to.deep.equal([]);
      const { timestamp } = sent(replica.durable(), 'acknowledged');
      expect(timestamp).to.deep.equal(ts({ 'rm-1': 1, 'rm-2': 1 }));
      expect(replicaTS()).to.deep.equal(timestamp);
    });
  });

  describe('stability (executeStable in stability.ts)', () => {
    it('executes a record only when prev <= valueTS', () => {
      const dependent = record('rm-3', 1, body(2), ts({ 'rm-2': 1 }));
      expect(applied(replica.gossip(3, [dependent]))).to.deep.equal([]);
      expect(applied(replica.gossip(2, [record('rm-2', 1, body(1))]))).to.deep.equal([1, 2]);
      expect(valueTS()).to.deep.equal(ts({ 'rm-2': 1, 'rm-3': 1 }));
    });
  });

  describe('queries (onQuery in queries.ts)', () => {
    it('answers a query only when prev <= valueTS, and fetches the missing records', () => {
      const waiting = replica.query({ prev: ts({ 'rm-2': 1 }) });
      expect(effectsOf(waiting, 'read')).to.deep.equal([]);
      expect(linksOf(waiting, 'fetch')).to.deep.equal([TO_RM2]);
      const [read] = effectsOf(replica.fetched(2, [record('rm-2', 1)]), 'read');
      expect(read?.basis.valueTimestamp).to.deep.equal(ts({ 'rm-2': 1 }));
    });
  });

  describe('gossip (selectGossip and onGossip in gossip.ts)', () => {
    it("merges a message's records into the log, and its timestamp into the timestamp table", () => {
      replica.gossip(2, [record('rm-2', 1)], ts({ 'rm-2': 1, 'rm-3': 4 }));
      expect(replica.records.map(shown)).to.deep.equal(['rm-2:1']);
      const row = replica.state.peerByLink.get(TO_RM2)?.timestamp;
      expect(row).to.deep.equal(ts({ 'rm-2': 1, 'rm-3': 4 }));
    });

    it("sends a replica's own records at once, and leaves other records to their creator", () => {
      replica.gossip(2, [record('rm-2', 1)]);
      replica.update(body(1));
      const messages = sends(replica.durable(), 'gossip');
      expect(messages.map(({ records }) => records.map(shown))).to.deep.equal([
        ['rm-1:1'],
        ['rm-1:1'],
      ]);
    });

    it('later sends a peer all records that the timestamp table does not show at that peer', () => {
      replica.gossip(2, [record('rm-2', 1), record('rm-2', 2)]);
      replica.hears(3, ts({ 'rm-2': 1 }));
      replica.durable();
      // Anti-entropy sends a record that has been durable for a whole period of one second.
      const effects = replica.wait(2000);
      expect(linksOf(effects, 'gossip')).to.deep.equal([TO_RM3]);
      expect(sent(effects, 'gossip').records.map(shown)).to.deep.equal(['rm-2:2']);
      expect(sent(effects, 'gossip').replicaTimestamp).to.deep.equal(replicaTS());
    });
  });

  describe('duplicates (addKnown in updates.ts, execute in stability.ts)', () => {
    it('answers a retry with the first timestamp, and logs no further record', () => {
      replica.update(body(1));
      const first = sent(replica.durable(), 'acknowledged');
      const retry = sent(replica.update(body(1)), 'acknowledged');
      expect(retry.timestamp).to.deep.equal(first.timestamp);
      expect(replica.records.map(shown)).to.deep.equal(['rm-1:1']);
    });

    it('executes an update once although two replicas have logged it', () => {
      expect(applied(replica.gossip(2, [record('rm-2', 1, body(1))]))).to.deep.equal([1]);
      expect(applied(replica.gossip(3, [record('rm-3', 1, body(1))]))).to.deep.equal([]);
      expect(valueTS()).to.deep.equal(ts({ 'rm-2': 1, 'rm-3': 1 }));
    });
  });

  describe('discarding (compactableUpdates in compaction.ts)', () => {
    const recordsAfterSnapshot = () => {
      replica.step({ kind: 'snapshot-saved', ...reflectedBy(replica.state) });
      return replica.state.log.length - replica.state.log.base;
    };

    it('discards a record only when the timestamp table shows it at every replica', () => {
      replica.update(body(1));
      replica.durable();
      replica.hears(2, ts({ 'rm-1': 1 }));
      expect(recordsAfterSnapshot(), 'rm-3 may lack the record').to.equal(1);
      replica.hears(3, ts({ 'rm-1': 1 }));
      expect(recordsAfterSnapshot()).to.equal(0);
    });

    it('keeps a record until a snapshot of the state reflects it', () => {
      const beforeUpdate = reflectedBy(replica.state);
      replica.update(body(1));
      replica.durable();
      for (const peer of [2, 3]) replica.hears(peer, ts({ 'rm-1': 1 }));
      replica.step({ kind: 'snapshot-saved', ...beforeUpdate });
      expect(replica.records.map(shown)).to.deep.equal(['rm-1:1']);
    });

    it('still recognizes a retry of a discarded update', () => {
      replica.update(body(1));
      replica.durable();
      for (const peer of [2, 3]) replica.hears(peer, ts({ 'rm-1': 1 }));
      expect(recordsAfterSnapshot()).to.equal(0);
      const effects = [...replica.update(body(1)), ...replica.durable()];
      expect(sent(effects, 'acknowledged').timestamp).to.deep.equal(ts({ 'rm-1': 1 }));
      expect(applied(effects)).to.deep.equal([]);
    });
  });
});
