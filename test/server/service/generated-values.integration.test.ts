/** Schemas and code that generate ids or read the clock, on a cluster with real sockets (rule A24). */

import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import { z } from 'zod';
import { LIMITS } from '../../../src/base/limits.js';
import {
  type Client,
  type Cluster,
  connect,
  defineService,
  startCluster,
} from '../../../src/index.js';

const ID = z.string().default(() => randomUUID());
const DUE = z.int().refine((ms) => ms > Date.now(), 'must be in the future');

const service = defineService({
  name: 'till',
  version: 1,
  tables: {
    sales: {
      key: { id: z.string() },
      columns: {
        dish: z.string(),
        dueMs: DUE.optional(),
        luck: z.number().default(() => Math.random()),
      },
    },
  },
  queries: {
    dishes: {
      about: '',
      args: z.object({ only: z.strictObject({ dish: z.string().optional() }).optional() }),
      run: (db, { only }) =>
        db
          .all<{ dish: string }>('SELECT dish FROM sales WHERE dish = coalesce(?, dish)', [
            only?.dish ?? null,
          ])
          .map(({ dish }) => dish),
    },
  },
  updates: {
    sell: {
      about: '',
      ordering: 'causal',
      args: z.object({ id: ID, dish: z.string(), dueMs: DUE.optional() }),
      check: () => undefined,
      apply: (db, row) => db.put('sales', row),
    },
    cancel: {
      about: '',
      ordering: 'causal',
      args: z.object({ id: z.string() }),
      apply: (db, key) => db.remove('sales', key),
    },
    now: {
      about: '',
      ordering: 'forced',
      args: z.object({ id: ID }),
      apply: (_, __, { timeMs }) => Date.now() - timeMs,
    },
  },
});

describe('a service that generates ids and reads the clock', () => {
  let cluster: Cluster;
  let client: Client;

  before(async () => {
    cluster = await startCluster({ service });
    client = await connect(cluster.frontends, { user: 'ann', pipeline: true });
  });
  after(async () => {
    await client.close();
    await cluster.close();
  });

  const countOf = async (dish: string): Promise<number> =>
    ((await client.query('dishes', { only: { dish } }, { consistency: 'fresh' })).value as string[])
      .length;

  const http = (path: string, init?: RequestInit): Promise<Response> =>
    fetch(`${cluster.frontends[0]?.replace('ws', 'http')}/v1/${path}?user=ann`, init);

  const post = (path: string, args: unknown, headers = {}): Promise<Response> =>
    http(path, { method: 'POST', body: JSON.stringify(args), headers });

  it('executes each of many pipelined updates once, and in the order of the calls', async () => {
    const count = 2 * LIMITS.lookups;
    await Promise.all([
      ...Array.from({ length: count }, () => client.update('sell', { dish: 'soup' })),
      client.update('sell', { id: 'a', dish: 'soup' }),
      client.update('cancel', { id: 'a' }),
    ]);
    expect(await countOf('soup')).to.equal(count);
  });

  it('shows the write time to apply', async () => {
    expect((await client.update('now')).result).to.equal(0);
  });

  it('treats undefined as absent, and ignores later changes to the arguments', async () => {
    const args = { id: undefined, dish: 'tea' };
    const calls = [
      client.update('now'),
      client.update('cancel', { id: 'b' }),
      client.update('sell', args),
    ];
    args.dish = 'coffee';
    await Promise.all(calls);
    for await (const { value } of client.watchQuery('dishes', { only: { dish: undefined } })) {
      expect(value).to.include('tea').and.not.include('coffee');
      break;
    }
  });

  it('generates the id for HTTP without a key', async () => {
    expect((await post('update/sell', { dish: 'pie' })).status).to.equal(200);
    expect(await countOf('pie')).to.equal(1);
  });

  it('needs the lookup for HTTP with a key, and then accepts a retry after the deadline', async () => {
    const key = { 'Idempotency-Key': (await (await http('key')).text()).trim() };
    const raw = { dish: 'jam', dueMs: Date.now() + 1000 };
    const refused = await post('update/sell', raw, key);
    expect(await refused.text())
      .to.contain('generates a value for id')
      .and.contain('/v1/lookup/sell');
    const args: unknown = await (await post('lookup/sell', raw)).json();
    do {
      const answer = await post('update/sell', args, key);
      expect(answer.status, await answer.text()).to.equal(200);
    } while (Date.now() < raw.dueMs + 50);
    expect(await countOf('jam')).to.equal(1);
  });
});
