import { expect } from 'chai';
import { z } from 'zod';
import { InvariantError } from '../../src/base/assert.js';
import { FatalError } from '../../src/base/errors.js';
import { SeededRandom } from '../../src/base/random.js';
import type { Database, Edition, SqlValue } from '../../src/platform/ports/database.js';
import { StatementWarnings } from '../../src/engine/execution/statement-warnings.js';
import { convergenceProperty } from '../../src/tools/kit/convergence/kit.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import { hungry } from '../../src/services/hungry/hungry.js';
import { kv } from '../../src/services/kv/kv.js';
import { movies } from '../../src/services/movies/movies.js';
import { checkConvergence } from '../../src/tools/kit/check-convergence.js';
import { type Bench, BUILDS, openBench, openBuild } from './editions.js';
import { smallSource as smallMenu } from '../services/hungry/small-data.js';
import { randomHungryUpdate } from '../services/hungry/random-hungry-update.js';
import { smallSource } from '../services/movies/small-data.js';
import { randomKvUpdate, randomMoviesUpdate } from './random-updates.js';

const SCHEMA = `
  CREATE TABLE sales (id TEXT PRIMARY KEY, at INTEGER, price REAL, code TEXT, loose) WITHOUT ROWID;
  CREATE TABLE exact (id TEXT PRIMARY KEY, at INTEGER) STRICT, WITHOUT ROWID;
  CREATE TABLE jobs (id TEXT PRIMARY KEY, due INTEGER, worker TEXT) WITHOUT ROWID`;
const JOBS = "INSERT INTO jobs VALUES ('a', 2, NULL), ('b', 1, NULL), ('c', 1, NULL)";
const CODE = 5012345678900;

const valueOf = (sql: string, ...params: SqlValue[]) => {
  return (db: Database) => Object.values(db.get(sql, params) ?? {})[0];
};

const warningsOf = (bench: Bench): string[] =>
  bench.takeDifferences().flatMap(({ warning }) => warning ?? []);

