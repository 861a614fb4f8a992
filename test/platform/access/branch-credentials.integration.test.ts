/** An office and a shop with a credential, as real processes. The tests are steps, in order (rules M3 to M7). */

import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { reservePorts } from '../../../lab/processes/ports.js';
import { until } from '../../../lab/processes/until.js';
import { createToken } from '../../../src/index.js';
import { HearsayProcess } from '../../tools/cli/hearsay-process.js';
import { runCommand } from '../../tools/cli/run-command.js';

describe('a shop with a credential', function () {
  this.bail(true);

  const folder = mkdtempSync(join(tmpdir(), 'hearsay-credentials-'));
  const path = (name: string): string => join(folder, name);
  const [clusterKey, credential] = [path('cluster.key'), path('shop-1.key')];
  let [peers, atOffice, atShop] = ['', '', ''];
  let office: HearsayProcess;
  let shop: HearsayProcess;

  async function serve(name: string, data: string, key: string, ...words: string[]) {
    const common = ['--name', name, '--service', 'kv', '--data', path(data)];
    const process = new HearsayProcess(
      'serve',
      ...common,
      '--cluster-key',
      key,
      '--token-key',
      key,
      ...words,
    );
    await process.untilSaid(/-fe: is ready/);
    return process;
  }

  async function openOffice(data = 'office'): Promise<void> {
    office = await serve(
      'office',
      data,
      clusterKey,
      '--init',
      '--listen',
      peers,
      '--client-listen',
      atOffice,
    );
  }

  async function openShop(): Promise<void> {
    shop = await serve(
      'shop-1',
      'shop',
      credential,
      '--branch',
      '--join',
      peers,
      '--client-listen',
      atShop,
    );
  }

  async function stop(process: HearsayProcess): Promise<void> {
    process.kill('SIGTERM');
    await process.ended;
  }

  async function administer(...words: string[]): Promise<string> {
    const token = await createToken({ user: 'eve', role: 'admin', keyFile: clusterKey });
    const { stdout, stderr } = await runCommand(...words, '--frontend', atOffice, '--token', token);
    return stdout + stderr;
  }

  const enrol = (name: string, file: string) =>
    administer('enrol', name, file, '--cluster-key', clusterKey);
  const tillToken = () => createToken({ user: 'till', keyFile: clusterKey });

  async function sell(token: string): Promise<number> {
    const request = {
      method: 'POST',
      body: '{"key":"sold","amount":1}',
      headers: { authorization: `Bearer ${token}` },
    };
    return (await fetch(`http://${atShop}/v1/update/add`, request)).status;
  }

  const untilSold = (count: number) =>
    until(
      `${count} sales`,
      async () => (await administer('query', 'count', 'key=sold')) === `${count}\n`,
    );

  before(async () => {
    [peers = '', atOffice = '', atShop = ''] = (await reservePorts(3)).map(
      (port) => `127.0.0.1:${port}`,
    );
    await runCommand('key', 'make', clusterKey);
    await openOffice();
  });

  after(async () => {
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true });
  });

  it('is enrolled once, and its file serves nothing else', async () => {
    expect(await enrol('shop-1', credential)).to.include('shop-1 is enrolled');
    if (process.platform !== 'win32') expect(statSync(credential).mode & 0o777).to.equal(0o600);
    expect(await enrol('shop-2', credential)).to.include('already exists');
    expect(await enrol('shop-1', path('second.key'))).to.include('has a credential');
    expect(existsSync(path('second.key'))).to.equal(false);
    const made = await runCommand('token', 'make', '--user', 'thief', '--token-key', credential);
    expect(made.stderr).to.include('signs no token');
    const words = [
      '--name',
      'shop-1',
      '--service',
      'kv',
      '--listen',
      '127.0.0.1:0',
      '--join',
      peers,
    ];
    const other = await runCommand('frontend', ...words, '--cluster-key', credential);
    expect(other.stderr).to.include('admits only "hearsay serve --branch --name shop-1"');
  });

  it("sells with the office's token, also after a restart without the office", async () => {
    await openShop();
    const token = await tillToken();
    expect([await sell(token), await sell('none')]).to.deep.equal([200, 403]);
    await Promise.all([stop(office), stop(shop)]);
    await openShop();
    expect(await sell(token)).to.equal(200);
  });

  it('returns after a rotation at the office, with the same file', async () => {
    const oldToken = await tillToken();
    await stop(shop);
    const [, oldKey = ''] = readFileSync(clusterKey, 'utf8').split('\n');
    await runCommand('key', 'add', clusterKey);
    writeFileSync(clusterKey, readFileSync(clusterKey, 'utf8').replace(`${oldKey}\n`, ''));
    await Promise.all([openOffice(), openShop()]);
    await untilSold(2);
    expect([await sell(await tillToken()), await sell(oldToken)]).to.deep.equal([200, 403]);
  });

  it('stays revoked in a restored cluster, which keeps the other credentials', async () => {
    await enrol('shop-2', path('shop-2.key'));
    expect(await administer('retire', 'shop-1', '--revoke')).to.match(
      /^the branch shop-1 is revoked and retired\n.*--cluster-key FILE.*\n# revoked branch shop-1 \S{43}\n$/,
    );
    await shop.untilSaid(/credential of shop-1 is revoked/);
    await administer('backup', path('backup'));
    await Promise.all([stop(office), stop(shop)]);
    const { stderr } = await runCommand('restore', path('backup'), '--data', path('restored'));
    expect(stderr).to.match(/lacks later revocations .* admits the branches shop-2;/);
    await openOffice('restored');
    await openShop();
    await shop.untilSaid(/credential of shop-1 is revoked/);
    const words = ['--branch', '--join', peers, '--client-listen', '127.0.0.1:0'];
    await stop(await serve('shop-2', 'shop-2', path('shop-2.key'), ...words));
  });

  it('refills the office with the same file, although the backup lacks its enrolment', async () => {
    await administer('backup', path('before-shop-3'));
    const [, publicKey] = /public key (\S+):/.exec(await enrol('shop-3', path('shop-3.key'))) ?? [];
    await stop(shop);
    const words = ['--branch', '--join', peers, '--client-listen', atShop];
    shop = await serve('shop-3', 'shop-3', path('shop-3.key'), ...words);
    expect(await sell(await tillToken())).to.equal(200);
    await stop(office);
    await runCommand('restore', path('before-shop-3'), '--refill', '--data', path('refilled'));
    await openOffice('refilled');
    await shop.untilSaid(new RegExp(`rejected public key is ${publicKey}`));
    expect(await administer('enrol', 'shop-3')).to.include('either FILE');
    expect(await administer('enrol', 'shop-3', '--public-key=short')).to.include('43 characters');
    expect(await administer('enrol', 'shop-3', `--public-key=${publicKey}`)).to.include('enrolled');
    await untilSold(3);
  });

  it('stays out after the restore of a backup from before its revocation', async () => {
    await administer('backup', path('before-theft'));
    await stop(shop);
    await administer('retire', 'shop-3', '--revoke', '--cluster-key', path('missing.key'));
    const said = await administer('retire', 'shop-3', '--revoke', '--cluster-key', clusterKey);
    expect(said).to.include('copy it to all voting members');
    await stop(office);
    await runCommand('restore', path('before-theft'), '--data', path('earlier'));
    await openOffice('earlier');
    shop = await serve(
      'shop-3',
      'shop-3',
      path('shop-3.key'),
      '--branch',
      '--join',
      peers,
      '--client-listen',
      atShop,
    );
    await shop.untilSaid(/credential of shop-3 is revoked/);
  });
});
