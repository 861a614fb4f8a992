/** Runs the README's service with its program, and with its React button in Chromium. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { context } from 'esbuild';
import { reservePort } from '../../lab/processes/ports.js';
import { ProjectCopy } from '../tooling/project-copy.js';
import { PROGRAM, until } from '../tools/cli/hearsay-process.js';
import { closePages, executablePath, sharedBrowser } from '../tools/page/browser.js';
import { blocks, read, ROOT } from './pages.js';

const ADDRESS = `127.0.0.1:${process.env.HEARSAY_FIRST_PORT}`;

const MAIN = `import { createRoot } from 'react-dom/client';
import { App } from './app.js';
createRoot(document.body.appendChild(document.createElement('div'))).render(<App />);`;

describe("the README's examples", () => {
  let project: ProjectCopy;
  let cluster: ChildProcess | undefined;

  async function startCluster(): Promise<void> {
    const [, line = ''] = /`npx hearsay (up .*?)`/.exec(read('README.md')) ?? [];
    // One replica serves the button as well as three.
    const words = [PROGRAM, ...line.split(' '), '1', '1', '--no-client', '--data', 'served'];
    const child = spawn(process.execPath, words, { cwd: project.folder });
    cluster = child;
    let log = '';
    child.stderr.on('data', (text) => (log += text));
    await until('the cluster', async () => {
      expect(child.exitCode, log).to.equal(null);
      return /^ready$/m.test(log) || null;
    });
  }

  async function stopCluster(): Promise<void> {
    if (cluster?.kill() === true) await once(cluster, 'exit');
  }

  before(() => {
    const [service = '', program = '', transaction = '', app = ''] = blocks(
      'README.md',
      '(?:js|tsx)',
    );
    project = new ProjectCopy([]);
    project.write('package.json', '{ "type": "module" }');
    project.write('likes.js', service.replace('updates: {', `updates: {${transaction}`));
    project.write('cut.js', program);
    project.write('app.tsx', app.replace('127.0.0.1:7100', ADDRESS));
    project.write('main.tsx', MAIN);
    project.write(
      'index.html',
      '<meta charset="utf-8"><script type="module" src="main.js"></script>',
    );
    mkdirSync(project.path('node_modules'));
    symlinkSync(ROOT, project.path('node_modules/hearsay'));
    for (const name of ['zod', 'react', 'react-dom', '@types'])
      symlinkSync(join(ROOT, 'node_modules', name), project.path(`node_modules/${name}`));
  });

  after(async () => {
    await stopCluster();
    project.remove();
  });

  it('keep both likes of a cut', async () => {
    const [, stdout] = blocks('README.md', 'console')[0]?.split('$ node cut.js\n') ?? [];
    const finished = await project.run(process.execPath, ['cut.js']);
    expect(finished).to.deep.equal({ status: 0, stdout, stderr: '' });
  });

  it('let only one of two callers spend ten likes', async () => {
    project.write(
      'race.js',
      `import { connect, startCluster } from 'hearsay';
      import { likes } from './likes.js';
      const cluster = await startCluster({ service: likes });
      const clients = await Promise.all(['ann', 'bob'].map((user) => connect(cluster.frontends, { user })));
      const post = { post: 'hello' };
      await Promise.all(Array.from({ length: 13 }, () => clients[0].update('like', post)));
      const redeem = (client) => client.update('redeem', post).then(({ result }) => result.left, ({ message }) => message);
      console.log((await Promise.all(clients.map(redeem))).sort().join());
      await Promise.all([...clients, cluster].map((each) => each.close()));`,
    );
    const finished = await project.run(process.execPath, ['race.js']);
    expect(finished).to.deep.equal({ status: 0, stdout: '3,not enough likes\n', stderr: '' });
  });

  it('have the right types', async () => {
    const flags =
      '--allowJs --noEmit --strict --skipLibCheck --module nodenext --jsx react-jsx main.tsx';
    const tsc = join(ROOT, 'node_modules/typescript/bin/tsc');
    const finished = await project.run(process.execPath, [tsc, ...flags.split(' ')]);
    expect(finished).to.deep.equal({ status: 0, stdout: '', stderr: '' });
  });

  it("count other users' likes, and clicks without a network", async function () {
    if (executablePath === undefined) return this.skip();
    const post = async (route: string): Promise<unknown> => {
      const request = { method: 'POST', body: '{"post": "hello"}' };
      return (await fetch(`http://${ADDRESS}/v1/${route}?user=bob`, request)).json();
    };
    const site = await context({
      ...{ absWorkingDir: project.folder, entryPoints: ['main.tsx'], outdir: '.' },
      ...{ bundle: true, format: 'esm', jsx: 'automatic', write: false },
    });
    const browser = await sharedBrowser();
    try {
      const port = await reservePort();
      await Promise.all([startCluster(), site.serve({ host: '127.0.0.1', port, servedir: '.' })]);
      const page = await browser.newPage();
      await page.goto(`http://127.0.0.1:${port}/`);
      await page.getByText('♥ 0').waitFor();
      await post('update/like');
      await page.getByText('♥ 1').waitFor();

      await stopCluster();
      await page.getByText('♥ 1').click();
      await page.getByText('♥ 2').click();
      await page.getByText('♥ 3').waitFor();

      await startCluster();
      await post('update/like');
      await page.getByText('♥ 4').waitFor();
      await until('the clicks', async () => {
        const { value } = (await post('query/count')) as { value: number };
        return value === 4 || null;
      });
    } finally {
      await Promise.all([closePages(), site.dispose()]);
    }
  });
});
