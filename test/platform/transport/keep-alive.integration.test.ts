/** Several HTTP requests on one connection. Every limit holds for each of them. */

import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import type { Listener } from '../../../src/platform/ports/transport.js';
import type { TransportLimits } from '../../../src/platform/transport/limits.js';
import { WebSocketTransport } from '../../../src/platform/transport/ws-transport.js';
import { bytes, clientFrame, eventually, OPCODE, RawPeer, upgradeRequest } from './support.js';

const post = (body: string, headers = '', path = '/v1'): string =>
  `POST ${path} HTTP/1.1\r\nHost: x\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`;

describe('a kept-alive HTTP connection', () => {
  let listener: Listener;
  let bodies: string[];
  /** Each function answers one request whose body is `hold`. */
  let held: (() => void)[] = [];

  async function listen(limits: Partial<TransportLimits> = {}): Promise<void> {
    [bodies, held] = [[], []];
    listener = await new WebSocketTransport(limits).listen({
      address: '127.0.0.1:0',
      onConnection: (connection) => {
        connection.onFrame = (frame) => setImmediate(() => connection.send(frame));
      },
      httpService: {
        path: '/v1',
        async answer({ readBody, accepted }) {
          const body = Buffer.from((await readBody()) ?? bytes('too large')).toString();
          const status = accepted() ? 200 : 503;
          bodies.push(body);
          if (body === 'hold') await new Promise<void>((resolve) => held.push(resolve));
          return { status, contentType: 'text/plain', body: `<${body.slice(0, 20)}>` };
        },
      },
    });
  }

  afterEach(() => {
    for (const answer of held) answer();
    return listener.close();
  });

  async function send(peer: RawPeer, request: string, expected: string): Promise<RawPeer> {
    peer.socket.write(request);
    await eventually(() => peer.text.includes(expected) || peer.isClosed, expected);
    expect(peer.text).to.include(expected);
    return peer;
  }

  const usedPeer = async (): Promise<RawPeer> =>
    send(await RawPeer.connect(listener.address), post('first'), '<first>');

  it('survives errors, unread bodies and oversized bodies', async () => {
    await listen();
    const peer = await usedPeer();
    await send(peer, post('x'.repeat(500_000), '', '/livez'), '405');
    await send(peer, post('x'.repeat(LIMITS.httpBodyBytes + 1)), '<too large>');
    await send(peer, post('last', 'Connection: close\r\n'), '<last>');
    await peer.closed();
  });

  it('reads a chunked body after 100 Continue, also if HTTP/2 is offered', async () => {
    await listen();
    const peer = await RawPeer.connect(listener.address);
    const head = 'POST /v1 HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n';
    await send(
      peer,
      `${head}Expect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n`,
      '100 Continue',
    );
    await send(peer, '2\r\nab\r\n2\r\ncd\r\n0\r\n\r\n', '<abcd>');
    await send(peer, post('next'), '<next>');
  });

  it('explains a cut or malformed body, and runs nothing', async () => {
    await listen();
    const head = 'POST /v1 HTTP/1.1\r\nHost: x\r\n';
    const chunked = 'Transfer-Encoding: chunked\r\n';
    const explanations = {
      [post('whole').slice(0, -2)]: 'ended before the HTTP request was complete',
      [`${head}${chunked}\r\nfive\r\n`]: 'its size in hexadecimal',
      [`${head}Content-Length: five\r\n\r\n`]: 'one Content-Length in digits',
      [post('whole', 'Content-Length: 4\r\n')]: 'one Content-Length in digits',
      [post('whole', chunked)]: 'one Content-Length in digits',
    };
    for (const [request, explanation] of Object.entries(explanations)) {
      const peer = await RawPeer.connect(listener.address);
      peer.socket.end(request);
      await eventually(() => peer.isClosed, 'the end of the connection');
      expect(peer.text)
        .to.match(/^HTTP\/1\.1 400 /)
        .and.include(explanation);
    }
    expect(bodies).to.deep.equal([]);
  });

  it('runs pipelined requests in turn', async () => {
    await listen();
    const peer = await usedPeer();
    peer.socket.write(post('hold') + post('after'));
    await usedPeer();
    expect(bodies).to.deep.equal(['first', 'hold', 'first']);
    held[0]?.();
    await send(peer, '', '<after>');
  });

  it('answers the running request, and no later one, if a pipelined request is malformed', async () => {
    await listen();
    const badChunk = 'POST /v1 HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n';
    for (const malformed of ['nonsense\r\n\r\n', badChunk, post('queued') + badChunk]) {
      const peer = await RawPeer.connect(listener.address);
      peer.socket.write(post('hold') + malformed);
      await eventually(() => held.length > 0, 'the first request runs');
      held.pop()?.();
      await peer.closed();
      expect(peer.text).to.match(/^HTTP\/1\.1 200 [^]*Connection: close[^]*<hold>$/);
    }
    expect(bodies).not.to.include('queued');
    await send(await usedPeer(), badChunk, 'HTTP/1.1 400');
  });

  it('is closed if a later request is slow, but not while it is idle', async () => {
    await listen({ helloMs: 400 });
    const idle = await usedPeer();
    const partials = ['POST /v1 HT', post('body').slice(0, -1), post('body', '', '/').slice(0, -1)];
    await Promise.all(
      partials.map(async (partial) => {
        const slow = await usedPeer();
        slow.socket.write(partial);
        await slow.closed();
      }),
    );
    await send(idle, post('again'), '<again>');
  });

  it('is closed after the idle time', async () => {
    await listen({ httpIdleMs: 50 });
    await (await usedPeer()).closed();
  });

  for (const [transfer, request] of [
    ['upload', 'PUT /v1 HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\nabc'],
    ['download', 'GET /v1 HTTP/1.1\r\nHost: x\r\n\r\n'],
  ] as const) {
    it(`is closed if its ${transfer} stalls for the idle time`, async () => {
      let hasEnded = false;
      async function* content(): AsyncGenerator<Uint8Array> {
        for (;;) yield new Uint8Array(1 << 20);
      }
      listener = await new WebSocketTransport({ httpIdleMs: 50 }).listen({
        address: '127.0.0.1:0',
        onConnection: () => {},
        httpService: {
          path: '/v1',
          async answer({ body = [], accepted, signal }) {
            signal.addEventListener('abort', () => (hasEnded = true));
            accepted();
            for await (const chunk of body) expect(chunk).to.have.length(3);
            const headers = { 'Content-Length': String(2 ** 40) };
            return { status: 200, contentType: 'a/b', body: '', headers, content: content() };
          },
        },
      });
      const { socket } = await RawPeer.connect(listener.address);
      socket.pause().write(request);
      await eventually(() => hasEnded, 'the request has ended');
      socket.destroy();
    });
  }

  it('makes room for new connections while it is idle', async () => {
    await listen({ connections: 3, newcomers: 2 });
    const [oldest, second] = [await usedPeer(), await usedPeer(), await usedPeer()];
    const newcomer = await RawPeer.connect(listener.address);
    await usedPeer();
    await Promise.all([oldest.closed(), second.closed()]);
    await send(newcomer, post('new'), '200 OK');
  });

  it('counts each request of a proxy against the address of its client', async () => {
    await listen({ addressConnections: 1 });
    const from = (client: string): string => `X-Forwarded-For: ${client}\r\n`;
    const [first, second] = [await usedPeer(), await usedPeer()];
    first.socket.write(post('hold', from('192.0.2.1')));
    await eventually(() => held.length === 1, 'the first client has its slot');
    await send(second, post('other', from('192.0.2.2')), '<other>');
    expect(second.text).not.to.include('503');
    await send(second, post('same', from('192.0.2.9, 192.0.2.1')), '503');
  });

  it('can become a WebSocket after any amount of HTTP, and must then send a hello in time', async () => {
    await listen({ helloMs: 1000 });
    const peer = await send(await usedPeer(), post('x'.repeat(LIMITS.helloBytes)), '<xxx');
    await send(peer, upgradeRequest(), '101 Switching');
    peer.socket.write(clientFrame(OPCODE.binary, bytes('echo')));
    await peer.closed();
    expect(peer.text).to.match(/echo[^]*no hello within/);
  });

  it('gets its last answer when the listener closes', async () => {
    await listen();
    const [idle, busy] = [await usedPeer(), await usedPeer()];
    busy.socket.write(post('hold'));
    await eventually(() => held.length === 1, 'the request has arrived');
    void listener.close();
    await idle.closed();
    held[0]?.();
    await busy.closed();
    expect(busy.text).to.match(/Connection: close[^]*<hold>$/);
  });
});
