import { expect } from 'chai';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';
import { piecesOf, wholeOf } from '../../../src/base/byte-source.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { liveImage } from '../../../src/engine/sqlite/space/live-image.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';

const LONG_NAME = `late_${'n'.repeat(3000)}`;
const TABLES = ['numbered', 'keyed', LONG_NAME];

/** Returns a seeded generator of whole numbers below a bound. */
function numbersFrom(seed: number): (bound: number) => number {
  let state = seed;
  return (bound) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % bound;
  };
}

/** Fills tables of each kind with short and overflowing values, then deletes the `secret` ones. */
function fillAndDelete(db: StateDatabase, random: (bound: number) => number, rows: number): void {
  const fill = (table: string): void => {
    for (let row = 0; row < rows; row++) {
      const word = random(8) === 0 ? 'kept ' : 'secret ';
      const body = word.repeat(1 + random(random(6) === 0 ? 2500 : 60));
      db.run(`INSERT OR IGNORE INTO ${table} VALUES (?, ?)`, [random(1e9), body]);
    }
  };
  db.exec(`CREATE TABLE numbered (id, body); CREATE INDEX by_body ON numbered (body);
    CREATE TABLE keyed (id PRIMARY KEY, body) WITHOUT ROWID; CREATE VIEW bodies AS SELECT body FROM keyed`);
  db.begin();
  fill('numbered');
  fill('keyed');
  // This root is at the end of the file, and its number is on an overflow page of the schema.
  db.exec(`CREATE TABLE ${LONG_NAME} (id INTEGER PRIMARY KEY, body)`);
  fill(LONG_NAME);
  for (const table of TABLES) db.run(`DELETE FROM ${table} WHERE body LIKE 'secret%'`);
  db.commit();
}

const contentOf = (db: StateDatabase) => [
  db.all('SELECT rowid FROM numbered'),
  db.all('SELECT rowid FROM numbered INDEXED BY by_body ORDER BY body'),
  ...TABLES.map((table) => db.all(`SELECT * FROM ${table}`)),
];

function expectSound(db: StateDatabase): void {
  expect(db.all('PRAGMA integrity_check')).to.deep.equal([{ integrity_check: 'ok' }]);
}

async function opened(bytes: Uint8Array): Promise<StateDatabase> {
  const db = await openSqlDatabase();
  db.load(bytes);
  expectSound(db);
  return db;
}

describe('the live image of a database', function () {
  this.timeout(60_000);

  it('has the same rows and row ids, and neither free pages nor deleted values', async () => {
    for (const seed of [1, 2, 3]) {
      const db = await openSqlDatabase();
      fillAndDelete(db, numbersFrom(seed), 400);
      const original = Buffer.from(db.export());
      const image = Buffer.concat([...piecesOf([liveImage(original)])]);
      expect(original.includes('secret')).to.equal(true);
      expect(image.includes('secret')).to.equal(false);
      expect(image.length).to.equal(db.usedBytes());
      const copy = await opened(image);
      expect(contentOf(copy)).to.deep.equal(contentOf(db));
      copy.close();
      db.close();
    }
  });

  it('returns the same bytes in any order of reading, as a resumed download needs', async () => {
    const db = await openSqlDatabase();
    const random = numbersFrom(4);
    fillAndDelete(db, random, 400);
    const [whole, image] = [wholeOf(liveImage(db.export())), liveImage(db.export())];
    for (let read = 0; read < 50; read++) {
      const start = random(whole.length);
      const end = start + random(30_000);
      expect(Buffer.compare(image.subarray(start, end), whole.subarray(start, end))).to.equal(0);
    }
    db.close();
  });

  for (const [valueBytes, rows, mostReads] of [
    [100, 40_000, 5],
    [10_000, 600, 8],
  ] as const) {
    it(`reads a piece in few trips to the store (random keys, ${valueBytes} bytes)`, async () => {
      const [store, random] = [new MemoryStore(), numbersFrom(8)];
      const db = await openPagedDatabase(store);
      db.exec('CREATE TABLE keyed (id PRIMARY KEY, body) WITHOUT ROWID');
      db.begin();
      for (let row = 0; row < rows; row++)
        db.run('REPLACE INTO keyed VALUES (?, ?)', [random(1e9), `${row}`.padEnd(valueBytes)]);
      await db.kept?.freeze()(Uint8Array.of(1));
      // The view must combine saved, unsaved and preserved pages.
      db.run("UPDATE keyed SET body = 'unsaved' WHERE id < 1e7");
      const [expected, view] = [wholeOf(liveImage(db.export())), db.liveView()];
      db.run('DELETE FROM keyed WHERE id > 99e7');
      await db.kept?.freeze()(Uint8Array.of(1));
      const pieceBytes = 512 * 1024;
      expect(view.length).to.be.above(8 * pieceBytes);
      for (let at = 0; at < view.length; at += pieceBytes) {
        store.reads = 0;
        const piece = view.subarray(at, at + pieceBytes);
        expect(store.reads).to.be.at.most(mostReads);
        expect(Buffer.compare(piece, expected.subarray(at, at + pieceBytes))).to.equal(0);
      }
      view.close();
      db.close();
    });
  }

  it('empties a table with its indexes', async () => {
    const db = await openSqlDatabase();
    fillAndDelete(db, numbersFrom(5), 400);
    const copy = await opened(wholeOf(liveImage(db.export(), ['numbered'])));
    expect(contentOf(copy)).to.deep.equal([[], [], [], ...contentOf(db).slice(3)]);
    copy.close();
    db.close();
  });
});

