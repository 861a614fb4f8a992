/** The default visible state: its order, its cost, and the hashes that earlier releases know. */

import { expect } from 'chai';
import { defineService, type Service } from '../../src/engine/service/define.js';
import { openPagedDatabase } from '../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { MemoryStore } from '../../lab/sim/hosts/memory-store.js';

const notes = (layout: string): Service =>
  defineService({
    ...{ name: 'notes', version: 1, queries: {}, updates: {} },
    schema: { forced: `CREATE TABLE notes ${layout}` },
  });

const KEY_SECOND = '(owner TEXT, id INTEGER PRIMARY KEY, body TEXT) WITHOUT ROWID';

describe('the default visible state', () => {
  it('is read without a sort, wherever the key is', async () => {
    const layouts = [
      KEY_SECOND,
      '(owner, id TEXT COLLATE NOCASE CONSTRAINT k PRIMARY KEY DESC) WITHOUT ROWID',
      `(a DEFAULT 'primary', "primary" DECIMAL(4, 2), [c d], PRIMARY KEY ("C D" DESC, 'primary')) WITHOUT ROWID`,
      '(a, b, UNIQUE (a, b) CONSTRAINT k PRIMARY KEY (a, b COLLATE NOCASE DESC) ON CONFLICT REPLACE) WITHOUT ROWID',
      '(a, b AS (a + 1), c, PRIMARY KEY ((c), a)) WITHOUT ROWID; CREATE INDEX by_a ON notes (a)',
    ];
    for (const layout of layouts) {
      for (const db of [await openSqlDatabase(), await openPagedDatabase(new MemoryStore())]) {
        const service = notes(layout);
        service.createTables(db);
        const [statement] = service.visibleStatements ?? [];
        for (const sql of [statement, `SELECT 1 FROM (${statement})`]) {
          const plan = JSON.stringify(db.all(`EXPLAIN QUERY PLAN ${sql}`));
          expect(plan, layout).not.to.contain('TEMP B-TREE');
        }
        db.close();
      }
    }
  });

  it('keeps the hash of an initial state, and the statement for a key that comes first', async () => {
    const [service, db] = [notes(KEY_SECOND), await openSqlDatabase()];
    service.createTables(db);
    db.exec("INSERT INTO notes VALUES ('bob', 1, ''), ('ann', 2, '')");
    expect(service.stateHash(db)).to.equal('9b4efa77891d1c5f32dddb795cb19b04');
    db.close();
    expect(notes('(a, b, c, PRIMARY KEY (a, b)) WITHOUT ROWID').visibleStatements).to.deep.equal([
      'SELECT * FROM notes ORDER BY 1, 2, 3',
    ]);
  });
});
