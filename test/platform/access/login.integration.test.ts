/** Login as an application does it: its own tokens or a provider's, renewed while clients work. */

import { once } from 'node:events';
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { decodeJwt, exportJWK, generateKeyPair, type JWK, SignJWT } from 'jose';
import { IdentityProvider } from '../../../src/platform/access/provider/identity-provider.js';
import { drawSecret } from '../../../src/platform/access/shared-keys.js';
import { TokenGate } from '../../../src/platform/access/token-gate.js';
import { readValues } from '../../../src/platform/flags/options.js';
import {
  type CachingTokenSource,
  type Client,
  type Cluster,
  connect,
  createToken,
  HearsayError,
  kv,
  type TokenOptions,
} from '../../../src/index.js';
import { startInProcess } from '../../../src/tools/cluster/in-process.js';
import { RealScheduler } from '../../../src/platform/runtime/system.js';
import { FRONTEND_FLAGS } from '../../../src/server/flags.js';
import { WebSocketTransport } from '../../../src/platform/transport/ws-transport.js';
import { closePages, executablePath, sharedBrowser } from '../../tools/page/browser.js';

const outcome = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'done',
    (error: HearsayError) => `${error.code}: ${error.message}`,
  );

describe('login', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-login-'));
  const keyFile = join(folder, 'token.key');
  const published: JWK[] = [];
  let isProviderUp = true;
  const mock = createServer((_, response) =>
    response.writeHead(isProviderUp ? 200 : 503).end(JSON.stringify({ keys: published })),
  );
  const provider = { jwks: '', issuer: 'https://login.example/', audience: 'board' };
  const clients: Client[] = [];
  let cluster: Cluster;
  let http: string;
  let sign: Awaited<ReturnType<typeof publishKey>>;

  async function publishKey(kid: string | null, alg = 'ES256') {
    const id = kid === null ? {} : { kid };
    const { publicKey, privateKey } = await generateKeyPair(alg);
    published.push({ ...(await exportJWK(publicKey)), ...id });
    const usual = {
      iss: provider.issuer,
      aud: provider.audience,
      sub: 'ann',
      exp: Date.now() / 1000 + 600,
    };
    return (claims: object = {}) =>
      new SignJWT({ ...usual, ...claims }).setProtectedHeader({ alg, ...id }).sign(privateKey);
  }

  const own = (user: string, ttlSeconds = 600) => createToken({ keyFile, user, ttlSeconds });
  const revoke = (token: string): void =>
    appendFileSync(keyFile, `revoked ${decodeJwt(token).jti} 9999999999\n`);
  const disconnection = (client: Client) =>
    new Promise((resolve) => client.on('disconnected', resolve));

  async function open(token: string | CachingTokenSource): Promise<Client> {
    const client = await connect(cluster.frontends, { token });
    clients.push(client);
    return client;
  }

  before(async () => {
    await once(mock.listen(0, '127.0.0.1'), 'listening');
    provider.jwks = `http://127.0.0.1:${(mock.address() as AddressInfo).port}/keys`;
    sign = await publishKey('first', 'RS256');
    writeFileSync(keyFile, `${drawSecret()}\n`);
    cluster = await startInProcess(
      { service: kv, replicas: 1, frontends: 2, tokenKey: keyFile },
      { identityProvider: provider },
    );
    http = String(cluster.frontends[0]).replace('ws:', 'http:');
  });

  afterEach(async () => {
    isProviderUp = true;
    await Promise.all(clients.splice(0).map((client) => client.close()));
  });

  after(async () => {
    await cluster.close();
    mock.close();
    rmSync(folder, { recursive: true, force: true });
  });

  it('rejects wrong options of createToken', async () => {
    for (const [wrong, words] of [
      [{ user: 42 }, 'user must be'],
      [{ ttlSeconds: 0.5 }, 'ttlSeconds must be'],
      [{ expiresIn: 5 }, 'no option expiresIn'],
      [{ role: 'root' }, 'role must be'],
      [{ key: drawSecret() }, 'either keyFile'],
      [{ keyFile: undefined, key: 'password' }, '32 to 512'],
    ] as const) {
      const options = { keyFile, user: 'ann', ...wrong } as TokenOptions;
      expect(await outcome(createToken(options)))
        .to.match(/^INVALID/)
        .and.include(words);
    }
  });

  it('renews a token on the open connection', async () => {
    const first = await own('ann', 2);
    const unused = [first];
    const renewing = await open(() => unused.pop() ?? own('ann'));
    let drops = 0;
    renewing.on('disconnected', () => drops++);
    const fixed = await open(first);
    const watch = fixed.watchQuery('get', { key: 'a' });
    await watch.next();
    expect(await outcome(watch.next())).to.match(/^UNAUTHORIZED.*expired/);
    expect(await outcome(fixed.update('set', { key: 'a', value: 'late' }))).to.match(
      /^UNAUTHORIZED/,
    );
    expect(await outcome(fixed.status())).to.match(/^UNAUTHORIZED/);
    expect((await renewing.query('get', { key: 'a' })).value).to.equal(null);
    expect(drops).to.equal(0);
  });

  it('keeps an update and a watch while the token function fails for a time', async () => {
    const first = await own('ann');
    let calls = 0;
    const client = await open(() => {
      if (++calls === 1) return first;
      return calls < 4 ? Promise.reject(new TypeError('fetch failed')) : own('ann');
    });
    const watch = client.watchQuery('get', { key: 'b' });
    await watch.next();
    revoke(first);
    await disconnection(client);
    await client.update('set', { key: 'b', value: 'kept' });
    expect((await watch.next()).value).to.include({ value: 'kept' });
    expect(calls).to.equal(4);
  });

  it('fails requests while the function has no valid token of the user, and then recovers', async () => {
    const first = await own('ann');
    let token: string | null = first;
    const client = await open(() => token);
    const write = () => outcome(client.update('set', { key: 'c', value: 'x' }));
    revoke(first);
    await disconnection(client);
    expect(await write()).to.match(/^UNAUTHORIZED.*revoked/);
    token = null;
    expect(await write()).to.match(/^UNAUTHORIZED.*log in again/);
    token = await own('bob');
    expect(await write()).to.match(/^UNAUTHORIZED.*change the user/);
    token = await own('ann');
    expect((await client.query('get', { key: 'c' })).value).to.equal(null);
  });

  it('keeps a watch while the token function repeats an expired token', async () => {
    const first = await own('ann', 1);
    let lateCalls = 0;
    const client = await open(({ forceRefresh }) => {
      const isExpired = Date.now() >= Number(decodeJwt(first).exp) * 1000;
      return isExpired && forceRefresh && ++lateCalls > 4 ? own('ann') : first;
    });
    const watch = client.watchQuery('get', { key: 'late' });
    await watch.next();
    const next = watch.next();
    await disconnection(client);
    await client.update('set', { key: 'late', value: 'kept' });
    expect((await next).value).to.include({ value: 'kept' });
  });

  it('connects if the cached token has expired, and fails if a forced refresh does not help', async () => {
    const stale = await sign({ exp: Date.now() / 1000 - 1 });
    const hints: boolean[] = [];
    await open(({ forceRefresh }) => (hints.push(forceRefresh), forceRefresh ? sign() : stale));
    expect(hints).to.deep.equal([false, true]);
    expect(await outcome(open(() => stale))).to.match(/^UNAUTHORIZED.*expired/);
  });

  it('drops the role admin when the next token lacks it', async () => {
    const unused = [await createToken({ keyFile, user: 'eve', role: 'admin', ttlSeconds: 1 })];
    const client = await open(() => unused.pop() ?? own('eve'));
    await new Promise((resolve) => client.on('connected', resolve));
    expect(await outcome(client.setStatus('rm-1', 'auto'))).to.match(/role admin/);
  });

  it('lets an EventSource watch with a token', async function () {
    const status = async (path: string, token: string) =>
      (await fetch(`${http}/v1/${path}?access_token=${token}`)).status;
    expect(await status('watch/get', 'a.b.c')).to.equal(403);
    expect(await status('key', await own('ann'))).to.equal(403);
    expect(
      await status('watch/get', await createToken({ keyFile, user: 'eve', role: 'admin' })),
    ).to.equal(403);
    if (executablePath === undefined) return this.skip();
    const browser = await sharedBrowser();
    try {
      const page = await browser.newPage();
      await page.goto(`${http}/readyz`);
      const first = await page.evaluate(`new Promise((resolve) => {
        const source = new EventSource('/v1/watch/get?args={"key":"none"}&access_token=${await sign()}');
        source.onmessage = source.onerror = ({ data }) => resolve(data);
      })`);
      expect(first).to.include('"value":null');
    } finally {
      await closePages();
    }
  });

  describe('with an identity provider', () => {
    it('accepts a long token, and keeps its subject as text', async () => {
      for (const sub of ['auth0|5f7c', '108234567890123456789', '007']) {
        const client = await open(
          await sign({ sub, groups: 'g'.repeat(4000), nbf: Date.now() / 1000 + 5 }),
        );
        expect(client.user).to.equal(sub);
        await client.update('set', { key: 'd', value: sub });
      }
    });

    it('never makes an administrator', async () => {
      const token = await sign({
        sub: 'admin',
        role: 'admin',
        aud: ['board', 'hearsay'],
        jti: 'a',
      });
      expect(await outcome((await open(token)).setStatus('rm-1', 'auto'))).to.match(/role admin/);
      const headers = { authorization: `Bearer ${token}` };
      expect((await fetch(`${http}/metrics`, { headers })).status).to.equal(401);
    });

    it('rejects a token with a wrong claim or signature', async () => {
      for (const [claims, words] of [
        [{ iss: 'https://other.example/' }, '"iss" is "https://other.example/"'],
        [{ iss: undefined }, '"iss" is missing'],
        [{ aud: 'other', azp: 'board', client_id: 'board' }, '"aud" is "other"'],
        [{ aud: [], azp: 'board' }, '"aud" is []'],
        [{ aud: undefined }, '"aud" is missing'],
        [{ aud: undefined, client_id: 'other', azp: 'board' }, '"client_id" is "other"'],
        [{ events: { 'http://schemas.openid.net/event/backchannel-logout': {} } }, 'logout'],
        [{ exp: Date.now() / 1000 - 1 }, 'expired'],
        [{ exp: undefined }, '"exp"'],
        [{ sub: 42 }, '"sub"'],
        [{ sub: '' }, '"sub"'],
      ] as const) {
        expect(await outcome(open(await sign(claims))))
          .to.match(/^UNAUTHORIZED/)
          .and.include(words);
      }
      const unpublished = await publishKey('first', 'RS256');
      published.pop();
      expect(await outcome(open(await unpublished()))).to.match(/^UNAUTHORIZED.*signature/);
    });

    it('ends connections and watches when another key takes the id of theirs', async () => {
      for (const kid of ['reused', null]) {
        const old = await (await publishKey(kid))();
        const watch = (await open(old)).watchQuery('get', { key: 'e' });
        await watch.next();
        const ended = outcome(watch.next());
        const ask = (token: string, path: string) =>
          fetch(`${http}/v1/${path}/get?args={"key":"e"}`, {
            headers: { authorization: `Bearer ${token}` },
          });
        const stream = await ask(old, 'watch');
        published.pop();
        const replacement = await (await publishKey(kid))();
        for (const url of cluster.frontends)
          await (await connect(url, { token: replacement })).close();
        expect(await ended).to.match(/^UNAUTHORIZED.*key/);
        expect(await stream.text()).to.match(/event: failed\n.*was removed/);
        expect((await ask(old, 'watch')).status).to.equal(403);
        published.pop();
      }
    });

    it('follows key rotation, and outlasts an outage of the provider', async () => {
      let nowMs = 0;
      const scheduler = Object.assign(new RealScheduler(), { monotonicMs: () => nowMs });
      const warnings: string[] = [];
      const verifier = new IdentityProvider(provider, scheduler, (words) => warnings.push(words));
      const anHourLater = async (signer: typeof sign): Promise<string> => {
        nowMs += 3_600_000;
        return outcome(verifier.verify(await signer()));
      };
      expect(await anHourLater(sign)).to.equal('done');
      const second = await publishKey('second');
      isProviderUp = false;
      expect(await anHourLater(sign)).to.equal('done');
      expect(await anHourLater(second)).to.match(/^UNAVAILABLE/);
      expect(warnings).to.have.length(1);
      isProviderUp = true;
      nowMs += 1000;
      const { keyId } = await verifier.verify(await second());
      expect(verifier.hasKey(keyId)).to.equal(true);
      published.pop();
      expect(await anHourLater(second)).to.match(/^UNAUTHORIZED/);
      expect(verifier.hasKey(keyId)).to.equal(false);
    });

    it('accepts a new key without an id at once, also beside the old key', async () => {
      let nowMs = 0;
      const scheduler = Object.assign(new RealScheduler(), { monotonicMs: () => (nowMs += 1000) });
      const verifier = new IdentityProvider(provider, scheduler, () => {});
      await verifier.verify(await sign());
      const old = await publishKey(null);
      await verifier.verify(await old());
      const next = await publishKey(null);
      await verifier.verify(await next());
      await verifier.verify(await old());
      expect(await outcome(verifier.verify(await next({ aud: 'other' })))).to.include('"aud"');
      const unpublished = await publishKey(null);
      published.splice(-3);
      expect(await outcome(verifier.verify(await unpublished()))).to.match(/^UNAUTHORIZED/);
    });

    it('rejects a known token whose key was withdrawn while the front end was idle', async () => {
      let nowMs = 0;
      const scheduler = Object.assign(new RealScheduler(), { monotonicMs: () => nowMs });
      const headers = { authorization: `Bearer ${await (await publishKey('withdrawn'))()}` };
      const keys = {
        keys: [],
        revoked: [],
        provider: new IdentityProvider(provider, scheduler, () => {}),
      };
      const gate = new TokenGate({
        inner: new WebSocketTransport(),
        scheduler,
        keys: () => keys,
        asksConnections: true,
      });
      const listener = await gate.listen({
        address: '127.0.0.1:0',
        onConnection: () => {},
        httpService: {
          path: '/v1',
          answer: async ({ objection }) => ({
            status: objection === null ? 200 : 403,
            contentType: 'text/plain',
            body: '',
          }),
        },
      });
      const ask = () => fetch(`http://${listener.address}/v1`, { headers });
      try {
        expect((await ask()).status).to.equal(200);
        published.pop();
        nowMs += 3_600_000;
        expect((await ask()).status).to.equal(403);
      } finally {
        await listener.close();
      }
    });

    it('needs all three flags, and keys that travel safely', () => {
      const { identityProvider } = FRONTEND_FLAGS;
      const read = (url: string) => () =>
        readValues({ identityProvider }, new Map([['--token-jwks', [url]]]));
      expect(read('https://login.example/keys')).to.throw(HearsayError, '--token-audience');
      expect(read('http://login.example/keys')).to.throw(HearsayError, 'https://');
    });
  });
});