for (const build of BUILDS) {
  describe(`editions, with the state in ${build}`, () => {
    let first: Bench;
    let second: Bench;

    beforeEach(async () => {
      first = await openBench(build, 1, SCHEMA);
      second = await openBench(build, 2, SCHEMA);
    });
    afterEach(() => {
      first.db.close();
      second.db.close();
    });

    describe('a large whole number', () => {
      it('is an INTEGER, except in an update of edition 1', () => {
        const sql = "SELECT concat_ws(' ', ?, typeof(?2), ?3 / 7, ?4, typeof(?5), typeof(?6))";
        const read = valueOf(sql, 'a', 2 ** 31, -CODE, 2 ** 53 - 1, 2 ** 53, 2 ** 31 + 0.5);
        for (const use of [first.query, second.query, second.apply]) {
          expect(use(read)).to.equal('a integer -716049382700 9007199254740991 real real');
        }
        expect(first.apply(valueOf("SELECT ? || ''", CODE))).to.equal('5012345678900.0');
      });

      it('keeps the names of columns', () => {
        const row = second.query((db) => db.get('SELECT ? + 1', [CODE]));
        expect(row).to.eql({ '? + 1': CODE + 1 });
      });

      it('stays an INTEGER when a later update is rolled back', () => {
        const insert = 'INSERT INTO sales (id, code) VALUES (?, ?)';
        second.apply((db) => db.run(insert, ['a', CODE]));
        const failing = (db: Database) => db.run(insert, ['b', 1]) + db.run(insert, ['a', 1]);
        expect(() => second.apply(failing)).to.throw('UNIQUE');
        expect(second.db.all('SELECT code FROM sales')).to.eql([{ code: '5012345678900' }]);
      });

      for (const index of ['', 'CREATE INDEX by_code ON sales (code)']) {
        it(`finds the text that an update stored, ${index === '' ? 'without' : 'with'} an index`, () => {
          for (const { db, apply, query } of [first, second]) {
            if (index !== '') db.exec(index);
            const insert = "INSERT INTO sales (id, code) VALUES ('n' || ?1, ?1)";
            apply((guarded) => guarded.run(insert, [CODE]));
            for (const where of [
              'code = ?',
              'code IN (?, 1, 2)',
              "id = 'n' || ?",
              'code LIKE ?',
              'code = CAST(? AS TEXT)',
              'code = coalesce(?, 0)',
              'code IN (SELECT ?)',
            ]) {
              const count = valueOf(`SELECT count(*) FROM sales WHERE ${where}`, CODE);
              expect(query(count), where).to.equal(1);
            }
          }
        });
      }

      it('raises no false alarm among thousands of parameters', () => {
        const ids = Array.from({ length: 5000 }, (_, n) => CODE + n);
        first.db.run("INSERT INTO sales (id, loose) VALUES ('a', ?)", [CODE]);
        const sql = `SELECT id FROM sales WHERE loose IN (${ids.map(() => '?').join()})`;
        expect(first.query(valueOf(sql, ...ids))).to.equal('a');
        const rows = ids.slice(0, 1000).flatMap((at) => [`sale ${at}`, at]);
        const insert = `INSERT INTO sales (id, at) VALUES ${Array(1000).fill('(?, ?)').join()}`;
        expect(first.apply((db) => db.run(insert, rows))).to.equal(1000);
        expect(first.takeDifferences()).to.have.length(0);
      });

      const uses: [sql: string, differs: boolean][] = [
        ["INSERT INTO sales (id, at, price) VALUES ('a', ?1, ?1)", false],
        ["INSERT INTO sales (id, at, code) VALUES ('a', ?, 'x'), ('b', 1, 'y' || 2)", false],
        [
          "INSERT INTO sales (id, at) VALUES ('a', ?) ON CONFLICT DO UPDATE SET at = max(at, excluded.at)",
          false,
        ],
        [
          "INSERT INTO sales (id, at, code) SELECT id || 'x', ?, code FROM sales WHERE id = 'a'",
          false,
        ],
        ["INSERT INTO exact VALUES ('a', ?)", false],
        ["UPDATE sales SET at = ? + 1000, code = printf('%d', price) WHERE id = 'a'", false],
        ["UPDATE sales SET price = ? / 1000.0 WHERE id = 'a'", false],
        ["UPDATE sales SET code = CAST(? AS INTEGER) WHERE id = 'a'", false],
        ["DELETE FROM sales WHERE at < ? AND code || 'x' = 'y'", false],
        ["INSERT INTO sales (id, code) VALUES ('a', ?)", true],
        ["INSERT INTO sales (id, loose) VALUES ('a', ?)", true],
        ["INSERT INTO sales (id, code) VALUES ('a', 1), ('b', ?)", true],
        ["INSERT INTO sales (id, code) SELECT id || 'x', ? FROM sales WHERE id = 'a'", true],
        ['INSERT INTO exact VALUES (?, 1)', true],
        ["UPDATE sales SET at = ? / 86400000 WHERE id = 'a'", true],
        ["UPDATE sales SET price = (? - at) / 1000 WHERE id = 'a'", true],
        ["UPDATE sales SET code = json_object('at', ?) WHERE id = 'a'", true],
        ["UPDATE sales SET code = CASE WHEN at > 0 THEN ? ELSE code END WHERE id = 'a'", true],
        ['DELETE FROM sales WHERE code = ?', true],
      ];
      it('is reported in both editions, exactly if its type can show', () => {
        for (const bench of [first, second]) {
          for (const [sql, differs] of uses) {
            for (const value of [CODE, 7]) {
              bench.db.exec('DELETE FROM sales; DELETE FROM exact');
              bench.apply((db) => db.run(sql, [value]));
              const kinds = bench.takeDifferences().map(({ kind }) => kind);
              expect(kinds, sql).to.eql(differs && value === CODE ? ['large-integer'] : []);
            }
          }
        }
      });
    });

    it('counts the rows of its own statement in edition 2, and warns in edition 1', () => {
      const take = "UPDATE jobs SET worker = 'ann' WHERE due = 1 AND worker IS NULL RETURNING id";
      for (const { apply } of [first, second]) apply((db) => db.run(JOBS));
      expect(second.apply((db) => [db.run(take), db.run(take)])).to.eql([2, 0]);
      expect(second.apply((db) => db.run('-- why\nDELETE FROM jobs'))).to.equal(3);
      const select = 'WITH n AS (SELECT 1) SELECT * FROM n';
      expect(() => second.apply((db) => db.run(select))).to.throw('run takes INSERT');
      expect(first.apply((db) => db.run(take))).to.equal(0);
      expect(warningsOf(first).join()).to.match(
        /^bench\.write calls db\.run.*edition: 3.*RETURNING id$/,
      );
      expect(() => first.apply((db) => db.run('-- why\nDELETE FROM jobs'))).to.throw('run takes');
    });

    it('refuses other types of parameters in edition 2', () => {
      for (const value of [new Uint16Array(1), [1], undefined, new Date(0)]) {
        expect(() => second.apply(valueOf('SELECT ?', value as never))).to.throw(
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
      it('work, except in an update of edition 1', () => {
        for (const [sql, value] of pure) {
          for (const use of [first.query, second.query, second.apply]) {
            expect(use(valueOf(sql)), sql).to.equal(value);
          }
          expect(() => first.apply(valueOf(sql))).to.throw('declare `edition: 2`');
          for (const bench of [first, second]) {
            expect(bench.takeDifferences().map(({ kind }) => kind)).to.eql(['function']);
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
        for (const use of [first.query, second.query, second.apply]) {
          for (const read of reads) expect(() => use(read)).to.throw('read the clock');
          expect(use(valueOf("SELECT date('2026-03-01')"))).to.equal('2026-03-01');
        }
      });

      it('write no clock value, even if the update catches the error', () => {
        second.apply((db) => {
          const insert = "INSERT INTO sales (id, at) VALUES ('a', unixepoch(?))";
          expect(() => db.run(insert, ['now'])).to.throw('read the clock');
        });
        expect(second.db.all('SELECT id FROM sales WHERE at > 0')).to.eql([]);
      });

      it('work in constraints, generated columns and indexes', async () => {
        const { db, apply } = await openBench(
          build,
          2,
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
        expect(() => second.query(valueOf(sql))).to.throw('may not use a virtual table');
        const write = 'INSERT INTO sqlite_dbpage VALUES (2, NULL)';
        expect(() => second.apply((db) => db.run(write))).to.throw(InvariantError);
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

      it('depends on an index only in edition 1', () => {
        for (const sql of [...unordered, tied]) {
          const [before, after] = [first, second].map(({ db, apply }) =>
            ['', 'CREATE INDEX free ON jobs (worker, due, id DESC)'].map((index) => {
              db.exec(
                `DROP INDEX IF EXISTS free; DELETE FROM jobs; DELETE FROM sales; ${JOBS}; ${index}`,
              );
              return JSON.stringify(apply((guarded) => guarded.all(sql)));
            }),
          );
          expect(new Set(before).size, sql).to.equal(2);
          expect(new Set(after).size, sql).to.equal(1);
        }
      });

      it('follows the last column too, however many there are', () => {
        second.db.exec(`${JOBS}; CREATE INDEX free ON jobs (worker, id DESC)`);
        for (const count of [0, 1, 2, 3, 6, 7, 8, 300]) {
          const equal = Array.from({ length: count }, (_, at) => `worker AS w${at}, `).join('');
          const sql = `SELECT ${equal}id FROM jobs INDEXED BY free WHERE worker IS NULL LIMIT 1`;
          expect(second.apply((db) => db.get(sql)?.['id'] ?? null)).to.equal('a');
        }
      });

      it('needs no sort for RETURNING, which follows the key', () => {
        first.db.exec(`${JOBS}; CREATE INDEX free ON jobs (due)`);
        for (const sql of [
          "UPDATE jobs INDEXED BY free SET worker = 'ann' WHERE due > 0 RETURNING id",
          'DELETE FROM jobs INDEXED BY free WHERE due > 0 RETURNING id',
        ]) {
          expect(first.apply((db) => db.all(sql))).to.eql([{ id: 'a' }, { id: 'b' }, { id: 'c' }]);
        }
      });

      it('is warned of if several rows can come without ORDER BY', () => {
        first.db.exec(JOBS);
        for (const sql of unordered) {
          first.apply((db) => db.all(sql));
          expect(warningsOf(first).join(), sql).to.contain('an index can change');
        }
        first.apply((db) => db.all(tied));
        expect(first.takeDifferences()).to.eql([
          { kind: 'row-order', statement: tied, warning: null },
        ]);
      });

      it('is no difference for lookups and aggregates', () => {
        for (const sql of [
          "SELECT * FROM jobs WHERE id = 'a'",
          "SELECT due, price FROM jobs JOIN sales USING (id) WHERE jobs.id = 'a'",
          'SELECT count(*), max(due) FROM jobs',
          'SELECT 1 FROM jobs WHERE worker IS NULL LIMIT 1',
          'SELECT EXISTS (SELECT * FROM jobs)',
          'DELETE FROM jobs WHERE id IN (SELECT id FROM sales)',
        ]) {
          for (const bench of [first, second]) {
            bench.apply((db) => db.all(sql));
            expect(bench.takeDifferences(), sql).to.eql([]);
          }
        }
      });

      it('must be stated for an aggregate that lists rows', () => {
        const list = valueOf('SELECT upper(group_concat(id)) FROM jobs');
        expect(() => second.apply(list)).to.throw('write group_concat(… ORDER BY …)');
        second.db.exec(JOBS);
        expect(second.query(list)).to.equal('A,B,C');
        const ordered = valueOf('SELECT group_concat(id ORDER BY id DESC) FROM jobs');
        expect(second.apply(ordered)).to.equal('c,b,a');
        first.apply(list);
        expect(warningsOf(first)).to.have.length(1);
      });
    });

    it('refuses functions of one build in edition 2, and warns of those that differ in edition 1', () => {
      for (const call of ['median(1)', 'stdev(1)', '"Reverse"(1)', 'sqlite_version()']) {
        expect(() => second.apply(valueOf(`SELECT ${call}`))).to.throw(
          InvariantError,
          'is not the same in memory and on disk',
        );
      }
      const named = 'WITH mode(x) AS (SELECT 1) SELECT x FROM mode';
      expect(second.apply(valueOf(named))).to.equal(1);
      first.apply(valueOf('SELECT radians(12)'));
      expect(warningsOf(first).join()).to.contain('calls radians, which in edition 1');
    });
  });
}

describe('the declaration of an edition', () => {
  const TABLE = 'CREATE TABLE notes (id TEXT PRIMARY KEY, text TEXT) WITHOUT ROWID';

  const notes = (version: number, edition: Edition | undefined, forced = TABLE): Service =>
    defineService({
      name: 'notes',
      version,
      ...(edition === undefined ? {} : { edition }),
      migrations: Object.fromEntries([2, 3].slice(0, version - 1).map((to) => [to, ''])),
      schema: { forced },
      queries: {},
      updates: {
        add: {
          about: 'Adds a note',
          anonymous: true,
          ordering: 'forced',
          args: z.object({ text: z.number() }),
          apply: (db, { text }, { id }) => db.run('INSERT INTO notes VALUES (?, ?)', [id, text]),
        },
      },
    });

  async function migrated(...versions: Service[]): Promise<void> {
    let image: Uint8Array | null = null;
    for (const service of versions) {
      const db = await openBuild('memory', service.edition ?? 1);
      try {
        if (image === null) service.createTables(db);
        else db.load(image);
        service.bringForward(db);
        image = db.export();
      } finally {
        db.close();
      }
    }
  }

  const errorOf = (work: Promise<unknown>): Promise<string> => work.then(() => '', String);

  it('changes the hash only for edition 2', () => {
    expect(notes(1, undefined).edition).to.equal(1);
    expect(notes(1, 1).schemaHash).to.equal(notes(1, undefined).schemaHash);
    expect(notes(1, 2).schemaHash).not.to.equal(notes(1, 1).schemaHash);
    expect(() => notes(1, 4 as Edition)).to.throw('must be 1, 2 or 3');
  });

  it('takes a new version, and cannot go back', async () => {
    await migrated(notes(1, 1), notes(2, 2), notes(2, 2), notes(3, 2));
    await migrated(notes(1, 1), notes(2, 3), notes(3, 3));
    expect(await errorOf(migrated(notes(1, 2), notes(1, 3)))).to.contain('requires `version: 2`');
    expect(await errorOf(migrated(notes(1, 3), notes(2, 2)))).to.contain('cannot go back');
    expect(await errorOf(migrated(notes(1, 1), notes(1, 2)))).to.contain('requires `version: 2`');
    expect(await errorOf(migrated(notes(1, 2), notes(2, 1)))).to.contain('cannot go back');
    expect(await errorOf(migrated(notes(1, 1), notes(2, 2), notes(3, 1)))).to.contain(
      'cannot go back',
    );
  });

  it('rejects a database of the other edition', async () => {
    for (const build of BUILDS) {
      const db = await openBuild(build, 1);
      expect(() => notes(1, 2).createTables(db)).to.throw(FatalError, 'opened for edition 1');
      db.close();
    }
  });

  it('is tested against the earlier version', async () => {
    const adopt = (text: number) =>
      checkConvergence(notes(2, 2), {
        earlier: notes(1, 1),
        histories: 1,
        makeUpdate: () => ({ operation: 'add', args: { text } }),
      });
    await adopt(7);
    expect(await errorOf(adopt(CODE))).to.contain('5012345678900.0');
  });

  for (const [table, fault] of [
    ['(id TEXT PRIMARY KEY)', 'declare it WITHOUT ROWID'],
    ['(id INTEGER PRIMARY KEY) STRICT', 'declare it WITHOUT ROWID'],
    ['(id PRIMARY KEY, at DEFAULT CURRENT_TIMESTAMP) WITHOUT ROWID', 'calls current_timestamp'],
    ['(id PRIMARY KEY, at DEFAULT (CURRENT_DATE)) WITHOUT ROWID', 'calls current_date'],
    ["(id PRIMARY KEY, at DEFAULT (datetime('now'))) WITHOUT ROWID", 'calls datetime'],
    ['(id PRIMARY KEY DEFAULT (hex(randomblob(8)))) WITHOUT ROWID', 'calls randomblob'],
    ['(id PRIMARY KEY CHECK (reverse(id) = id)) WITHOUT ROWID', 'calls reverse'],
  ] as const) {
    it(`refuses in edition 2, and warns in edition 1: ${table}`, () => {
      const schema = `CREATE TABLE notes ${table}`;
      expect(() => notes(1, 2, schema)).to.throw(InvariantError, fault);
      expect(notes(1, 1, schema).warnings?.join()).to.contain(fault);
    });
  }

  it('takes no table for a function of the same name', () => {
    notes(
      1,
      2,
      'CREATE TABLE changes (id PRIMARY KEY) WITHOUT ROWID; CREATE INDEX mode ON changes (id)',
    );
  });

  it('leaves the built-in services without warnings', async () => {
    for (const [service, init] of [
      [kv, { makeUpdate: randomKvUpdate }],
      [movies, { makeUpdate: randomMoviesUpdate, source: smallSource() }],
      [hungry, { makeUpdate: randomHungryUpdate, source: smallMenu() }],
    ] as const) {
      const database = await openBuild('memory', 1);
      const warnings = [...(service.warnings ?? [])];
      database.onDifference = ({ warning }) =>
        warnings.push(...(warning === null ? [] : [warning]));
      convergenceProperty(service, {
        ...init,
        database,
        random: new SeededRandom(1),
        histories: 5,
      });
      database.close();
      expect(warnings).to.eql([]);
    }
  });

  it('logs each warning once, and only in edition 1', async () => {
    for (const edition of [1, 2] as const) {
      const lines: string[] = [];
      const { db, apply } = await openBench('memory', edition, SCHEMA);
      new StatementWarnings((line) => lines.push(line)).observe(db);
      for (const code of [CODE, CODE + 1]) apply(valueOf('SELECT ? / 7', code));
      apply(valueOf('SELECT id FROM jobs ORDER BY due'));
      expect(lines).to.have.length(edition === 1 ? 1 : 0);
      db.close();
    }
  });

  it('computes powers alike on every version of Node.js', async () => {
    await migrated(notes(1, 2));
    const powers = Array.from({ length: 200_000 }, (_, n) => (1.71 + (n % 2)) ** 0.42);
    expect(powers.at(-2)).to.equal(1.2527325627914694);
  });
});
