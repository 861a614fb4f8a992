/** The providers' lines in docs/reference/providers.md, and the download of keys, against a mock provider. */

import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { expect } from 'chai';
import { type CryptoKey, exportJWK, generateKeyPair, type JWK, SignJWT } from 'jose';
import { z } from 'zod';
import { makeAuthority, makeCertificate } from '../../../lab/processes/certificates.js';
import {
  IdentityProvider,
  type ProviderOptions,
} from '../../../src/platform/access/provider/identity-provider.js';
import { drawSecret } from '../../../src/platform/access/shared-keys.js';
import { readToken } from '../../../src/platform/access/tokens.js';
import { KeptFile } from '../../../src/platform/files/kept-file.js';
import { readValues } from '../../../src/platform/flags/options.js';
import { connect, defineService, type HearsayError } from '../../../src/index.js';
import { startInProcess } from '../../../src/tools/cluster/in-process.js';
import { RealScheduler } from '../../../src/platform/runtime/system.js';
import { FRONTEND_FLAGS } from '../../../src/server/flags.js';
import { tableRows } from '../../docs/pages.js';
import { runLine } from '../../tools/cli/command-line.js';
import { entraIssuer, OTHER_TENANT, type Shape, SHAPES, TENANT } from './provider-shapes.js';

const outcome = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'done',
    (error: HearsayError) => `${error.code}: ${error.message}`,
  );

/** A service that declares these claims, and returns what it sees. */
const mirrorOf = (names: readonly string[]) =>
  defineService({
    name: 'mirror',
    version: 1,
    tables: { notes: { key: { id: z.string() }, columns: { text: z.string() } } },
    claims: z.object(Object.fromEntries(names.map((name) => [name, z.json()]))),
    queries: {
      caller: {
        about: "The caller's name and claims",
        args: z.object({}),
        run: (_db, _args, { user, claims }) => ({ user, claims }),
      },
    },
    updates: {
      note: {
        about: 'Store a note',
        ordering: 'causal',
        args: z.object({ id: z.string(), text: z.string() }),
        apply: (db, note) => db.put('notes', note),
      },
    },
  });

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

