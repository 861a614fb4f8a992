/** Runs examples/postgres-mirror against a real PostgreSQL. */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import pg from 'pg';
import { LonePostgres } from '../../../bench/beside/lone-postgres.js';
import { ProcessCluster } from '../../../lab/processes/cluster.js';
import { until } from '../../../lab/processes/until.js';
import { SeededRandom } from '../../../src/base/random.js';
import { PROJECT } from '../../tooling/project-copy.js';

const EXAMPLE = 'examples/postgres-mirror';

describe('the PostgreSQL mirror', () => {
  let server: LonePostgres | null;
  let cluster: ProcessCluster | undefined;

  after(async () => {
    await cluster?.close();
    await server?.close();
  });

  it('ends equal to the table, although it is killed and a replica dies', async function () {
    server = await LonePostgres.start();
    if (server === null) return this.skip();
    const service = join(PROJECT, EXAMPLE, 'service.js');
    cluster = await ProcessCluster.start({
      replicas: 3,
      frontends: 1,
      service,
      replicaWords: ['--keep-history', '1h'],
    });
    const [reader, other] = [await cluster.client(), await cluster.client()];
    const postgres = new pg.Client(server.url);
    await postgres.connect();
    cluster.closesFirst({ close: () => postgres.end() });
    const words = [join(PROJECT, 'dist', EXAMPLE, 'mirror.js'), cluster.urls.join(), server.url];
    const random = new SeededRandom(37);
    const write = (): Promise<unknown> =>
      Promise.all(
        Array.from({ length: 80 }, () => {
          const operation = random.pick(['offer', 'offer', 'sell', 'sell', 'sell', 'withdraw']);
          const price = operation === 'offer' ? { price: random.below(100) } : {};
          return random
            .pick([reader, other])
            .update(operation, { id: `p${random.below(30)}`, ...price });
        }),
      );
    const runToEnd = () => promisify(execFile)(process.execPath, words);
    const cursor = async (): Promise<string> =>
      JSON.stringify((await postgres.query('TABLE feed')).rows);

    await write();
    await runToEnd();
    const before = await cursor();
    const mirror = spawn(process.execPath, [...words, '--follow'], { stdio: 'inherit' });
    const exit = once(mirror, 'exit');
    try {
      await write();
      await until('the mirror to advance', async () => (await cursor()) !== before);
    } finally {
      mirror.kill('SIGKILL');
      await exit;
    }
    await cluster.kill('rm-2');
    await write();
    await runToEnd();

    const { rows } = await postgres.query(
      'SELECT id, price::int, sold::int FROM products ORDER BY id COLLATE "C"',
    );
    expect(rows).to.have.length.within(10, 29);
    expect(rows).to.deep.equal(
      (await reader.query('products', {}, { consistency: 'fresh' })).value,
    );
  });
});
