import { expect } from 'chai';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { OpenService, openService } from '../support.js';
import { tasksService, type Write } from './tasks.js';

const SERVICE = tasksService();

/** What commit 14286d9 stores after a put, a put with a patch, a remove, and a put with an addition. */
const RELEASED = `
  DROP TABLE hearsay_writes;
  CREATE TABLE hearsay_writes (
    table_name TEXT NOT NULL COLLATE NOCASE, row_key TEXT NOT NULL, kind TEXT NOT NULL,
    column_name TEXT NOT NULL COLLATE NOCASE, stamp TEXT NOT NULL, value,
    PRIMARY KEY (table_name, row_key, kind, column_name, stamp)) WITHOUT ROWID;
  CREATE INDEX hearsay_writes_by_stamp ON hearsay_writes (stamp);
  INSERT INTO notes VALUES ('a', 'old', 0), ('b', 'patched', 0);
  INSERT INTO tasks VALUES ('a', 'old', 0, 7);
  INSERT INTO hearsay_writes VALUES
    ('notes', '["a"]', 'put', '', '5 00000', NULL),
    ('notes', '["b"]', 'put', '', '1 00000', NULL),
    ('notes', '["b"]', 'patch', 'title', '5 00001', 'patched'),
    ('notes', '["c"]', 'remove', '', '5 00002', NULL),
    ('tasks', '["a"]', 'create', '', '1 00001', NULL),
    ('tasks', '["a"]', 'put', '', '1 00001', NULL),
    ('tasks', '["a"]', 'add', 'likes', '5 00003', 7)`;

const put = (id: string, title: string): Write => ['put', 'notes', { id }, { title, done: true }];

const countIn = (db: StateDatabase, where: string): unknown =>
  db.get(`SELECT count(*) AS count FROM hearsay_writes WHERE ${where}`)?.['count'];

/** Stores entries whose row and stamp are SQL expressions of their number `n`. */
const fill = (db: StateDatabase, entries: number, row: string, stamp: string): void =>
  db.exec(`WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers LIMIT ${entries})
    INSERT INTO hearsay_writes SELECT 'tasks', ${row}, 'add', 'likes', ${stamp}, 1 FROM numbers`);

describe('the recent writes to merged tables', () => {
  for (const [engine, openDatabase] of Object.entries({
    'in memory': () => openSqlDatabase(),
    'in pages': () => openPagedDatabase(new MemoryStore()),
  })) {
    it(`of commit 14286d9 still meet late writes, ${engine}`, async () => {
      const open = new OpenService(SERVICE, await openDatabase());
      const { db } = open;
      SERVICE.createTables(db);
      db.exec(RELEASED);
      SERVICE.bringForward(db);
      const task: Write = ['put', 'tasks', { id: 'a' }, { title: 'new' }];
      const writes = [...['a', 'b', 'c'].map((id) => put(id, 'late')), task];
      open.update('write', { writes }, '', '3');
      open.update('write', { writes: [['remove', 'tasks', { id: 'a' }]] }, '', '2');
      expect(SERVICE.visibleState(db)).to.deep.equal([
        [{ id: 'a', title: 'new', done: 0, likes: 7 }],
        [
          { id: 'a', title: 'old', done: 0 },
          { id: 'b', title: 'patched', done: 1 },
        ],
      ]);
      expect(db.all("SELECT 1 FROM pragma_index_list('hearsay_writes')")).to.have.length(1);
      expect(db.get('PRAGMA integrity_check')).to.deep.equal({ integrity_check: 'ok' });
      db.close();
    });
  }

  it('can be read and written by commit 14286d9', async () => {
    const open = await openService(SERVICE);
    for (const stamp of ['1', '2']) open.update('write', { writes: [put('a', '')] }, '', stamp);
    open.db.exec(`CREATE INDEX IF NOT EXISTS hearsay_writes_by_stamp ON hearsay_writes (stamp);
      INSERT INTO hearsay_writes VALUES ('notes', '["a"]', 'patch', 'title', '3 00000', 'x')`);
    expect(open.db.all('SELECT kind, stamp FROM hearsay_writes ORDER BY stamp')).to.deep.equal([
      { kind: 'put', stamp: '2 00000' },
      { kind: 'patch', stamp: '3 00000' },
    ]);
  });

  it('cost one statement for the latest put, also after a patch or a remove', async () => {
    const open = await openService(SERVICE);
    const patch: Write = ['patch', 'notes', { id: 'b' }, { title: '' }];
    open.update('write', { writes: [put('a', ''), patch, ['remove', 'notes', { id: 'c' }]] });
    const { db } = open;
    const run = db.run.bind(db);
    let statements = 0;
    db.run = (sql, params) => (statements++, run(sql, params));
    db.get = db.all = () => expect.fail('a put has read');
    open.update('write', { writes: ['a', 'b', 'c', 'd'].map((id) => put(id, 'new')) });
    expect(statements).to.equal(4 * 2);
  });

  it('expire in sweeps that read only a part of a large table', async () => {
    const { db } = await openService(SERVICE);
    fill(db, 25_000, '100000 + n', "iif(n % 100 = 0, '1', '3')");
    SERVICE.forget(db, '2');
    expect(countIn(db, "stamp = '1'")).to.be.within(1, 249);
    SERVICE.forget(db, '2');
    expect([countIn(db, "stamp = '1'"), countIn(db, 'true')]).to.deep.equal([0, 24_750]);
    SERVICE.forget(db, '4');
    expect(countIn(db, 'true')).to.equal(0);
  });

  it('of busy counters expire in one sweep', async () => {
    const { db } = await openService(SERVICE);
    fill(db, 40_000, 'n % 2', '100000 + n');
    SERVICE.forget(db, '100011');
    expect(countIn(db, 'true')).to.equal(40_000 - 10);
  });
});
