/** Sends forged records and ranges to a replica, under a member's name. */

import { expect } from 'chai';
import type { Origin, SessionId } from '../../src/base/ids.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import { bodyDigest } from '../../src/wire/digest.js';
import type { LogRecord } from '../../src/log/record.js';
import type { Message, ReplicaHello } from '../../src/wire/messages.js';
import { HostileCluster } from './hostile-cluster.js';
import { replicaQuery } from './hostile-messages.js';
import {
  forgedTimestamp,
  frontendHello,
  impostorHello,
  Peer,
  replicaHelloAt,
} from './hostile-peer.js';
import { until } from '../../lab/processes/until.js';

const SESSION = 'forged-session' as SessionId;

function record(
  origin: Origin,
  seq: number,
  change: Partial<LogRecord['body']> = {},
  prev = VectorTimestamp.zero,
): LogRecord {
  const body = {
    session: SESSION,
    n: seq,
    stamp: { physicalMs: 1_600_000_000_000, logical: seq },
    operation: 'add',
    args: { key: 'forged', amount: 1 },
    user: '',
    ...change,
  };
  const digest = bodyDigest(body.operation, body.args, body.user, body.stamp, body.session);
  return { origin, seq, prev, body: { ...body, digest } };
}

describe('a replica with a lying peer', () => {
  let cluster: HostileCluster;
  let replica: ReplicaHello;
  let liar: ReplicaHello;

  before(async () => {
    cluster = await HostileCluster.start({ lacksFirst: true });
    replica = await replicaHelloAt(cluster.part('rm-2').address);
    liar = impostorHello(replica, 'rm-1');
  });

  afterEach(async () => {
    await cluster.isUnharmed();
    await agree();
  });

  after(() => cluster?.close());

  /** Waits for equal hashes at rm-2 and rm-3. The witness keeps writing, so that takes several tries. */
  async function agree(): Promise<void> {
    const client = await cluster.connect();
    await until('rm-2 and rm-3 to agree', async () => {
      const { members } = await client.status({ hash: true });
      const [, second, third] = members.map(({ stateHash }) => stateHash);
      return typeof second === 'string' && second === third;
    });
    await client.close();
  }

  async function lie(...messages: readonly Message[]): Promise<Peer> {
    const peer = await Peer.greet(cluster.part('rm-2').address, liar);
    peer.send(...messages);
    return peer;
  }

  const gossip = (serial: number, ...records: readonly LogRecord[]): Message => ({
    kind: 'gossip',
    serial,
    replicaTimestamp: VectorTimestamp.zero,
    epoch: 1,
    records,
  });

  /** Adds 1 to a counter of the test's own. */
  const adding = (key: string) => ({
    session: `forged-${key}` as SessionId,
    args: { key, amount: 1 },
  });

  /** Reads a counter at rm-2 itself, after rm-2 has handled the gossip. */
  async function countAfter(peer: Peer, key: string): Promise<unknown> {
    await peer.first('gossip-acknowledged');
    // A record of rm-2's own origin would be executed only after a sync.
    await cluster.isServed();
    const frontend = await Peer.greet(cluster.part('rm-2').address, frontendHello(replica));
    frontend.send({ ...replicaQuery(1), operation: 'count', args: { key } });
    const { outcome } = await frontend.first('answer');
    frontend.close();
    return outcome;
  }

  const ZERO = { kind: 'value', value: 0 };

  it('fetches the record before a gap, and executes none after the gap', async () => {
    const { origin } = liar;
    const records = Array.from({ length: 500 }, (_, at) => record(origin, at + 2, adding('gap')));
    const peer = await lie(gossip(1, ...records));
    // The replica asks its peers in turn.
    await until('a fetch of the first record', async () =>
      peer.received
        .flatMap((message) => (message.kind === 'fetch' ? message.ranges : []))
        .some((range) => range.origin === origin && range.from === 1 && range.to === 1),
    );
    expect(await countAfter(peer, 'gap')).to.deep.equal(ZERO);
  });

  it('executes no record whose dependencies do not exist', async () => {
    const origin = `${liar.memberId}~start1` as Origin;
    const forged = record(origin, 1, adding('prev'), forgedTimestamp(1000, 'prev'));
    expect(await countAfter(await lie(gossip(1, forged)), 'prev')).to.deep.equal(ZERO);
  });

  it('ignores received records of its own origin', async () => {
    const { origin, replicaTimestamp } = await replicaHelloAt(cluster.part('rm-2').address);
    // The witness keeps writing. One of these records is still the next, so no gap keeps them out.
    const next = replicaTimestamp.get(origin) + 1;
    const records = Array.from({ length: 1000 }, (_, at) =>
      record(origin, next + at, adding('own')),
    );
    expect(await countAfter(await lie(gossip(1, ...records)), 'own')).to.deep.equal(ZERO);
    const later = await replicaHelloAt(cluster.part('rm-2').address);
    expect(later.replicaTimestamp.get(origin)).to.be.below(next + 999);
  });

  for (const [what, change, words] of [
    ['an unknown operation', { operation: 'explode' }, /kv has no update "explode"/],
    ['an unknown argument', { args: { key: 'k', amount: 1, colour: 7 } }, /colour/],
  ] as const) {
    it(`rejects a record with ${what} before storing it`, async () => {
      const from = cluster.part('rm-2').said.length;
      const origin = `${liar.memberId}~bad${what.length}` as Origin;
      for (const message of [
        gossip(1, record(origin, 1, change)),
        {
          kind: 'fetched',
          serial: 1,
          replicaTimestamp: VectorTimestamp.zero,
          epoch: 1,
          records: [record(origin, 1, change)],
          entries: [],
        } as const,
      ]) {
        const end = await (await lie(message)).ended();
        if (typeof end === 'string') throw new Error(end);
        expect(end).to.include({ code: 'INVALID' });
        expect(end.message).to.match(words);
        await cluster.part('rm-2').says(words, from);
      }
    });
  }

  it('sends each record once for 4,096 overlapping, endless ranges', async () => {
    const { replicaTimestamp } = await replicaHelloAt(cluster.part('rm-2').address);
    const [origin] = [...replicaTimestamp.entries()].sort(([, a], [, b]) => b - a)[0] ?? [];
    if (origin === undefined) throw new Error('rm-2 holds nothing');
    const range = { origin, from: 1, to: Number.MAX_SAFE_INTEGER };
    const ranges = Array.from({ length: 4096 }, () => range);
    const peer = await lie(
      { kind: 'fetch', serial: 1, ranges },
      { kind: 'fetch', serial: 2, ranges },
    );
    const { records } = await peer.first('fetched');
    expect(records.length).to.be.within(1, 2000);
    expect(new Set(records.map(({ seq }) => seq)).size).to.equal(records.length);
  });
});
