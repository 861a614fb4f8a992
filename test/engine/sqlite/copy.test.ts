/** A private copy of a database, as a comparison of states uses it (rule A17). */

import { expect } from 'chai';
import { MemorySpool, wholeOf } from '../../../src/base/byte-source.js';
import { FatalError } from '../../../src/base/errors.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import {
  openPagedDatabase,
  UNSAVED_LIMITS,
} from '../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';

const SCHEMA = `
  PRAGMA foreign_keys = ON;
  CREATE TABLE shops (id INTEGER PRIMARY KEY);
  CREATE TABLE sales (shop INTEGER REFERENCES shops ON DELETE CASCADE)`;

const write = (db: StateDatabase, sql: string): number => db.atomically(() => db.run(sql));
const sales = (db: StateDatabase): unknown[] =>
  db.all('SELECT shop FROM sales').map(({ shop }) => shop);

function filled(db: StateDatabase): StateDatabase {
  db.exec(SCHEMA);
  write(db, 'INSERT INTO shops VALUES (1), (2)');
  write(db, 'INSERT INTO sales VALUES (1), (2)');
  return db;
}

describe('a copy of a database', () => {
  for (const [where, open] of [
    ['in memory', () => openSqlDatabase({ isInterruptible: true })],
    ['on pages', () => openPagedDatabase(new MemoryStore())],
  ] as const) {
    it(`has the settings of its original, and none of its later writes (${where})`, async () => {
      const db = filled(await open());
      const copy = db.copy();
      write(db, 'DELETE FROM shops WHERE id = 1');
      db.commit();
      write(copy, 'DELETE FROM shops WHERE id = 2');
      copy.commit();
      expect([sales(db), sales(copy)]).to.deep.equal([[2], [1]]);
      expect(copy.all('PRAGMA compile_options')).to.deep.equal(db.all('PRAGMA compile_options'));
      expect(copy.get('SELECT typeof(?) AS type', [2 ** 40])).to.deep.equal({ type: 'integer' });
      copy.close();
      expect(sales(db)).to.deep.equal([2]);
      db.close();
    });
  }

  it('copies nothing of a state in memory, and neither does a view', async () => {
    const MB = 1_000_000;
    const db = filled(await openSqlDatabase());
    db.exec(`CREATE TABLE large AS SELECT zeroblob(${30 * MB})`);
    db.commit();
    const before = process.memoryUsage().arrayBuffers;
    const opened = [db.copy(), db.liveView(), db.fileView()];
    expect(process.memoryUsage().arrayBuffers - before).to.be.below(5 * MB);
    for (const each of [...opened, db]) each.close();
  });

  it('is lost when its original recovers from an interruption', async () => {
    const db = filled(await openSqlDatabase({ isInterruptible: true }));
    await db.recovery?.prepare();
    const before = db.copy();
    db.recovery?.recover();
    const after = db.copy();
    expect([before.isLost, after.isLost]).to.deep.equal([true, false]);
    expect(sales(after)).to.deep.equal([1, 2]);
    for (const each of [before, after, db]) each.close();
  });

  it('fails as a machine does, not as an update, if a full disk has ended its view', async () => {
    const fullSpool = (): MemorySpool =>
      Object.assign(new MemorySpool(), { append: () => expect.fail('no space left') });
    const db = filled(await openPagedDatabase(new MemoryStore(), UNSAVED_LIMITS, fullSpool));
    db.exec('CREATE TABLE filler AS SELECT zeroblob(500000); CREATE TABLE far (id)');
    const copy = db.copy();
    write(db, 'DELETE FROM sales');
    db.commit();
    expect(() => write(copy, 'INSERT INTO far VALUES (1)')).to.throw(FatalError, 'no space left');
    copy.close();
    db.close();
  });
});

describe('a view of a state in memory', () => {
  const GROW = `WITH RECURSIVE n(i) AS (SELECT 3 UNION ALL SELECT i + 1 FROM n WHERE i < 20000)
    INSERT INTO shops SELECT i FROM n`;
  const changes: Record<string, (db: StateDatabase) => void> = {
    'a growing file': (db) => write(db, 'INSERT INTO sales SELECT id FROM shops'),
    'a shrinking file'(db) {
      write(db, 'DELETE FROM shops');
      while (db.shrink());
    },
    'an interruption'(db) {
      write(db, 'DELETE FROM shops WHERE id > 10000');
      db.recovery?.recover();
      write(db, 'DELETE FROM shops');
    },
    'the load of another state'(db) {
      db.load(db.export());
      write(db, 'DELETE FROM shops');
    },
  };
  for (const [name, change] of Object.entries(changes)) {
    it(`keeps its bytes through ${name}`, async () => {
      const db = filled(await openSqlDatabase({ isInterruptible: true }));
      await db.recovery?.prepare();
      write(db, GROW);
      const view = db.fileView();
      const before = Buffer.from(wholeOf(view));
      change(db);
      db.commit();
      expect(before.equals(wholeOf(view))).to.equal(true);
      view.close();
      expect(db.mayShrink).to.equal(true);
      db.close();
    });
  }
});
