/** CouchDB: three nodes, each with a copy of every document. A node syncs its file before it confirms a write. */

import { mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openJson } from '../http-client.js';
import { CREATED, DATABASE } from './couchdb-client.js';
import { reservePorts } from '../../lab/processes/ports.js';
import { HOST, type PeerInit, type PeerNodes, type PeerServers } from './peer.js';
import { startPortMapper } from './port-mapper.js';

interface CouchNode {
  readonly port: number;
  /** For Erlang's distribution protocol. */
  readonly memberPort: number;
  readonly home: string;
  readonly password: string;
}

const nameOf = (port: number): string => `couchdb-${port}@${HOST}`;

/** The text of a node's vm.args. */
export function erlangArguments({ port, memberPort, password }: CouchNode): string {
  return [
    `-name ${nameOf(port)}`,
    // A password may begin with a dash.
    `-setcookie c${password}`,
    '-start_epmd false',
    `-kernel inet_dist_use_interface {${HOST.replaceAll('.', ',')}}`,
    `-kernel inet_dist_listen_min ${memberPort} inet_dist_listen_max ${memberPort}`,
    // Schedulers that spin while they wait would take the processors from the other nodes.
    '+sbwt none +sbwtdcpu none +sbwtdio none',
    // The rest is as in CouchDB's own vm.args.
    '-kernel prevent_overlapping_partitions false',
    '+SDio 16 +Bd -noinput',
    '',
  ].join('\n');
}

/** The text of a node's local.ini. */
export function couchConfiguration({ port, home, password }: CouchNode): string {
  return [
    ...['[couchdb]', `database_dir = ${home}`, `view_index_dir = ${home}`],
    ...['[chttpd]', `bind_address = ${HOST}`, `port = ${port}`],
    ...['[admins]', `bench = p${password}`],
    // A compaction would run on into the turns of the other stores.
    ...['[smoosh]', `state_dir = ${home}`, 'db_channels = upgrade_dbs'],
    // The default level logs every request.
    ...['[log]', 'level = error'],
    '',
  ].join('\n');
}

function releaseOf(program: PeerInit['program']): Record<'root' | 'version', string> {
  const root = join(realpathSync(program('couchdb')), '../..');
  // The file names the version of Erlang's runtime first.
  const [, version = ''] = readFileSync(join(root, 'releases/start_erl.data'), 'utf8').split(' ');
  return { root, version };
}

interface LoneNodes {
  readonly ports: readonly number[];
  /** The administrator's credentials. */
  readonly headers: Readonly<Record<string, string>>;
  readonly ask: (
    port: number,
    path: string,
    body?: object,
    status?: number,
    method?: 'GET' | 'PUT' | 'POST',
  ) => Promise<unknown>;
  readonly untilAllKnow: (nodes: number) => Promise<void>;
}

/** Starts nodes that do not know each other. */
export async function startLoneNodes(
  { folder, servers, program, password }: PeerInit,
  nodes: number,
): Promise<LoneNodes> {
  const { root } = releaseOf(program);
  const mapperPort = await startPortMapper();
  const free = await reservePorts(2 * nodes);
  const ports = free.slice(0, nodes);
  for (const [index, port] of ports.entries()) {
    const home = join(folder, `couchdb-${port}`);
    const node = { port, memberPort: free[index + nodes] ?? 0, home, password };
    mkdirSync(home);
    writeFileSync(join(home, 'vm.args'), erlangArguments(node), { mode: 0o600 });
    writeFileSync(join(home, 'local.ini'), couchConfiguration(node), { mode: 0o600 });
    servers.start(`couchdb-${port}`, program('couchdb'), [], {
      ERL_EPMD_PORT: String(mapperPort),
      COUCHDB_ARGS_FILE: join(home, 'vm.args'),
      COUCHDB_INI_FILES: `${join(root, 'etc/default.ini')} ${join(home, 'local.ini')}`,
      ERL_CRASH_DUMP: join(home, 'crash.dump'),
    });
  }

  const headers = { Authorization: `Basic ${btoa(`bench:p${password}`)}` };
  const ask: LoneNodes['ask'] = async (
    port,
    path,
    body,
    status = 200,
    method = body === undefined ? 'GET' : 'PUT',
  ) => {
    const client = openJson(port, 1);
    try {
      return (
        await client.send({
          method,
          path,
          body,
          headers: { ...headers, 'Content-Type': 'application/json' },
          status,
        })
      ).body;
    } finally {
      client.close();
    }
  };
  const untilAllKnow = (count: number): Promise<void> =>
    servers.untilReady('CouchDB', async () => {
      const answers = await Promise.all(ports.map((port) => ask(port, '/_membership')));
      return (answers as Record<string, string[]>[])
        .flatMap((lists) => Object.values(lists))
        .every(({ length }) => length === count);
    });
  await untilAllKnow(1);
  return { ports, headers, ask, untilAllKnow };
}

async function start(init: PeerInit): Promise<PeerNodes> {
  const { ports, ask, untilAllKnow } = await startLoneNodes(init, 3);
  const [primary = 0, ...replicas] = ports;
  for (const port of replicas)
    await ask(primary, `/_node/_local/_nodes/${nameOf(port)}`, {}, CREATED);
  await untilAllKnow(ports.length);
  // One shard lets the most writes share a sync.
  await ask(primary, `${DATABASE}?n=3&q=1`, {}, CREATED);
  // A database without members needs no password, so no request pays for a hash.
  await ask(primary, `${DATABASE}/_security`, {});
  return { primary, replicas, password: '' };
}

export const couchdb: PeerServers = {
  title: 'CouchDB',
  programs: ['couchdb'],
  folders: () => ['/opt/couchdb/bin'],
  // `couchdb --version` would start a node.
  version: ({ program }) => Promise.resolve(releaseOf(program).version),
  install: 'install couchdb from conda-forge, and add its bin folder to PATH',
  turnFactor: 2,
  endSignal: 'SIGKILL',
  start,
  about: {
    updates: 'PUT with n=3, w=2 and the revision that the client remembers; only status 201 counts',
    pipelined: 'one _bulk_docs for all updates that wait at one moment',
    causal: 'GET with r=1 at another node, which may lag behind what the reader wrote',
    fresh: 'GET with r=2',
  },
};
