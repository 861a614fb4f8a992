/** Starts the server and the site of each side, with the same bookmarks. */

import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, connect } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { once } from 'node:events';
import { TabSite } from '../../../lab/device/tab-site.js';
import { reservePorts } from '../../../lab/processes/ports.js';
import { CREATED } from '../../beside/couchdb-client.js';
import { startLoneNodes } from '../../beside/couchdb.js';
import { HOST, type PeerInit } from '../../beside/peer.js';
import { bookmarksOf, ownerOf } from './bookmarks.js';

const BULK_DOCUMENTS = 5000;

export interface Side {
  readonly title: string;
  readonly site: TabSite;
  readonly url: string;
  /** The bytes of all TCP connections to the server, in both directions. */
  readonly traffic: { bytes: number };
}

const importOf = (name: string): string =>
  JSON.stringify(fileURLToPath(new URL(name, import.meta.url)));

async function counted(scheme: string, port: number): Promise<Pick<Side, 'url' | 'traffic'>> {
  const traffic = { bytes: 0 };
  const [own = 0] = await reservePorts(1);
  const proxy = createServer({ noDelay: true }, (near) => {
    const far = connect({ port, host: HOST, noDelay: true });
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      from.on('data', ({ length }) => (traffic.bytes += length));
      from.on('error', () => to.destroy()).pipe(to);
    }
  });
  await once(proxy.listen(own, HOST).unref(), 'listening');
  return { url: `${scheme}://${HOST}:${own}`, traffic };
}

/** `build` is the folder of a built hearsay, which runs both the page and the server. */
export async function startHearsay(
  { folder, servers }: PeerInit,
  title: string,
  build: string,
  sizes: readonly number[],
): Promise<Side> {
  const home = join(folder, title);
  mkdirSync(join(home, 'node_modules'), { recursive: true });
  symlinkSync(build, join(home, 'node_modules/hearsay'));
  symlinkSync(join(build, 'node_modules/zod'), join(home, 'node_modules/zod'));
  const library = "import { defineService } from 'hearsay'; import { z } from 'zod';";
  const service = join(home, 'service.mjs');
  writeFileSync(
    service,
    `${library} import { serviceOf } from ${importOf('bookmarks.js')};
    export default serviceOf({ defineService, z }, ${JSON.stringify(sizes)});`,
  );
  const site = await TabSite.start(
    `${library} import { onDevice } from 'hearsay/device'; import { openStore } from 'hearsay/offline';
    import { hearsayTab } from ${importOf('tabs.js')};
    globalThis.tab = hearsayTab({ defineService, z, onDevice, openStore });`,
    home,
  );
  const [port = 0, peerPort = 0] = await reservePorts(2);
  servers.start(title, process.execPath, [
    join(build, 'dist/src/program/main.js'),
    ...['serve', '--init', '--name', 'rm-1', '--service', service, '--data', join(home, 'data')],
    ...['--listen', `${HOST}:${peerPort}`, '--client-listen', `${HOST}:${port}`, '--no-page'],
    ...['--allow-origin', site.origin],
  ]);
  await servers.untilReady(title, async () => (await fetch(`http://${HOST}:${port}/readyz`)).ok);
  return { title, site, ...(await counted('ws', port)) };
}

/** `packages` is the folder in which PouchDB is installed. */
export async function startPouchdb(
  init: PeerInit,
  packages: string,
  sizes: readonly number[],
): Promise<Side> {
  const site = await TabSite.start(
    `import PouchDB from 'pouchdb-browser'; import { pouchTab } from ${importOf('tabs.js')};
    globalThis.tab = pouchTab(PouchDB);`,
    packages,
  );
  const { ports, ask } = await startLoneNodes(init, 1);
  const [port = 0] = ports;
  const settings = {
    'chttpd/enable_cors': 'true',
    'cors/origins': site.origin,
    'cors/credentials': 'true',
  };
  for (const [name, value] of Object.entries(settings))
    await ask(port, `/_node/_local/_config/${name}`, { toJSON: () => value });
  for (const size of sizes) {
    const path = `/${ownerOf(size)}`;
    await ask(port, `${path}?n=1&q=1`, {}, CREATED);
    await ask(port, `${path}/_security`, {});
    const all = Array.from(bookmarksOf(size), ({ id, ...rest }) => ({ _id: id, ...rest }));
    for (let from = 0; from < size; from += BULK_DOCUMENTS) {
      const docs = all.slice(from, from + BULK_DOCUMENTS);
      await ask(port, `${path}/_bulk_docs`, { docs }, CREATED, 'POST');
    }
  }
  return { title: 'PouchDB', site, ...(await counted('http', port)) };
}
