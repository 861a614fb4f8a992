/** Redis: a primary and two replicas, each of which syncs its file before it answers. */

import { writeFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { reservePorts } from '../../lab/processes/ports.js';
import { HOST, type PeerInit, type PeerNodes, type PeerServers } from './peer.js';
import { openRedis, REDIS_PACKAGE } from './redis-client.js';

export interface RedisNode {
  readonly port: number;
  readonly password: string;
  /** Null: it is the primary itself. */
  readonly primary: number | null;
}

/** The text of a node's redis.conf; it keeps its files in the folder that it is started in. */
export function redisConfiguration({ port, password, primary }: RedisNode): string {
  return [
    `bind ${HOST}`,
    `port ${port}`,
    `requirepass ${password}`,
    `masterauth ${password}`,
    'save ""',
    'appendonly yes',
    'appendfsync always',
    'auto-aof-rewrite-percentage 0',
    'repl-diskless-sync-delay 0',
    ...(primary === null ? [] : [`replicaof ${HOST} ${primary}`]),
    '',
  ].join('\n');
}

async function start({ folder, servers, program, password }: PeerInit): Promise<PeerNodes> {
  const [primary = 0, ...replicas] = await reservePorts(3);
  for (const port of [primary, ...replicas]) {
    const name = port === primary ? 'redis-primary' : `redis-${port}`;
    const home = join(folder, name);
    mkdirSync(home);
    const text = redisConfiguration({ port, password, primary: port === primary ? null : primary });
    const file = join(home, 'redis.conf');
    writeFileSync(file, text, { mode: 0o600 });
    servers.start(name, program('redis-server'), [file, '--dir', home]);
  }
  await servers.untilReady('Redis', async () => {
    const client = await openRedis(primary, password);
    try {
      const replication = await client.info('replication');
      return (replication.match(/state=online/g) ?? []).length === replicas.length;
    } finally {
      client.destroy();
    }
  });
  return { primary, replicas, password };
}

export const redis: PeerServers = {
  title: 'Redis',
  programs: ['redis-server'],
  folders: () => [],
  clientPackage: REDIS_PACKAGE,
  version: ({ servers, program }) => servers.run(program('redis-server'), ['--version']),
  install: `on Debian, apt-get install redis-server; then npm install --no-save ${REDIS_PACKAGE}@6.4.0`,
  endSignal: 'SIGKILL',
  start,
  about: {
    updates: 'SET, then WAIT 1, with appendfsync always',
    pipelined: 'one WAIT for all SETs that wait at one moment',
    causal: 'GET at a replica, which may lag behind what the reader wrote',
    fresh: 'GET at the primary',
  },
};
