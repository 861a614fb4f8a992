import { expect } from 'chai';
import { LIMITS } from '../../src/base/limits.js';
import type { Name } from '../../src/base/ids.js';
import { isWriteAwaited } from '../../src/replica/gossip/stability.js';
import type { ReplicaEffect } from '../../src/replica/interface/effects.js';
import type { Gossip } from '../../src/wire/messages.js';
import {
  body,
  connectedReplica,
  linksOf,
  origin,
  record,
  sends,
  sent,
  shown,
  TestReplica,
  ts,
} from './support.js';

/** `12: rm-1:1 rm-1:2'` for each gossip message. */
const gossip = (effects: readonly ReplicaEffect[]): string[] =>
  effects.flatMap((effect) =>
    effect.kind === 'send' && effect.message.kind === 'gossip'
      ? [`${effect.link}: ${effect.message.records.map(shown).join(' ')}`]
      : [],
  );

describe('eager gossip (A11)', () => {
  let replica: TestReplica;
  const acknowledge = (number: number, serial: number, replicaTimestamp = ts({})) =>
    replica.message(10 + number, { kind: 'gossip-acknowledged', serial, replicaTimestamp });

  beforeEach(() => {
    replica = connectedReplica();
  });

  it('only serves fetches while it is off, and catches up when it is on', () => {
    replica.step({ kind: 'disturbance', gossip: 'off', delayMs: 0 });
    replica.update(body(1));
    expect(sends([...replica.durable(), ...replica.wait(3000)], 'gossip')).to.deep.equal([]);
    const ranges = [{ origin: origin('rm-1'), from: 1, to: 1 }];
    const answer = replica.message(12, { kind: 'fetch', serial: 1, ranges });
    expect(sent(answer, 'fetched').records).to.have.length(1);
    const on = replica.step({ kind: 'disturbance', gossip: 'on', delayMs: 0 });
    expect(linksOf(on, 'gossip')).to.deep.equal([12, 13]);
  });

  it('is sent at once, and batched while a message is in flight', () => {
    replica.update(body(1));
    expect(linksOf(replica.durable(), 'gossip')).to.deep.equal([12, 13]);
    replica.update(body(2));
    replica.update(body(3));
    expect(sends(replica.durable(), 'gossip')).to.deep.equal([]);
    const replicaTimestamp = ts({ 'rm-1': 1 });
    const next = replica.message(12, { kind: 'gossip-acknowledged', serial: 1, replicaTimestamp });
    expect(sent(next, 'gossip').records.map(({ seq }) => seq)).to.deep.equal([2, 3]);
  });

  it('carries the body from the first holder, and an alias from the second', () => {
    const holders = (names: string[]): boolean[] => {
      replica = connectedReplica();
      replica.update(body(1), { holders: names as Name[] });
      return sends(replica.durable(), 'gossip').map(({ records }) => 'body' in (records[0] ?? {}));
    };
    expect(holders(['rm-1', 'rm-2']), 'to rm-2 and rm-3').to.deep.equal([false, true]);
    expect(holders(['rm-2', 'rm-1']), 'to rm-2 and rm-3').to.deep.equal([false, false]);
  });

  it('restarts from the timestamp in a greeting, even a lower one', () => {
    replica.update(body(1));
    replica.durable();
    replica.message(12, {
      kind: 'gossip-acknowledged',
      serial: 1,
      replicaTimestamp: ts({ 'rm-1': 1 }),
    });
    replica.down(12);
    const again = replica.peer(2, ts({}), { link: 22, disk: 'd2' });
    expect(sent(again, 'gossip').records.map(({ seq }) => seq)).to.deep.equal([1]);
  });

  it('leaves the records of other origins to anti-entropy', () => {
    replica.gossip(2, [record('rm-2', 1)]);
    expect(sends(replica.durable(), 'gossip'), 'not at once: rm-2 does').to.deep.equal([]);
    const repairs = replica.wait(2500);
    expect(linksOf(repairs, 'gossip')).to.deep.equal([13]);
    expect(sent(repairs, 'gossip').records[0]?.origin).to.equal(origin('rm-2'));
  });

  it('ignores an acknowledgement with an unknown serial', () => {
    replica.update(body(1));
    replica.durable();
    replica.update(body(2));
    replica.durable();
    expect(gossip(acknowledge(2, 77))).to.deep.equal([]);
  });

  it('is acknowledged on receipt, with what is durable here', () => {
    const answer = sent(replica.gossip(2, [record('rm-2', 1)]), 'gossip-acknowledged');
    expect(answer).to.deep.include({ serial: 1, replicaTimestamp: ts({}) });
  });

  it('sends the body to every peer if gossip was off when the update arrived', () => {
    replica.step({ kind: 'disturbance', gossip: 'off', delayMs: 0 });
    replica.update(body(1), { holders: ['rm-1', 'rm-2'] as Name[] });
    replica.durable();
    const effects = replica.step({ kind: 'disturbance', gossip: 'on', delayMs: 0 });
    expect(gossip(effects)).to.deep.equal(['12: rm-1:1', '13: rm-1:1']);
  });

  it('carries the body if the sender is the only holder', () => {
    replica.update(body(1), { holders: ['rm-1'] as Name[] });
    expect(gossip(replica.durable())).to.deep.equal(['12: rm-1:1', '13: rm-1:1']);
  });

  it('bounds the records of a message, and sends the rest after the acknowledgement', () => {
    for (let n = 1; n <= LIMITS.gossipRecords + 3; n++) {
      replica.update(body(n, { user: '', args: {} }));
    }
    const [first] = sends(replica.durable(), 'gossip');
    expect(first?.records).to.have.length(LIMITS.gossipRecords);
    expect(sent(acknowledge(2, 1), 'gossip').records).to.have.length(3);
  });

  it('bounds the bytes of a message, but sends at least one record', () => {
    const args = { value: 'x'.repeat(LIMITS.gossipBytes / 3) };
    for (let n = 1; n <= 3; n++) replica.update(body(n, { args }));
    expect(gossip(replica.durable())).to.deep.equal(['12: rm-1:1', '13: rm-1:1']);
    expect(gossip(acknowledge(2, 1))).to.deep.equal(['12: rm-1:2']);
  });
});

