/** Deploys the application of `hearsay new --app` with its own nginx.conf, the login server and three replicas. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { reservePort } from '../../../lab/processes/ports.js';
import { until } from '../../../lab/processes/until.js';
import type { BackupClient } from '../../../src/client/api.js';
import { connect, createToken, type HearsayError } from '../../../src/index.js';
import { mimeTypesPath, type Nginx, startSite } from '../../integration/support/nginx.js';
import { installPacked, linkPackages, PACKAGE } from '../../tooling/packed.js';
import { ProjectCopy } from '../../tooling/project-copy.js';
import { Cable } from './cable.js';

export const PASSWORD = 'horse';

/** The attempts that nginx allows one address at once. */
export const LOGINS = 50;

/** A page learns of the end of its session when its token expires. */
const TOKEN_SECONDS = 10;

/** Five processes each compile the service. */
const START_MS = 150_000;

export class TemplateSite {
  readonly project = new ProjectCopy([]);
  cable!: Cable;
  #frontends: string[] = [];
  readonly #children: ChildProcess[] = [];
  #login: ChildProcess | undefined;
  nginx!: Nginx;
  /** Stands for port 80. */
  plainPort = 0;
  readonly #clients: BackupClient[] = [];

  get url(): string {
    return `https://127.0.0.1:${this.cable.port}`;
  }

  async deploy(): Promise<void> {
    const { project } = this;
    const textOf = (file: string): string => readFileSync(project.path(file), 'utf8');
    const hearsay = await installPacked(project);
    await this.#run(hearsay, 'new', 'tasks', '--app');
    const { dependencies, devDependencies } = JSON.parse(textOf('tasks/package.json')) as Record<
      string,
      object
    >;
    linkPackages(project, Object.keys({ ...dependencies, ...devDependencies }));
    await this.#run(hearsay, 'key', 'make', 'login.key');
    const built = await project.run(
      process.execPath,
      ['../node_modules/vite/bin/vite.js', 'build'],
      { cwd: project.path('tasks') },
    );
    expect(built.status, built.stderr).to.equal(0);

    this.cable = await Cable.open();
    const access = ['--token-key', 'login.key', '--allow-origin', this.url];
    const up = ['up', '2', '3', '--no-client', '--data', 'data', '--service', 'tasks/service.ts'];
    const [, said] = await this.#spawn([hearsay, ...up, ...access], /^ready$/m);
    this.#frontends = said.match(/(?<=^fe-\d pid \d+ )\S+/gm) ?? [];

    const port = await reservePort();
    const server = textOf(`${PACKAGE}/examples/login-server.js`);
    project.write(
      'login.mjs',
      server
        .replaceAll('3000', String(port))
        .replace('ttlSeconds: 300', `ttlSeconds: ${TOKEN_SECONDS}`),
    );
    project.write('accounts.jsonl', '');
    await this.endSessions();
    this.plainPort = await reservePort();
    const site = textOf('tasks/nginx.conf')
      .replace('listen 80', `listen 127.0.0.1:${this.plainPort}`)
      .replaceAll('127.0.0.1:3000', `127.0.0.1:${port}`)
      // All browsers of a test file share one address.
      .replace(/burst=\d+/, `burst=${LOGINS}`)
      .replace('/srv/tasks', project.path('tasks'));
    this.nginx = await startSite(
      `include ${mimeTypesPath()};\n${site}`,
      this.#frontends,
      await reservePort(),
    );
    this.cable.target = this.nginx.port;
  }

  addAccount(user: string): Promise<void> {
    return this.#run('login.mjs', user, PASSWORD);
  }

  /** Starts the login server again, which logs everybody out. */
  async endSessions(): Promise<void> {
    await stop(this.#login);
    [this.#login] = await this.#spawn(['login.mjs'], /http:/);
  }

  /** Connects past the cable. */
  async connect(user: string, role: 'user' | 'admin' = 'user'): Promise<BackupClient> {
    const token = await createToken({
      keyFile: this.project.path('login.key'),
      user,
      role,
      ttlSeconds: 3600,
    });
    const client = (await connect(this.#frontends, { token })) as BackupClient;
    this.#clients.push(client);
    return client;
  }

  /** Whether the front ends take this token. */
  accepts(token: string): Promise<boolean> {
    return connect(this.#frontends, { token }).then(
      (client) => client.close().then(() => true),
      (error: HearsayError) => error.code !== 'UNAUTHORIZED',
    );
  }

  async close(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    this.cable?.close();
    await Promise.all([...this.#children.map(stop), this.nginx?.stop()]);
    this.project.remove();
  }

  async #run(...words: string[]): Promise<void> {
    const { status, stderr } = await this.project.run(process.execPath, words);
    expect(status, stderr).to.equal(0);
  }

  async #spawn(words: string[], ready: RegExp): Promise<[ChildProcess, output: string]> {
    const child = spawn(process.execPath, words, { cwd: this.project.folder });
    this.#children.push(child);
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => (output += text));
    const isReady = async (): Promise<boolean> => child.exitCode !== null || ready.test(output);
    await until('the start', isReady, undefined, START_MS).catch(() => {});
    expect(ready.test(output), output).to.equal(true);
    return [child, output];
  }
}

async function stop(child: ChildProcess | undefined): Promise<void> {
  if (child?.kill() === true) await once(child, 'close');
}
