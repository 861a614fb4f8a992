/** A cluster at its quota (A18). */

import { expect } from 'chai';
import { until } from '../../lab/processes/until.js';
import { type Client, type Cluster, connect, startCluster } from '../../src/index.js';
import { kv } from '../../src/services/kv/kv.js';

const value = 'x'.repeat(60_000);

describe('a cluster at its quota', () => {
  let cluster: Cluster;
  let client: Client;

  const untilEqual = (): Promise<unknown> =>
    until('equal states', async () => {
      const hashes = new Set(
        (await client.status({ hash: true })).members.map(({ stateHash }) => stateHash),
      );
      return hashes.size === 1 && !hashes.has(null);
    });

  before(async () => {
    cluster = await startCluster({ service: kv, quotaBytes: 170_000 });
    client = await connect(cluster.frontends);
    await client.update('add', { key: 'visits', amount: 1 });
    for (const key of ['a', 'b']) await client.update('set', { key, value });
    await client.update('put', { key: 'c', value });
    await untilEqual();
  });

  after(async () => {
    await client.close();
    await cluster.close();
  });

  for (const [update, query] of [
    ['set', 'get'],
    ['put', 'forced'],
  ] as const) {
    it(`refuses a ${update} of a new key, which leaves no trace`, async () => {
      const error = await client
        .update(update, { key: 'new', value: 1 })
        .catch((thrown: unknown) => thrown);
      expect(error).to.include({ code: 'TOO_LARGE' });
      expect(String(error)).to.match(/would add data.*quota of 166 KiB; delete data.*--quota/);
      expect((await client.query(query, { key: 'new' })).value).to.equal(null);
    });
  }

  it('executes an update that adds nothing exactly once', async () => {
    await client.update('add', { key: 'visits', amount: 1 });
    expect((await client.query('count', { key: 'visits' })).value).to.equal(2);
    await untilEqual();
  });

  it('gives its state to a new replica', async () => {
    await cluster.addReplica();
    await untilEqual();
  });

  it('accepts deletes, and then new data', async () => {
    await client.update('delete', { key: 'a' });
    await untilEqual();
    await client.update('set', { key: 'new', value });
    await untilEqual();
  });
});
