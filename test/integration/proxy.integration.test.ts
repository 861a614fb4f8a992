/** Every kind of client, through nginx with the shipped configuration, TLS and a sub-path. */

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { chromium } from 'playwright-core';
import { WebSocket } from 'ws';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import { drawSecret } from '../../src/platform/access/shared-keys.js';
import { revocationLine } from '../../src/platform/access/tokens.js';
import { type Cluster, connect, createToken, startCluster } from '../../src/index.js';
import { PACKAGE_ROOT } from '../../src/platform/package-root.js';
import { kv } from '../../src/services/kv/kv.js';
import { decodeFrame, encodeFrames, PROTOCOL_VERSIONS } from '../../src/wire/codec.js';
import { ARGUMENTS, executablePath } from '../tools/page/browser.js';
import { eventually, RawPeer } from '../platform/transport/support.js';
import { type Nginx, nginxPath, startNginx } from './support/nginx.js';

const run = promisify(execFile);
const cwd = fileURLToPath(PACKAGE_ROOT);

const curl = async ({ url, caFile }: Nginx, path: string, ...flags: string[]): Promise<string> =>
  (await run('curl', ['-si', '--noproxy', '*', '--cacert', caFile, url + path, ...flags])).stdout;

const PAGES = `server {
  listen 127.0.0.1:PORT ssl; server_name app.test other.test;
  ssl_certificate public.pem; ssl_certificate_key public.key;
  return 200 'an empty page';
}`;

