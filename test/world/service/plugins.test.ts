/** A service may use only those plugins of Kysely that declare that they keep the rows. */

import { expect } from 'chai';
import type { KyselyPlugin } from 'kysely';
import { z } from 'zod';
import { defineService } from '../../../src/engine/service/define.js';
import { keepsRows, withKysely } from '../../../src/kysely.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { startWorld } from '../world.js';

const plugin: KyselyPlugin = {
  transformQuery: ({ node }) => node,
  transformResult: ({ result }) => Promise.resolve(result),
};

describe('typed statements', function () {
  this.timeout(30_000);

  it('accept only a declared plugin, and mean the same in apply as in a query', async () => {
    const typed = withKysely({
      schema: { forced: 'CREATE TABLE seats (id TEXT PRIMARY KEY) WITHOUT ROWID' },
    });
    const seats = typed.kysely
      .selectFrom('seats')
      .select('id')
      .where('id', 'in', [1 as never]);
    const bookWith = (used: KyselyPlugin) => ({
      ...({ ordering: 'forced', args: z.object({}) } as const),
      check: (db: Database) => void typed.all(db, seats.withPlugin(used)),
      apply(db: Database) {
        db.run("INSERT INTO seats VALUES ('1')");
        return typed.all(db, seats);
      },
    });
    const updates = { undeclared: bookWith(plugin), declared: bookWith(keepsRows({ ...plugin })) };
    const booking = defineService({
      name: 'seats',
      version: 1,
      schema: typed.schema,
      queries: {},
      updates,
    });
    const world = await startWorld({ service: booking, replicas: 1, frontends: 1 });
    const ann = await world.client([], { user: 'ann' });
    expect(await world.until(ann.update('undeclared', {}).catch(String))).to.include('keepsRows');
    expect((await world.until(ann.update('declared', {}))).result).to.deep.equal([{ id: '1' }]);
    await world.close();
  });
});
