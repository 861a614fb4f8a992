/** The update behind `hearsay import`, under faults (rule N21). */

import { expect } from 'chai';
import { z } from 'zod';
import { IMPORT } from '../../../src/base/import-update.js';
import { LIMITS } from '../../../src/base/limits.js';
import type { Client } from '../../../src/client/api.js';
import { RECENT_WRITES } from '../../../src/engine/merged/recent-writes.js';
import { defineService } from '../../../src/engine/service/define.js';
import { between, cut, expectRest, mend } from '../crowd.js';
import { forSeeds, World } from '../world.js';

const row = { id: z.int(), text: z.string() };

const service = defineService({
  ...{ name: 'notes' },
  claims: z.object({}),
  authorize: () => undefined,
  tables: { notes: { key: { id: row.id }, columns: { text: row.text }, counters: ['views'] } },
  queries: {
    all: { args: z.object({}), run: (db) => db.all('SELECT * FROM notes ORDER BY id') },
  },
  updates: {
    put: { ordering: 'causal', args: z.object(row), apply: (db, args) => db.put('notes', args) },
    ensure: {
      ordering: 'causal',
      args: z.object(row),
      apply: (db, args) => db.ensure('notes', args),
    },
  },
});

const imported = (id: number) => ({ id, text: 'imported', views: 3 });

const send = (client: Client, ...ids: number[]) =>
  client.update(IMPORT.name, { tables: [{ name: 'notes', rows: ids.map(imported) }] });

describe('an import', function () {
  this.timeout(60_000);
  let world: World;
  afterEach(() => world.close());

  async function begin(seed = 1): Promise<void> {
    world = new World({ seed, service, replicas: 3, frontends: 2, trace: false });
    await world.start();
    await world.run(3000);
  }

  const connect = (frontend: string) =>
    world.client([frontend], { user: 'admin', timeoutMs: 60_000 });

  async function expectRows(rows: readonly object[]): Promise<void> {
    await expectRest(world, 60_000);
    expect((await world.until((await connect('fe-1')).query('all'))).value).to.deep.equal(rows);
  }

  it('adds each row once, while two imports overlap and replicas crash', () =>
    forSeeds([1, 2, 3, 4, 5, 6], async (seed) => {
      await begin(seed);
      const ids = Array.from({ length: 30 }, (_, id) => id);
      const importAll = async (client: Client, size: number): Promise<number> => {
        let added = 0;
        for (let at = 0; at < ids.length; at += size) {
          const { result } = await send(client, ...ids.slice(at, at + size));
          added += (result as { added: [number] }).added[0];
        }
        return added;
      };
      const [one, other] = [await connect('fe-1'), await connect('fe-2')];
      const both = Promise.all([importAll(one, 1), importAll(other, 2)]);
      for (let round = 0; round < 2; round++) {
        await world.run(5 * seed);
        const primary = world.replicas.find(
          (host) => host.driver?.report(false)['role'] === 'primary',
        );
        await world.until(primary?.crash() ?? expect.fail('there is no primary'));
        const isPrimary = () =>
          world.replicas.some((host) => host.driver?.report(false)['role'] === 'primary');
        await world.until(world.becomes('a new primary', 20_000, isPrimary));
        await world.until(primary?.start() ?? Promise.resolve());
      }
      expect((await world.until(both)).reduce((sum, added) => sum + added)).to.equal(ids.length);
      await expectRows(ids.map(imported));
      await world.close();
    }));

  it('leaves no recent writes while all replicas are connected', async () => {
    await begin();
    await world.until(send(await connect('fe-1'), 1, 2));
    await expectRows([imported(1), imported(2)]);
    for (const { database } of world.replicas)
      expect(database?.all(`SELECT 1 FROM ${RECENT_WRITES} WHERE table_name = 'notes'`)).to.eql([]);
  });

  for (const method of ['put', 'ensure'])
    it(`keeps the row that a cut-off site has created earlier, by ${method}`, async () => {
      await begin();
      const links = between(['rm-3', 'fe-2'], ['rm-1', 'rm-2', 'fe-1']);
      cut(world, links, LIMITS.deadPeerMs);
      await world.run(15_000);
      await world.until((await connect('fe-2')).update(method, { id: 1, text: 'own' }));
      await world.run(1000);
      const { result } = await world.until(send(await connect('fe-1'), 1, 2));
      expect(result).to.deep.equal({ added: [2] });
      mend(world, links);
      await expectRows([{ id: 1, text: 'own', views: 3 }, imported(2)]);
    });
});
