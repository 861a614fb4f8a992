/** The WebSocket transport rejects each hostile peer with a reason, and serves the other peers. */

import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { LIMITS } from '../../../src/base/limits.js';
import type { Connection, HttpAnswer, Listener } from '../../../src/platform/ports/transport.js';
import type { TransportLimits } from '../../../src/platform/transport/limits.js';
import { WebSocketTransport } from '../../../src/platform/transport/ws-transport.js';
import {
  bytes,
  clientFrame,
  eventually,
  frameHeader,
  OPCODE,
  RawPeer,
  upgradeRequest,
} from './support.js';

describe('WebSocketTransport under attack', () => {
  let listener: Listener;
  let transport: WebSocketTransport;
  let acceptsAll: boolean;
  let ends: (string | null)[];
  let rejections: string[];
  let answer: (path: string) => Promise<HttpAnswer | null>;
  /** Dialled at the start of each test; must work at its end. */
  let witness: Connection;
  let witnessed: string[];

  beforeEach(() => start());

  afterEach(async () => {
    witnessed = [];
    witness.send(bytes('still served'));
    await eventually(() => witnessed.length > 0, 'the old connection is still served');
    const newcomer = await transport.dial(listener.address);
    newcomer.close({ kind: 'normal', message: '' });
    await listener.close();
  });

  async function start(limits: Partial<TransportLimits> = {}): Promise<void> {
    [ends, rejections, witnessed, acceptsAll] = [[], [], [], true];
    answer = async (path) =>
      path === '/livez' ? { status: 200, contentType: 'text/plain', body: 'alive' } : null;
    transport = new WebSocketTransport({ httpIdleMs: 1, ...limits });
    listener = await transport.listen({
      address: '127.0.0.1:0',
      onConnection: (connection) => {
        if (acceptsAll) connection.accepted();
        connection.onFrame = (frame) => connection.send(frame);
        connection.onClose = (error) => ends.push(error);
      },
      onHttp: (path) => answer(path),
      onRejected: (what) => rejections.push(what),
    });
    witness = await transport.dial(listener.address);
    witness.onFrame = (frame) => witnessed.push(Buffer.from(frame).toString());
  }

  async function restart(limits: Partial<TransportLimits>): Promise<void> {
    await listener.close();
    await start(limits);
  }

  /** Sends these bytes on an accepted WebSocket and gives the close frame that comes back. */
  async function closeFrameAfter(data: Uint8Array): Promise<RawPeer['closeFrame']> {
    const peer = await RawPeer.upgrade(listener.address);
    peer.socket.write(data);
    await eventually(() => peer.closeFrame !== null, 'a close frame comes');
    const { closeFrame } = peer;
    peer.socket.end();
    await peer.closed();
    await eventually(() => ends.length > 0, 'the owner is told');
    return closeFrame;
  }

  /** Sends these bytes on a fresh TCP connection and gives what was answered before the end. */
  async function answerTo(data: string | Uint8Array): Promise<string> {
    const peer = await RawPeer.connect(listener.address);
    peer.socket.write(data);
    await peer.closed();
    return peer.text;
  }

  describe('on a WebSocket', () => {
    it('closes after a text frame, with a code and a reason', async () => {
      expect(await closeFrameAfter(clientFrame(OPCODE.text, bytes('{"hello":1}')))).to.deep.equal({
        code: 1003,
        message: 'text frames are not read here: send binary ones',
      });
      expect(ends).to.deep.equal([
        'the peer sent a text frame: text frames are not read here: send binary ones',
      ]);
      expect(rejections).to.have.length(1);
      expect(rejections[0]).to.match(
        /^127\.0\.0\.1:\d+ sent a text frame; only binary ones are read$/,
      );
    });

    it('rejects a 100 MB frame by its header alone', async () => {
      expect(await closeFrameAfter(frameHeader(OPCODE.binary, 100_000_000))).to.deep.equal({
        code: 1009,
        message: 'the message exceeds the size limit',
      });
      expect(ends).to.deep.equal([`the peer sent a frame larger than ${LIMITS.frameBytes} bytes`]);
      expect(rejections[0]).to.contain(`sent a frame larger than ${LIMITS.frameBytes} bytes`);
    });

    it('does not keep the body of a 100 MB frame', async () => {
      const peer = await RawPeer.upgrade(listener.address);
      const before = process.memoryUsage().rss;
      let most = before;
      peer.socket.write(frameHeader(OPCODE.binary, 100_000_000));
      const piece = Buffer.alloc(1_000_000);
      for (let i = 0; i < 100 && !peer.isClosed; i++) {
        if (!peer.socket.write(piece)) {
          await Promise.race([once(peer.socket, 'drain'), once(peer.socket, 'close')]);
        }
        most = Math.max(most, process.memoryUsage().rss);
      }
      peer.socket.end();
      await peer.closed();
      expect(most - before).to.be.lessThan(60_000_000);
    });

    it('accepts a fragmented frame at the limit, and rejects one more byte', async () => {
      const half = Buffer.alloc(LIMITS.frameBytes / 2);
      const first = clientFrame(OPCODE.binary, half);
      first[0] = OPCODE.binary; // not final
      const last = clientFrame(0, half);
      const peer = await RawPeer.upgrade(listener.address);
      peer.socket.write(Buffer.concat([first, last]));
      await eventually(() => peer.received.length > LIMITS.frameBytes, 'the echo comes');
      peer.socket.destroy();
      ends.length = 0;
      const longer = clientFrame(0, Buffer.alloc(half.length + 1));
      expect(await closeFrameAfter(Buffer.concat([first, longer]))).to.have.property('code', 1009);
    });

    it('rejects a message of too many fragments', async () => {
      const piece = clientFrame(0, bytes('x'));
      piece[0] = 0; // a continuation, not final
      const first = clientFrame(OPCODE.binary, bytes('x'));
      first[0] = OPCODE.binary;
      const pieces = Array.from({ length: LIMITS.frameFragments }, () => piece);
      expect(await closeFrameAfter(Buffer.concat([first, ...pieces]))).to.deep.equal({
        code: 1008,
        message: 'a message in too many pieces',
      });
    });

    for (const [what, data] of [
      ['an unmasked frame', frameHeader(OPCODE.binary, 5, false)],
      ['a reserved opcode', clientFrame(5, bytes('x'))],
      ['a reserved bit', Buffer.from([0xc2, 0x80, 1, 2, 3, 4])],
      ['a continuation of nothing', clientFrame(0, bytes('x'))],
      ['a ping that is too long', frameHeader(OPCODE.ping, 1000)],
      ['a close code that does not exist', clientFrame(OPCODE.close, new Uint8Array([0, 7]))],
    ] as const) {
      it(`closes after ${what}, with a code and a reason`, async () => {
        expect(await closeFrameAfter(data)).to.deep.equal({
          code: 1002,
          message: 'broken WebSocket frame (RFC 6455)',
        });
        expect(ends[0]).to.match(/^the peer broke the WebSocket protocol: /);
        expect(rejections[0]).to.contain('broke the WebSocket protocol');
      });
    }

    it('survives any bytes', async () => {
      const data = fc.uint8Array({ minLength: 1, maxLength: 300 });
      await fc.assert(
        fc.property(data, async (random) => {
          const peer = await RawPeer.upgrade(listener.address);
          peer.socket.end(random);
          await peer.closed();
        }),
        { numRuns: 150 },
      );
      await eventually(() => ends.length === 150, 'every owner is told once');
    });

    it('bounds what may be sent before a hello is accepted', async () => {
      acceptsAll = false;
      const peer = await RawPeer.upgrade(listener.address);
      const unfinished = frameHeader(OPCODE.binary, LIMITS.frameBytes);
      peer.socket.write(Buffer.concat([unfinished, Buffer.alloc(LIMITS.helloBytes)]));
      await peer.closed();
      await eventually(() => ends.length > 0, 'the owner is told');
      expect(ends).to.deep.equal([
        `more than ${LIMITS.helloBytes} bytes came before an accepted hello`,
      ]);
      expect(rejections[0]).to.contain(
        `sent more than ${LIMITS.helloBytes} bytes before its hello`,
      );
      acceptsAll = true;
    });

    it('lifts the bound on bytes after the hello', async () => {
      const peer = await RawPeer.upgrade(listener.address);
      const frame = clientFrame(OPCODE.binary, Buffer.alloc(100_000));
      for (let i = 0; i < 10; i++) peer.socket.write(frame);
      await eventually(() => peer.received.length > 1_000_000, 'all is echoed');
      peer.socket.destroy();
    });
  });

  describe('on HTTP', () => {
    it('answers GET by path, and 404 for an unknown path', async () => {
      const found = await fetch(`http://${listener.address}/livez?verbose=1`);
      expect([found.status, found.headers.get('content-type'), await found.text()]).to.deep.equal([
        200,
        'text/plain',
        'alive',
      ]);
      expect((await fetch(`http://${listener.address}/nothing`)).status).to.equal(404);
    });

    it('answers HEAD as GET, without the body', async () => {
      const ask = (method: string, path: string) =>
        answerTo(`${method} ${path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`);
      const headOf = (text: string) => text.replace(/^Date: .*\r\n/m, '');
      for (const path of ['/livez', '/nothing']) {
        const [head, body] = headOf(await ask('GET', path)).split('\r\n\r\n');
        expect(body).not.to.equal('');
        expect(head).to.include(`Content-Length: ${body?.length}`);
        expect(headOf(await ask('HEAD', path))).to.equal(`${head}\r\n\r\n`);
      }
    });

    it('finds a path as load balancers write it', async () => {
      const paths = ['/livez/', '/livez?', '/livez/?from=lb/', `http://${listener.address}/livez`];
      for (const path of paths) {
        for (const version of ['1.0', '1.1']) {
          const text = await answerTo(
            `GET ${path} HTTP/${version}\r\nHost: x\r\nConnection: close\r\n\r\n`,
          );
          expect(text, path).to.match(/^HTTP\/1\.1 200 [^]*\r\n\r\nalive$/);
        }
      }
    });

    it('answers 405 to other methods, whatever their body, and names the allowed methods', async () => {
      for (const method of ['POST', 'PUT', 'DELETE', 'OPTIONS']) {
        const asked = await fetch(`http://${listener.address}/livez`, { method, body: 'x' });
        expect([asked.status, asked.headers.get('allow')]).to.deep.equal([405, 'GET, HEAD']);
      }
      const upgrade = await answerTo(upgradeRequest().replace('GET', 'POST'));
      expect(upgrade).to.match(/^HTTP\/1\.1 405 [^]*\r\nAllow: GET, HEAD\r\n/);
    });

    it('answers 500 and logs the error if the handler fails', async () => {
      answer = () => Promise.reject(new Error('no metrics today'));
      expect((await fetch(`http://${listener.address}/metrics`)).status).to.equal(500);
      expect(rejections).to.deep.equal(['cannot answer GET /metrics: no metrics today']);
    });

    it('closes a connection with too many pipelined requests', async () => {
      const request = 'GET /livez HTTP/1.1\r\nHost: x\r\n\r\n';
      let answered = 0;
      answer = async () => {
        answered += 1;
        return null;
      };
      await answerTo(request.repeat(LIMITS.httpPipelinedRequests + 1));
      expect(answered).to.equal(1);
    });

    it('answers 400 to bytes that are not HTTP, and logs them', async () => {
      const text = await answerTo(Buffer.from([0x83, 0xa1, 0x61, 0x01, 0xff, 0x00]));
      expect(text).to.match(/^HTTP\/1\.1 400 [^]*\r\n\r\nthis is neither HTTP nor WebSocket\n$/);
      expect(rejections).to.have.length(1);
      expect(rejections[0]).to.match(
        /^127\.0\.0\.1:\d+: this is neither HTTP nor WebSocket \(HPE_/,
      );
    });

    it('rejects an oversized header', async () => {
      const text = await answerTo(`GET / HTTP/1.1\r\nX: ${'x'.repeat(LIMITS.httpHeaderBytes)}`);
      expect(text).to.match(/^HTTP\/1\.1 431 [^]*longer than 65536 bytes\n$/);
    });

    it('rejects a malformed WebSocket request with the reason', async () => {
      const text = await answerTo(upgradeRequest().replace('Version: 13', 'Version: 99'));
      expect(text).to.match(/^HTTP\/1\.1 400 [^]*Sec-WebSocket-Version header\n$/);
      expect(rejections[0]).to.contain('Sec-WebSocket-Version');
    });

    it('ignores an upgrade to another protocol, and answers the request', async () => {
      const offer = upgradeRequest().replace('Upgrade: websocket', 'Upgrade: h2c');
      expect(await answerTo(offer)).to.match(/^HTTP\/1\.1 404 /);
      const text = await answerTo(offer.replace('GET /', 'GET /livez'));
      expect(text).to.match(/^HTTP\/1\.1 200 [^]*\r\n\r\nalive$/);
    });

    it('answers 400 to random bytes', async () => {
      // HTTP allows empty lines before a request.
      const data = fc
        .uint8Array({ minLength: 1, maxLength: 300 })
        .filter(([first]) => first !== 10 && first !== 13);
      await fc.assert(
        fc.property(data, async (random) => {
          const peer = await RawPeer.connect(listener.address);
          peer.socket.end(random);
          await peer.closed();
          expect(peer.text).to.match(/^HTTP\/1\.1 400 /);
        }),
        { numRuns: 150 },
      );
    });
  });

  describe('by silence', () => {
    it('closes a connection that sends no whole request or hello in time', async () => {
      await restart({ helloMs: 400 });
      acceptsAll = false;
      const silent = await RawPeer.connect(listener.address);
      const half = await RawPeer.connect(listener.address);
      half.socket.write('GET /livez HTTP/1.1\r\nHost: x\r\n');
      const dripping = await RawPeer.connect(listener.address);
      dripping.socket.write('GET /livez HTTP/1.1\r\nX: ');
      const drip = setInterval(() => dripping.socket.write('x'), 20);
      const noHello = await RawPeer.upgrade(listener.address);
      await Promise.all([silent, half, dripping, noHello].map((peer) => peer.closed()));
      clearInterval(drip);
      expect(noHello.closeFrame).to.deep.equal({ code: 1013, message: 'no hello within 400 ms' });
      await eventually(() => ends.length > 0, 'the owner is told');
      expect(ends).to.deep.equal(['no hello within 400 ms']);
      expect(rejections[0]).to.match(/^127\.0\.0\.1:\d+ made no request within 400 ms: closed$/);
      acceptsAll = true;
    });

    it('keeps a connection that waits for a slow answer', async () => {
      await restart({ helloMs: 200 });
      let send = (): void => {};
      const isSent = new Promise<void>((resolve) => {
        send = resolve;
      });
      answer = async () => {
        await isSent;
        return { status: 200, contentType: 'text/plain', body: 'at last' };
      };
      const peer = await RawPeer.connect(listener.address);
      peer.socket.write('GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n');
      // Whoever comes later and says nothing is closed meanwhile.
      const silent = await RawPeer.connect(listener.address);
      await silent.closed();
      send();
      await peer.closed();
      expect(String(peer.received)).to.contain('at last');
    });

    it('closes a connection that does not read its answer', async () => {
      await restart({ helloMs: 400 });
      const body = 'x'.repeat(50_000_000);
      answer = async () => ({ status: 200, contentType: 'text/plain', body });
      const peer = await RawPeer.connect(listener.address);
      peer.socket.pause();
      peer.socket.write('GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n');
      await eventually(() => rejections.length > 0, 'it is noticed');
      peer.socket.resume();
      await peer.closed();
      expect(peer.received.length).to.be.lessThan(body.length);
    });

    it('evicts the oldest silent connection at the connection limit', async () => {
      await restart({ connections: 5, newcomers: 2, helloMs: 60_000 });
      acceptsAll = false;
      // With the witness, four peers fill the five places.
      const first = await RawPeer.connect(listener.address);
      const second = await RawPeer.upgrade(listener.address);
      const third = await RawPeer.connect(listener.address);
      third.socket.write('GET /livez HTTP/1.1\r\n');
      const fourth = await RawPeer.upgrade(listener.address);
      await sleep(50);
      expect([first, second, third, fourth].map((peer) => peer.isClosed)).to.deep.equal(
        Array(4).fill(false),
      );
      const fifth = await RawPeer.connect(listener.address);
      await first.closed();
      const sixth = await RawPeer.connect(listener.address);
      await second.closed();
      expect(second.closeFrame).to.deep.equal({
        code: 1013,
        message: 'too many connections, and this one was the oldest without hello',
      });
      const seventh = await RawPeer.connect(listener.address);
      await third.closed();
      expect([fourth, fifth, sixth, seventh].map((peer) => peer.isClosed)).to.deep.equal(
        Array(4).fill(false),
      );
      expect(rejections[0]).to.match(/^5 connections: .*, the oldest without hello, was closed$/);
      for (const peer of [fourth, fifth, sixth, seventh]) peer.socket.destroy();
      acceptsAll = true;
    });
  });
});
