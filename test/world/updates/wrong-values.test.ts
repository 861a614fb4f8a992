/** A replica refuses a causal update that would store a wrong value, before the update enters a log. */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { World } from '../world.js';

describe('a causal update', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  async function begin(service: Service) {
    world = new World({ seed: 1, service, replicas: 1, frontends: 1, trace: false });
    await world.start();
    const client = await world.client([], { user: 'ann' });
    return (args: Record<string, number | string>): Promise<string> =>
      world.until(client.update('write', args).then(() => 'done', String));
  }

  it('takes no counter beyond its range', async () => {
    const write = await begin(
      defineService({
        ...{ name: 'meter', queries: {} },
        tables: { totals: { key: { id: z.int() }, counters: ['units'] } },
        updates: {
          write: {
            ...{ ordering: 'causal', args: z.object({ units: z.int() }) },
            apply(db, { units }) {
              db.ensure('totals', { id: 1 });
              for (let n = 0; n < 100; n++) db.add('totals', { id: 1 }, { units });
            },
          },
        },
      }),
    );
    expect(await write({ units: Number.MAX_SAFE_INTEGER })).to.equal('done');
    expect(await write({ units: Number.MAX_SAFE_INTEGER })).to.include('totals.units');
    expect(await write({ units: -Number.MAX_SAFE_INTEGER })).to.equal('done');
  });

  const [right, wrong] = ["DELETE FROM tips WHERE id = 'a'", 'DELETE FROM tips WHERE "di" <> 1'];
  const beginWithSql = () =>
    begin(
      defineService({
        ...{ name: 'tips', queries: {} },
        schema: { causal: 'CREATE TABLE tips (id TEXT PRIMARY KEY) WITHOUT ROWID' },
        updates: {
          write: {
            ...{ ordering: 'causal', logs: 'call', args: z.object({ sql: z.string() }) },
            apply: (db, { sql }) => void db.run(sql),
          },
        },
      }),
    );

  it('is refused if the first logged call of its operation has a mistake', async () => {
    const write = await beginWithSql();
    expect(await write({ sql: wrong })).to.include('"di" is no column');
  });

  it('is refused once a later call has run a mistake', async () => {
    const write = await beginWithSql();
    for (const sql of [right, right, wrong]) expect(await write({ sql })).to.equal('done');
    expect(await write({ sql: wrong })).to.include('"di" is no column');
  });
});
