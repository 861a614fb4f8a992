import { expect } from 'chai';
import { InvariantError } from '../../src/base/assert.js';
import type { Database, SqlValue } from '../../src/platform/ports/database.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { type Bench, openBench } from './sql-bench.js';

const SCHEMA = `
  CREATE TABLE sales (id TEXT PRIMARY KEY, at INTEGER, price REAL, code TEXT, loose) WITHOUT ROWID;
  CREATE TABLE jobs (id TEXT PRIMARY KEY, due INTEGER, worker TEXT) WITHOUT ROWID`;
const JOBS = "INSERT INTO jobs VALUES ('a', 2, NULL), ('b', 1, NULL), ('c', 1, NULL)";
const CODE = 5012345678900;

const valueOf = (sql: string, ...params: SqlValue[]) => {
  return (db: Database) => Object.values(db.get(sql, params) ?? {})[0];
};

describe("a service's SQL", () => {
  let bench: Bench;

  beforeEach(async () => {
    bench = await openBench(SCHEMA);
  });
  afterEach(() => {
    bench.db.close();
  });

  describe('a large whole number', () => {
    it('is an INTEGER', () => {
      const sql = "SELECT concat_ws(' ', ?, typeof(?2), ?3 / 7, ?4, typeof(?5), typeof(?6))";
      const read = valueOf(sql, 'a', 2 ** 31, -CODE, 2 ** 53 - 1, 2 ** 53, 2 ** 31 + 0.5);
      for (const use of [bench.query, bench.apply]) {
        expect(use(read)).to.equal('a integer -716049382700 9007199254740991 real real');
      }
    });

    it('keeps the names of columns', () => {
      const row = bench.query((db) => db.get('SELECT ? + 1', [CODE]));
      expect(row).to.eql({ '? + 1': CODE + 1 });
    });

    it('stays an INTEGER when a later update is rolled back', () => {
      const insert = 'INSERT INTO sales (id, code) VALUES (?, ?)';
      bench.apply((db) => db.run(insert, ['a', CODE]));
      const failing = (db: Database) => db.run(insert, ['b', 1]) + db.run(insert, ['a', 1]);
      expect(() => bench.apply(failing)).to.throw('UNIQUE');
      expect(bench.db.all('SELECT code FROM sales')).to.eql([{ code: '5012345678900' }]);
    });

    it('finds the text that an update has stored', () => {
      bench.apply((db) => db.run("INSERT INTO sales (id, code) VALUES ('n' || ?1, ?1)", [CODE]));
      for (const where of ['code = ?', "id = 'n' || ?", 'code LIKE ?']) {
        const count = valueOf(`SELECT count(*) FROM sales WHERE ${where}`, CODE);
        expect(bench.query(count), where).to.equal(1);
      }
    });
  });

  it('counts the rows of its own statement', () => {
    const take = "UPDATE jobs SET worker = 'ann' WHERE due = 1 AND worker IS NULL RETURNING id";
    bench.apply((db) => db.run(JOBS));
    expect(bench.apply((db) => [db.run(take), db.run(take)])).to.eql([2, 0]);
    expect(bench.apply((db) => db.run('-- why\nDELETE FROM jobs'))).to.equal(3);
    const select = 'WITH n AS (SELECT 1) SELECT * FROM n';
    expect(() => bench.apply((db) => db.run(select))).to.throw('run takes INSERT');
  });

  it('refuses other types of parameters', () => {
    for (const value of [new Uint16Array(1), [1], undefined, new Date(0)]) {
      expect(() => bench.apply(valueOf('SELECT ?', value as never))).to.throw(
        /^bench\.write passes \w+ as parameter 1: pass text/,
      );
    }
  });

  describe('date and table-valued functions', () => {
    const pure: [string, SqlValue][] = [
      ["SELECT date(1772366400, 'unixepoch', '+13 hours')", '2026-03-02'],
      ["SELECT strftime('now %Y', '2026-03-01')", 'now 2026'],
      ["SELECT timediff('2026-03-02', '2026-03-01')", '+0000-00-01 00:00:00.000'],
      ["SELECT group_concat(value) FROM json_each('[3,1]')", '3,1'],
      ["SELECT value FROM jsonb_each('[3,1]')", 3],
      ["SELECT count(*) FROM json_tree('[[1]]'), jsonb_tree('1')", 3],
    ];
    it('work', () => {
      for (const [sql, value] of pure) {
        for (const use of [bench.query, bench.apply]) {
          expect(use(valueOf(sql)), sql).to.equal(value);
        }
      }
    });

    it('fail if they read the clock or the time zone', () => {
      const reads = [
        valueOf('SELECT date()'),
        valueOf("SELECT strftime('%s')"),
        valueOf('SELECT unixepoch(?)', 'subsec'),
        valueOf("SELECT julianday('N' || ?)", 'OW'),
        valueOf("SELECT datetime(0, 'unixepoch', ?)", 'localtime'),
        valueOf("SELECT datetime('2026-03-01', ?)", 'utc'),
      ];
      for (const use of [bench.query, bench.apply]) {
        for (const read of reads) expect(() => use(read)).to.throw('read the clock');
        expect(use(valueOf("SELECT date('2026-03-01')"))).to.equal('2026-03-01');
      }
    });

    it('write no clock value, even if the update catches the error', () => {
      bench.apply((db) => {
        const insert = "INSERT INTO sales (id, at) VALUES ('a', unixepoch(?))";
        expect(() => db.run(insert, ['now'])).to.throw('read the clock');
      });
      expect(bench.db.all('SELECT id FROM sales WHERE at > 0')).to.eql([]);
    });

    it('work in constraints, generated columns and indexes', async () => {
      const { db, apply } = await openBench(
        `CREATE TABLE days (at TEXT PRIMARY KEY CHECK (date(at) IS NOT NULL), year AS (strftime('%Y', at))) WITHOUT ROWID;
           CREATE INDEX by_day ON days (julianday(at))`,
      );
      const add = valueOf.bind(null, 'INSERT INTO days VALUES (?) RETURNING year');
      expect(apply(add('2026-03-01'))).to.equal('2026');
      expect(() => apply(add('now'))).to.throw('non-deterministic use of');
      db.close();
    });

    it('do not include other virtual tables', () => {
      const sql = "SELECT name FROM json_each('[1]'), pragma_table_info('jobs')";
      expect(() => bench.query(valueOf(sql))).to.throw('may not use a virtual table');
      const write = 'INSERT INTO sqlite_dbpage VALUES (2, NULL)';
      expect(() => bench.apply((db) => db.run(write))).to.throw(InvariantError);
    });
  });

  describe('the order of rows in an update', () => {
    const unordered = [
      'SELECT id FROM jobs WHERE worker IS NULL LIMIT 1',
      'SELECT * FROM jobs WHERE worker IS NULL -- all of them',
      'SELECT j.id FROM jobs AS j WHERE worker IS NULL UNION ALL SELECT id FROM sales;',
      'WITH free AS (SELECT * FROM jobs WHERE worker IS NULL) SELECT id FROM free LIMIT 2 OFFSET 1',
      'SELECT (SELECT id FROM jobs WHERE worker IS NULL) AS id',
      'UPDATE jobs SET due = due WHERE id IN (SELECT id FROM jobs WHERE worker IS NULL LIMIT 1) RETURNING id',
      `INSERT INTO sales (id, code) SELECT 'last', id FROM jobs WHERE worker IS NULL
         ON CONFLICT DO UPDATE SET code = excluded.code RETURNING code`,
    ];
    const tied = 'SELECT id FROM jobs WHERE worker IS NULL ORDER BY due LIMIT 1';

    it('depends on no index', () => {
      for (const sql of [...unordered, tied]) {
        const results = ['', 'CREATE INDEX free ON jobs (worker, due, id DESC)'].map((index) => {
          bench.db.exec(
            `DROP INDEX IF EXISTS free; DELETE FROM jobs; DELETE FROM sales; ${JOBS}; ${index}`,
          );
          return bench.apply((guarded) => guarded.all(sql));
        });
        expect(results[1], sql).to.eql(results[0]);
      }
    });

    it('ignores indexes also for a table in parentheses or single quotes', () => {
      bench.db.exec(
        `${JOBS}; CREATE INDEX by_due ON jobs (due); INSERT INTO sales (id) VALUES ('s')`,
      );
      for (const source of ['(jobs JOIN sales ON 1)', '((sales), (jobs))', "'jobs'"]) {
        const first = valueOf(`SELECT jobs.id, worker FROM ${source} WHERE due > 0 LIMIT 1`);
        expect(bench.apply(first), source).to.equal('a');
      }
    });

    it('follows the last column too, however many there are', () => {
      bench.db.exec(`${JOBS}; CREATE INDEX free ON jobs (worker, id DESC)`);
      for (const count of [0, 1, 2, 3, 6, 7, 8, 300]) {
        const equal = Array.from({ length: count }, (_, at) => `worker AS w${at}, `).join('');
        const sql = `SELECT ${equal}id FROM jobs INDEXED BY free WHERE worker IS NULL LIMIT 1`;
        expect(bench.apply((db) => db.get(sql)?.['id'] ?? null)).to.equal('a');
      }
    });

    it('needs no sort for RETURNING, which follows the key', () => {
      bench.db.exec(`${JOBS}; CREATE INDEX free ON jobs (due)`);
      for (const sql of [
        "UPDATE jobs INDEXED BY free SET worker = 'ann' WHERE due > 0 RETURNING id",
        'DELETE FROM jobs INDEXED BY free WHERE due > 0 RETURNING id',
      ]) {
        expect(bench.apply((db) => db.all(sql))).to.eql([{ id: 'a' }, { id: 'b' }, { id: 'c' }]);
      }
    });

    it('must be stated for an aggregate that lists rows', () => {
      const list = valueOf('SELECT upper(group_concat(id)) FROM jobs');
      expect(() => bench.apply(list)).to.throw('write group_concat(… ORDER BY …)');
      bench.db.exec(JOBS);
      expect(bench.query(list)).to.equal('A,B,C');
      const ordered = valueOf('SELECT group_concat(id ORDER BY id DESC) FROM jobs');
      expect(bench.apply(ordered)).to.equal('c,b,a');
    });
  });

  it('refuses functions that depend on the version of SQLite, or that it lacks', () => {
    for (const call of ['median(1)', '"Percentile"(1, 2)', 'sqlite_version()']) {
      expect(() => bench.apply(valueOf(`SELECT ${call}`))).to.throw(
        InvariantError,
        'is not available',
      );
    }
    const named = 'WITH median(x) AS (SELECT 1) SELECT x FROM median';
    expect(bench.apply(valueOf(named))).to.equal(1);
  });
});

