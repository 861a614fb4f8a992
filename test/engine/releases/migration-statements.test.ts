/** Migrations are judged by what their statements do, in any spelling, in memory and on pages. */

import { expect } from 'chai';
import { z } from 'zod';
import { FatalError } from '../../../src/base/errors.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';
import { type Changes, NOTES, TASKS, tasksService } from '../merged/tasks.js';
import { OpenService } from '../support.js';

const table = (name: string, column = 'size'): string =>
  `CREATE TABLE ${name} (name TEXT PRIMARY KEY, ${column} INTEGER) WITHOUT ROWID`;
const SCHEMA = { causal: table('lists'), forced: table('seats') };
const A = { id: 'a' };

const MERGED = 'may only rename or drop the merged table tasks';
const RESERVED = 'tables with that prefix belong to the replica';
const MIXED = 'uses causal and forced tables';

const REFUSED: readonly (readonly [reason: string, migration: string])[] = [
  [MERGED, 'UPDATE lists SET size = (SELECT count(*) FROM lists AS l, tasks)'],
  [MERGED, "UPDATE lists SET size = (SELECT count(*) FROM 'tasks')"],
  [MERGED, 'UPDATE lists SET size = (SELECT max(done) FROM (main.[TASKS]))'],
  [MERGED, 'WITH t AS (SELECT id FROM lists, `tasks`) DELETE FROM lists WHERE name IN t'],
  [MERGED, 'UPDATE lists SET size = likes FROM lists AS l, "main"."tasks"'],
  [MERGED, 'CREATE TABLE copy AS SELECT id FROM lists, tasks; DROP TABLE copy'],
  [MERGED, 'CREATE TEMP TABLE copy AS SELECT id FROM (tasks)'],
  [MERGED, 'CREATE VIEW v AS SELECT id FROM (tasks); DELETE FROM lists WHERE name IN v'],
  [MERGED, "REPLACE INTO 'tasks' (id, title) VALUES ('b', '')"],
  [MERGED, "DELETE FROM 'tasks'"],
  [MERGED, "ALTER TABLE 'tasks' ADD COLUMN due"],
  ['drops or renames notes, which is still', "DROP TABLE main.'notes'"],
  [RESERVED, 'DELETE FROM hearsay_writes'],
  [RESERVED, 'UPDATE lists SET size = (SELECT count(*) FROM hearsay_writes)'],
  [RESERVED, 'DROP TABLE hearsay_writes'],
  [RESERVED, 'CREATE INDEX by_stamp ON hearsay_writes (stamp)'],
  [RESERVED, 'ALTER TABLE hearsay_writes ADD COLUMN more'],
  [RESERVED, 'CREATE TABLE hearsay_failed_updates (id)'],
  [MIXED, 'CREATE TEMP TABLE t AS SELECT * FROM lists; INSERT INTO seats SELECT * FROM t'],
  [
    MIXED,
    `${table('t')}; INSERT INTO t SELECT * FROM lists; DROP TABLE seats; ALTER TABLE t RENAME TO seats`,
  ],
  ['leaves the view hearsay_v', 'CREATE VIEW hearsay_v AS SELECT 1'],
  ['leaves the temporary table Lists', 'CREATE TEMP TABLE Lists (name)'],
  ['no such table: lsts', 'DELETE FROM lsts'],
  ['no such table: lsts', 'ALTER TABLE lsts ADD COLUMN more'],
  ['no such column: "sise"', 'ALTER TABLE lists DROP COLUMN sise'],
];

const ACCEPTED: readonly string[] = [
  'WITH tasks AS (SELECT 1 AS n) UPDATE lists SET size = (SELECT n FROM tasks)',
  'CREATE INDEX by_title ON tasks (title); DROP INDEX hearsay_tasks_0',
  'CREATE VIEW v AS SELECT 1; UPDATE lists SET size = 2 WHERE 1 IN v; DROP VIEW v',
];

const ENGINES = { memory: openSqlDatabase, pages: () => openPagedDatabase(new MemoryStore()) };

