/** Starts a store at an office and a shop, and gives the office a backlog while the link is cut. */

import { setTimeout as sleep } from 'node:timers/promises';
import { reservePorts } from '../../lab/processes/ports.js';
import { assert } from '../../src/base/assert.js';
import { connect } from '../../src/client/connect.js';
import { PROGRAM } from '../../src/tools/cli/package.js';
import { CREATED } from '../beside/couchdb-client.js';
import { startLoneNodes } from '../beside/couchdb.js';
import { HOST, type Pair, type PeerInit } from '../beside/peer.js';
import type { ShapedLink } from './shaped-link.js';

/** Resolves with a function that resolves once the shop has the backlog. */
export type Prepare = (
  init: PeerInit,
  link: ShapedLink,
  backlog: readonly Pair[],
) => Promise<() => Promise<void>>;

const POLL_MS = 250;

async function untilCount(count: () => Promise<number>, wanted: number): Promise<void> {
  while ((await count()) < wanted) await sleep(POLL_MS);
}

interface Serve {
  readonly name: string;
  readonly port: number;
  readonly clientPort: number;
  readonly advertised: string;
  readonly words: readonly string[];
}

/** Starts `hearsay serve` with `kv`, and resolves once its replica and its front end are ready. */
export async function startServe({ folder, servers }: PeerInit, serve: Serve): Promise<void> {
  const { name, port, clientPort, advertised, words } = serve;
  servers.start(name, process.execPath, [
    ...[PROGRAM, 'serve', '--name', name, '--service', 'kv', '--data', folder],
    ...['--listen', `${HOST}:${port}`, '--client-listen', `${HOST}:${clientPort}`],
    ...['--advertise', advertised, '--gossip-log', 'off', ...words],
  ]);
  for (const each of [port, clientPort])
    await servers.untilReady(name, async () => (await fetch(`http://${HOST}:${each}/readyz`)).ok);
}

/** Resolves with the number of updates that the replica at this port has executed. */
export async function executedAt(port: number): Promise<number> {
  const metrics = await (await fetch(`http://${HOST}:${port}/metrics`)).text();
  const series = [...metrics.matchAll(/^hearsay_updates_executed_total\S* (\d+)/gm)];
  return series.reduce((sum, [, count]) => sum + Number(count), 0);
}

export const prepareHearsay: Prepare = async (init, link, backlog) => {
  const [office = 0, shop = 0, officeClients = 0, shopClients = 0] = await reservePorts(4);
  const addresses = {
    office: await link.expose('office', office),
    shop: await link.expose('shop', shop),
  };
  for (const [name, port, clientPort] of [
    ['office', office, officeClients],
    ['shop', shop, shopClients],
  ] as const) {
    const words = name === 'office' ? ['--init'] : ['--join', addresses.office];
    await startServe(init, { name, port, clientPort, advertised: addresses[name], words });
  }
  link.cut();
  const client = await connect([`${HOST}:${officeClients}`]);
  try {
    // Sales arrive one at a time, so none shares a record.
    for (const { key, value } of backlog) await client.update('set', { key, value }, { copies: 1 });
  } finally {
    await client.close();
  }
  const executed = (): Promise<number> => executedAt(shop);
  assert((await executed()) === 0, 'an update has bypassed the link');
  return () => untilCount(executed, backlog.length);
};

export const prepareCouchdb: Prepare = async (init, link, backlog) => {
  const { ports, ask, headers } = await startLoneNodes(init, 2);
  const [office = 0, shop = 0] = ports;
  for (const port of ports) await ask(port, '/sales?n=1&q=1', {}, CREATED);
  const docs = backlog.map(({ key, value }) => ({ _id: key, value }));
  await ask(office, '/sales/_bulk_docs', { docs }, CREATED, 'POST');
  const source = { url: `http://${await link.expose('office', office)}/sales`, headers };
  const target = { url: `http://${HOST}:${shop}/sales`, headers };
  // A batch may take longer than the default timeout of 30 s.
  const replication = { source, target, continuous: true, connection_timeout: 1_800_000 };
  const stored = async (): Promise<number> =>
    ((await ask(shop, '/sales')) as { doc_count: number }).doc_count;
  return async () => {
    await ask(shop, '/_replicate', replication, 202, 'POST');
    await untilCount(stored, backlog.length);
  };
};
