/** `hearsay sql`, its HTTP route and the page's tables, against `hearsay serve`. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { LonePostgres } from '../../../bench/beside/lone-postgres.js';
import { createToken } from '../../../src/platform/access/create-token.js';
import { drawSecret } from '../../../src/platform/access/shared-keys.js';
import { LIMITS } from '../../../src/base/limits.js';
import type { Client } from '../../../src/client/api.js';
import { connect } from '../../../src/client/connect.js';
import { runSql } from '../../../src/client/admin/sql.js';
import { closePages, executablePath, sharedBrowser } from '../page/browser.js';
import { hearsay, HearsayProcess } from './hearsay-process.js';
import { runCommand } from './run-command.js';

const ENDLESS = 'WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)';
const LISTED_ORIGIN = 'https://app.example.com';
const HOSTILE = '<img src=x onerror=alert(1)>\x1b[2J\u202e';

const failureOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'no error',
    ({ code, message }: { code: string; message: string }) => `${code} ${message}`,
  );

describe('hearsay sql', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-sql-'));
  const clients: Client[] = [];
  let postgres: LonePostgres | null = null;
  const keyFile = join(folder, 'token.key');
  let url: string;
  let guarded: string;
  /** A server for each place of the state. PostgreSQL may not be installed. */
  const servers = new Map<string, string>();

  async function serve(name: string, ...words: string[]): Promise<string> {
    const listen = ['--listen', '127.0.0.1:0', '--client-listen', '127.0.0.1:0'];
    const common = ['--name', name, '--service', 'kv', '--init', '--data', folder];
    const server = new HearsayProcess('serve', ...listen, ...common, ...words);
    const [, address] = await server.untilSaid(/-fe: is ready at ws:\/\/([\d.:]+)/);
    return `http://${address}`;
  }

  async function open(at: string, token = ''): Promise<Client> {
    const client = await connect(at, { token });
    clients.push(client);
    return client;
  }

  const post = (at: string, headers: Record<string, string>): Promise<Response> =>
    fetch(`${at}/v1/sql`, { method: 'POST', headers, body: '{"sql": "SELECT 1 AS a"}' });

  before(async () => {
    writeFileSync(keyFile, drawSecret());
    postgres = await LonePostgres.start();
    const states = { memory: 'memory', disk: 'disk', ...(postgres && { postgres: postgres.url }) };
    [url, guarded] = await Promise.all([
      serve('open', '--allow-origin', LISTED_ORIGIN),
      serve('guarded', '--token-key', keyFile, '--allow-origin', LISTED_ORIGIN),
      ...Object.entries(states).map(async ([name, state]) =>
        servers.set(name, await serve(name, '--state', state)),
      ),
    ]);
    const client = await open(url);
    const keys = [HOSTILE, 'gone', ...Array.from({ length: 30 }, (_, at) => `key ${10 + at}`)];
    await Promise.all(keys.map((key) => client.update('set', { key, value: 1 })));
    await client.update('delete', { key: 'gone' });
  });

  after(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await HearsayProcess.endAll();
    await postgres?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  it('prints a table, JSON or CSV', async () => {
    const sql = `SELECT count(*) AS "=n", '=1+1' AS a, 9007199254740993 AS a, x'ff' AS b, NULL AS c FROM entries`;
    const printed = async (...flags: string[]): Promise<string> =>
      (await runCommand('sql', sql, '--frontend', url, ...flags)).stdout;
    expect((await printed()).split('\n')[2]).to.equal("31  =1+1  9007199254740993  x'ff'  NULL");
    expect(await printed('--csv')).to.equal(
      '"=""=n""",a,a,b,c\r\n31,"=""=1+1""",9007199254740993,ff,\r\n',
    );
    expect(JSON.parse(await printed('--json'))).to.deep.equal({
      columns: ['=n', 'a', 'a', 'b', 'c'],
      rows: [[31, '=1+1', { integer: '9007199254740993' }, { blob: 'ff' }, null]],
      truncated: false,
      warnings: [],
    });
  });

  it('runs a piped statement, and lists the tables if the input is empty', async () => {
    const piped = (text: string) => {
      const started = new HearsayProcess('sql', '--csv', '--frontend', url);
      started.input(text);
      return started.ended;
    };
    const [one, two, none] = await Promise.all(
      [
        "\ufeffSELECT length('a\r\nb') -- a comment\r\n AS n;\r\n",
        'SELECT 1;\nSELECT 2;\n',
        '\n',
      ].map(piped),
    );
    expect(one).to.include({ status: 0, stdout: 'n\r\n4\r\n' });
    expect(two).to.include({ status: 2, stdout: '' });
    expect(none?.stdout).to.include('entries');
  });

  it('lists the tables for a program that leaves the input open', async () => {
    const { status, stdout, stderr } = await new HearsayProcess('sql', '--frontend', url).ended;
    expect(status).to.equal(0);
    expect(stdout).to.include('entries');
    expect(stderr).to.include('no statement came on standard input');
  });

  it('fails if it prints only the first rows', async () => {
    const ended = await hearsay('sql', `${ENDLESS} SELECT i FROM n`, '--csv', '--frontend', url);
    expect(ended.stdout.trimEnd().split('\n')).to.have.length(1 + LIMITS.sqlRows);
    expect(ended.stderr).to.include('only the first 10000 rows');
    expect(ended.status).to.equal(2);
  });

  it('answers programs and its own page without tokens, but no other origin', async () => {
    expect(await (await post(url, {})).json()).to.deep.nested.include({ 'value.rows': [[1]] });
    const statusFor = async (origin: string): Promise<number> =>
      (await post(url, { origin })).status;
    const origins = [url, LISTED_ORIGIN, 'http://127.0.0.1:1', 'https://example.org', 'null'];
    expect(await Promise.all(origins.map(statusFor))).to.deep.equal([200, 403, 403, 403, 403]);
  });

  it('answers only administrators if tokens are required', async () => {
    const user = await createToken({ user: 'admin', keyFile });
    const admin = await createToken({ user: 'eve', role: 'admin', keyFile });
    const statusFor = async (token: string): Promise<number> =>
      (await post(guarded, { authorization: `Bearer ${token}`, origin: LISTED_ORIGIN })).status;
    expect(await Promise.all(['', user, admin].map(statusFor))).to.deep.equal([403, 403, 200]);
    expect(await failureOf(runSql(await open(guarded, user)))).to.match(/^UNAUTHORIZED .*admin/);
    const client = await open(guarded, admin);
    expect((await runSql(client, 'VALUES (1)')).rows).to.deep.equal([[1]]);
    const watch = client.watchQuery('!sql', {})[Symbol.asyncIterator]().next();
    expect(await failureOf(watch)).to.match(/^INVALID SQL cannot be watched/);
  });

  it('shows pages of rows as text, also under another name of this machine', async function () {
    if (executablePath === undefined) return this.skip();
    const browser = await sharedBrowser();
    try {
      const page = await browser.newPage();
      await page.goto(url);
      await page.click('.tabs :text("Tables")');
      await page.click('.tables nav button:text-is("entries")');
      await page.waitForSelector('.tables output:text-is("rows 1 to 25")');
      const keys = (): Promise<string[]> =>
        page.locator('.tables tbody td:nth-child(2)').allTextContents();
      expect((await keys()).slice(0, 2)).to.deep.equal([
        '<img src=x onerror=alert(1)>\\u001b[2J\\u202e',
        'key 10',
      ]);
      await page.click('.tables button:text-is("Next")');
      await page.waitForSelector('.tables output:text-is("rows 26 to 31")');
      expect((await keys()).at(-1)).to.equal('key 39');
      expect(await page.isDisabled('.tables button:text-is("Next")')).to.equal(true);

      // The open page of rows follows the page's own update, and another client's.
      await page.selectOption('.operations select', 'set');
      await page.fill('[name=key]', 'key 40');
      await page.fill('[name=value]', '1');
      await page.click('.operations [type=submit]');
      await page.waitForSelector('.tables output:text-is("rows 26 to 32")');
      await (await open(url)).update('delete', { key: 'key 40' });
      await page.waitForSelector('.tables output:text-is("rows 26 to 31")');

      // The same page at `localhost` connects to 127.0.0.1, as it does after a move between front ends.
      await page.addInitScript(`globalThis.WebSocket = class extends WebSocket {
        constructor(url) { super(url.replace('localhost', '127.0.0.1')); }
      }`);
      await page.goto(url.replace('127.0.0.1', 'localhost'));
      await page.click('.tabs :text("Tables")');
      await page.waitForSelector('.tables nav button:text-is("entries")');
    } finally {
      await closePages();
    }
  });

  for (const state of ['memory', 'disk', 'postgres']) {
    it(`stops an endless statement, and keeps the state in ${state}`, async function () {
      const server = servers.get(state);
      if (server === undefined) return this.skip();
      const client = await open(server);
      await client.update('set', { key: 'a', value: 1 });
      const write = runSql(client, 'WITH n AS (SELECT 1) DELETE FROM entries RETURNING *');
      expect(await failureOf(write)).to.match(/^INVALID the statement writes/);
      const endless = runSql(client, `${ENDLESS} SELECT count(*) FROM n, entries`);
      expect(await failureOf(endless)).to.match(/^TOO_LARGE .* was stopped/);
      await client.update('set', { key: 'b', value: 2 });
      expect((await client.query('get', { key: 'a' })).value).to.equal(1);
      expect((await runSql(client, 'SELECT key FROM entries')).rows).to.deep.equal([['a'], ['b']]);
    });
  }
});
