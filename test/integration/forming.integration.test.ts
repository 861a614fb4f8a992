/** A cluster of real processes from `--members` (rule C7). */

import { expect } from 'chai';
import { ProcessCluster } from '../../lab/processes/cluster.js';

describe('a front end with --members', () => {
  let cluster: ProcessCluster;

  afterEach(() => cluster.close());

  it('serves the new cluster after all replicas have restarted without data', async () => {
    cluster = await ProcessCluster.start({ replicas: 2, frontends: 1 });
    const replicas = cluster.names('replica');
    await (await cluster.client()).update('add', { key: 'n', amount: 5 });
    await cluster.kill(...replicas);
    for (const name of replicas) cluster.loseDisk(name);
    await cluster.start(...replicas);
    // The front end disconnects its clients when it leaves the old cluster.
    await cluster.part('fe-1').says(/serves their new cluster/);
    await cluster.ready('fe-1');
    await cluster.formed();

    const client = await cluster.client();
    await client.update('add', { key: 'n', amount: 1 }, { minCopies: 2 });
    const { value } = await client.query('count', { key: 'n' }, { consistency: 'fresh' });
    expect(value).to.equal(1);
  });
});
