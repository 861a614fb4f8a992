/** One forced update edits many rows (rule N6). */

import { expect } from 'chai';
import { z } from 'zod';
import { digestOf } from '../../../src/base/digest.js';
import { defineService } from '../../../src/engine/service/define.js';
import { World } from '../world.js';

const bookmarks = defineService({
  name: 'bookmarks',
  tables: {
    marks: {
      key: { owner: z.string(), id: z.string() },
      columns: { note: z.string().default('') },
    },
  },
  queries: {
    noted: {
      args: z.object({}),
      run: (db) => db.all("SELECT 1 FROM marks WHERE note <> ''").length,
    },
  },
  updates: {
    fill: {
      ordering: 'forced',
      args: z.object({ from: z.int(), count: z.int() }),
      apply(db, { from, count }) {
        for (let n = from; n < from + count; n++)
          db.put('marks', { owner: 'ann', id: digestOf(`${n}`).slice(0, 12) });
      },
    },
    noteAll: {
      ordering: 'forced',
      args: z.object({ differs: z.boolean() }),
      apply(db, { differs }) {
        for (const { id } of db.all<{ id: string }>('SELECT id FROM marks'))
          db.patch(
            'marks',
            { owner: 'ann', id },
            { note: differs ? digestOf(id) + digestOf(`${id}.`) : 'seen' },
          );
      },
    },
  },
});

async function withRows(count: number, version: number) {
  const world = new World({ seed: 1, service: bookmarks, replicas: 1, frontends: 1, trace: false });
  for (const host of world.replicas) host.versions = [1, version];
  await world.start();
  const client = await world.client([], { user: 'ann' });
  for (let from = 0; from < count; from += 4000)
    await world.until(client.update('fill', { from, count: 4000 }));
  const noteAll = (differs: boolean): Promise<unknown> =>
    world.until(
      client.update('noteAll', { differs }).then(
        async () => (await client.query('noted')).value,
        (error: Error) => error.message,
      ),
    );
  return { world, noteAll };
}

describe('a bulk edit', function () {
  this.timeout(60_000);

  it('changes one column of 20,000 rows, and beyond the limit shows an update that continues itself', async () => {
    const { world, noteAll } = await withRows(20_000, 10);
    expect(await noteAll(false)).to.equal(20_000);
    expect(await noteAll(true)).to.match(/are allowed.*db\.schedule\('editSome'/);
    await world.close();
  });

  it('is not compressed while the cluster may have a member that cannot read that', async () => {
    const { world, noteAll } = await withRows(12_000, 9);
    expect(await noteAll(false)).to.match(/are allowed/);
    await world.close();
  });
});
