/**
 * A client whose cluster is gone while another one answers at its addresses: it is told once, in words,
 * nothing is repeated there that may have been done before, and it goes on. The front ends are scripted.
 */

import { expect } from 'chai';
import { HearsayError } from '../../src/base/errors.js';
import type { Name, Origin, SessionId } from '../../src/base/ids.js';
import { SeededRandom } from '../../src/base/random.js';
import type { ClientOptions } from '../../src/client/api.js';
import { SessionClient } from '../../src/client/client.js';
import type { Connection, Listener } from '../../src/platform/ports/transport.js';
import { VirtualScheduler } from '../../lab/sim/hosts/virtual-scheduler.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import { MemoryNetwork } from '../../lab/network/memory-transport.js';
import { decodeFrame, encodeFrames, PROTOCOL_VERSIONS } from '../../src/wire/codec.js';
import { UNKNOWN_CLUSTER } from '../../src/wire/messages/hello.js';
import type { ClientUpdate, FrontendHello, Message } from '../../src/wire/messages.js';
import { passing } from '../sim/passing.js';

const OLD = 'old';
const NEW = 'new';

const helloOf = (clusterId: string): FrontendHello => ({
  kind: 'hello',
  role: 'frontend',
  protocol: PROTOCOL_VERSIONS,
  name: 'fe-1' as Name,
  address: 'fe:1',
  cluster: {
    ...{ clusterId, generation: 0, epoch: 1 },
    ...{ service: 'kv', serviceVersion: [1, 1], schemaHash: '' },
  },
  operations: [],
});

/** Front ends at addresses `1`, `2` …, each of a cluster that may change. */
class Places {
  readonly scheduler = new VirtualScheduler();
  readonly #random = new SeededRandom(1);
  readonly #network = new MemoryNetwork({ scheduler: this.scheduler, random: this.#random });
  readonly #running = new Map<number, { listener: Listener; connections: Set<Connection> }>();
  /** Updates that came, as `old 1`: by whose front end, with which number in its session. */
  readonly updates: string[] = [];
  readonly sessions = new Set<string>();
  /** Updates are answered; else they wait for ever. */
  answers = true;

  async start(number: number, clusterId: string): Promise<void> {
    const connections = new Set<Connection>();
    const listener = await this.#network.transport(`fe-${number}`).listen({
      address: `fe-${number}:1`,
      onRejected: () => {},
      onConnection: (connection) => {
        connections.add(connection);
        connection.onFrame = (frame) => {
          for (const message of decodeFrame(frame)) this.#hear(connection, clusterId, message);
        };
      },
    });
    this.#running.set(number, { listener, connections });
  }

  async stop(number: number): Promise<void> {
    const running = this.#running.get(number);
    for (const connection of running?.connections ?? []) {
      connection.close({ kind: 'going-away', message: 'it ends' });
    }
    if (running !== undefined) await this.until(running.listener.close());
  }

  async client(numbers: readonly number[], options: ClientOptions = {}): Promise<SessionClient> {
    const { scheduler } = this;
    const transport = this.#network.transport('client');
    const components = { scheduler, random: this.#random, transport };
    const addresses = numbers.map((number) => `fe-${number}:1`);
    const client = new SessionClient(components, addresses, 'session-1' as SessionId, options);
    await this.until(client.ready());
    return client;
  }

  until<Value>(promise: Promise<Value>): Promise<Value> {
    return passing(this.scheduler, promise);
  }

  run(forMs: number): Promise<void> {
    return this.until(new Promise((resolve) => void this.scheduler.after(forMs, resolve)));
  }

  /** The error of a request that must fail. */
  async failure(request: Promise<unknown>): Promise<HearsayError> {
    const error: unknown = await this.until(
      request.then(() => null).catch((error: unknown) => error),
    );
    expect(error).to.be.instanceOf(HearsayError);
    return error as HearsayError;
  }

  #hear(connection: Connection, clusterId: string, message: Message): void {
    const say = (answer: Message): void => {
      for (const frame of encodeFrames([answer])) connection.send(frame);
    };
    if (message.kind === 'hello') {
      connection.accepted();
      say(helloOf(clusterId));
    } else if (message.kind === 'client-update') {
      this.updates.push(`${clusterId} ${message.n}`);
      this.sessions.add(message.session);
      if (this.answers) say(this.#done(clusterId, message));
    } else if ('requestId' in message) {
      const { requestId } = message;
      const words = `refused by ${clusterId}`;
      say({ kind: 'failed', requestId, code: 'INVALID', message: words, definite: true });
    }
  }

  #done(clusterId: string, { requestId, n, prev }: ClientUpdate): Message {
    const origin = `rm-1.${clusterId.replace('.', '')}~s1` as Origin;
    const foreign = [...prev.entries()].filter(([each]) => each !== origin);
    expect(foreign, 'depends on nothing of another cluster').to.deep.equal([]);
    const timestamp = VectorTimestamp.of([[origin, n]]);
    const latest = { physicalMs: 1, logical: 0 };
    return { kind: 'updated', requestId, copies: 2, timestamp, latest, result: null };
  }
}

