/** The WebSocket transport with TLS, among peers with good, wrong and no certificates. */

import { once } from 'node:events';
import { connect, type SecureContextOptions } from 'node:tls';
import { expect } from 'chai';
import type { Listener } from '../../../src/platform/ports/transport.js';
import { WebSocketTransport } from '../../../src/platform/transport/ws-transport.js';
import { makeAuthority, makeCertificate, type Pem } from '../../../lab/processes/certificates.js';
import { eventually, RawPeer } from './support.js';

let ca: Pem;
let own: SecureContextOptions;

before(async () => {
  ca = await makeAuthority('test');
  own = { ...(await makeCertificate(ca)), ca: ca.cert };
});

const withTls = (identity: () => SecureContextOptions, limits = {}) =>
  new WebSocketTransport(limits, { identity, isMutual: true });

describe('a port with TLS', () => {
  let listener: Listener;
  let identity: SecureContextOptions;
  let rejections: string[];
  let served: number;
  let reads = 0;

  beforeEach(async () => {
    identity = own;
    rejections = [];
    served = 0;
    const read = (): SecureContextOptions => {
      reads++;
      return identity;
    };
    listener = await withTls(read, { helloMs: 300 }).listen({
      address: '127.0.0.1:0',
      onConnection: (connection) => {
        served++;
        connection.accepted();
        connection.onFrame = (frame) => connection.send(frame);
      },
      onHttp: async () => ({ status: 200, contentType: 'text/plain', body: 'here' }),
      onRejected: (what) => rejections.push(what),
    });
  });

  afterEach(() => listener.close());

  it('carries frames both ways', async () => {
    const connection = await withTls(() => own).dial(listener.address);
    const sent = Buffer.alloc(200_000, 'a frame');
    const heard: Uint8Array[] = [];
    connection.onFrame = (frame) => heard.push(frame);
    connection.send(sent);
    await eventually(() => heard.length === 1, 'the echo');
    expect(sent.equals(heard[0] as Uint8Array)).to.equal(true);
    connection.close({ kind: 'normal', message: 'done' });
  });

  const refusalOf = async (identity: SecureContextOptions | null): Promise<string> => {
    const transport = identity === null ? new WebSocketTransport() : withTls(() => identity);
    const refused: unknown = await transport
      .dial(listener.address)
      .catch((error: unknown) => error);
    expect(refused).to.be.instanceOf(Error);
    expect(served).to.equal(0);
    return (refused as Error).message;
  };

  it('lets nobody in without a certificate, and says what to give', async () => {
    expect(await refusalOf({ ca: ca.cert })).to.match(
      /asks for a certificate: give --tls-cert and/,
    );
    expect(rejections.join()).to.match(/a certificate of the same authority is needed here/);
  });

  it('lets nobody in with a certificate of somebody else', async () => {
    const other = await makeCertificate(await makeAuthority('other'));
    expect(await refusalOf({ ...other, ca: ca.cert })).to.match(
      /asks for a certificate, but .* not trusted there \([A-Z_]+\)/,
    );
  });

  it('lets a dialling process know that its own certificate has expired', async () => {
    const expired = await makeCertificate(ca, 'localhost', new Date(Date.now() - 1000));
    expect(await refusalOf({ ...expired, ca: ca.cert })).to.match(/of this process has expired/);
  });

  it('is trusted for the dialled address or the discovery name, and for no other name', async () => {
    const dial = (sharedName: string): Promise<string | void> =>
      new WebSocketTransport({}, { identity: () => own, isMutual: false, sharedName })
        .dial(listener.address)
        .then((connection) => connection.close({ kind: 'normal', message: 'done' }), String);
    expect(await dial('replicas.test')).to.equal(undefined);
    identity = { ...(await makeCertificate(ca, ['replicas.test'])), ca: ca.cert };
    expect(await dial('replicas.test')).to.equal(undefined);
    expect(await dial('other.test')).to.match(/is for other names/);
    identity = await makeCertificate(await makeAuthority('other'), ['replicas.test']);
    expect(await dial('replicas.test')).to.match(/unknown authority/);
  });

  it('is not trusted where its authority is unknown, and says how to name it', async () => {
    expect(await refusalOf({})).to.match(/is from an unknown authority: .*--tls-ca FILE/);
  });

  it('takes a new certificate while it runs, and an old one is called so', async () => {
    identity = {
      ...(await makeCertificate(ca, 'localhost', new Date(Date.now() - 1000))),
      ca: ca.cert,
    };
    expect(await refusalOf(own)).to.match(/has expired: renew it/);
    identity = { ...(await makeCertificate(ca)), ca: ca.cert };
    const connection = await withTls(() => own).dial(listener.address);
    connection.close({ kind: 'normal', message: 'done' });
    await eventually(() => served === 1, 'the connection');
  });

  it('names the clock if a certificate is not valid yet', async () => {
    const inAYear = new Date(Date.now() + 365 * 86_400_000);
    identity = { ...(await makeCertificate(ca, 'localhost', inAYear)), ca: ca.cert };
    expect(await refusalOf(own)).to.match(/not valid yet, so the clock of this machine is/);
  });

  it('tells one who comes without TLS to write wss://', async () => {
    expect(await refusalOf(null)).to.match(/a port with TLS needs wss:\/\//);
  });

  /** Returns the log after a request in plain text, which the listener handles after all earlier connections. */
  async function logAfterPlainText(): Promise<string[]> {
    await refusalOf(null);
    await eventually(() => rejections.length > 0, 'a log line');
    return rejections;
  }

  const PLAIN_TEXT = /^127\.0\.0\.1:\d+ connected without proper TLS .*sent plain text/;

  it('logs plain text, and no health check that connects and closes', async () => {
    for (const leave of ['end', 'destroy', 'resetAndDestroy', 'end', 'end'] as const) {
      const check = await RawPeer.connect(listener.address);
      check.socket[leave]();
      await eventually(() => check.isClosed, 'the end of the check');
    }
    const log = await logAfterPlainText();
    expect(log).to.have.length(1);
    expect(log[0]).to.match(PLAIN_TEXT);
  });

  it('does not log a client that leaves once during the handshake', async () => {
    const [host, port] = listener.address.split(':');
    const socket = connect({ host, port: Number(port), ca: ca.cert });
    await once(socket, 'secureConnect');
    await once(socket.destroy(), 'close');
    expect((await logAfterPlainText())[0]).to.match(PLAIN_TEXT);
  });

  async function listenPatiently(): Promise<void> {
    await listener.close();
    listener = await withTls(() => own, { handshakes: 100, helloMs: 60_000 }).listen({
      address: '127.0.0.1:0',
      onConnection: () => void served++,
      onRejected: (what) => rejections.push(what),
    });
  }

  it('logs the address of a client that keeps rejecting the certificate', async () => {
    await listenPatiently();
    // A busy machine may part two attempts by too long a pause.
    while (rejections.length === 0) await refusalOf({});
    expect(rejections[0]).to.match(/^127\.0\.0\.1:\d+ .* probably rejects the certificate/);
  });

  it('lets a crowd be in its handshakes together, and closes the oldest beyond the limit', async () => {
    await listenPatiently();
    const crowd: RawPeer[] = [];
    for (let n = 0; n <= 100; n++) crowd.push(await RawPeer.connect(listener.address));
    await eventually(() => crowd[0]?.isClosed === true, 'the end of the oldest');
    expect(crowd.filter(({ isClosed }) => isClosed)).to.have.length(1);
    expect(rejections[0]).to.contain('100 TLS handshakes are open');
  });

  it('checks its files while no connection arrives', async () => {
    const before = reads;
    await eventually(() => reads > before, 'a check of the files');
  });

  it('keeps no connection that begins no encryption, and closes while there is one', async () => {
    const silent = await RawPeer.connect(listener.address);
    await eventually(() => silent.isClosed, 'the end of a silent one');
    const late = await RawPeer.connect(listener.address);
    await listener.close();
    await eventually(() => late.isClosed, 'the end of the last one');
    expect(rejections).to.have.length(1);
    expect(rejections[0]).to.match(/made no request within 300 ms/);
  });
});
