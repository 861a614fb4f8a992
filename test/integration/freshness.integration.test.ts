/**
 * Freshness across front ends with real processes: what one client has been told is written, another
 * one at another front end reads at once. With and without gossip: it must not depend on luck.
 */

import { expect } from 'chai';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import type { Client } from '../../src/client/api.js';

const ROUNDS = 4;

for (const gossip of ['on', 'off'] as const) {
  describe(`clients at different front ends, gossip ${gossip}`, () => {
    let cluster: ProcessCluster;

    before(async () => {
      const replicaWords = ['--gossip', gossip];
      cluster = await ProcessCluster.start({
        replicas: 3,
        frontends: 3,
        isServe: true,
        replicaWords,
      });
    });

    after(() => cluster.close());

    // A write has two copies, so one of its two readers is at a replica without a copy.
    it('read with fresh what another was told is written, at once, in all directions', async () => {
      const clients = await Promise.all(
        cluster.names('frontend').map((name) => cluster.client([name])),
      );
      for (let round = 1; round <= ROUNDS; round++) {
        for (const [index, writer] of clients.entries()) {
          const readers = clients.filter((client) => client !== writer);
          await writeHereReadThere(writer, readers, `writer-${index}-${round}`);
        }
      }
    });

    it('do so from new sessions, which have seen nothing yet', async () => {
      const writer = await cluster.client(['fe-1']);
      for (let round = 1; round <= ROUNDS; round++) {
        const readers = [await cluster.client(['fe-2']), await cluster.client(['fe-3'])];
        await writeHereReadThere(writer, readers, `stranger-${round}`);
        await Promise.all(readers.map((reader) => reader.close()));
      }
    });
  });
}

/** A fresh key, and one that is written again and again. */
async function writeHereReadThere(here: Client, there: Client[], key: string): Promise<void> {
  for (const written of [key, 'hot']) {
    const { copies } = await here.update('set', { key: written, value: key });
    expect(copies).to.equal(2);
    const answers = await Promise.all(
      there.map((reader) => reader.query('get', { key: written }, { consistency: 'fresh' })),
    );
    for (const answer of answers) expect(answer).to.include({ value: key, guarantee: 'fresh' });
  }
}
