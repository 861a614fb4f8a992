/** Deploys examples/board as its README says: from the packed package, in separate processes, behind nginx with TLS. */

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { promisify } from 'node:util';
import { reservePorts } from '../../../lab/processes/ports.js';
import { type Nginx, startNginx } from '../../integration/support/nginx.js';
import { until } from '../cli/hearsay-process.js';
import { dependenciesOf, installPacked, linkPackages, PACKAGE } from '../../tooling/packed.js';
import { ProjectCopy } from '../../tooling/project-copy.js';

const HEARSAY = `${PACKAGE}/dist/src/program/main.js`;
const PROCESSES = ['rm-1', 'rm-2', 'rm-3', 'fe-1', 'fe-2', 'server', 'nginx'] as const;
type Name = (typeof PROCESSES)[number];

export class BoardSite {
  readonly project = new ProjectCopy([]);
  readonly #children = new Map<Name, ChildProcess>();
  #ports: readonly number[] = [];
  #nginx: Nginx | undefined;

  /** The page's origin, whose host differs from the API's. */
  get url(): string {
    return `https://localhost:${this.#port('nginx')}`;
  }

  get api(): string {
    return `https://127.0.0.1:${this.#port('nginx')}`;
  }

  async install(): Promise<void> {
    const { project } = this;
    await installPacked(project);
    cpSync(project.path(`${PACKAGE}/examples/board`), project.folder, { recursive: true });
    linkPackages(project, [...dependenciesOf(project.folder), '.bin/esbuild']);
    await this.#run('npm', 'run', 'build');
    await this.#run(process.execPath, HEARSAY, 'key', 'make', 'tokens.key');
    this.#ports = await reservePorts(PROCESSES.length);
  }

  /** Leaves fe-2 stopped, so that all pages connect through fe-1. */
  async deploy(tokenSeconds: number): Promise<void> {
    await this.stop();
    await this.start('rm-1');
    await Promise.all([this.start('rm-2'), this.start('rm-3')]);
    await this.start('fe-1');
    this.#nginx = await startNginx({
      frontends: [this.#address('fe-1'), this.#address('fe-2')],
      port: this.#port('nginx'),
      more: `server {
        listen ${this.#address('nginx')} ssl; server_name localhost;
        ssl_certificate public.pem; ssl_certificate_key public.key;
        location / { proxy_pass http://${this.#address('server')}; }
      }`,
    });
    await this.serve({
      API: this.api,
      SITE: this.url,
      TOKEN_SECONDS: String(tokenSeconds),
      NODE_EXTRA_CA_CERTS: this.#nginx.caFile,
    });
  }

  /** Starts server.js unless it runs, and returns its own URL. */
  async serve(env: Record<string, string> = {}): Promise<string> {
    if (!this.#children.has('server'))
      await this.#spawn('server', ['server.js'], '/', {
        ...env,
        PORT: String(this.#port('server')),
      });
    return `http://${this.#address('server')}`;
  }

  start(name: Name): Promise<void> {
    const role = name.startsWith('rm')
      ? 'replica --data cluster'
      : `frontend --token-key tokens.key --allow-origin ${this.url}`;
    const cluster = name === 'rm-1' ? '--init' : `--join ${this.#address('rm-1')}`;
    const line = `${HEARSAY} ${role} ${cluster} --service service.js --name ${name} --listen ${this.#address(name)}`;
    return this.#spawn(name, line.split(' '), '/readyz');
  }

  signal(name: Name, signal: NodeJS.Signals): void {
    this.#children.get(name)?.kill(signal);
  }

  async stop(): Promise<void> {
    for (const child of this.#children.values())
      if (child.kill('SIGKILL')) await once(child, 'exit');
    this.#children.clear();
    await this.#nginx?.stop();
    this.#nginx = undefined;
  }

  async #spawn(name: Name, words: string[], readyPath: string, env = {}): Promise<void> {
    const child = spawn(process.execPath, words, {
      cwd: this.project.folder,
      env: { ...process.env, ...env },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.#children.set(name, child);
    let log = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => (log += text));
    await until(`${name} to be ready`, async () => {
      if (child.exitCode !== null) throw new Error(`${name} exited: ${log}`);
      const response = await fetch(`http://${this.#address(name)}${readyPath}`).catch(() => null);
      await response?.text();
      return response?.ok === true || null;
    });
  }

  async #run(program: string, ...words: string[]): Promise<void> {
    await promisify(execFile)(program, words, { cwd: this.project.folder });
  }

  #port(name: Name): number {
    return this.#ports[PROCESSES.indexOf(name)] ?? 0;
  }

  #address(name: Name): string {
    return `127.0.0.1:${this.#port(name)}`;
  }
}
