/** What a front end without tokens prints about the tokens and claims that have no effect. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { drawSecret } from '../../../src/platform/access/shared-keys.js';
import { connect, createToken } from '../../../src/index.js';
import { HearsayProcess } from '../../tools/cli/hearsay-process.js';

const SERVICE = ['--service', 'dist/examples/prices.js'];
const NO_CLAIMS = /prices declares claims \(roles, shop\).* --user-claims FILE.* --token-key FILE/;
const IGNORED = /a client sent a token, .* --token-key FILE/;

describe('warnings about tokens and claims', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-warnings-'));
  const keyFile = join(folder, 'cluster.key');
  let token: string;

  async function serve(name: string, ...words: string[]): Promise<[HearsayProcess, string]> {
    const listen = ['--listen', '127.0.0.1:0', '--client-listen', '127.0.0.1:0'];
    const common = ['--name', name, '--init', '--data', folder, '--cluster-key', keyFile];
    const server = new HearsayProcess('serve', ...SERVICE, ...listen, ...common, ...words);
    const [, address] = await server.untilSaid(/-fe: is ready at ws:\/\/([\d.:]+)/);
    return [server, `http://${address}`];
  }

  async function list(url: string, query: string, headers = {}): Promise<string> {
    const init = { method: 'POST', headers, body: '{}' };
    return (await fetch(`${url}/v1/query/list${query}`, init)).text();
  }

  /** Stops the process, so that its output is complete. */
  async function linesOf(server: HearsayProcess, pattern: RegExp): Promise<string[]> {
    server.kill('SIGTERM');
    return (await server.ended).stderr.split('\n').filter((line) => pattern.test(line));
  }

  before(async () => {
    writeFileSync(keyFile, drawSecret(), { mode: 0o600 });
    token = await createToken({ keyFile, user: 'ann', claims: { shop: 'north' } });
  });
  afterEach(() => HearsayProcess.endAll());
  after(() => rmSync(folder, { recursive: true }));

  it('appear once for ignored tokens, and never if the front end checks tokens', async () => {
    const [[open, openUrl], [guarded, guardedUrl]] = await Promise.all([
      serve('open'),
      serve('guarded', '--token-key', keyFile),
    ]);
    expect(open.stderr).to.match(NO_CLAIMS).and.not.match(IGNORED);
    for (const url of [openUrl, openUrl, guardedUrl]) await (await connect(url, { token })).close();
    expect(await linesOf(open, IGNORED)).to.have.length(1);
    expect(open.stderr).not.to.include(token);
    expect(await linesOf(guarded, /token|claim/)).to.deep.equal([]);
  });

  it('reach the terminal of `hearsay up`, although its processes log to files', async () => {
    const file = join(folder, 'users.json');
    const users = { ann: { shop: 'north', role: ['manager'] }, bob: { role: [] } };
    writeFileSync(file, JSON.stringify(users));
    const words = ['--no-client', '--data', join(folder, 'up'), '--user-claims', file];
    const up = new HearsayProcess('up', '1', '1', ...SERVICE, ...words);
    await up.untilSaid(/^ready$/m);
    const url = up.urls('fe')[0]?.replace('ws:', 'http:') ?? '';
    for (const user of ['ann', 'Ann', 'Ann', 'eve']) await list(url, `?user=${user}`);
    await list(url, '', { authorization: `Bearer ${token}` });
    await up.untilSaid(IGNORED);
    const lines = await linesOf(up, /--user-claims/);
    expect(lines.map((line) => line.replace(/^\S+ /, ''))).to.deep.equal([
      '--user-claims gives "ann" the claim "role", which prices does not declare and never sees; did you mean roles?',
      'user "Ann" is not in the --user-claims file, and so has no claims; did you mean "ann"?',
      'user "eve" is not in the --user-claims file, and so has no claims; add the user to the file',
    ]);
  });
});
