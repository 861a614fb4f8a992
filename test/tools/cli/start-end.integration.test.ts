/**
 * Parts that end, or have to, under load (scenarios 7 and 25): for want of disk, or because
 * their launcher is gone. Whatever was acknowledged is there afterwards, and the others go on.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { ProcessCluster } from '../../../lab/processes/cluster.js';
import { until } from '../../../lab/processes/until.js';
import type { Client } from '../../../src/client/api.js';
import { connect } from '../../../src/client/connect.js';
import { WebSocketTransport } from '../../../src/platform/transport/ws-transport.js';
import { encodeFrames } from '../../../src/wire/codec.js';
import { PROTOCOL_VERSIONS } from '../../../src/wire/versions.js';
import { HearsayProcess } from './hearsay-process.js';
import { CLIENT_HELLO, impostorHello, replicaHelloAt } from '../../integration/hostile-peer.js';
import { Pace } from '../../integration/support/pace.js';

let loads = 0;

/** Writers of fresh keys: what none of them was told does not count. */
class Load {
  readonly #id = ++loads;
  readonly #pace = new Pace();
  readonly acknowledged: string[] = [];
  #error: Error | null = null;
  #isStopped = false;
  readonly #running: Promise<unknown>;

  constructor(clients: readonly Client[], valueBytes = 10) {
    const value = 'v'.repeat(valueBytes);
    this.#running = Promise.all(
      clients.map(async (client, writer) => {
        for (let i = 0; !this.#isStopped; i++) {
          const key = `load-${this.#id}-${writer}-${i}`;
          try {
            await client.update('set', { key, value }, { timeoutMs: 30_000 });
            this.acknowledged.push(key);
            await this.#pace.pause();
          } catch (error) {
            if (!this.#isStopped) this.#error = error as Error;
            return;
          }
        }
      }),
    );
  }

  /** Waits for so many more acknowledgements. */
  async goesOn(more = 20): Promise<void> {
    const target = this.acknowledged.length + more;
    await this.#pace.hurryUntil(`${more} more updates`, () => {
      if (this.#error !== null) throw this.#error;
      return this.acknowledged.length >= target;
    });
  }

  /** No more updates begin; what is under way when the cluster has gone is nobody's concern. */
  stop(): void {
    this.#isStopped = true;
  }

  async stopped(): Promise<void> {
    this.stop();
    await this.#running;
  }

  async expectAll(client: Client): Promise<void> {
    const keys = [...this.acknowledged];
    while (keys.length > 0) {
      const asked = keys.splice(0, 256).map(async (key) => {
        const { value } = await client.query('get', { key }, { timeoutMs: 30_000 });
        expect(value, key).to.be.a('string');
      });
      await Promise.all(asked);
    }
  }
}

