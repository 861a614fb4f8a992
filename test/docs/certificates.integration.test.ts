/** Runs the TLS commands of docs/operating/security.md, with addresses and folders of this machine. */

import { execFile, execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { hearsay, HearsayProcess } from '../tools/cli/hearsay-process.js';
import { blocks } from './pages.js';

const COMMANDS = blocks('docs/operating/security.md', 'sh')
  .flatMap((block) => block.replaceAll('\\\n', '').split('\n'))
  .map((line) => line.replaceAll('10.0.0.1', '127.0.0.1'));

const [CREATE_CA = '', CREATE_CERTIFICATE = ''] = COMMANDS.filter((line) =>
  line.startsWith('openssl '),
);

describe('the TLS commands of docs/operating/security.md', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-openssl-'));
  const file = (name: string): string => join(folder, name);
  const shell = (line: string) => execFileSync('sh', ['-c', line], { cwd: folder, stdio: 'pipe' });
  const servers: HearsayProcess[] = [];
  let replica: string;
  let frontend: string;

  /** Returns the arguments of the page's `hearsay COMMAND`, for the machine `name`. */
  const argumentsOf = (command: string, name = 'rm-1'): string[] =>
    (COMMANDS.find((line) => line.startsWith(`hearsay ${command} `)) ?? '')
      .replaceAll('rm-1', name)
      .replace(/wss:\S+/, frontend)
      .replaceAll(/:7[12]00/g, ':0')
      .split(/ +/)
      .slice(1)
      .map((word) => (/\.(pem|key)$|^\/var\//.test(word) ? file(word) : word));

  /** Resolves with the URLs of the replica and the front end. */
  async function serve(name: string, seed?: string): Promise<[string, string]> {
    shell(CREATE_CERTIFICATE.replaceAll('rm-1', name));
    const words = argumentsOf('serve', name).flatMap((word) =>
      word === '--init' && seed !== undefined ? ['--join', new URL(seed).host] : word,
    );
    const server = new HearsayProcess(...words);
    servers.push(server);
    const urlOf = async (process: string): Promise<string> =>
      (await server.untilSaid(new RegExp(`${process}: is ready at (\\S+)`)))[1] ?? '';
    return [await urlOf(name), await urlOf(`${name}-fe`)];
  }

  const curl = async (url: string): Promise<string> =>
    (
      await promisify(execFile)('curl', [
        '-sS',
        '--cacert',
        file('ca.pem'),
        url.replace('wss:', 'https:'),
      ])
    ).stdout;

  const expiryOf = (name: string): number =>
    Date.parse(new X509Certificate(readFileSync(file(name))).validTo) / 1000;

  /** Returns the expiry times that a process serves, by file. */
  async function servedExpiries(url: string): Promise<Record<string, number>> {
    const pattern = /^hearsay_certificate_expiry_timestamp_seconds{file="(\w+)".* (\d+)$/gm;
    const samples = [...(await curl(`${url}/metrics`)).matchAll(pattern)];
    return Object.fromEntries(samples.map(([, name = '', value]) => [name, Number(value)]));
  }

  before(async () => {
    shell(CREATE_CA);
    [replica, frontend] = await serve('rm-1');
    await serve('rm-2', replica);
  });

  after(async () => {
    await HearsayProcess.endAll();
    rmSync(folder, { recursive: true, force: true });
  });

  it('make certificates that strict clients accept', () => {
    expect(String(shell('openssl verify -x509_strict -CAfile ca.pem rm-1.pem'))).to.include('OK');
  });

  it('start a cluster that logs its clients only if they fail', async () => {
    const { stdout } = await hearsay(...argumentsOf('status'));
    expect(stdout).to.match(/rm-1 .* ACTIVE[^]*rm-2 .* ACTIVE/);
    expect(await curl(`${frontend}/readyz`)).to.include('ready');
    expect(servers.map(({ stderr }) => stderr).join()).not.to.match(/TLS|certificate/);
    await hearsay('query', 'get', 'key=a', '--frontend', frontend, '--timeout', '1000');
    await servers[0]?.untilSaid(/probably rejects the certificate/);
  });

  it('renew a certificate while the cluster runs', async () => {
    const first = { cert: expiryOf('rm-1.pem'), ca: expiryOf('ca.pem') };
    expect(await servedExpiries(replica)).to.deep.equal(first);
    shell(CREATE_CERTIFICATE.replace('-days 365', '-days 400'));
    const renewed = { ...first, cert: expiryOf('rm-1.pem') };
    expect(renewed.cert).to.be.above(first.cert);
    for (const url of [replica, frontend]) expect(await servedExpiries(url)).to.deep.equal(renewed);
  });
});
