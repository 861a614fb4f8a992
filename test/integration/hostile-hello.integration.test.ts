/** Sends well-formed hellos that a process must reject with the reason, while it serves other clients. */

import { expect } from 'chai';
import { until } from '../../lab/processes/until.js';
import type { Name } from '../../src/base/ids.js';
import type { Hello, Message, ReplicaHello } from '../../src/wire/messages.js';
import { HostileCluster } from './hostile-cluster.js';
import {
  CLIENT_HELLO,
  frontendHello,
  impostorHello,
  Peer,
  replicaHelloAt,
} from './hostile-peer.js';

describe('the handshake', () => {
  let cluster: HostileCluster;
  let replica: ReplicaHello;

  before(async () => {
    cluster = await HostileCluster.start({ lacksFirst: true });
    replica = await replicaHelloAt(cluster.part('rm-2').address);
  });

  afterEach(() => cluster.isUnharmed());

  after(() => cluster?.close());

  /** Sends the messages, and expects the same reason in the rejection and in the log. */
  async function expectRefusal(
    name: string,
    messages: readonly Message[],
    code: string,
    words: RegExp,
  ): Promise<void> {
    const part = cluster.part(name);
    const from = part.said.length;
    const peer = await Peer.dial(part.address);
    peer.send(...messages);
    const end = await peer.ended();
    expect(end).to.be.an('object').with.property('code', code);
    if (typeof end === 'object') expect(end.message).to.match(words);
    await part.says(words, from);
    const times = part.said
      .slice(from)
      .split('\n')
      .filter((line) => words.test(line)).length;
    expect(times, 'lines in the log').to.equal(1);
  }

  for (const [protocol, words] of [
    [[3, 12], /speaks protocol 12 at most, and its peer needs 13; upgrade hearsay at /],
    [[98, 99], /needs protocol 98, and its peer speaks \d+ at most; upgrade hearsay at that peer/],
  ] as const)
    it(`rejects protocols ${protocol.join(' to ')}, and names the side to upgrade`, async () => {
      for (const hello of [CLIENT_HELLO, frontendHello(replica), replica] as Hello[]) {
        await expectRefusal('fe-1', [{ ...hello, protocol }], 'VERSION', words);
        await expectRefusal('rm-2', [{ ...hello, protocol }], 'VERSION', words);
      }
    });

  it('rejects a client at a replica', async () => {
    const words = /rm-2 is a replica; clients connect to a front end/;
    await expectRefusal('rm-2', [CLIENT_HELLO], 'INVALID', words);
  });

  it('rejects a client of another service', async () => {
    const words = /this front end serves kv, not films/;
    await expectRefusal('fe-1', [{ ...CLIENT_HELLO, service: 'films' }], 'INVALID', words);
  });

  it('rejects a replica or another front end at a front end', async () => {
    const words = /fe-1 is a front end; only clients connect to it/;
    await expectRefusal('fe-1', [impostorHello(replica, 'rm-1')], 'INVALID', words);
    await expectRefusal('fe-1', [frontendHello(replica)], 'INVALID', words);
  });

  it('rejects a peer of another cluster, service or schema', async () => {
    const impostor = impostorHello(replica, 'rm-1');
    for (const hello of [impostor, frontendHello(replica)]) {
      const other = (change: Partial<ReplicaHello['cluster']>) =>
        [{ ...hello, cluster: { ...hello.cluster, ...change } } as Hello] as const;
      await expectRefusal(
        'rm-2',
        other({ clusterId: 'feed' }),
        'INVALID',
        /belongs to cluster feed/,
      );
      await expectRefusal(
        'rm-2',
        other({ service: 'films' }),
        'INVALID',
        /the peer runs service films/,
      );
      await expectRefusal(
        'rm-2',
        other({ schemaHash: 'beef' }),
        'VERSION',
        /different tables at the peer \(schema beef\)/,
      );
      await expectRefusal('rm-2', other({ serviceVersion: [8, 9] }), 'VERSION', /version 8 to 9/);
    }
  });

  it("rejects a replica with the receiver's name", async () => {
    const words = /rm-2 is the name of this replica/;
    await expectRefusal('rm-2', [impostorHello(replica, 'rm-2')], 'REFUSED', words);
  });

  it('rejects a replica that began with another state', async () => {
    const hello = { ...impostorHello(replica, 'rm-1'), initialHash: 'cafe' };
    const words = /rm-1 began with state cafe, rm-2 with [0-9a-f]{32}; start all replicas/;
    await expectRefusal('rm-2', [hello], 'INVALID', words);
  });

  it('rejects another identity with the name of a connected member', async () => {
    const words = /rm-3 is the name of rm-3\.\w+, which is connected/;
    await expectRefusal('rm-2', [impostorHello(replica, 'rm-3')], 'REFUSED', words);
  });

  it('rejects a second hello', async () => {
    const words = /a second hello/;
    await expectRefusal('fe-1', [CLIENT_HELLO, CLIENT_HELLO], 'INVALID', words);
    const hello = frontendHello(replica);
    await expectRefusal('rm-2', [hello, hello], 'INVALID', words);
    // The same of one front end would not be said again within a minute.
    const another = { ...hello, name: 'fe-8' as Name };
    await expectRefusal('rm-2', [another, impostorHello(replica, 'rm-1')], 'INVALID', words);
  });

  it("keeps a member's link if a front end uses that member's name", async () => {
    const hello = { ...frontendHello(replica), name: 'rm-1' as Name };
    const part = cluster.part('rm-2');
    const from = part.said.length;
    const peer = await Peer.greet(part.address, hello);
    await peer.first('heartbeat');
    // The log is in order, so a line about rm-1 would precede this rejection.
    await expectRefusal(
      'rm-2',
      [{ ...impostorHello(replica, 'rm-8'), initialHash: 'cafe' }],
      'INVALID',
      /rm-8 began with/,
    );
    expect(part.said.slice(from)).not.to.contain('replaces this one');
    peer.close();
  });

  it('replaces an impostor when the real member connects', async () => {
    const { address } = cluster.part('rm-2');
    const from = cluster.part('rm-2').said.length;
    const impostor = await Peer.greet(address, impostorHello(replica, 'rm-1'));
    await impostor.first('hello');
    cluster.part('rm-1').start();
    expect(await impostor.ended()).to.deep.equal({
      code: 'UNAVAILABLE',
      message: 'a newer connection of rm-1 replaces this one',
    });
    await cluster.part('rm-2').says(/a newer connection of rm-1 replaces this one/, from);
    const client = await cluster.connect();
    await client.update('set', { key: 'after', value: 1 });
    await until('all replicas to agree', async () => {
      const { members } = await client.status({ hash: true });
      const hashes = members.map(({ stateHash }) => stateHash);
      return hashes.every((hash) => typeof hash === 'string' && hash === hashes[0]);
    });
  });
});
