/** The built library outside plain Node.js: under Bun, under other tools, and inside an application's server bundle. */

import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { build, type Plugin } from 'esbuild';
import { HEARSAY_VERSION } from '../../src/compat/release.js';
import { foldersOnPath, folderWith } from '../../bench/beside/programs.js';
import { makeAuthority, makeCertificate } from '../../lab/processes/certificates.js';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import { WebSocketTransport } from '../../src/platform/transport/ws-transport.js';
import { runCommand } from '../tools/cli/run-command.js';
import { type Finished, PROJECT, ProjectCopy } from './project-copy.js';

/** Uses the client, the offline store and the hooks. */
const APPLICATION = `
import { connect } from 'hearsay';
import { openStore } from 'hearsay/offline';
import { createHooks } from 'hearsay/react';
import { createElement } from 'react';
import { renderToString } from 'react-dom/server';

const { url, key, ...options } = JSON.parse(process.argv[2]);
const client = await connect(url, options);
const answers = client.watchQuery('get', { key })[Symbol.asyncIterator]();
await answers.next();
const store = await openStore(url, { ...options, storage: key });
await store.outcome(await store.update('set', { key, value: 'é'.repeat(9000) }));
const { value } = (await answers.next()).value;
const { StoreProvider, useStatus } = createHooks(async () => store);
const Status = () => useStatus().connection;
console.log(value.length, renderToString(createElement(StoreProvider, { user: 'ann' }, createElement(Status))));
await Promise.all([client.close(), store.close()]);
`;

/** What these tools change in the process before an application loads. */
const HOSTS = {
  'Vitest with jsdom': `import { runInNewContext } from 'node:vm';
    globalThis.Uint8Array = runInNewContext('Uint8Array');`,
  "Yarn's Plug'n'Play": `import { open } from 'node:fs/promises';
    const file = await open('application.mjs');
    const missing = () => { throw new Error('Method not implemented.'); };
    Object.assign(Object.getPrototypeOf(file), { sync: missing, datasync: missing });
    await file.close();`,
};

const LOGIN = `
const { connect, createToken, kv, startCluster } = await import('hearsay');
const cluster = await startCluster({ service: kv, replicas: 1, dataDir: process.argv[2], tokenKey: 'token.key' });
const client = await connect(cluster.frontends, { token: await createToken({ keyFile: 'token.key', user: 'ann' }) });
console.log(client.user, (await client.update('set', { key: 'a', value: 1 })).copies);
await client.close();
await cluster.close();
`;

/** Bundles as Next.js does with webpack: a missing optional package is empty, and `webpackIgnore` keeps an import. */
const LIKE_NEXT: Plugin = {
  name: 'like-next',
  setup(bundler) {
    bundler.onResolve({ filter: /^(bufferutil|utf-8-validate)$/ }, ({ path }) => ({
      path,
      namespace: 'empty',
    }));
    bundler.onLoad({ filter: /./, namespace: 'empty' }, () => ({
      contents: 'module.exports = {};',
    }));
    bundler.onResolve({ filter: /^\w/ }, ({ path, kind, importer }) =>
      kind === 'dynamic-import' &&
      RegExp(`webpackIgnore: true \\*/\\s*"${path}"`).test(readFileSync(importer, 'utf8'))
        ? { external: true }
        : null,
    );
  },
};

