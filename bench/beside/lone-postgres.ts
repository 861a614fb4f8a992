/** One PostgreSQL (Debian's postgresql) on a port of its own, which a test may end and start again. */

import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { chownSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HOST } from './peer.js';
import { programsOf } from './peers.js';
import { homeIn, postgres, PostgresServer } from './postgres.js';
import { USER } from './postgres-client.js';
import { Servers } from './servers.js';
import { reservePort } from '../../lab/processes/ports.js';

const CONFIGURATION = `
listen_addresses = '${HOST}'
unix_socket_directories = ''
fsync = off
`;

export class LonePostgres {
  readonly url: string;
  readonly #root: string;
  readonly #port: number;
  readonly #password: string;
  #servers: Servers;
  #server: PostgresServer;

  /** Null where PostgreSQL is not installed. */
  static async start(): Promise<LonePostgres | null> {
    const program = programsOf('postgres');
    if (program === null) return null;
    const port = await reservePort();
    const root = await mkdtemp(join(tmpdir(), 'hearsay-postgres-'));
    const server = new LonePostgres(root, port, randomUUID());
    await server.#server.make(CONFIGURATION);
    return server;
  }

  private constructor(root: string, port: number, password: string) {
    this.#root = root;
    this.#port = port;
    this.#password = password;
    this.url = `postgres://${USER}:${password}@${HOST}:${port}/postgres`;
    mkdirSync(this.#folder);
    [this.#servers, this.#server] = this.#next();
  }

  ask(text: string): Promise<readonly unknown[]> {
    return this.#server.ask(text);
  }

  /** The process that accepts connections. */
  get pid(): number {
    const [server] = this.#servers.processes;
    if (server === undefined) throw new Error('PostgreSQL is not running');
    return server.pid;
  }

  /** Writes a private file into the server's data directory, and returns its path. */
  writeFile(name: string, text: string): string {
    const home = homeIn(this.#folder, this.#port);
    const path = join(home, name);
    const { uid, gid } = statSync(home);
    writeFileSync(path, text, { mode: 0o600 });
    chownSync(path, uid, gid);
    return path;
  }

  /** Ends it as a crash would. */
  async kill(): Promise<void> {
    await this.#servers.stop(postgres.endSignal);
  }

  /** Starts it again, with the data that are there. */
  async startAgain(): Promise<void> {
    [this.#servers, this.#server] = this.#next();
    await this.#server.startAgain();
  }

  /** Keeps the present data as a standby that receives no later commit. Restarts the server. */
  async makeStandby(): Promise<void> {
    await this.kill();
    // Unlike Node's own copy, this keeps the owner, on which PostgreSQL insists.
    execFileSync('cp', ['-a', this.#folder, join(this.#root, 'standby')]);
    await this.startAgain();
  }

  /** Swaps the server and its standby, at the same address. */
  async failOver(): Promise<void> {
    await this.kill();
    const [standby, aside] = [join(this.#root, 'standby'), join(this.#root, 'aside')];
    await rename(this.#folder, aside);
    await rename(standby, this.#folder);
    await rename(aside, standby);
    await this.startAgain();
  }

  async close(): Promise<void> {
    await this.kill();
    await rm(this.#root, { recursive: true, force: true });
  }

  get #folder(): string {
    return join(this.#root, 'server');
  }

  #next(): [Servers, PostgresServer] {
    const servers = new Servers({ folder: this.#folder, signal: new AbortController().signal });
    const program = programsOf('postgres') ?? ((name) => name);
    const init = { folder: this.#folder, servers, program, password: this.#password };
    return [servers, new PostgresServer(init, this.#port)];
  }
}
