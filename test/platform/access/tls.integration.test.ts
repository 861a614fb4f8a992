/** Real processes that talk over TLS alone. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { connect } from '../../../src/client/connect.js';
import { hearsay, HearsayProcess } from '../../tools/cli/hearsay-process.js';
import { makeAuthority, makeCertificate, type Pem } from '../../../lab/processes/certificates.js';

describe('a cluster with TLS', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-tls-'));
  const file = (name: string): string => join(folder, name);
  const words = ['--tls-cert', file('cert'), '--tls-key', file('key'), '--tls-ca', file('ca')];
  const parts: HearsayProcess[] = [];
  let ca: Pem;
  let replica: string;
  let frontend: string;

  /** Starts a part; resolves with its URL once it is ready. */
  async function start(role: 'replica' | 'frontend', ...more: string[]): Promise<string> {
    const listen = ['--listen', '127.0.0.1:0', '--service', 'kv'];
    const part = new HearsayProcess(role, ...listen, ...words, ...more);
    parts.push(part);
    const [, url = ''] = await part.untilSaid(/is ready at (\S+)/);
    return url;
  }

  before(async () => {
    ca = await makeAuthority('cluster');
    const { cert, key } = await makeCertificate(ca);
    for (const [name, text] of Object.entries({ ca: ca.cert, cert, key })) {
      writeFileSync(file(name), text);
    }
    replica = await start('replica', '--name', 'rm-1', '--ephemeral', '--init');
    frontend = await start('frontend', '--name', 'fe-1', '--join', replica.replace('wss://', ''));
  });

  after(async () => {
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true, force: true });
  });

  it('serves clients that know its authority, over wss:// alone', async () => {
    expect([replica, frontend].every((url) => url.startsWith('wss://127.0.0.1:'))).to.equal(true);
    const client = await connect(frontend, { ca: ca.cert });
    try {
      await client.update('set', { key: 'a', value: 1 });
      expect((await client.status()).frontends[0]).to.include({ address: frontend });
    } finally {
      await client.close();
    }
    const asked = await hearsay(
      ...['query', 'get', 'key=a', '--frontend', frontend, '--tls-ca', file('ca')],
    );
    expect(asked).to.include({ stdout: '1\n', status: 0 });
    const plain = await hearsay(
      'query',
      'get',
      'key=a',
      '--frontend',
      frontend,
      '--timeout',
      '300',
    );
    expect(plain.stderr).to.match(/is from an unknown authority: .*--tls-ca FILE/);
  });

  it('goes on at SIGHUP, with the certificate that is there now', async () => {
    const before = readFileSync(file('cert'), 'utf8');
    const { cert, key } = await makeCertificate(await makeAuthority('next'));
    writeFileSync(file('cert'), cert);
    writeFileSync(file('key'), key);
    for (const part of parts) part.kill('SIGHUP');
    const refused: unknown = await connect(frontend, { ca: ca.cert, timeoutMs: 500 }).catch(
      (error: unknown) => error,
    );
    expect(String(refused)).to.match(/is from an unknown authority/);
    expect(readFileSync(file('cert'), 'utf8')).not.to.equal(before);
  });
});
