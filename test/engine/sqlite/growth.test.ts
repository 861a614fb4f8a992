import { expect } from 'chai';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';

const ENGINES = {
  'in memory': openSqlDatabase,
  'on pages': () => openPagedDatabase(new MemoryStore()),
};

for (const [where, open] of Object.entries(ENGINES)) {
  describe(`the growth of a database ${where}`, () => {
    let db: StateDatabase;
    const write = (sql: string): unknown => db.atomically(() => db.run(sql));
    const rows = (): unknown => db.all('SELECT key, n FROM notes');

    beforeEach(async () => {
      db = await open();
      db.exec('CREATE TABLE notes (key TEXT PRIMARY KEY, "te""xt" TEXT, n INT) WITHOUT ROWID');
      write("INSERT INTO notes VALUES ('a', 'hello', 9)");
    });
    afterEach(() => db.close());

    for (const [sql, growth] of [
      ["INSERT INTO notes VALUES ('b', 'é', 1)", { rows: 1, bytes: 6, deletedRows: 0 }],
      ["REPLACE INTO notes VALUES ('a', NULL, 1)", { rows: 0, bytes: -5, deletedRows: 1 }],
      ['UPDATE notes SET n = n + 1000', { rows: 0, bytes: 0, deletedRows: 0 }],
      ['DELETE FROM notes', { rows: -1, bytes: -9, deletedRows: 1 }],
    ] as const) {
      it(`is measured and undone for ${sql}`, () => {
        for (let trial = 0; trial < 2; trial++) {
          expect(db.growthBy(() => db.run(sql))).to.deep.equal(growth);
        }
        expect(rows()).to.deep.equal([{ key: 'a', n: 9 }]);
      });
    }

    it('keeps earlier writes when a trial fails, and leaves no trigger for later writes', () => {
      const failing = (): void => {
        db.run('UPDATE notes SET n = 0');
        db.run("INSERT OR ROLLBACK INTO notes VALUES ('a', '', 0)");
      };
      expect(() => db.growthBy(failing)).to.throw('UNIQUE');
      write('UPDATE notes SET n = n + 1');
      expect(rows()).to.deep.equal([{ key: 'a', n: 10 }]);
      expect(db.all('SELECT name FROM sqlite_temp_schema')).to.deep.equal([]);
      expect(db.get('PRAGMA recursive_triggers')).to.deep.equal({ recursive_triggers: 0 });
    });

    it('shows in its size, which falls again after a delete', () => {
      const before = db.usedBytes();
      write("INSERT INTO notes VALUES ('b', zeroblob(1000000), 0)");
      expect(db.usedBytes() - before).to.be.closeTo(1_000_000, 20_000);
      write("DELETE FROM notes WHERE key = 'b'");
      expect(db.usedBytes()).to.equal(before);
    });
  });
}
