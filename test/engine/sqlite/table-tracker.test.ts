import { expect } from 'chai';
import { tableOf } from '../../../src/base/rows/range-names.js';
import type { StateDatabase, TableTracking } from '../../../src/platform/ports/database.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';

const ENGINES = {
  'in memory': openSqlDatabase,
  'on pages': () => openPagedDatabase(new MemoryStore()),
};

const SCHEMA = `
  PRAGMA foreign_keys = ON;
  CREATE TABLE boards (id INTEGER PRIMARY KEY, name TEXT);
  CREATE TABLE tasks (id INTEGER PRIMARY KEY, board REFERENCES boards ON DELETE CASCADE, title) WITHOUT ROWID;
  CREATE TABLE likes (id INTEGER PRIMARY KEY, task REFERENCES tasks ON DELETE SET NULL);
  CREATE TABLE audit (what UNIQUE);
  CREATE INDEX by_title ON tasks (title);
  CREATE VIEW cards AS SELECT name, title FROM boards JOIN tasks ON board = boards.id;
  CREATE TEMP VIEW titles AS SELECT title FROM cards;
  CREATE TRIGGER rename INSTEAD OF UPDATE ON cards BEGIN UPDATE tasks SET title = new.title; END;
  CREATE TRIGGER note AFTER UPDATE OF title ON tasks BEGIN INSERT INTO audit VALUES (new.title); END;
  INSERT INTO boards VALUES (1, 'home');
  INSERT INTO tasks VALUES (1, 1, 'cook');
  INSERT INTO likes VALUES (1, 1);
  INSERT INTO audit VALUES ('start');
`;

for (const [name, open] of Object.entries(ENGINES)) {
  describe(`table tracking ${name}`, () => {
    let db: StateDatabase;
    let tracking: TableTracking;

    beforeEach(async () => {
      db = await open();
      db.exec(SCHEMA);
      tracking = db.tracking as TableTracking;
      for (const table of ['boards', 'tasks', 'likes', 'audit']) tracking.follow(table, true);
    });

    afterEach(() => db.close());

    function readBy(work: () => unknown): string[] {
      const tables = new Set<string>();
      tracking.recordReads(tables, work);
      return [...new Set([...tables].map(tableOf))];
    }

    for (const [sql, ...tables] of [
      ['SELECT * FROM titles', 'boards', 'tasks'],
      ['SELECT count(*) FROM audit', 'audit'],
      ["SELECT title FROM tasks WHERE title = 'none'", 'tasks'],
      ['WITH boards AS (SELECT * FROM likes) SELECT * FROM boards', 'likes'],
      ['/* audit */ SELECT 1 FROM BOARDS WHERE id IN (SELECT id FROM likes)', 'boards', 'likes'],
    ] as const) {
      it(`finds the reads of ${sql}`, () => {
        expect(readBy(() => db.all(sql))).to.have.members(tables);
        expect(readBy(() => db.get(sql))).to.have.members(tables);
        expect(readBy(() => [...(db.walk?.(sql) ?? [])])).to.have.members(tables);
      });
    }

    for (const [sql, ...tables] of [
      ['DELETE FROM boards WHERE id = 1', 'boards', 'tasks', 'likes'],
      ["REPLACE INTO boards VALUES (1, 'new')", 'boards', 'tasks', 'likes'],
      ["UPDATE cards SET title = 'eat'", 'tasks', 'audit'],
      ['DELETE FROM audit', 'audit'],
      ["INSERT INTO tasks VALUES (2, 1, 'wash') RETURNING id", 'tasks'],
      ['DELETE FROM boards WHERE id = 2'],
    ] as const) {
      it(`finds the changes of ${sql}`, () => {
        db.atomically(() => db.get(sql));
        expect(tracking.takeChanged()).to.have.members(tables);
        expect(tracking.takeChanged()).to.deep.equal([]);
      });
    }

    it('counts the rows that a failed statement keeps', () => {
      expect(() => db.run("INSERT OR FAIL INTO audit VALUES ('a'), ('start')")).to.throw('UNIQUE');
      expect(tracking.takeChanged()).to.deep.equal(['audit']);
    });

    it('follows a change of the schema', () => {
      const read = () => db.all('SELECT * FROM titles');
      readBy(read);
      db.exec('DROP VIEW titles; CREATE VIEW titles AS SELECT what FROM audit');
      expect(tracking.takeChanged()).to.include.members(['boards', 'tasks']);
      expect(readBy(read)).to.deep.equal(['audit']);
    });
  });
}
