/** The backlog in a real data directory (rule A38). */

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ProcessCluster } from '../../lab/processes/cluster.js';
import { until } from '../../lab/processes/until.js';
import { statusTable } from '../../src/tools/lines/status-table.js';

const LOG_LIMIT = 100;

describe('a backlog on disk', () => {
  let cluster: ProcessCluster;
  after(() => cluster.close());

  it('survives kill -9, reaches the returning member, and is then deleted', async () => {
    const replicaWords = ['--log-limit', String(LOG_LIMIT)];
    cluster = await ProcessCluster.start({ replicas: 2, frontends: 1, replicaWords });
    await cluster.upgraded();
    const client = await cluster.client();
    await cluster.kill('rm-2');
    for (let n = 0; n < 4 * LOG_LIMIT; n++) await client.update('add', { key: 'k', amount: 1 });
    expect(statusTable('kv', await client.status())).to.match(
      /\nrm-2 is absent since .*, and lacks 400 records .*\nbacklog on disk: .* at rm-1\n/,
    );
    await cluster.kill('rm-1');
    await cluster.start('rm-1', 'rm-2');
    await cluster.agreed();
    expect((await client.query('count', { key: 'k' })).value).to.equal(4 * LOG_LIMIT);
    expect(cluster.putAway()).to.deep.equal([]);
    const folder = join(cluster.dataDir, 'rm-1', 'backlog');
    await until('an empty backlog', async () => readdirSync(folder).length === 0);
  });
});
