/** What a program hears and says of its client's connection: events, signals, giving up, the end of a block. */

import { expect } from 'chai';
import { VirtualScheduler } from '../../lab/sim/hosts/virtual-scheduler.js';
import { HearsayError } from '../../src/base/errors.js';
import type { Name, SessionId } from '../../src/base/ids.js';
import { SeededRandom } from '../../src/base/random.js';
import type { ConnectOptions } from '../../src/client/api.js';
import { SessionClient } from '../../src/client/client.js';
import type { ClientEvent } from '../../src/client/events.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import { MemoryNetwork } from '../../lab/network/memory-transport.js';
import { decodeFrame, encodeFrames, PROTOCOL_VERSIONS } from '../../src/wire/codec.js';
import type { ClientQuery, ClientUpdate, Message } from '../../src/wire/messages.js';
import { passing } from '../sim/passing.js';

const [ONE, TWO] = ['one:1', 'two:1'];

describe('the connection of a client', () => {
  let scheduler: VirtualScheduler;
  let network: MemoryNetwork;
  let client: SessionClient;
  let heard: string[];
  /** Requests as they came, of which those named `slow` are never answered. */
  let asked: string[];

  beforeEach(async () => {
    scheduler = new VirtualScheduler();
    network = new MemoryNetwork({ scheduler, random: new SeededRandom(1) });
    [heard, asked] = [[], []];
    for (const address of [ONE, TWO]) await listen(address);
  });

  const until = <Value>(promise: Promise<Value>): Promise<Value> => passing(scheduler, promise);

  async function listen(address: string): Promise<void> {
    await network.transport(address.slice(0, 3)).listen({
      address,
      onRejected: () => {},
      onConnection(connection) {
        connection.onFrame = (frame) => {
          for (const message of decodeFrame(frame)) {
            if (message.kind === 'hello') connection.accepted();
            for (const each of encodeFrames(answersTo(message, address))) connection.send(each);
          }
        };
      },
    });
  }

  function answersTo(message: Message, address: string): Message[] {
    if (message.kind === 'hello') return [helloOf(address)];
    if (message.kind === 'set-status') {
      const { requestId } = message;
      return [{ kind: 'failed', requestId, code: 'REFUSED', message: address, definite: true }];
    }
    if (message.kind !== 'client-update' && message.kind !== 'client-query') return [];
    asked.push(message.operation);
    return message.operation === 'slow' ? [] : [answerTo(message)];
  }

  function make(options: Omit<ConnectOptions, 'token'> = {}): SessionClient {
    const components = {
      scheduler,
      random: new SeededRandom(1),
      transport: network.transport('me'),
    };
    client = new SessionClient(components, [ONE, TWO], 'session-1' as SessionId, options);
    for (const event of ['connected', 'moved', 'disconnected', 'closed'] as const) {
      client.on(event, (what) => heard.push(`${event} ${Object.values(what).join(' ')}`));
    }
    return client;
  }

  const next = (event: ClientEvent): Promise<unknown> =>
    until(new Promise((resolve) => client.on(event, resolve)));

  const failureOf = (promise: Promise<unknown>): Promise<unknown> =>
    until(promise).then(
      () => null,
      (error: unknown) => error,
    );

  it('is told of: lost, there again, and at another front end', async () => {
    await until(make().ready());
    network.crash('one');
    await next('moved');
    const [first, lost = '', ...rest] = heard;
    expect(first).to.equal(`connected ${ONE}`);
    expect(lost).to.match(new RegExp(`^disconnected ${ONE} .+`));
    expect(rest).to.deep.equal([`connected ${TWO}`, `moved ${TWO} ${ONE}`]);
    await until(client.close());
    expect(heard.at(-1)).to.equal('closed the client was closed');
  });

  it('carries a request to the next front end if a listener makes it at the disconnect', async () => {
    await until(make().ready());
    const request = new Promise((resolve) =>
      client.on('disconnected', () => resolve(client.setStatus('rm-1', 'OFFLINE'))),
    );
    network.crash('one');
    expect(await failureOf(request)).to.include({ code: 'REFUSED', message: TWO });
  });

  it('goes on when a listener throws, and tells nobody who has stopped', async () => {
    make();
    const thrown = new Promise((resolve) => process.once('uncaughtException', resolve));
    const stop = client.on('connected', () => {
      throw new Error('a mistake');
    });
    const others = process.rawListeners('uncaughtException').slice(0, -1);
    for (const other of others) process.off('uncaughtException', other as () => void);
    await until(client.ready());
    expect(await thrown).to.have.property('message', 'a mistake');
    for (const other of others) process.on('uncaughtException', other as () => void);
    stop();
    expect((await until(client.query('fast'))).value).to.equal('fast');
    expect(() => client.on('close' as ClientEvent, () => {})).to.throw(
      HearsayError,
      'a client has the events connected, moved, disconnected, closed, not "close"',
    );
  });

  it('is given up after the time that the program gives', async () => {
    await until(make({ reconnect: { giveUpMs: 5000 } }).ready());
    const lostAtMs = scheduler.monotonicMs();
    for (const host of ['one', 'two']) network.crash(host);
    const request = failureOf(client.query('fast', {}, { timeoutMs: 60_000 }));
    await next('closed');
    expect(scheduler.monotonicMs() - lostAtMs).to.be.within(5000, 5100);
    const why = 'the client gave up: for 5000 ms it reached no front end';
    expect(heard.at(-1)).to.equal(`closed ${why}`);
    expect(await request).to.include({ code: 'UNAVAILABLE' });
    expect(await failureOf(client.query('fast'))).to.include({ code: 'UNAVAILABLE', message: why });
  });

  it('pauses as the program says', async () => {
    expect(() => make({ reconnect: { firstPauseMs: 50, longestPauseMs: 10 } })).to.throw(
      HearsayError,
      'reconnect.longestPauseMs must be a whole number from 50 to',
    );
    await until(make({ reconnect: { firstPauseMs: 30_000, longestPauseMs: 30_000 } }).ready());
    const lostAtMs = scheduler.monotonicMs();
    network.crash('one');
    await next('moved');
    expect(scheduler.monotonicMs() - lostAtMs).to.be.within(15_000, 31_000);
  });

  it('ends a request by its signal, and lets the next one go', async () => {
    await until(make().ready());
    const stopping = new AbortController();
    const { signal } = stopping;
    const query = failureOf(client.query('slow', {}, { signal }));
    const update = failureOf(client.update('slow', {}, { signal }));
    const queued = failureOf(client.update('waits', {}, { signal }));
    const after = client.update('fast');
    stopping.abort(new Error('no longer wanted'));
    for (const request of [query, update, queued]) expect(await request).to.equal(signal.reason);
    expect((await until(after)).copies).to.equal(2);
    expect(asked).to.deep.equal(['slow', 'slow', 'fast']);
    const late = client.query('fast', {}, { signal });
    expect(await failureOf(late)).to.equal(signal.reason);
    expect(
      await failureOf(client.query('slow', {}, { signal: AbortSignal.abort() })),
    ).to.have.property('name', 'AbortError');
    expect(asked).to.have.length(3);
  });

  it('ends with the block that uses it', async () => {
    let closing: Promise<unknown> = Promise.resolve();
    await until(make().ready());
    closing = (async () => {
      await using used = client;
      await used.query('fast');
    })();
    await until(closing);
    expect(heard.at(-1)).to.equal('closed the client was closed');
  });
});

const helloOf = (address: string): Message => ({
  ...{ kind: 'hello', role: 'frontend', protocol: PROTOCOL_VERSIONS, address, operations: [] },
  name: `fe-${address.slice(0, 3)}` as Name,
  cluster: {
    ...{ clusterId: 'c', generation: 0, epoch: 1 },
    ...{ service: 'shop', serviceVersion: [1, 1], schemaHash: '' },
  },
});

function answerTo({ kind, requestId, operation }: ClientQuery | ClientUpdate): Message {
  const answered = {
    ...{ requestId, timestamp: VectorTimestamp.zero, latest: { physicalMs: 1, logical: 0 } },
  };
  return kind === 'client-query'
    ? { kind: 'answered', ...answered, value: operation, guarantee: 'fresh' }
    : { kind: 'updated', ...answered, copies: 2, result: null };
}