describe('the pause after gossip (A11)', () => {
  const PAUSE_MS = 20;
  let replica: TestReplica;
  const write = (n: number, value = ''): readonly ReplicaEffect[] => {
    replica.update(body(n, { args: { key: 'k', value } }), { holders: ['rm-1', 'rm-2'] as Name[] });
    return replica.durable();
  };
  const fetch = (to: number): readonly ReplicaEffect[] =>
    replica.message(13, {
      kind: 'fetch',
      serial: 1,
      ranges: [{ origin: origin('rm-1'), from: 1, to }],
    });
  const acknowledge = (serial: number): readonly ReplicaEffect[] =>
    replica.message(13, { kind: 'gossip-acknowledged', serial, replicaTimestamp: ts({}) });

  beforeEach(() => {
    replica = new TestReplica({ tuning: { gossipPauseMs: PAUSE_MS } }).peers();
    expect(gossip(write(1))).to.deep.equal(["12: rm-1:1'", '13: rm-1:1']);
  });

  it('batches new records into one message', () => {
    expect(gossip([...write(2), ...write(3)])).to.deep.equal([]);
    expect(gossip(replica.wait(PAUSE_MS - 1))).to.deep.equal([]);
    expect(gossip(replica.wait(1))).to.deep.equal(["12: rm-1:2' rm-1:3'", '13: rm-1:2 rm-1:3']);
  });

  it('does not delay a record after an idle time', () => {
    replica.wait(PAUSE_MS);
    expect(gossip(write(2))).to.deep.equal(["12: rm-1:2'", '13: rm-1:2']);
  });

  it('is skipped for a peer that fetches a record which the pause holds back', () => {
    write(2);
    fetch(2);
    expect(gossip(write(3))).to.deep.equal(['13: rm-1:2 rm-1:3']);
    expect(gossip([...write(4), ...write(5)]), 'acknowledgements set the pace').to.deep.equal([]);
    expect(gossip(acknowledge(2))).to.deep.equal(['13: rm-1:4 rm-1:5']);
  });

  it('is skipped without acknowledgements while messages are sparse', () => {
    write(2);
    fetch(2);
    replica.wait(10);
    for (const n of [3, 4, 5]) {
      replica.wait(10);
      expect(gossip(write(n))).to.include(`13: rm-1:${n}`);
    }
    expect(replica.state.peerByLink.get(13)?.stream.inFlight).to.deep.equal([]);
  });

  it('also ends the delay of writes only if the peer fetches records of another origin', () => {
    write(2);
    fetch(2);
    expect(isWriteAwaited(replica.state, replica.nowMs)).to.equal(false);
    const ranges = [{ origin: origin('rm-2'), from: 1, to: 1 }];
    replica.message(13, { kind: 'fetch', serial: 2, ranges });
    expect(isWriteAwaited(replica.state, replica.nowMs)).to.equal(true);
  });

  it('stays for a peer that fetches a record which was already sent', () => {
    expect(sent(fetch(1), 'fetched').records).to.have.length(1);
    expect(gossip(write(2))).to.deep.equal([]);
  });

  it('replaces the acknowledgement, until 16 KiB have been sent', () => {
    const writeLater = (n: number): number[] =>
      linksOf([...replica.wait(PAUSE_MS), ...write(n, 'x'.repeat(2000))], 'gossip');
    // A character counts as three bytes. The peer on link 12 gets only aliases.
    expect([2, 3, 4, 5].map(writeLater)).to.deep.equal([[12, 13], [12, 13], [12, 13], [12]]);
    expect(gossip(acknowledge(4))).to.deep.equal(['13: rm-1:5']);
    expect(writeLater(6)).to.deep.equal([12, 13]);
  });

  it('spares the receiver the acknowledgement only if the sender says so', () => {
    replica.wait(PAUSE_MS);
    const [small] = sends(write(2), 'gossip');
    replica.wait(PAUSE_MS);
    const [, large] = sends(write(3, 'x'.repeat(20_000)), 'gossip');
    const acknowledgementsOf = (message: Gossip | undefined): number =>
      sends(replica.message(12, { ...(message as Gossip), records: [] }), 'gossip-acknowledged')
        .length;
    expect([small, large].map(acknowledgementsOf)).to.deep.equal([0, 1]);
  });

  it('ends with the connection', () => {
    write(2);
    replica.down(13);
    expect(gossip(replica.peer(3, ts({ 'rm-1': 1 })))).to.deep.equal(['13: rm-1:2']);
  });
});

