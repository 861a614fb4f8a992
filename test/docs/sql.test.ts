/** Runs the statement of the SQL reference in a service. */

import { expect } from 'chai';
import * as z from 'zod';
import { defineService } from '../../src/index.js';
import { startWorld } from '../world/world.js';
import { blocks } from './pages.js';

const PAGE = 'docs/reference/sql.md';

describe(PAGE, () => {
  it('has a SELECT whose ties are ordered', async () => {
    const [select = '', ...others] = blocks(PAGE, '\\w*');
    expect(others).to.deep.equal([]);
    const service = defineService({
      name: 'shop',
      version: 1,
      schema: {
        forced: 'CREATE TABLE jobs (rank INTEGER PRIMARY KEY, id, worker, due) WITHOUT ROWID',
      },
      queries: {},
      updates: {
        run: {
          about: 'Runs the statement',
          anonymous: true,
          ordering: 'forced',
          args: z.object({}),
          apply(db) {
            db.run("INSERT INTO jobs VALUES (1, 'b', NULL, 5), (2, 'a', NULL, 5)");
            return db.all(select) as never;
          },
        },
      },
    });
    const world = await startWorld({ service, frontends: 1 });
    try {
      const { result } = await world.until((await world.client([])).update('run'));
      expect(result).to.deep.equal([{ id: 'a' }]);
    } finally {
      await world.close();
    }
  });
});