describe('the SQL tables of a service', () => {
  const notes = (forced: string): Service =>
    defineService({ name: 'notes', schema: { forced }, queries: {}, updates: {} });

  for (const [table, fault] of [
    ['(id TEXT PRIMARY KEY)', 'declare it WITHOUT ROWID'],
    ['(id INTEGER PRIMARY KEY) STRICT', 'declare it WITHOUT ROWID'],
    ['(id PRIMARY KEY, at DEFAULT CURRENT_TIMESTAMP) WITHOUT ROWID', 'calls current_timestamp'],
    ['(id PRIMARY KEY, at DEFAULT (CURRENT_DATE)) WITHOUT ROWID', 'calls current_date'],
    ["(id PRIMARY KEY, at DEFAULT (datetime('now'))) WITHOUT ROWID", 'calls datetime'],
    ['(id PRIMARY KEY DEFAULT (hex(randomblob(8)))) WITHOUT ROWID', 'calls randomblob'],
    ['(id PRIMARY KEY CHECK (sqlite_version() > id)) WITHOUT ROWID', 'calls sqlite_version'],
  ] as const) {
    it(`are refused with ${table}`, () => {
      const schema = `CREATE TABLE notes ${table}`;
      expect(() => notes(schema)).to.throw(InvariantError, fault);
    });
  }

  it('take no table for a function of the same name', () => {
    notes('CREATE TABLE changes (id PRIMARY KEY) WITHOUT ROWID; CREATE INDEX mode ON changes (id)');
  });

  it('make the process compute powers alike on every version of Node.js', async () => {
    const db = await openSqlDatabase();
    notes('CREATE TABLE notes (id PRIMARY KEY) WITHOUT ROWID').createTables(db);
    db.close();
    const powers = Array.from({ length: 200_000 }, (_, n) => (1.71 + (n % 2)) ** 0.42);
    expect(powers.at(-2)).to.equal(1.2527325627914694);
  });
});