describe('front ends behind nginx', () => {
  let folder: string;
  let keyFile: string;
  let token: string;
  let cluster: Cluster;
  let nginx: Nginx;

  before(async function () {
    if (nginxPath === undefined) return this.skip();
    folder = mkdtempSync(join(tmpdir(), 'hearsay-proxy-'));
    keyFile = join(folder, 'tokens.key');
    writeFileSync(keyFile, `${drawSecret()}\n`, { mode: 0o600 });
    token = await createToken({ keyFile, user: 'ann' });
    const allowOrigins = ['https://App.test:443/', 'https://api.test'];
    cluster = await startCluster({
      service: kv,
      replicas: 1,
      frontends: 2,
      tokenKey: keyFile,
      allowOrigins,
    });
    nginx = await startNginx({ frontends: cluster.frontends, path: '/db', more: PAGES });
  });

  after(async () => {
    if (nginxPath === undefined) return;
    await nginx.stop();
    await cluster.close();
    rmSync(folder, { recursive: true });
  });

  it('serve the command line and the Python client at an ordinary URL', async () => {
    const env = { ...process.env, HEARSAY_TOKEN: token, SSL_CERT_FILE: nginx.caFile };
    const set = ['ann', 'update', 'set', '{"key": "a", "value": "by Python"}'];
    await run('python3', ['examples/hearsay.py', nginx.url, ...set], { cwd, env });
    const get = ['query', 'get', 'key=a', '--frontend', nginx.url, '--tls-ca', nginx.caFile];
    const { stdout } = await run(process.execPath, ['dist/src/main.js', ...get], { cwd, env });
    expect(stdout).to.include('by Python');
    expect(await curl(nginx, '/metrics/')).to.match(/^HTTP\/2 404/);
  });

  it('serve their own page and an allowed origin on port 443, and no other origin', async function () {
    if (executablePath === undefined) return this.skip();
    const rules = `--host-resolver-rules=MAP *.test:443 127.0.0.1:${nginx.port}, MAP * ~NOTFOUND`;
    const browser = await chromium.launch({
      executablePath,
      args: [...ARGUMENTS, '--no-proxy-server', rules],
    });
    try {
      const page = await browser.newPage({ ignoreHTTPSErrors: true });
      const set = (value: string): Promise<string> =>
        page.evaluate(`fetch('https://api.test/db/v1/update/set', {
          method: 'POST', headers: { Authorization: 'Bearer ${token}' }, body: '{"key": "b", "value": "${value}"}',
        }).then(({ headers }) => headers.get('Hearsay-Timestamp'), String)`);
      await page.goto('https://app.test/');
      expect(await set('allowed')).to.include('rm-1');
      await page.goto('https://other.test/');
      expect(await set('foreign')).to.include('Failed to fetch');
      await page.goto('https://app.test/');
      const watch = `https://api.test/db/v1/watch/get?args={"key":"b"}&access_token=${token}`;
      const event = `new Promise((done) => { new EventSource('${watch}').onmessage = ({ data }) => done(data); })`;
      // The streams stay open. Without HTTP/2, the seventh and the update would wait for ever.
      for (let count = 0; count < 8; count++)
        expect(await page.evaluate(event)).to.include('"allowed"');
      expect(await set('beside eight watches')).to.include('rm-1');
      await page.goto(`https://api.test/db/#token=${token}`);
      await page.getByText('rm-1').first().waitFor();
    } finally {
      await browser.close();
    }
  });

  it('check the token of each request on a connection that users share', async () => {
    const peer = await RawPeer.connect(String(cluster.frontends[0]).replace('ws://', ''));
    const ask = async (bearer: string, user = ''): Promise<string> => {
      peer.received = Buffer.alloc(0);
      const head = `POST /v1/query/get?user=${user} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${bearer}`;
      peer.socket.write(`${head}\r\nContent-Length: 11\r\n\r\n{"key":"a"}`);
      await eventually(() => peer.text.endsWith('}\n'), 'the answer arrives');
      return peer.text;
    };
    const bob = await createToken({ keyFile, user: 'bob' });
    expect(await ask(token, 'ann')).to.include('200 OK');
    expect(await ask('')).to.match(/ 403 [^]*WWW-Authenticate: Bearer\r/);
    expect(await ask(bob, 'ann'))
      .to.include(' 403 ')
      .and.not.include('WWW-Authenticate');
    expect(await ask(bob)).to.include('200 OK');
    appendFileSync(
      keyFile,
      `${revocationLine({ user: 'bob', atS: Math.ceil(Date.now() / 1000) })}\n`,
    );
    expect(await ask(bob)).to.match(/ 403 [^]*WWW-Authenticate: Bearer error="invalid_token"/);
    peer.socket.destroy();
  });

  it('announce their addresses only to direct clients', async () => {
    const announcedAt = (url: string): Promise<number> =>
      new Promise((resolve, reject) => {
        const socket = new WebSocket(`${url}/`, { ca: nginx.ca }).on('error', reject);
        const hello = {
          kind: 'hello',
          role: 'client',
          protocol: PROTOCOL_VERSIONS,
          service: '',
          token,
        } as const;
        socket.on('open', () => socket.send(Buffer.concat(encodeFrames([hello]))));
        socket.on('message', (frame: Buffer) => {
          const list = decodeFrame(frame).find((message) => message.kind === 'frontends');
          if (list === undefined) return;
          resolve(list.frontends.length);
          socket.close(1000);
        });
      });
    expect(await announcedAt(String(cluster.frontends[0]))).to.equal(2);
    expect(await announcedAt(nginx.url)).to.equal(0);
  });

  it('are not dialled directly by a client that came through a forwarded port', async () => {
    const sockets: Socket[] = [];
    const tunnel = createServer((outer) => {
      const inner = createConnection(
        Number(new URL(String(cluster.frontends[0])).port),
        '127.0.0.1',
      );
      sockets.push(outer, inner);
      outer.pipe(inner).pipe(outer);
    }).listen(0, '127.0.0.1');
    await once(tunnel, 'listening');
    const url = `ws://127.0.0.1:${(tunnel.address() as AddressInfo).port}`;
    const client = await connect(url, { token });
    try {
      await client.query('get', { key: 'a' });
      for (const socket of sockets) socket.destroy();
      await client.query('get', { key: 'a' });
      expect(client.frontend).to.equal(url);
    } finally {
      await client.close();
      for (const socket of sockets) socket.destroy();
      tunnel.close();
    }
  });

  it('keep a client of the library working while each is killed in turn', async () => {
    const client = await connect<typeof kv>(new URL(nginx.url), { token, ca: nginx.ca });
    try {
      for (const name of ['fe-1', 'fe-2']) {
        await Promise.all([client.update('add', { key: 'n', amount: 1 }), cluster.kill(name)]);
        await client.update('add', { key: 'n', amount: 1 });
        await cluster.start(name);
      }
      expect(await client.query('count', { key: 'n' })).to.have.property('value', 4);
      expect(client.frontend).to.equal(nginx.url.replace('https', 'wss'));
    } finally {
      await client.close();
    }
  });

  it('have replicas that refuse every proxy if they have no key', async () => {
    const open = await ProcessCluster.start({ replicas: 1, frontends: 1 });
    const dial = (headers: Record<string, string>) =>
      new Promise<string>((resolve) => {
        const socket = new WebSocket(`ws://${open.addressOf('rm-1')}`, { headers });
        socket.on('error', ({ message }) => resolve(message));
        socket.on('open', () => (socket.close(), resolve('open')));
      });
    try {
      expect(await dial({})).to.equal('open');
      expect(await dial({ 'X-Forwarded-For': '192.0.2.1' })).to.include('403');
      expect(await dial({ Host: 'office.example.com' })).to.include('403');
      await open.part('rm-1').says(/x-forwarded-for shows a proxy.*--cluster-key/);
    } finally {
      await open.close();
    }
  });

  it('refuse every proxy if they require no tokens', async () => {
    const open = await ProcessCluster.start({ replicas: 1, frontends: 1 });
    const proxy = await startNginx({ frontends: open.urls });
    try {
      const answer = await fetch(`http://${open.addressOf('fe-1')}/v1/key`, {
        headers: { Via: '1.1 proxy' },
      });
      expect(answer.status).to.equal(403);
      await open.part('fe-1').says(/was refused: the header via shows a proxy.*--token-key/);
      const refusal = await curl(proxy, '/v1/update/set', '-d', '{"key": "a", "value": 1}');
      expect(refusal).to.match(/^HTTP\/2 403[^]*--token-key/);
      const failure = await connect(proxy.url, { ca: proxy.ca, timeoutMs: 1000 }).catch(String);
      expect(failure).to.match(/status 403.*--token-key/);
      expect(await (await open.client()).query('get', { key: 'a' })).to.have.property(
        'value',
        null,
      );
    } finally {
      await proxy.stop();
      await open.close();
    }
  });
});