describe('a client whose cluster was replaced', () => {
  let places: Places;

  beforeEach(async () => {
    places = new Places();
    await places.start(1, OLD);
  });

  it('is told so once, at its next request, and goes on in a session that has seen nothing', async () => {
    const client = await places.client([1]);
    await places.until(client.update('set'));
    await places.stop(1);
    await places.start(1, NEW);
    await places.run(2000);
    const error = await places.failure(client.update('set'));
    expect(error).to.include({ code: 'UNAVAILABLE', definite: true });
    expect(error.message)
      .to.include('serves cluster new')
      .and.include('cluster old')
      .and.include('not sent');
    await places.until(client.update('set'));
    expect(client.timestamp).to.deep.equal({ 'rm-1.new~s1': 1 });
    expect(places.updates).to.deep.equal(['old 1', 'new 1']);
    expect(places.sessions.size).to.equal(2);
  });

  it('is told that an update under way may have been done; it is not repeated, nor is what waits behind it', async () => {
    const client = await places.client([1]);
    places.answers = false;
    const requests = [client.update('set'), client.update('set')];
    const failures = Promise.all(requests.map((each) => each.catch((error: unknown) => error)));
    await places.run(100);
    await places.stop(1);
    await places.start(1, NEW);
    const [unknown, unsent] = (await places.until(failures)) as HearsayError[];
    expect(unknown).to.include({ code: 'UNAVAILABLE', definite: false });
    expect(unknown?.message).to.include('may have taken effect').and.include('not retried');
    expect(unsent).to.include({ code: 'UNAVAILABLE', definite: true });
    places.answers = true;
    await places.until(client.update('set'));
    expect(places.updates).to.deep.equal(['old 1', 'new 1']);
  });

  it('goes on in its session where a backup of its cluster does, and sends again what was under way', async () => {
    const client = await places.client([1]);
    await places.until(client.update('set'));
    places.answers = false;
    const underWay = client.update('set');
    await places.run(100);
    await places.stop(1);
    places.answers = true;
    await places.start(1, `${OLD}.x7`);
    await places.until(underWay);
    expect(places.updates).to.deep.equal(['old 1', 'old 2', 'old.x7 2']);
    const error = await places.failure(client.update('set'));
    expect(error).to.include({ code: 'UNAVAILABLE', definite: true });
    expect(error.message).to.include('restored from a backup').and.include('not sent');
    await places.until(client.update('set'));
    expect(places.updates.at(-1)).to.equal('old.x7 3');
    expect(places.sessions.size).to.equal(1);
  });

  it('is told nothing where it had seen nothing', async () => {
    const client = await places.client([1]);
    await places.stop(1);
    await places.start(1, NEW);
    await places.until(client.update('set'));
    expect(places.updates).to.deep.equal(['new 1']);
  });

  it('stays with its own one while that answers anywhere, though another one is listed too', async () => {
    await places.start(2, NEW);
    await places.start(3, OLD);
    const client = await places.client([1, 2, 3]);
    await places.until(client.update('set'));
    await places.stop(1);
    await places.until(client.update('set'));
    expect(places.updates).to.deep.equal(['old 1', 'old 2']);
  });

  it('waits for its own one to come back, and then goes to another one that answers elsewhere', async () => {
    await places.start(2, NEW);
    const client = await places.client([1, 2]);
    await places.until(client.update('set'));
    await places.stop(1);
    const soon = await places.failure(client.update('set', {}, { timeoutMs: 1500 }));
    expect(soon.message).to.include('fe-2:1 serves cluster new').and.include('not there');
    await places.start(1, OLD);
    await places.until(client.update('set'));
    await places.stop(1);
    const error = await places.failure(client.update('set'));
    expect(error.message).to.include('starts a new session');
    await places.until(client.update('set'));
    expect(places.updates.at(-1)).to.equal('new 1');
  });

  it('takes no front end for its own that has not found its replicas yet', async () => {
    const client = await places.client([1]);
    await places.until(client.update('set'));
    await places.stop(1);
    await places.start(1, UNKNOWN_CLUSTER);
    const error = await places.failure(client.update('set', {}, { timeoutMs: 1000 }));
    expect(error.message).to.include('has not found its replicas yet');
    await places.stop(1);
    await places.start(1, OLD);
    await places.until(client.update('set'));
    expect(places.updates).to.deep.equal(['old 1', 'old 3']);
  });
});

describe("an operator's request between two connections", () => {
  /** Asks after the first front end has stopped. The others then follow at its address. */
  async function replyAfter(first: string, ...later: string[]): Promise<string> {
    const places = new Places();
    await places.start(1, first);
    const client = await places.client([1], { timeoutMs: 60_000 });
    await places.stop(1);
    await places.run(100);
    const reply = client.retire('rm-1').then(String, (error: Error) => error.message);
    for (const clusterId of later) {
      await places.start(1, clusterId);
      await places.run(2000);
      await places.stop(1);
    }
    return places.until(reply);
  }

  it('waits until a restarted front end has found its replicas', async () => {
    expect(await replyAfter(OLD, UNKNOWN_CLUSTER, OLD)).to.equal('refused by old');
  });

  it('goes to any cluster if the client knew none', async () => {
    expect(await replyAfter(UNKNOWN_CLUSTER, NEW)).to.equal('refused by new');
  });

  it('never goes to another cluster', async () => {
    expect(await replyAfter(OLD, NEW)).to.include('another cluster has replaced');
    expect(await replyAfter(OLD, UNKNOWN_CLUSTER, NEW)).to.include('another cluster has replaced');
  });
});
