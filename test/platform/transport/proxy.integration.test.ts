/** Dials through an HTTP proxy on this machine. */

import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { inspect } from 'node:util';
import { expect } from 'chai';
import { makeAuthority, makeCertificate } from '../../../lab/processes/certificates.js';
import { proxyUrl, replicaAddress } from '../../../src/platform/flags/values.js';
import type { Listener, Transport } from '../../../src/platform/ports/transport.js';
import { tunnelsThrough } from '../../../src/platform/transport/proxy.js';
import type { TlsAccess } from '../../../src/platform/transport/tls.js';
import { WebSocketTransport } from '../../../src/platform/transport/ws-transport.js';
import { isListening } from '../../../src/server/replica/peer-connections.js';
import { bytes, eventually } from './support.js';

const LOGIN = 'shop:s%2Fecret@';

describe('a dial through a proxy', () => {
  let listener: Listener;
  let proxy: Server;
  let proxyAt: string;
  let tls: TlsAccess;
  /** The proxy's answer to a correct login. With null it stays silent. */
  let status: number | null;
  const sockets = new Set<Duplex>();

  before(async () => {
    const ca = await makeAuthority('test');
    const identity = { ...(await makeCertificate(ca)), ca: ca.cert };
    tls = { identity: () => identity, isMutual: false };
    listener = await new WebSocketTransport({}, tls).listen({
      address: '127.0.0.1:0',
      onConnection: (connection) => (connection.onFrame = (frame) => connection.send(frame)),
    });
  });

  beforeEach(async () => {
    status = 200;
    // This proxy connects every request to the listener.
    proxy = createServer().on('connect', ({ headers }, socket: Duplex) => {
      sockets.add(socket.on('error', () => {}).on('end', () => sockets.delete(socket)));
      const isKnown = headers['proxy-authorization'] === `Basic ${btoa('shop:s/ecret')}`;
      if (status === null) return void socket.resume();
      socket.write(`HTTP/1.1 ${isKnown ? status : 407} Answer\r\n\r\n`);
      if (!isKnown || status !== 200) return void socket.resume();
      const onward = connect(Number(listener.address.split(':')[1]), '127.0.0.1');
      socket.pipe(onward.on('error', () => {})).pipe(socket);
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    proxyAt = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  });

  afterEach(() => {
    for (const socket of sockets) socket.destroy();
    sockets.clear();
    proxy.close();
  });

  after(() => listener.close());

  const through = async (login = LOGIN, dialMs = 5000): Promise<Transport> =>
    new WebSocketTransport({ dialMs }, tls, await tunnelsThrough(`http://${login}${proxyAt}`));

  async function failureOf(transport: Transport, address = listener.address): Promise<string> {
    const error = await transport.dial(address).then(
      () => expect.fail('the dial has succeeded'),
      (thrown: Error) => thrown,
    );
    expect(inspect(error, { depth: 9 })).not.to.include('ecret');
    return error.message;
  }

  it('carries frames with TLS', async () => {
    const connection = await (await through()).dial(listener.address);
    const heard: string[] = [];
    connection.onFrame = (frame) => heard.push(Buffer.from(frame).toString());
    connection.send(bytes('sale'));
    await eventually(() => heard.includes('sale'), 'the echo');
    expect(sockets.size).to.equal(1);
    connection.close({ kind: 'normal', message: 'done' });
  });

  it('checks the certificate against the address that was dialled', async () => {
    expect(await failureOf(await through(), '127.0.0.9:443')).to.include('is for other names');
  });

  it("explains the proxy's refusals", async () => {
    expect(await failureOf(await through(''))).to.include(
      `the proxy http://${proxyAt} needs a login`,
    );
    expect(await failureOf(await through('shop:secret@'))).to.include('rejects the login');
    status = 403;
    expect(await failureOf(await through())).to.include(`forbids ${listener.address}`);
    status = 503;
    expect(await failureOf(await through())).to.include(`does not connect to ${listener.address}`);
  });

  it('closes the connection to a silent proxy', async () => {
    status = null;
    expect(await failureOf(await through(LOGIN, 200))).to.include(`${proxyAt} did not answer`);
    await eventually(() => sockets.size === 0, 'the connection ends');
  });

  it('does not take a dead proxy for a dead peer', async () => {
    proxy.close();
    expect(await failureOf(await through())).to.include('cannot use the proxy: nothing listens at');
    expect(await isListening(await through(), listener.address)).to.equal(true);
  });
});

describe('the flags of a branch behind a proxy', () => {
  it('reject a mistyped proxy without repeating its password', () => {
    for (const typed of ['shop:secret@proxy:3128', 'http://shop:s/ecret@proxy', 'socks5://proxy:1'])
      expect(() => proxyUrl.parse(typed, '--proxy')).to.throw(/^--proxy must be(?!.*ecret)/);
  });

  it('read a replica with or without a port and a path', () => {
    const read = (typed: string): string => replicaAddress.parse(typed, '--join');
    expect(read('wss://office.example:443')).to.equal('office.example:443');
    expect(read('wss://office.example')).to.equal('wss://office.example:443');
    expect(read('wss://office.example/rm-1')).to.equal('wss://office.example:443/rm-1/');
    expect(read(read('ws://[::1]:81/a/b/'))).to.equal('ws://[::1]:81/a/b/');
    for (const typed of [
      'office',
      'office:1/rm-1',
      'https://office',
      'wss://a:b@office',
      'wss://o/?x',
    ])
      expect(() => read(typed), typed).to.throw('--join must be');
  });
});