describe('anti-entropy (A11)', () => {
  let replica: TestReplica;

  beforeEach(() => {
    replica = new TestReplica().peers();
  });

  it('resends unacknowledged records to the peers that lack them', () => {
    replica.update(body(1));
    replica.durable();
    replica.hears(2, ts({ 'rm-1': 1 }));
    const again = replica.wait(3500);
    expect(new Set(linksOf(again, 'gossip'))).to.deep.equal(new Set([13]));
    expect(gossip(again)).to.include('13: rm-1:1');
  });

  it('resends records that a peer acknowledged but did not store', () => {
    replica.update(body(1));
    replica.durable();
    for (const link of [12, 13]) {
      replica.message(link, { kind: 'gossip-acknowledged', serial: 1, replicaTimestamp: ts({}) });
    }
    replica.hears(3, ts({ 'rm-1': 1 }));
    expect(linksOf(replica.wait(2100), 'gossip')).to.deep.equal([12]);
  });

  it('skips records that are newer than one round', () => {
    replica.gossip(2, [record('rm-2', 1)]);
    replica.durable();
    expect(gossip(replica.wait(900))).to.deep.equal([]);
  });

  it('stops when every peer has every record', () => {
    replica.update(body(1));
    replica.durable();
    for (const number of [2, 3]) replica.hears(number, ts({ 'rm-1': 1 }));
    replica.wait(2500);
    expect(gossip(replica.wait(10_000))).to.deep.equal([]);
  });
});
