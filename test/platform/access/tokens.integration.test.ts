/** A front end that asks who comes, and people who are somebody else. */

import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { drawSecret, keyOf, type SharedKey } from '../../../src/platform/access/shared-keys.js';
import { makeToken, readTokenKeys } from '../../../src/platform/access/tokens.js';
import type { Client } from '../../../src/client/api.js';
import { connect } from '../../../src/client/connect.js';
import { HearsayProcess, until } from '../../tools/cli/hearsay-process.js';
import { runCommand } from '../../tools/cli/run-command.js';
import { closePages, executablePath, sharedBrowser } from '../../tools/page/browser.js';

describe('a front end that asks for tokens', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-tokens-'));
  const file = join(folder, 'token.key');
  const key = ['--token-key', file];
  /** Nobody is asked whether there is a postcode. */
  const outside = createServer((_, response) => response.writeHead(500).end());
  const clients: Client[] = [];
  let url: string;

  let made = 0;
  function tokenFor(user: string, role: 'user' | 'admin' = 'user'): Promise<string> {
    const [first] = readTokenKeys(readFileSync(file, 'utf8'), file).keys;
    const wish = { user, role, untilMs: Date.now() + 600_000 };
    return makeToken(first as SharedKey, wish, `t${++made}`);
  }

  async function open(token: string, user = ''): Promise<Client> {
    const client = await connect(url, { token, user });
    clients.push(client);
    return client;
  }

  const codeOf = async (promise: Promise<unknown>): Promise<string> => {
    const error: unknown = await promise.then(
      () => 'done',
      (reason: unknown) => reason,
    );
    return String((error as { code?: unknown }).code ?? error);
  };

  before(async () => {
    outside.listen(0, '127.0.0.1');
    await once(outside, 'listening');
    const mock = `http://127.0.0.1:${(outside.address() as AddressInfo).port}`;
    writeFileSync(file, drawSecret());
    const start = async (role: string, name: string, ...words: string[]): Promise<string> => {
      const listen = ['--name', name, '--listen', '127.0.0.1:0', '--service', 'hungry'];
      const part = new HearsayProcess(role, ...listen, ...words);
      return (await part.untilSaid(/is ready at (\S+)/))[1] ?? '';
    };
    const replica = await start('replica', 'rm-1', '--ephemeral', '--init');
    const lookups = ['--postcodes-io', mock, '--getthedata', mock];
    const seed = ['--join', replica.replace('ws://', '')];
    url = await start('frontend', 'fe-1', ...seed, ...lookups, ...key);
  });

  after(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await HearsayProcess.endAll();
    outside.close();
    rmSync(folder, { recursive: true, force: true });
  });

  it('lets nobody order in the name of another', async () => {
    const ann = await open(await tokenFor('ann'));
    expect(ann.user).to.equal('ann');
    expect((await ann.query('orders')).value).to.deep.equal([]);
    const token = await tokenFor('bob');
    const bob = await open(token, 'ann');
    expect(await codeOf(bob.query('orders'))).to.equal('UNAUTHORIZED');
    expect(await codeOf(bob.update('cancel', { orderId: '1' }))).to.equal('UNAUTHORIZED');
    const asked = await runCommand(
      'query',
      'orders',
      '--user',
      'ann',
      '--frontend',
      url,
      '--token',
      token,
    );
    expect(asked.stderr).to.match(/this token belongs to user "bob", who cannot act as "ann"/);
    expect(asked.status).to.equal(1);
  });

  it('leaves the cluster to administrators', async () => {
    const ann = await open(await tokenFor('ann'));
    expect(await codeOf(ann.setStatus('rm-1', 'OFFLINE'))).to.equal('UNAUTHORIZED');
    expect(await codeOf(ann.rebuild('rm-1', { from: 'rm-1' }))).to.equal('UNAUTHORIZED');
    expect(await codeOf(ann.retire('rm-1'))).to.equal('UNAUTHORIZED');
    const plan = { plan: 'p', survivors: ['rm-1'], lost: [] };
    expect(await codeOf(ann.recover(plan))).to.equal('UNAUTHORIZED');
    const seen: string[] = [];
    ann.watch(({ event }) => seen.push(event));
    await until('an answer to the watch', () => (seen.length > 0 ? true : null));
    expect(seen).to.deep.equal(['the log needs a token with the role admin']);
    const notes = ann.operations.filter(({ administrator }) => administrator);
    expect(notes).to.have.length.greaterThan(0);
    for (const { name } of notes) expect(await codeOf(ann.update(name))).to.equal('UNAUTHORIZED');
    const admin = await open(await tokenFor('eve', 'admin'));
    await admin.setStatus('rm-1', 'auto');
    for (const { name } of notes) expect(await codeOf(admin.update(name))).to.equal('INVALID');
  });

  it('hears nobody without a token, and shows no figures', async () => {
    expect(await codeOf(connect(url))).to.equal('UNAUTHORIZED');
    const http = url.replace('ws:', 'http:');
    expect((await fetch(`${http}/metrics`)).status).to.equal(401);
    expect((await fetch(`${http}/readyz`)).status).to.equal(200);
    const headers = { authorization: `Bearer ${await tokenFor('prometheus')}` };
    expect((await fetch(`${http}/metrics`, { headers })).status).to.equal(200);
  });

  it('asks programs that speak HTTP as well', async () => {
    const ask = async (what: string, ...tokens: readonly string[]): Promise<number> => {
      const headers = tokens.map(
        (token) => ['authorization', `Bearer ${token}`] as [string, string],
      );
      const address = `${url.replace('ws:', 'http:')}/v1/${what}`;
      return (await fetch(address, { method: 'POST', headers, body: '{}' })).status;
    };
    const [ann, eve] = [await tokenFor('ann'), await tokenFor('eve', 'admin')];
    expect(await ask('query/orders', ann)).to.equal(200);
    expect(await ask('query/orders')).to.equal(403);
    expect(await ask('query/orders', 'a.b.c')).to.equal(403);
    expect(await ask('query/orders?user=bob', ann)).to.equal(403);
    expect(await ask('update/setMotd', ann)).to.equal(403);
    expect(await ask('update/setMotd', eve), 'what it says is missing').to.equal(400);
  });

  it('serves its page to those whom a link gives a token, and asks others for one', async function () {
    if (executablePath === undefined) return this.skip();
    const browser = await sharedBrowser();
    try {
      const page = await browser.newPage();
      const isUser = async (user: string) =>
        (await page.inputValue('[aria-label=user]')) === user ? true : null;
      await page.goto(url.replace('ws:', 'http:'));
      await page.waitForSelector('[role=alert]:has-text("a token is needed here")');
      await page.fill('[aria-label=token]', await tokenFor('ann'));
      await page.press('[aria-label=token]', 'Enter');
      await until('ann', () => isUser('ann'));
      await page.goto('about:blank');
      await page.goto(`${url.replace('ws:', 'http:')}/#token=${await tokenFor('bob')}`);
      await until('bob', () => isUser('bob'));
      expect(page.url()).not.to.include('token');
    } finally {
      await closePages();
    }
  });

  it('ends an HTTP watch whose token is revoked, expires or loses its key', async () => {
    const keys = readFileSync(file, 'utf8');
    const spare = drawSecret();
    writeFileSync(file, `${keys}\n${spare}\n`);
    const watch = async (signer: SharedKey, id: string, forMs: number): Promise<Response> => {
      const token = await makeToken(
        signer,
        { user: 'ann', role: 'user', untilMs: Date.now() + forMs },
        id,
      );
      return fetch(`${url.replace('ws:', 'http:')}/v1/watch/orders`, {
        headers: { authorization: `Bearer ${token}` },
      });
    };
    const kept = readTokenKeys(keys, file).keys[0] as SharedKey;
    const watches = {
      'was revoked': await watch(kept, 'a', 600_000),
      'was removed': await watch(keyOf(spare), 'b', 600_000),
      'has expired': await watch(kept, 'c', 3000),
    };
    writeFileSync(file, `${keys}\nrevoked a 9999999999\n`);
    for (const [reason, response] of Object.entries(watches)) {
      expect(await response.text()).to.match(
        new RegExp(`event: failed\n.*UNAUTHORIZED.*${reason}`),
      );
    }
  });

  it('ends the connection of a token that is revoked', async () => {
    const token = await tokenFor('ann');
    const ann = await open(token);
    let frontend: string | null = url;
    ann.onFrontend((present) => (frontend = present));
    await runCommand('token', 'revoke', token, ...key);
    await until('the end of the connection', () => (frontend === null ? true : null));
    expect(await codeOf(open(token))).to.equal('UNAUTHORIZED');
    const late: unknown = await ann.query('orders', {}, { timeoutMs: 1500 }).catch(String);
    expect(late).to.match(/this token of ann was revoked/);
  });
});
