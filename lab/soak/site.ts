/** Deploys examples/board on three `hearsay serve` with tokens. The browser reaches each server through a proxy. */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import type { HearsayError } from '../../src/base/errors.js';
import type { Client } from '../../src/client/api.js';
import { connect } from '../../src/client/connect.js';
import { createToken } from '../../src/platform/access/create-token.js';
import { PACKAGE, PROGRAM } from '../../src/tools/cli/package.js';
import { OPEN } from '../chaos/conditions.js';
import { Proxy } from '../chaos/proxy.js';
import { ProcessCluster } from '../processes/cluster.js';
import { reservePort } from '../processes/ports.js';
import { until } from '../processes/until.js';
import { BOARD_FOLDER, sourceAfter } from './releases.js';
import { ARCHIVED, BOARD, type Content, type Task, USER } from './rows.js';

export const SERVERS = ['rm-1', 'rm-2', 'rm-3'];
/** Tabs renew their tokens several times in each round. */
const TOKEN_SECONDS = 15;
const LOOK_MS = 100;
const EXPIRY = { tries: 30, pauseMs: 500 };
const IS_CURRENT = `title NOT LIKE '${ARCHIVED} %'`;
const LEAD_FILE = 'lead-ms';
/** The test's own clock does not jump, so its tokens outlast the jumps. */
const OWN_TOKEN_DAYS = 30;
const BUNDLING = { jsx: 'automatic', bundle: true, minify: true, format: 'esm' } as const;

export class Site {
  readonly url: string;
  readonly cluster: ProcessCluster;
  readonly proxies: readonly Proxy[];
  readonly #folder: string;
  #leadMs = 0;
  #loginServer: ChildProcess | null = null;

  /** Installs the board in `folder`. Nothing runs yet. */
  static async open(folder: string, onProblem: (problem: string) => void): Promise<Site> {
    cpSync(BOARD_FOLDER, folder, {
      recursive: true,
      filter: (path) => !/board.(node_modules|data|tokens\.key)$/.test(path),
    });
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(PACKAGE, join(folder, 'node_modules/hearsay'));
    for (const name of ['kysely', 'react', 'react-dom', 'zod'])
      symlinkSync(join(PACKAGE, 'node_modules', name), join(folder, 'node_modules', name));
    execFileSync(process.execPath, [PROGRAM, 'key', 'make', 'tokens.key'], { cwd: folder });
    process.env.SOAK_LEAD_FILE = join(folder, LEAD_FILE);
    writeFileSync(process.env.SOAK_LEAD_FILE, '0');
    process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --import ${new URL('clock-main.js', import.meta.url).href}`;
    const url = `http://127.0.0.1:${await reservePort()}`;
    const cluster = await ProcessCluster.open({
      replicas: SERVERS.length,
      frontends: SERVERS.length,
      isServe: true,
      service: join(folder, 'service.js'),
      frontendWords: ['--token-key', join(folder, 'tokens.key'), '--allow-origin', url],
      folder,
      watch: { note: () => {}, onProblem },
    });
    const proxies = new Map<string, Proxy>();
    for (const name of cluster.names('frontend')) {
      const { hostname, port } = new URL(`http://${cluster.addressOf(name)}`);
      proxies.set(name, await Proxy.listen({ host: hostname, port: Number(port) }));
    }
    cluster.leadThrough(
      (_, to) => cluster.addressOf(to),
      (frontend) => proxies.get(frontend)?.address ?? '',
    );
    return new Site(folder, url, cluster, [...proxies.values()]);
  }

  private constructor(folder: string, url: string, cluster: ProcessCluster, proxies: Proxy[]) {
    this.#folder = folder;
    this.url = url;
    this.cluster = cluster;
    this.proxies = proxies;
  }

