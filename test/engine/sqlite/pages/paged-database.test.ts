import { expect } from 'chai';
import { mock } from 'node:test';
import { FatalError } from '../../../../src/base/errors.js';
import type { Database } from '../../../../src/platform/ports/database.js';
import { openPagedDatabase } from '../../../../src/engine/sqlite/pages/paged-database.js';
import { openSqlDatabase } from '../../../../src/engine/sqlite/sql-database.js';
import { databaseContract } from '../../../platform/contract/database-contract.js';
import { MemoryStore } from '../../../../lab/sim/hosts/memory-store.js';

databaseContract('a paged database', () => openPagedDatabase(new MemoryStore()));

const functionsOf = (db: Database): string[] =>
  db.all<{ name: string }>('PRAGMA function_list').map(({ name }) => name);

describe('a paged database', () => {
  it('stops at an update that only a state in memory can execute, even if the update catches the error', async () => {
    const [paged, inMemory] = [
      await openPagedDatabase(new MemoryStore()),
      await openSqlDatabase({ hasExtensions: true }),
    ];
    const known = functionsOf(paged);
    const missing = functionsOf(inMemory).filter((name) => !known.includes(name));
    expect(missing).to.include('reverse');
    for (const name of missing) {
      const db = await openPagedDatabase(new MemoryStore());
      const call = () => db.get(`SELECT ${name.toUpperCase()}(1)`);
      expect(call, 'a query').to.throw(/^no such function/);
      expect(() => db.atomically(() => db.get('SELECT typo(1)'))).to.throw(/^no such function/);
      expect(() => db.atomically(() => expect(call).to.throw()), name).to.throw(
        FatalError,
        '--state memory',
      );
      db.close();
    }
    inMemory.exec("CREATE TABLE word (text CHECK (reverse(text) <> ''))");
    paged.load(inMemory.export());
    expect(() => paged.atomically(() => paged.run("INSERT INTO word VALUES ('a')"))).to.throw(
      FatalError,
      'reverse',
    );
    paged.close();
    inMemory.close();
  });

  it('prints nothing if a script fails, as a refused migration does', async () => {
    const db = await openPagedDatabase(new MemoryStore());
    db.exec('CREATE TABLE item (name); INSERT INTO item VALUES (1), (1)');
    const write = mock.method(process.stderr, 'write', () => true);
    try {
      expect(() => db.exec('CREATE UNIQUE INDEX names ON item (name)')).to.throw(
        'UNIQUE constraint failed',
      );
    } finally {
      write.mock.restore();
      db.close();
    }
    expect(write.mock.calls.map((call) => call.arguments[0])).to.deep.equal([]);
  });

  // Versions differ, as in how they write a number: a replica would have another state than its peers.
  it('runs on the SQLite that the one in memory has', async () => {
    const sql =
      'SELECT sqlite_source_id() AS source, CAST(? AS TEXT) AS text, json_array(?) AS list';
    const [paged, inMemory] = [await openPagedDatabase(new MemoryStore()), await openSqlDatabase()];
    const numbers = [0.1 + 0.2, 1e22 / 3];
    expect(paged.get(sql, numbers)).to.deep.equal(inMemory.get(sql, numbers));
    paged.close();
    inMemory.close();
  });

  it('is to be saved when much was written, one save at a time, and waits where its store is slower', async () => {
    const store = new MemoryStore();
    const db = await openPagedDatabase(store, { dueBytes: 40_000, mostBytes: 120_000 });
    const write = (bytes: number): void => {
      db.begin();
      db.run('INSERT INTO item VALUES (zeroblob(?))', [bytes]);
      db.commit();
    };
    db.exec('CREATE TABLE item (data)');
    expect(db.kept?.isDue).to.equal(false);
    write(50_000);
    expect(db.kept?.isDue).to.equal(true);
    const save = db.kept?.freeze();
    write(50_000);
    expect(db.kept?.isDue).to.equal(false);
    expect(store.waits).to.equal(0);
    write(50_000);
    write(1);
    expect(store.waits).to.equal(1);
    await save?.(new Uint8Array([1]));
    expect(db.kept?.isDue).to.equal(true);
    write(1);
    expect(store.waits).to.equal(1);
    expect(db.get('SELECT count(*) AS n FROM item')).to.deep.equal({ n: 5 });
    db.close();
  });
});
