/** Requests with a body on the port of the WebSockets. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { LIMITS } from '../../../src/base/limits.js';
import type { HttpAnswer, HttpRequest, Listener } from '../../../src/platform/ports/transport.js';
import { WebSocketTransport } from '../../../src/platform/transport/ws-transport.js';
import { eventually, RawPeer } from './support.js';

const json = (value: unknown): HttpAnswer => ({
  ...{ status: 200, contentType: 'application/json', body: JSON.stringify(value) },
});

describe('the HTTP service of a listener', () => {
  let listener: Listener;
  let answer: (request: HttpRequest) => Promise<HttpAnswer>;

  before(async () => {
    const transport = new WebSocketTransport({ helloMs: 500, connections: 80, newcomers: 64 });
    listener = await transport.listen({
      address: '127.0.0.1:0',
      onConnection: (connection) => connection.close({ kind: 'normal', message: '' }),
      web: { lacks: 'tokens', allowOrigins: ['http://listed.example:8080'] },
      httpService: { path: '/v1', answer: (request) => answer(request) },
    });
  });

  beforeEach(() => {
    answer = async (request) => {
      const body = await request.readBody();
      const { method, path, query } = request;
      return json([method, path, query, body === null ? null : Buffer.from(body).toString()]);
    };
  });

  after(() => listener.close());

  const post = async (address: string, body: string): Promise<unknown> => {
    const response = await fetch(`http://${listener.address}${address}`, { method: 'POST', body });
    return response.json();
  };

  it('gets the request as it came, under its own path only', async () => {
    expect(await post('/v1/a%20b?c=%41', 'ü')).to.deep.equal(['POST', '/v1/a%20b', 'c=%41', 'ü']);
    expect(await post('/v1', '')).to.deep.equal(['POST', '/v1', '', '']);
    const elsewhere = await fetch(`http://${listener.address}/v10`);
    expect(elsewhere.status).to.equal(404);
  });

  it('gets the path and query of any form of URL, from a client that half-closes', async () => {
    const targets = {
      '/v1/a//?b=/?c#d': '"/v1/a","b=/?c"',
      '/v1/a#b?c': '"/v1/a",""',
      'HTTP://proxy.example:80/v1/?a': '"/v1","a"',
    };
    for (const [target, expected] of Object.entries(targets)) {
      const peer = await RawPeer.connect(listener.address);
      peer.socket.end(`GET ${target} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`);
      await eventually(() => peer.isClosed, target);
      expect(peer.text).to.include(`["GET",${expected},""]`);
    }
  });

  it('is told that a page of another host asks', async () => {
    answer = async ({ objection }) => json(objection);
    const headers = { Origin: 'https://shop.example' };
    const response = await fetch(`http://${listener.address}/v1`, { headers });
    expect(await response.json()).to.match(/^pages of other hosts .* https:\/\/shop.example$/);
    expect(await post('/v1', '')).to.equal(null);
  });

  async function get(host: string, headers: string[] = [], version = '1.1'): Promise<string> {
    answer = async ({ objection }) => json(objection);
    const peer = await RawPeer.connect(listener.address);
    const head = [`GET /v1/watch/get HTTP/${version}`, `Host: ${host}`, 'Connection: close'];
    peer.socket.write(`${[...head, ...headers].join('\r\n')}\r\n\r\n`);
    await peer.closed();
    return peer.text;
  }
  const atOwnPort = (host: string): string => listener.address.replace('127.0.0.1', host);

  it("objects to a browser's GET under a foreign name, which has no Origin", async () => {
    const browser = 'Accept-Language: en';
    const setByPage = ['User-Agent: curl', 'X-Forwarded-For: 192.0.2.1'];
    expect(await get(atOwnPort('other.example'), [browser, ...setByPage])).to.include(
      'lists them: http://other.example',
    );
    for (const host of ['localhost', '0.0.0.0', '[::]', 'listed.example'])
      expect(await get(atOwnPort(host), [browser]), host).to.match(/null$/);
    expect(await get(atOwnPort('alias.example')), 'curl').to.match(/null$/);
    expect(
      await get(atOwnPort('alias.example'), ['Accept-Language: *', 'Sec-Fetch-Mode: cors']),
      'Node',
    ).to.match(/null$/);
  });

  it('objects to each sign of a proxy, but not to a local relay', async () => {
    for (const header of ['X-Forwarded-For', 'Forwarded', 'Via', 'X-Real-IP'])
      expect(await get(listener.address, [`${header}: 192.0.2.1`])).to.match(
        new RegExp(`the header ${header} shows a proxy.*--token-key`, 'i'),
      );
    expect(await get(listener.address, [], '1.0')).to.include('HTTP/1.0 shows a proxy');
    for (const host of ['api.example.com', 'listed.example:8080'])
      expect(await get(host), host).to.include('the header Host shows a proxy');
    expect(await get('localhost:5173')).to.match(/null$/);
  });

  it('is told of a body that is too long, and its answer arrives', async () => {
    expect(await post('/v1', 'x'.repeat(LIMITS.httpBodyBytes))).to.have.property('length', 4);
    const long = await post('/v1', 'x'.repeat(3 * LIMITS.httpBodyBytes));
    expect(long).to.deep.equal(['POST', '/v1', '', null]);
  });

  it('reads the body of those who offer another protocol with it', async () => {
    const peer = await RawPeer.connect(listener.address);
    const head =
      'POST /v1 HTTP/1.1\r\nHost: x\r\nConnection: Upgrade, close\r\nUpgrade: h2c\r\nContent-Length: 4\r\n\r\n';
    peer.socket.write(`${head}ab`);
    await sleep(20);
    peer.socket.write('cd');
    await peer.closed();
    expect(peer.text).to.match(/^HTTP\/1\.1 200 [^]*\["POST","\/v1","","abcd"\]$/);
  });

  it('answers piece by piece, no faster than is read, until nobody listens', async () => {
    let asked = 0;
    let isOver = false;
    answer = async ({ signal, accepted }) => {
      expect(accepted()).to.equal(true);
      async function* more(): AsyncGenerator<string> {
        try {
          for (; !signal.aborted; asked++) yield 'x'.repeat(64 * 1024);
        } finally {
          isOver = true;
        }
      }
      return { ...json(null), body: '', more: more() };
    };
    const peer = await RawPeer.connect(listener.address);
    peer.socket.pause();
    peer.socket.write('GET /v1 HTTP/1.1\r\nHost: x\r\n\r\n');
    let before = -1;
    await eventually(() => {
      const stands = asked > 0 && asked === before;
      before = asked;
      return stands;
    }, 'nothing more is asked for');
    // The buffers of the two sockets, and no more.
    expect(asked * 64 * 1024).to.be.below(LIMITS.bufferedBytes);
    peer.socket.destroy();
    await eventually(() => isOver, 'the pieces end');
  });

  it('is cut off where a body does not come, and closes with requests under way answered', async () => {
    const peer = await RawPeer.connect(listener.address);
    peer.socket.write('POST /v1 HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nab');
    await peer.closed();
    expect(peer.text).to.equal('');
    let finish: (() => void) | null = null;
    answer = ({ accepted }) =>
      new Promise((resolve) => {
        accepted();
        finish = () => resolve(json('late'));
      });
    const asking = post('/v1', '');
    await eventually(() => finish !== null, 'it is asked');
    const closing = listener.close();
    (finish as (() => void) | null)?.();
    expect(await asking).to.equal('late');
    await closing;
  });
});