describe('the library', () => {
  let cluster: ProcessCluster;
  let project: ProjectCopy;

  const inputFor = (key: string): string => {
    const { urls, options } = cluster.entrance;
    return JSON.stringify({ ...options, key, url: urls[0]?.replace('127.0.0.1', 'localhost') });
  };

  function expectWorks({ stdout, stderr, status }: Finished): void {
    expect(stdout, stderr).to.equal('9000 opening\n');
    expect(status).to.equal(0);
  }

  before(async () => {
    project = new ProjectCopy([]);
    mkdirSync(project.path('node_modules'));
    symlinkSync(PROJECT, project.path('node_modules/hearsay'));
    for (const name of ['classic-level', 'react', 'react-dom'])
      symlinkSync(join(PROJECT, 'node_modules', name), project.path(`node_modules/${name}`));
    project.write('application.mjs', APPLICATION);
    cluster = await ProcessCluster.start({ replicas: 1, frontends: 1, isSecure: true });
  });

  after(async () => {
    await cluster.close();
    project.remove();
  });

  describe('logs in and stores an update', () => {
    before(() => runCommand('key', 'make', project.path('token.key')));

    for (const [host, changes] of Object.entries(HOSTS)) {
      it(`under an imitation of ${host}`, async () => {
        project.write('login.mjs', changes + LOGIN);
        const { stdout, stderr } = await project.run(process.execPath, ['login.mjs', host]);
        expect(stdout, stderr).to.equal('ann 1\n');
      });
    }
  });

  it("starts the watchdog's thread with the loader of Yarn's Plug'n'Play", async () => {
    project.write(
      'pnp.cjs',
      `process.versions.pnp = '3';
      if (!require('node:worker_threads').isMainThread) require('node:fs').writeFileSync('in-thread', '');`,
    );
    project.write(
      'start.mjs',
      `import { existsSync } from 'node:fs';
      import { setTimeout as sleep } from 'node:timers/promises';
      import { kv, startCluster } from 'hearsay';
      const cluster = await startCluster({ service: kv, replicas: 1 });
      while (!existsSync('in-thread') && process.uptime() < 50) await sleep(20);
      await cluster.close();`,
    );
    await project.run(process.execPath, ['start.mjs'], {
      env: { NODE_OPTIONS: '--require ./pnp.cjs' },
    });
    expect(existsSync(project.path('in-thread'))).to.equal(true);
  });

  describe('in a server bundle', () => {
    it('has every file that it names, as webpack demands', () => {
      const folder = join(PROJECT, 'dist/src/library');
      const named = readdirSync(folder)
        .filter((name) => name.endsWith('.js'))
        .flatMap((name) => [
          ...readFileSync(join(folder, name), 'utf8').matchAll(
            /new URL\("(.+?)", import\.meta\.url\)/g,
          ),
        ])
        .map(([, path = '']) => path);
      expect(named).to.include('./disk-main.js');
      expect(named.filter((path) => !existsSync(join(folder, path)))).to.deep.equal([]);
    });

    it('connects and stores offline, without any setting', async () => {
      const outfile = project.path('bundle/server.mjs');
      await build({
        ...{ entryPoints: [project.path('application.mjs')], outfile, plugins: [LIKE_NEXT] },
        ...{ bundle: true, platform: 'node', format: 'esm', logLevel: 'error' },
        banner: {
          js: "const require = process.getBuiltinModule('module').createRequire(import.meta.url);",
        },
      });
      expectWorks(await project.run(process.execPath, [outfile, inputFor('bundled')]));
    });
  });

  describe('under Bun (left out where that is not installed)', () => {
    const bun = (...words: readonly string[]): Promise<Finished> =>
      project.run('bun', ['--no-install', ...words], { env: { DO_NOT_TRACK: '1' } });

    before(function () {
      if (folderWith(['bun'], foldersOnPath()) === null) this.skip();
    });

    it('connects with TLS and a token, watches, and stores offline', async () => {
      expectWorks(await bun('application.mjs', inputFor('bun')));
    });

    it('rejects a trusted certificate for another name, also at an IP address', async () => {
      const authority = await makeAuthority('test');
      const identity = await makeCertificate(authority, ['other.test']);
      let connections = 0;
      const listener = await new WebSocketTransport(
        {},
        { identity: () => identity, isMutual: false },
      ).listen({
        address: '127.0.0.1:0',
        onConnection: () => void connections++,
      });
      const failureAt = async (host: string): Promise<string> => {
        const url = `wss://${listener.address.replace('127.0.0.1', host)}`;
        const input = JSON.stringify({ url, ca: authority.cert, timeoutMs: 1000 });
        return (await bun('application.mjs', input)).stderr;
      };
      const [byName, byAddress] = await Promise.all(['localhost', '127.0.0.1'].map(failureAt));
      await listener.close();
      expect(byName).to.match(/no front end at .*TLS/);
      expect(byAddress).to.include('give a host name instead of 127.0.0.1');
      expect(connections).to.equal(0);
    });

    it('runs the command', async () => {
      const { status, stdout } = await bun(join(PROJECT, 'dist/src/program/main.js'), '--version');
      expect([status, stdout]).to.deep.equal([0, `${HEARSAY_VERSION}\n`]);
    });

    it('reports that servers need Node.js', async () => {
      const script = `const { kv, startCluster } = await import('hearsay');
        await startCluster({ service: kv }).catch(({ code, message }) => console.log(code, message));`;
      expect((await bun('--eval', script)).stdout).to.match(/^INVALID .*with Node\.js/);
      const words = 'replica --name rm-1 --init --ephemeral --service kv --listen 127.0.0.1:0';
      const command = await bun(join(PROJECT, 'dist/src/program/main.js'), ...words.split(' '));
      expect(command.stderr).to.include('with Node.js');
      expect(command.status).to.equal(2);
    });
  });
});
