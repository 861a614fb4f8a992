/** PostgreSQL: a primary and two standbys, one of which has each transaction on disk before it counts. */

import { appendFileSync, chmodSync, chownSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { reservePorts } from '../../lab/processes/ports.js';
import { HOST, type PeerInit, type PeerNodes, type PeerServers } from './peer.js';
import { openPostgres, TABLE, USER } from './postgres-client.js';
import { versionFolders } from './programs.js';
import type { Servers } from './servers.js';

/** Lines for the primary's postgresql.conf; standbys begin as copies of it. */
export function postgresConfiguration(): string {
  return [
    '',
    `listen_addresses = '${HOST}'`,
    "unix_socket_directories = ''",
    'max_connections = 100',
    'shared_buffers = 256MB',
    'fsync = on',
    'synchronous_commit = on',
    'hot_standby = on',
    'max_wal_size = 4GB',
    '',
  ].join('\n');
}

/** Debian's package makes it, for PostgreSQL refuses to run as root. */
const SERVICE_USER = 'postgres';

/** Gives the folder to the user that the servers run as, when this process is root's. */
async function leaveRoot(folder: string, servers: Servers): Promise<void> {
  if (process.getuid?.() !== 0) return;
  const [uid, gid] = [
    Number(await servers.run('id', ['-u', SERVICE_USER])),
    Number(await servers.run('id', ['-g', SERVICE_USER])),
  ];
  chownSync(folder, uid, gid);
  // Others may pass through the folder above, and see nothing there.
  chmodSync(dirname(folder), 0o711);
  servers.runAs({ uid, gid });
  try {
    await servers.run('ls', [folder]);
  } catch (error) {
    throw new Error(`the user ${SERVICE_USER} cannot reach ${folder}: choose another --data`, {
      cause: error,
    });
  }
}

/** One server in `folder`, ready to be used. */
export class PostgresServer {
  readonly #init: PeerInit;
  readonly #port: number;

  constructor(init: PeerInit, port: number) {
    this.#init = init;
    this.#port = port;
  }

  /** Makes its data, with these lines in postgresql.conf, and starts it. */
  async make(configuration: string): Promise<void> {
    const { folder, servers, program, password } = this.#init;
    await leaveRoot(folder, servers);
    const secret = join(folder, 'password');
    writeFileSync(secret, password, { mode: 0o644 });
    const login = [`--username=${USER}`, '--auth=scram-sha-256', `--pwfile=${secret}`];
    const text = ['--no-locale', '--encoding=UTF8'];
    const home = homeIn(folder, this.#port);
    await servers.run(program('initdb'), ['-D', home, '--no-sync', ...text, ...login]);
    appendFileSync(join(home, 'postgresql.conf'), configuration);
    await this.#start();
  }

  /** Starts it with the data that it has. */
  async startAgain(): Promise<void> {
    const { folder, servers } = this.#init;
    await leaveRoot(folder, servers);
    await this.#start();
  }

  async #start(): Promise<void> {
    this.run('postgres-primary', this.#port);
    await this.#init.servers.untilReady(
      'PostgreSQL',
      async () => (await this.ask('SELECT 1')).length === 1,
    );
  }

  /** Starts what has its data in `folder` already, at this port. */
  run(name: string, port: number): void {
    const { folder, servers, program } = this.#init;
    servers.start(name, program('postgres'), ['-D', homeIn(folder, port), '-p', String(port)]);
  }

  async ask(text: string): Promise<readonly unknown[]> {
    const client = await openPostgres(this.#port, this.#init.password, 'single');
    try {
      return (await client.query<Record<string, unknown>>(text)).rows;
    } finally {
      await client.end();
    }
  }
}

export const homeIn = (folder: string, port: number): string => join(folder, `data-${port}`);

async function start(init: PeerInit): Promise<PeerNodes> {
  const { folder, servers, program, password } = init;
  const [primary = 0, ...replicas] = await reservePorts(3);
  const server = new PostgresServer(init, primary);
  await server.make(postgresConfiguration());
  const from = ['-h', HOST, '-p', String(primary), '-U', USER];
  for (const port of replicas) {
    const words = [...from, '-D', homeIn(folder, port), '-R', '-c', 'fast', '--no-sync'];
    await servers.run(program('pg_basebackup'), words, { PGPASSWORD: password });
    server.run(`postgres-${port}`, port);
  }
  // Only now: a commit would wait for a standby that is not there yet.
  await server.ask("ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'");
  await server.ask('SELECT pg_reload_conf()');
  const synchronous = "SELECT pid FROM pg_stat_replication WHERE sync_state = 'quorum'";
  await servers.untilReady(
    'the standbys of PostgreSQL',
    async () => (await server.ask(synchronous)).length === replicas.length,
  );
  await server.ask(`CREATE TABLE ${TABLE} (key text PRIMARY KEY, value text NOT NULL)`);
  return { primary, replicas, password };
}

export const postgres: PeerServers = {
  title: 'PostgreSQL',
  programs: ['initdb', 'postgres', 'pg_basebackup'],
  folders: () => versionFolders('/usr/lib/postgresql'),
  version: ({ servers, program }) => servers.run(program('postgres'), ['--version']),
  install: 'on Debian, apt-get install postgresql',
  // Ends all processes of the server without writing anything more.
  endSignal: 'SIGQUIT',
  start,
  about: {
    updates: "a prepared UPSERT, with synchronous_standby_names 'ANY 1 (*)'",
    pipelined: 'one transaction for all that wait at one moment',
    causal: 'SELECT at a standby, which may lag behind what the reader wrote',
    fresh: 'SELECT at the primary',
  },
};