describe('an identity provider', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-providers-'));
  const routes = new Map<string, (response: ServerResponse) => void>();
  const serve: RequestListener = ({ url = '' }, response) =>
    (routes.get(url) ?? (() => response.writeHead(404).end()))(response);
  const mock = createServer(serve);
  const pairs = new Map<string, { jwk: JWK; privateKey: CryptoKey }>();
  let origin: string;

  const publish = (path: string, ...keys: readonly object[]) =>
    routes.set(path, (response) => response.end(JSON.stringify({ keys })));
  const jwkOf = (alg = 'RS256') => ({ ...pairs.get(alg)?.jwk, kid: 'k/1=', use: 'sig' });
  const sign = (claims: object, header: { alg?: string; typ?: string } = {}): Promise<string> => {
    const { alg = 'RS256', typ = 'JWT' } = header;
    const nowS = Math.floor(Date.now() / 1000);
    return new SignJWT({ iat: nowS, exp: nowS + 600, ...claims })
      .setProtectedHeader({ alg, typ, kid: 'k/1=' })
      .sign(pairs.get(alg)?.privateKey as CryptoKey);
  };

  before(async () => {
    origin = `http://127.0.0.1:${await portOf(mock)}`;
    for (const alg of ['RS256', 'ES256']) {
      const { publicKey, privateKey } = await generateKeyPair(alg);
      pairs.set(alg, { jwk: await exportJWK(publicKey), privateKey });
    }
  });

  after(() => {
    mock.close();
    rmSync(folder, { recursive: true, force: true });
  });

  describe('in docs/reference/providers.md', () => {
    const rows = tableRows('docs/reference/providers.md', 'Flags');

    /** Fills in the placeholders, and sends the request for the keys to the mock. */
    function flagsOf(line: string, { placeholders }: Shape) {
      const filled = line
        .replace(/[`"]/g, '')
        .replace(/\b[A-Z]{3,}\b/g, (word) => placeholders[word] ?? expect.fail(word))
        .replace('--token-jwks https:/', `--token-jwks ${origin}`);
      const given = [...filled.matchAll(/(--\S+) (\S+)/g)].map(
        ([, name = '', value = '']): [string, string[]] => [name, [value]],
      );
      return readValues({ identityProvider: FRONTEND_FLAGS.identityProvider }, new Map(given));
    }

    it('has one line for each shape', () => {
      expect(rows.map(([name]) => name)).to.deep.equal(Object.keys(SHAPES));
    });

    for (const [name = '', line = '', named = ''] of rows) {
      it(`${name}: admits this application's tokens until they are revoked, and no others`, async () => {
        const shape = SHAPES[name] as Shape;
        const { alg = 'RS256', claims } = shape;
        publish(shape.jwks.replace('https:/', ''), { ...jwkOf(alg), ...shape.key });
        const tokenKey = join(folder, 'token.key');
        writeFileSync(tokenKey, `${drawSecret()}\n`);
        const paths = [...named.matchAll(/`(.+?)`/g)].map(([, path = '']) => path);
        const names = paths.map((path) => path.replace(/\..*/, ''));
        const options = { service: mirrorOf(names), replicas: 1, tokenKey };
        const cluster = await startInProcess(options, flagsOf(line, shape));
        const write = async (token: string): Promise<unknown> => {
          const client = await connect(cluster.frontends, { token });
          try {
            await client.update('note', { id: 'a', text: client.user });
            return (await client.query('caller', {})).value;
          } finally {
            await client.close();
          }
        };
        const attempt = async (changes: object) =>
          outcome(write(await sign({ ...claims, ...changes }, { alg })));
        try {
          for (const changes of shape.accepted) expect(await attempt(changes)).to.equal('done');
          for (const changes of shape.rejected) {
            expect(await attempt(changes)).to.match(
              /^UNAUTHORIZED.* but --token-(issuer|audience)/,
            );
          }
          const token = await sign(claims, { alg });
          const seen = await write(token);
          const declared = Object.fromEntries(names.map((each) => [each, claims[each]]));
          expect(seen).to.deep.equal({ user: claims.sub, claims: declared });
          for (const path of paths) expect(seen).to.have.nested.property(`claims.${path}`);
          await runLine(['token', 'revoke', token, '--token-key', tokenKey]);
          expect(await outcome(write(token))).to.match(/^UNAUTHORIZED.*revoked/);
          const otherId = { [claims['uti'] ? 'uti' : claims.jti ? 'jti' : 'nonce']: 'other' };
          expect(await attempt(otherId)).to.equal('done');
        } finally {
          await cluster.close();
        }
      });
    }
  });

  const usual = { iss: 'https://login.example', aud: 'till', sub: 'ann' };

  function open(
    path: string,
    more: Partial<ProviderOptions> = {},
    scheduler = new RealScheduler(),
  ) {
    const warnings: string[] = [];
    const options = { jwks: origin + path, issuer: usual.iss, audience: usual.aud, ...more };
    const provider = new IdentityProvider(options, scheduler, (words) => warnings.push(words));
    const verify = async (claims: object = {}, typ = 'JWT') =>
      outcome(provider.verify(await sign({ ...usual, ...claims }, { typ })));
    return { provider, warnings, verify };
  }

  it('rejects a token whose type names another purpose', async () => {
    publish('/keys', jwkOf());
    const { verify } = open('/keys');
    for (const typ of ['at+jwt', 'application/at+JWT', 'id_token+jwt', 'JOSE'])
      expect(await verify({}, typ), typ).to.equal('done');
    for (const typ of ['logout+jwt', 'application/secevent+jwt', 'chat+jwt'])
      expect(await verify({}, typ)).to.include(`"typ" is "${typ}"`);
  });

  it('accepts an issuer that contains a comma', async () => {
    publish('/keys', jwkOf());
    const iss = 'CN=login,O=shop';
    expect(await open('/keys', { issuer: iss }).verify({ iss })).to.equal('done');
  });

  it("limits a tenant's key to that tenant", async () => {
    publish('/keys', { ...jwkOf(), issuer: entraIssuer(TENANT) });
    const { verify } = open('/keys', { issuer: entraIssuer('{tenantid}') });
    expect(await verify({ iss: entraIssuer(TENANT), tid: TENANT })).to.equal('done');
    expect(await verify({ iss: entraIssuer(OTHER_TENANT), tid: OTHER_TENANT })).to.include(
      'its key belongs to',
    );
  });

  it('uses a good key beside a malformed key', async () => {
    publish('/keys', { ...jwkOf(), n: 'AQAB' }, { kty: 'unknown' }, jwkOf());
    expect(await open('/keys').verify()).to.equal('done');
  });

  it("revokes a user's token that a clock ahead of ours has issued", async () => {
    publish('/keys', jwkOf());
    const atS = Math.floor(Date.now() / 1000) - 100;
    const keys = { keys: [], revoked: [{ user: 'ann', atS }], provider: open('/keys').provider };
    const read = async (iat: number) => outcome(readToken(keys, await sign({ ...usual, iat })));
    expect(await read(atS + 60)).to.include('was revoked');
    expect(await read(atS + 61)).to.equal('done');
    expect(await outcome(readToken(keys, 'opaque'))).to.include('must be a JWT');
  });

  it('notices a withdrawn key without any new token', async () => {
    let nowMs = 0;
    const scheduler = Object.assign(new RealScheduler(), { monotonicMs: () => nowMs });
    publish('/keys', jwkOf());
    const { provider } = open('/keys', {}, scheduler);
    const { keyId } = await provider.verify(await sign(usual));
    publish('/keys', jwkOf('ES256'));
    nowMs += 60_000;
    while (provider.hasKey(keyId)) await new Promise(setImmediate);
    expect(await outcome(provider.verify(await sign(usual, { alg: 'ES256' })))).to.equal('done');
  });

  it('keeps the keys for a start without the provider, for 30 days or until they are withdrawn', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-provider-keys-'));
    const path = join(folder, 'keys.json');
    const token = await sign({ ...usual, exp: Math.floor(Date.now() / 1000) + 40 * 86_400 });
    const startAfter = (days: number, route = '/keys'): Promise<string> => {
      const scheduler = new RealScheduler(days * 86_400_000);
      scheduler.after = (ms, run) => new RealScheduler().after(ms > 1000 ? ms : 0, run);
      return outcome(open(route, { kept: new KeptFile(path) }, scheduler).provider.verify(token));
    };
    const stored = async (kid: string): Promise<void> => {
      while (!new KeptFile(path).text.includes(kid)) await new Promise(setImmediate);
    };
    try {
      publish('/keys', jwkOf());
      await startAfter(0);
      await stored('"RSA"');
      for (const route of ['/keys', '/other'])
        routes.set(route, (answer) => answer.writeHead(503).end());
      expect(await startAfter(29.9)).to.equal('done');
      expect(await startAfter(30.1)).to.include('UNAVAILABLE');
      expect(await startAfter(0, '/other')).to.include('UNAVAILABLE');
      publish('/keys', jwkOf('ES256'));
      expect(await startAfter(1)).to.include('fits no key');
      await stored('"EC"');
      routes.set('/keys', (answer) => answer.writeHead(503).end());
      expect(await startAfter(1)).to.include('UNAVAILABLE');
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('finishes a slow download after the first login has given up', async () => {
    const held = new Promise<ServerResponse>((resolve) => routes.set('/slow', resolve));
    const hurried = new RealScheduler();
    hurried.after = (_, run) => new RealScheduler().after(0, run);
    const { verify, warnings } = open('/slow', {}, hurried);
    expect(await verify()).to.match(/^UNAVAILABLE/);
    (await held).end(JSON.stringify({ keys: [jwkOf()] }));
    while ((await verify()) !== 'done');
    expect(warnings).to.deep.equal([]);
  });

  it('logs the cause and remedy if it gets no keys', async () => {
    publish('/empty');
    routes.set('/moved', (response) => response.writeHead(302, { location: '/keys' }).end());
    routes.set('/page', (response) => response.end('<html>'));
    routes.set('/discovery', (response) => response.end('{"jwks_uri":"https://a.example/keys"}'));
    routes.set('/broken', (response) => response.destroy());
    for (const [path, code, words] of [
      ['/empty', 'UNAUTHORIZED', /is empty.*HS256/],
      ['/moved', 'UNAVAILABLE', /status 302 redirects to \/keys/],
      ['/missing', 'UNAVAILABLE', /status 404.*jwks_uri/],
      ['/page', 'UNAVAILABLE', /not a key set.*jwks_uri/],
      ['/discovery', 'UNAVAILABLE', /use https:\/\/a.example\/keys/],
      ['/broken', 'UNAVAILABLE', /NODE_USE_ENV_PROXY/],
    ] as const) {
      const { verify, warnings } = open(path);
      expect(await verify(), path).to.include(code);
      expect(warnings.join('\n')).to.match(words);
    }
  });

  it('trusts a private authority only if it is given', async () => {
    publish('/keys', jwkOf());
    const [authority, other] = [await makeAuthority('company'), await makeAuthority('other')];
    const server = createTlsServer(await makeCertificate(authority), serve);
    const defaults = getCACertificates('default');
    const jwks = `https://127.0.0.1:${await portOf(server)}/keys`;
    try {
      expect(await open('', { jwks, ca: () => authority.cert }).verify()).to.equal('done');
      for (const ca of [undefined, other.cert]) {
        const { verify, warnings } = open('', { jwks, ca: () => ca });
        expect(await verify()).to.match(/^UNAVAILABLE/);
        expect(warnings.join()).to.match(/--tls-ca.*NODE_EXTRA_CA_CERTS/);
      }
      setDefaultCACertificates([authority.cert]);
      expect(await open('', { jwks, ca: () => other.cert }).verify()).to.equal('done');
    } finally {
      setDefaultCACertificates(defaults);
      server.close();
    }
  });
});
