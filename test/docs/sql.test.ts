/** Runs the statements of the SQL reference in a service. */

import { expect } from 'chai';
import * as z from 'zod';
import { defineService } from '../../src/index.js';
import { startWorld } from '../world/world.js';
import { blocks } from './pages.js';

const PAGE = 'docs/reference/sql.md';

describe(PAGE, () => {
  it('has a SELECT whose ties are ordered, and an UPDATE that repairs numbers in text', async () => {
    const [select = '', update = '', ...others] = [PAGE, 'docs/reference/upgrades.md'].flatMap(
      (page) => blocks(page, '\\w*'),
    );
    expect(others).to.deep.equal([]);
    const service = defineService({
      name: 'shop',
      version: 1,
      schema: {
        forced: `CREATE TABLE jobs (rank INTEGER PRIMARY KEY, id, worker, due) WITHOUT ROWID;
          CREATE TABLE products (id INTEGER PRIMARY KEY, barcode TEXT) WITHOUT ROWID`,
      },
      queries: {},
      updates: {
        run: {
          about: 'Runs both statements',
          anonymous: true,
          ordering: 'forced',
          args: z.object({}),
          apply(db) {
            db.run("INSERT INTO jobs VALUES (1, 'b', NULL, 5), (2, 'a', NULL, 5)");
            db.run("INSERT INTO products VALUES (1, '5012345678900.0'), (2, '007')");
            db.run(update);
            return [
              ...db.all(select),
              ...db.all('SELECT barcode FROM products ORDER BY id'),
            ] as never;
          },
        },
      },
    });
    const world = await startWorld({ service, frontends: 1 });
    try {
      const { result } = await world.until((await world.client([])).update('run'));
      expect(result).to.deep.equal([{ id: 'a' }, { barcode: '5012345678900' }, { barcode: '007' }]);
    } finally {
      await world.close();
    }
  });
});