for (const [engine, openDatabase] of Object.entries(ENGINES)) {
  describe(`a migration in ${engine}`, () => {
    let db: StateDatabase;

    /** Starts version 1 with one task, which has a recent patch. */
    async function begin(changes: Changes = {}): Promise<void> {
      db = await openDatabase();
      const first = new OpenService(tasksService({ schema: SCHEMA, ...changes }), db);
      first.service.createTables(db);
      first.update('write', { writes: [['put', 'tasks', A, { title: 'Plan' }]] }, '', '1');
      first.update('write', { writes: [['patch', 'tasks', A, { title: 'Ship' }]] }, '', '3');
    }

    function migrate(sql: string, changes: Changes = {}): OpenService {
      const next = { version: 2, migrations: { 2: sql }, schema: SCHEMA, ...changes };
      const service = tasksService(next);
      service.bringForward(db);
      db.load(db.export());
      service.bringForward(db);
      return new OpenService(service, db);
    }

    const select = (open: OpenService, from: string): unknown =>
      open.query('select', { sql: `SELECT * FROM ${from}` });

    afterEach(() => db.close());

    for (const [reason, sql] of REFUSED) {
      it(`is refused: ${sql}`, async () => {
        await begin();
        expect(() => migrate(sql)).to.throw(FatalError, reason);
      });
    }

    for (const sql of ACCEPTED) {
      it(`is accepted, and leaves nothing behind: ${sql}`, async () => {
        await begin();
        tasksService({ version: 2, migrations: { 2: sql }, schema: SCHEMA }).bringForward(db);
        expect(db.all('SELECT name FROM sqlite_temp_schema')).to.deep.equal([]);
      });
    }

    for (const sql of [
      'ALTER TABLE tasks RENAME TO todoitems; ALTER TABLE TODOITEMS RENAME title TO fullname',
      "ALTER TABLE main.'tasks' RENAME COLUMN 'title' TO [FULLNAME]; ALTER TABLE main.tasks RENAME TO 'todoItems'",
    ]) {
      it(`renames to the definition's spelling, with the recent writes: ${sql}`, async () => {
        await begin();
        const columns = { fullName: z.string(), done: TASKS.columns.done };
        const open = migrate(sql, { tables: { todoItems: { ...TASKS, columns }, notes: NOTES } });
        open.update('write', { writes: [['put', 'todoItems', A, { fullName: 'Late' }]] }, '', '2');
        expect(select(open, 'todoItems')).to.deep.equal([
          { id: 'a', fullName: 'Ship', done: 0, likes: 0 },
        ]);
      });
    }

    it('cannot create a trigger', async () => {
      await begin();
      const sql = 'CREATE TRIGGER t AFTER INSERT ON lists BEGIN DELETE FROM tasks';
      expect(() => migrate(`${sql}; END`)).to.throw('may change tables and rows, not: END');
      expect(() => migrate(sql)).to.throw(FatalError, 'incomplete input');
    });

    it('drops a table with its recent writes', async () => {
      await begin();
      migrate('DROP TABLE IF EXISTS main.tasks', { tables: { notes: NOTES } });
      expect(db.all('SELECT * FROM hearsay_writes')).to.deep.equal([]);
    });

    it('skips the renames and drops of what a skipped version added, and nothing else', async () => {
      await begin();
      const skipping = (sql: string): unknown =>
        migrate('', { version: 3, migrations: { 2: '', 3: sql } });
      skipping(
        "ALTER TABLE main.'tags' RENAME [a] TO b; ALTER TABLE tasks DROP 'due'; DROP TABLE main.Tags",
      );
      db.close();
      await begin();
      db.exec('DROP TABLE notes');
      expect(() => skipping('DELETE FROM notes')).to.throw('may only rename or drop');
    });

    for (const sql of ['', 'ALTER TABLE tasks RENAME COLUMN title TO Title']) {
      it(`changes only the case of a column: '${sql}'`, async () => {
        await begin();
        const columns = { Title: z.string(), done: TASKS.columns.done };
        const open = migrate(sql, { tables: { tasks: { ...TASKS, columns }, notes: NOTES } });
        expect(select(open, 'tasks')).to.have.nested.property('0.Title', 'Ship');
      });
    }

    it('respells data that have this version already, and keeps keys and indexes', async () => {
      const schemaWith = (name: string, column: string) => ({
        forced: `-- Seats.
          CREATE TABLE IF NOT EXISTS ${name} (
            name TEXT PRIMARY KEY CHECK (name <> "none"), "${column}" INTEGER UNIQUE
          ) WITHOUT ROWID;
          /* Fast. */ create index by_size ON ${name} ("${column}", name)`,
      });
      await begin({ schema: schemaWith('myseats', 'größe_ä') });
      db.run("INSERT INTO myseats VALUES ('a', 1)");
      const service = tasksService({ schema: schemaWith('mySeats', 'Größe_Ä') });
      service.bringForward(db);
      const open = new OpenService(service, db);
      open.update('sqlForced', { sql: "INSERT INTO mySeats VALUES ('b', 2)" });
      expect(select(open, 'mySeats INDEXED BY by_size')).to.deep.equal([
        { name: 'a', Größe_Ä: 1 },
        { name: 'b', Größe_Ä: 2 },
      ]);
      const bytes = db.export();
      db.load(bytes);
      service.bringForward(db);
      expect(db.all('PRAGMA integrity_check')).to.deep.equal([{ integrity_check: 'ok' }]);
      expect(db.export()).to.deep.equal(bytes);
    });

    it('is not committed if the visible state cannot be read', async () => {
      await begin();
      const visibleState = ['SELECT length FROM lists ORDER BY name'];
      expect(() => migrate('', { visibleState })).to.throw(FatalError, 'no such column: length');
      db.exec('ROLLBACK');
      expect(db.get('PRAGMA user_version')).to.deep.equal({ user_version: 1 });
    });
  });
}
