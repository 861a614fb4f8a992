import { expect } from 'chai';
import { z } from 'zod';
import { HearsayError } from '../../src/base/errors.js';
import { defineService } from '../../src/engine/service/define.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { openService } from './support.js';

describe('the key __proto__', () => {
  it('stays in a row of SQLite', async () => {
    const database = await openSqlDatabase();
    const rows = database.all('SELECT 1 AS a, 2 AS __proto__, 3 AS b');
    database.close();
    expect(JSON.stringify(rows)).to.equal('[{"a":1,"__proto__":2,"b":3}]');
  });

  it('makes a query fail, because no peer would accept the answer', async () => {
    const words = defineService({
      name: 'words',
      version: 1,
      schema: { causal: 'CREATE TABLE words (word TEXT PRIMARY KEY) WITHOUT ROWID' },
      visibleState: ['SELECT word FROM words ORDER BY word'],
      queries: {
        count: {
          about: '',
          args: z.object({ word: z.string() }),
          run: (_db, { word }) => [{ [word]: 1 }],
        },
      },
      updates: {},
    });
    const service = await openService(words);
    expect(service.query('count', { word: 'proto' }, 'ann')).to.deep.equal([{ proto: 1 }]);
    expect(() => service.query('count', { word: '__proto__' }, 'ann')).to.throw(
      HearsayError,
      'JSON',
    );
  });
});