  /** Serves the page of that release, with the probe. Release 0 is the board as it is shipped. */
  async deployPage(release: number): Promise<void> {
    // The servers load the other copy of the service, which may belong to another release.
    mkdirSync(join(this.#folder, 'next'), { recursive: true });
    for (const file of ['page.jsx', 'service.js'] as const)
      writeFileSync(join(this.#folder, 'next', file), sourceAfter(release, file));
    await build({
      ...BUNDLING,
      absWorkingDir: this.#folder,
      entryPoints: ['next/page.jsx'],
      outfile: 'public/bundle.js',
      alias: { 'hearsay/offline': fileURLToPath(new URL('probe-main.js', import.meta.url)) },
      define: { RELEASE: String(release) },
    });
  }

  /** Each server runs the service of that release from its next start. */
  installService(release: number): void {
    writeFileSync(join(this.#folder, 'service.js'), sourceAfter(release, 'service.js'));
  }

  /** Returns the size of the page's script without the probe. */
  async scriptSize(): Promise<{ readonly bytes: number; readonly gzippedBytes: number }> {
    const { outputFiles } = await build({
      ...BUNDLING,
      entryPoints: [join(this.#folder, 'page.jsx')],
      write: false,
    });
    const bundle = Buffer.concat(outputFiles.map(({ contents }) => contents));
    return { bytes: bundle.length, gzippedBytes: gzipSync(bundle).length };
  }

  async goOnline(): Promise<void> {
    this.#setPassage('open');
    const API = this.proxies.map(({ address }) => `ws://${address}`).join();
    const PORT = new URL(this.url).port;
    const server = spawn(process.execPath, ['server.js'], {
      cwd: this.#folder,
      env: { ...process.env, API, PORT, TOKEN_SECONDS: String(TOKEN_SECONDS) },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    this.#loginServer = server;
    await Promise.race([once(server.stdout, 'data'), once(server, 'exit')]);
    if (server.exitCode !== null) throw new Error(`server.js exited with ${server.exitCode}`);
  }

  /** The links to the cluster fall silent, and the page's files can only come from the service worker. */
  async goOffline(): Promise<void> {
    this.#setPassage('swallowed');
    if (this.#loginServer?.kill('SIGKILL') === true) await once(this.#loginServer, 'exit');
  }

  /** Moves the clocks of all servers ahead, and waits until updates from before the jump expire. */
  async skip(ms: number): Promise<void> {
    await using client = await this.connect('carol');
    this.#leadMs += ms;
    const boards = Array.from({ length: EXPIRY.tries }, (_, at) => `b${this.#leadMs}x${at}`);
    const early = await Promise.all(
      boards.map((board) => client.prepare('createBoard', { board })),
    );
    writeFileSync(join(this.#folder, LEAD_FILE), String(this.#leadMs));
    for (const update of early) {
      await sleep(EXPIRY.pauseMs);
      const code = await client.send(update).then(
        () => null,
        (error: HearsayError) => error.code,
      );
      if (code === 'EXPIRED') return;
    }
    throw new Error('no update expires after the jump of the clocks');
  }

  /** Connects past the proxies. */
  connect(user: string, role: 'user' | 'admin' = 'user'): Promise<Client> {
    const token = (): Promise<string> => this.#token(user, role);
    return connect(this.cluster.urls, { token, pipeline: true, timeoutMs: 60_000 });
  }

  /** Waits until all replicas have the same state. */
  async agreed(): Promise<void> {
    await using admin = await this.connect('admin', 'admin');
    const isAgreed = async (): Promise<boolean> => {
      const { members } = await admin.status({ hash: true });
      const hashes = new Set(members.map(({ stateHash }) => stateHash));
      return hashes.size === 1 && members.every(({ counted }) => counted);
    };
    await until('the replicas to agree', isAgreed, LOOK_MS);
  }

  /** Reads the tables with SQL, and so without the service's queries. */
  async tables(board = BOARD): Promise<Content> {
    type Columns = [id: string, title: string, done: number, likes: number, note: string];
    const tasks = await this.#select<Columns>(
      'id, title, done, likes, note',
      'tasks',
      `board = '${board}' AND ${IS_CURRENT}`,
    );
    const boards = await this.#select<[string]>('board', 'members', `user = '${USER}'`);
    return {
      tasks: tasks.map(
        ([id, title, done, likes, note]): Task => ({ id, title, done: done === 1, likes, note }),
      ),
      boards: boards.flat(),
    };
  }

  /** Returns the page's address after a user has opened the whole list, in pages of `pageRows`. */
  async addressOfAll(pageRows: number): Promise<string> {
    const tasks = await this.#select<[string]>(
      'created',
      'tasks',
      `board = '${BOARD}' AND ${IS_CURRENT}`,
    );
    const ends = tasks
      .flat()
      .sort()
      .filter((_, index) => index % pageRows === 0)
      .map((created): [string, string] => ['end', created]);
    return `${this.url}/#${new URLSearchParams([['board', BOARD], ...ends.reverse()]).toString()}`;
  }

  async close(): Promise<void> {
    await this.goOffline();
    await Promise.all([this.cluster.close(), ...this.proxies.map((proxy) => proxy.close())]);
  }

  #setPassage(passage: 'open' | 'swallowed'): void {
    for (const proxy of this.proxies)
      for (const direction of ['there', 'back'] as const)
        proxy.set(direction, { ...OPEN, passage });
  }

  #token(user: string, role: 'user' | 'admin'): Promise<string> {
    return createToken({
      keyFile: join(this.#folder, 'tokens.key'),
      user,
      role,
      ttlSeconds: OWN_TOKEN_DAYS * 86_400,
    });
  }

  /** Returns all rows, in several requests if an answer is truncated. The first column must be unique. */
  async #select<Row>(columns: string, table: string, condition: string): Promise<Row[]> {
    const all: Row[] = [];
    for (;;) {
      const sql = `SELECT ${columns} FROM ${table} WHERE ${condition} ORDER BY 1 LIMIT -1 OFFSET ${all.length}`;
      const response = await fetch(`http://${this.cluster.addressOf('fe-1')}/v1/sql`, {
        method: 'POST',
        headers: { Authorization: `Bearer ${await this.#token('admin', 'admin')}` },
        body: JSON.stringify({ sql }),
      });
      if (!response.ok) throw new Error(`${sql} failed: ${await response.text()}`);
      const { value } = (await response.json()) as { value: { rows: Row[]; truncated: boolean } };
      all.push(...value.rows);
      if (!value.truncated) return all;
    }
  }
}
