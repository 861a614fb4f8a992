/** A real etcd that is asked over TLS, by an account with a password. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { postJsonWith } from '../../../src/platform/discovery/network.js';
import { openDiscovery } from '../../../src/platform/discovery/open.js';
import { RealScheduler, SystemRandom } from '../../../src/platform/runtime/system.js';
import type { Discovery } from '../../../src/platform/ports/discovery.js';
import { until } from '../../../lab/processes/until.js';
import { makeAuthority, makeCertificate } from '../../../lab/processes/certificates.js';
import { RealEtcd } from './real-etcd.js';

describe('an etcd with TLS and accounts', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-etcd-access-'));
  const file = (name: string): string => join(folder, name);
  let etcd: RealEtcd;
  let opened: Discovery[] = [];
  let said: string[] = [];

  before(async () => {
    const ca = await makeAuthority('etcd');
    const { cert, key } = await makeCertificate(ca);
    for (const [name, text] of Object.entries({
      'ca.pem': ca.cert,
      cert,
      key,
      // Windows PowerShell saves text like this.
      password: Buffer.from('\ufeffs/3:t\r\n', 'utf16le'),
    })) {
      writeFileSync(file(name), text);
    }
    etcd = await RealEtcd.start('flags', { cert: file('cert'), key: file('key') });
    const post = postJsonWith(() => ({ ca: ca.cert }));
    for (const [path, question] of [
      ['user/add', { name: 'root', password: 'r' }],
      ['role/add', { name: 'root' }],
      ['user/grant', { user: 'root', role: 'root' }],
      ['user/add', { name: 'hearsay', password: 's/3:t' }],
      ['role/add', { name: 'shop' }],
      // All keys from "shop/" to "shop0", the end of that prefix.
      [
        'role/grant',
        { name: 'shop', perm: { permType: 2, key: 'c2hvcC8=', range_end: 'c2hvcDA=' } },
      ],
      ['user/grant', { user: 'hearsay', role: 'shop' }],
      ['auth/enable', {}],
    ] as const) {
      const url = `http://${etcd.address}/v3/auth/${path.replace('auth/', '')}`;
      const answer = await post(url, JSON.stringify(question), AbortSignal.timeout(5000));
      expect(answer.status, path).to.equal(200);
    }
  });

  afterEach(async () => {
    await Promise.all(opened.map((each) => each.close()));
    [opened, said] = [[], []];
  });

  after(async () => {
    await etcd.close();
    rmSync(folder, { recursive: true, force: true });
  });

  function open(
    account: string,
    query: string,
    seeks: 'replica' | 'frontend' = 'replica',
  ): Discovery {
    const discovery = openDiscovery(`etcd://${account}${etcd.address}/shop?${query}`, seeks, {
      scheduler: new RealScheduler(),
      random: new SystemRandom(),
      say: (_, words) => said.push(words),
    });
    opened.push(discovery);
    return discovery;
  }

  it('tells those who have the password, itself or in a file, who is there', async () => {
    const ca = `ca=${file('ca.pem')}`;
    const one = open('hearsay:s%2F3%3At@', ca);
    one.register({ kind: 'replica', name: 'rm-1', address: '127.0.0.1:7201' });
    const two = open('hearsay@', `${ca}&password=${file('password')}`);
    await until('rm-1', async () => two.addresses().includes('127.0.0.1:7201'));
    expect(said).to.deep.equal([]);
  });

  for (const [account, query, words] of [
    ['hearsay:wrong@', 'ca', /rejects the user hearsay: .*authentication failed/],
    ['', 'ca', /it answered 4\d\d/],
    ['hearsay:s%2F3%3At@', 'tls', /is from an unknown authority/],
  ] as const) {
    it(`says ${words}`, async () => {
      open(account, query === 'ca' ? `ca=${file('ca.pem')}` : query);
      await until('words', async () => said.length > 0);
      expect(said[0]).to.match(words);
    });
  }
});