describe('a cluster whose processes end', () => {
  let cluster: ProcessCluster;

  before(async () => {
    cluster = await ProcessCluster.start({ replicas: 3, frontends: 1 });
  });

  after(() => cluster?.close());

  async function startLoad(valueBytes: number): Promise<Load> {
    const clients = await Promise.all(Array.from({ length: 4 }, () => cluster.client()));
    return new Load(clients, valueBytes);
  }

  /** The state of every replica is the same, `rm-2` included. */
  async function expectAgreement(client: Client): Promise<void> {
    await until('all replicas to agree', async () => {
      const { members } = await client.status({ hash: true });
      const hashes = new Set(members.map(({ stateHash }) => stateHash));
      return hashes.size === 1 && !hashes.has(null);
    });
  }

  it('a replica whose disk takes no more ends with 4 and says so; the others go on', async () => {
    const part = cluster.part('rm-2');
    await part.end();
    // A file that would grow beyond 256 KiB cannot be written, as on a full disk.
    part.startBy(['bash', '-c', 'ulimit -f 256 && exec "$@"', 'bash']);
    await part.ready();
    const load = await startLoad(4000);
    const { exitStatus, stderr } = await part.ended();
    expect(stderr).to.match(/^error: rm-2 cannot write to its data directory and stops: [^\n]+\n$/);
    expect(stderr).to.match(/File too large|No space left/);
    expect(exitStatus).to.equal(4);
    await load.goesOn();
    part.start();
    await part.ready();
    await load.goesOn();
    await load.stopped();
    const client = await cluster.client();
    await load.expectAll(client);
    await expectAgreement(client);
  });

  it('a peer of another version that takes the place of a replica is told VERSION, again and again; the others go on', async () => {
    const part = cluster.part('rm-3');
    const hello = await replicaHelloAt(part.address);
    await part.end();
    const froms = ['rm-1', 'fe-1'].map((name) => cluster.part(name).said.length);
    const said: string[] = [];
    const [frame = new Uint8Array()] = encodeFrames([
      { ...impostorHello(hello, 'rm-3'), protocol: [98, 99] },
    ]);
    const listener = await new WebSocketTransport().listen({
      address: part.address,
      onConnection: (connection) => {
        connection.onFrame = () => connection.send(frame);
        connection.onClose = (error) => said.push(error ?? '');
      },
    });
    const client = await cluster.client();
    await client.update('set', { key: 'k', value: 1 });
    const words =
      /VERSION: rm-3 needs protocol 98, and its peer speaks \d+ at most; upgrade hearsay at that peer/;
    await until('several tries', async () => said.length >= 4);
    for (const [index, name] of ['rm-1', 'fe-1'].entries()) {
      await cluster.part(name).says(words, froms[index]);
      expect(cluster.part(name).pid).to.be.a('number');
    }
    expect((await client.query('get', { key: 'k' })).value).to.equal(1);
    await listener.close();
    part.start();
    await part.ready();
    await until('rm-3 to be back', async () => {
      const { members } = await client.status();
      return members.every((member) => member.counted === true);
    });
  });
});

describe('a peer of another version', () => {
  it('that is a client is told so by its library, at once', async () => {
    const transport = new WebSocketTransport();
    const [frame = new Uint8Array()] = encodeFrames([
      {
        kind: 'rejected',
        code: 'VERSION',
        message: 'the peer supports protocol 3 to 4, this process 5 to 6',
      },
    ]);
    const listener = await transport.listen({
      address: '127.0.0.1:0',
      onConnection: (connection) => {
        connection.onFrame = () => {
          connection.send(frame);
          connection.close({ kind: 'version', message: 'no common version' });
        };
      },
    });
    const refused = await connect([`ws://${listener.address}`], { timeoutMs: 5000 }).then(
      () => null,
      (error: unknown) => error,
    );
    expect(refused).to.include({ code: 'VERSION' });
    await listener.close();
    expect(CLIENT_HELLO.protocol).to.deep.equal(PROTOCOL_VERSIONS);
  });
});

describe('a cluster whose launcher ends', () => {
  let folder: string;
  /** The restart that ends one test is the cluster of the next test. */
  let launcher: HearsayProcess;

  async function launch(): Promise<void> {
    const flags = ['--service', 'kv', '--data', folder, '--no-client'];
    launcher = new HearsayProcess('up', '1', '1', ...flags);
    await launcher.untilSaid(/^ready$/m);
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-launcher-'));
    await launch();
  });

  after(async () => {
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true, force: true });
  });

  for (const [what, status, end] of [
    ['a crash', null, (up: HearsayProcess) => up.kill('SIGKILL')],
    ['a closed terminal', 0, (up: HearsayProcess) => up.killGroup('SIGHUP')],
    ['Ctrl-C', 0, (up: HearsayProcess) => up.killGroup('SIGINT')],
    ['SIGTERM to everything', 0, (up: HearsayProcess) => up.killGroup('SIGTERM')],
  ] as const) {
    it(`by ${what}: no process is left, and all that was acknowledged is there`, async () => {
      const up = launcher;
      const clients = await Promise.all(
        Array.from({ length: 4 }, () => connect(up.urls('fe').slice(-1))),
      );
      const load = new Load(clients);
      await load.goesOn(40);
      load.stop();
      end(up);
      expect((await up.ended).status, up.stderr).to.equal(status);
      await up.untilAllEnded();
      await Promise.all(clients.map((client) => client.close()));
      await load.stopped();

      await launch();
      const client = await connect(launcher.urls('fe').slice(-1));
      await load.expectAll(client);
      await client.close();
    });
  }
});
