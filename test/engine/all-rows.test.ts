/** The default visible state: its order, its cost, and the hashes that earlier releases know. */

import { expect } from 'chai';
import type { StateDatabase } from '../../src/platform/ports/database.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import { openPagedDatabase } from '../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { MemoryStore } from '../../lab/sim/hosts/memory-store.js';

const notes = (layout: string): Service =>
  defineService({
    ...{ name: 'notes', version: 1, queries: {}, updates: {} },
    schema: { forced: `CREATE TABLE notes ${layout}` },
  });

function hashOf(service: Service, db: StateDatabase): string {
  const steps = service.hashing(db);
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

const KEY_SECOND = '(owner TEXT, id INTEGER PRIMARY KEY, body TEXT) WITHOUT ROWID';

describe('the default visible state', () => {
  it('is read without a sort, wherever the key is', async () => {
    const layouts = [
      KEY_SECOND,
      '(owner TEXT, id INTEGER PRIMARY KEY)',
      '(owner TEXT, id TEXT PRIMARY KEY)',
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
          expect(plan, layout).not.to.contain('TEMP B-TREE FOR ORDER BY');
          if (layout.includes('WITHOUT')) expect(plan, layout).not.to.contain('TEMP B-TREE');
        }
        db.close();
      }
    }
  });

  it('has a total order if keys are null', async () => {
    const service = notes('(owner TEXT COLLATE NOCASE, id TEXT PRIMARY KEY)');
    const hashes = new Set<string>();
    for (const rows of ["('a', NULL), ('A', NULL)", "('A', NULL), ('a', NULL)"]) {
      const db = await openSqlDatabase();
      service.createTables(db);
      db.exec(`INSERT INTO notes VALUES ${rows}`);
      hashes.add(hashOf(service, db));
      db.close();
    }
    expect(hashes.size).to.equal(1);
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
