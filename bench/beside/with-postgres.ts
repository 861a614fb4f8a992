/** Runs a benchmark on three `serve` processes and three PostgreSQL nodes, and removes them afterwards. */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nanoid } from 'nanoid';
import { assert } from '../../src/base/assert.js';
import { type ServeCluster, startServeCluster } from '../serve-cluster.js';
import type { PeerNodes } from './peer.js';
import { programsOf } from './peers.js';
import { postgres } from './postgres.js';
import { Servers } from './servers.js';

export interface Stores {
  readonly cluster: ServeCluster;
  /** A temporary folder. */
  readonly data: string;
  readonly frontends: readonly string[];
  readonly nodes: PeerNodes;
  readonly servers: Pick<Servers, 'processes'>;
  /** Takes the functions that close the benchmark's own connections. */
  readonly closers: (() => Promise<unknown>)[];
}

export async function withPostgres(
  service: string,
  measure: (stores: Stores) => Promise<void>,
): Promise<void> {
  const program = programsOf('postgres');
  assert(program !== null, `PostgreSQL is missing: ${postgres.install}`);
  const data = mkdtempSync(join(tmpdir(), 'hearsay-bench-'));
  const folder = join(data, 'postgres');
  mkdirSync(folder);
  const servers = new Servers({ folder, signal: new AbortController().signal });
  const closers: Stores['closers'] = [() => servers.stop(postgres.endSignal)];
  try {
    const cluster = await startServeCluster(join(data, 'hearsay'), 3, 'off', service);
    closers.push(() => cluster.kill());
    const nodes = await postgres.start({ folder, servers, program, password: nanoid() });
    await measure({ cluster, data, frontends: cluster.frontends, nodes, servers, closers });
  } finally {
    for (const close of closers.toReversed()) await close();
    rmSync(data, { recursive: true, force: true });
  }
}
