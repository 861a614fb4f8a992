/** Starts a store at an office and its shops. The shops dial the office through one link, and nothing dials a shop. */

import { reservePorts } from '../../lab/processes/ports.js';
import { assert } from '../../src/base/assert.js';
import { CREATED } from '../beside/couchdb-client.js';
import { startLoneNodes } from '../beside/couchdb.js';
import { HOST, type Pair, type PeerInit } from '../beside/peer.js';
import type { ShapedLink } from '../thin-link/shaped-link.js';
import { executedAt, startServe } from '../thin-link/stores.js';

export interface StarSite {
  sell(sale: Pair): Promise<unknown>;
  /** Resolves with the number of sales at this site, without using the link. */
  count(): Promise<number>;
}

/** Resolves with the office, followed by the shops. */
export type StartStar = (init: PeerInit, link: ShapedLink, sites: number) => Promise<StarSite[]>;

export const startHearsayStar: StartStar = async (init, link, sites) => {
  const started: StarSite[] = [];
  let office = '';
  for (let index = 0; index < sites; index++) {
    // No process listens at `closedPort`, so a shop's advertised address refuses every caller.
    const [port = 0, clientPort = 0, closedPort = 0] = await reservePorts(3);
    if (index === 0) office = await link.expose('office', port);
    const [name, advertised, words] =
      index === 0
        ? ['office', office, ['--init']]
        : [`shop-${index}`, `${HOST}:${closedPort}`, ['--branch', '--join', office]];
    await startServe(init, { name, port, clientPort, advertised, words });
    started.push({
      async sell(sale) {
        const url = `http://${HOST}:${clientPort}/v1/update/set`;
        const answer = await fetch(url, { method: 'POST', body: JSON.stringify(sale) });
        assert(answer.ok, `${name} refuses a sale: ${await answer.text()}`);
      },
      count: () => executedAt(port),
    });
  }
  return started;
};

export const startCouchdbStar: StartStar = async (init, link, sites) => {
  const { ports, ask } = await startLoneNodes(init, sites);
  for (const port of ports) {
    await ask(port, '/sales?n=1&q=1', {}, CREATED);
    // A database without members needs no credentials, as hearsay's side needs no key.
    await ask(port, '/sales/_security', {});
  }
  const [officePort = 0, ...shopPorts] = ports;
  const office = `http://${await link.expose('office', officePort)}/sales`;
  for (const port of shopPorts) {
    const shop = `http://${HOST}:${port}/sales`;
    for (const [source, target] of [
      [shop, office],
      [office, shop],
    ])
      await ask(port, '/_replicate', { source, target, continuous: true }, 202, 'POST');
  }
  return ports.map((port) => ({
    sell: ({ key, value }) => ask(port, `/sales/${key}`, { value }, CREATED),
    count: async () => ((await ask(port, '/sales')) as { doc_count: number }).doc_count,
  }));
};