for (const [kind, open] of [
  ['in memory', () => openSqlDatabase({ isInterruptible: true })],
  ['on pages', () => openPagedDatabase(new MemoryStore())],
] as const) {
  describe(`shrinking a database ${kind}`, function () {
    this.timeout(60_000);

    it('merges the pages of rows that became shorter', async () => {
      const db: StateDatabase = await open();
      db.exec(`CREATE TABLE numbered (id, body); CREATE TABLE keyed (id PRIMARY KEY, body) WITHOUT ROWID;
        WITH RECURSIVE row (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM row LIMIT 6000)
        INSERT INTO numbered SELECT n, format('%.*c', iif(n % 50 = 0, 6000, 900), 'x') FROM row;
        INSERT INTO keyed SELECT * FROM numbered`);
      expect(db.sparseShare()).to.be.below(0.1);
      for (const table of ['numbered', 'keyed'])
        db.run(`UPDATE ${table} SET body = NULL WHERE id % 10 > 0`);
      const rows = () => [db.all('SELECT rowid, * FROM numbered'), db.all('SELECT * FROM keyed')];
      const [before, bytes] = [rows(), db.fileBytes()];
      expect(db.sparseShare()).to.be.above(0.2);
      for (let pass = 0; pass < 3; pass++) while (db.shrink()) expectSound(db);
      expect(db.fileBytes()).to.be.below(bytes / 3);
      expect(rows()).to.deep.equal(before);
      db.run("UPDATE keyed SET body = format('%.500c', 'y')");
      db.run('DELETE FROM numbered WHERE id % 3 > 0');
      expectSound(db);
      db.close();
    });

    it('removes all free pages in several steps, and keeps the writes between the steps', async () => {
      const db: StateDatabase = await open();
      const model = await openSqlDatabase();
      for (const each of [db, model]) fillAndDelete(each, numbersFrom(6), 4000);
      await db.kept?.freeze()(Uint8Array.of(1));
      const [before, random] = [db.fileBytes(), numbersFrom(7)];
      let steps = 0;
      for (; db.shrink(); steps++) {
        expectSound(db);
        if (steps % 2 === 1) await db.kept?.freeze()(Uint8Array.of(1));
        for (const table of TABLES) {
          const [id, body] = [random(9e8), 'new '.repeat(random(9000))];
          for (const each of [db, model]) {
            each.atomically(() => {
              each.run(`DELETE FROM ${table} WHERE id BETWEEN ?1 AND ?1 + 5e7`, [id]);
              each.run(`INSERT INTO ${table} VALUES (?, ?)`, [id, body]);
            });
          }
        }
      }
      expect(steps).to.be.greaterThan(1);
      // A second pass finds the pages that the writes have freed.
      while (db.shrink()) expectSound(db);
      expect(db.fileBytes()).to.be.below(Math.min(db.usedBytes() * 1.01, before / 4));
      const reopened = await opened(db.export());
      for (const each of [db, reopened]) expect(contentOf(each)).to.deep.equal(contentOf(model));
      for (const each of [db, model, reopened]) each.close();
    });
  });
}
