import { expect } from 'chai';
import { z } from 'zod';
import { LIMITS } from '../../src/base/limits.js';
import type { SqlAnswer } from '../../src/base/sql-query.js';
import type { StateDatabase } from '../../src/platform/ports/database.js';
import { defineService } from '../../src/engine/service/define.js';
import { answerSql } from '../../src/engine/guard/read-only-sql.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';

const shop = defineService({
  name: 'shop',
  version: 1,
  tables: { tasks: { key: { id: z.string() }, columns: { title: z.string() } } },
  schema: {
    causal: `
      CREATE TABLE lists (id TEXT PRIMARY KEY, gone INTEGER) WITHOUT ROWID;
      CREATE TABLE Items (id TEXT, list TEXT, "the name" TEXT, PRIMARY KEY (list, id)) WITHOUT ROWID;
      CREATE TABLE marks (id TEXT PRIMARY KEY, kind INTEGER) WITHOUT ROWID;
      CREATE TABLE notes (id TEXT PRIMARY KEY, list TEXT) WITHOUT ROWID`,
  },
  visibleState: [
    'SELECT id FROM lists WHERE NOT gone -- a tombstone\n ORDER BY id',
    'SELECT i.id FROM items AS i WHERE i.list NOT IN (SELECT id FROM lists WHERE gone) ORDER BY 1',
    'SELECT id FROM marks WHERE kind = 1 ORDER BY id',
    'SELECT id FROM marks WHERE kind = 2 ORDER BY id',
    'SELECT notes.id FROM notes JOIN lists ON lists.id = list WHERE NOT gone ORDER BY 1',
  ],
  queries: {},
  updates: {
    work: {
      about: 'Adds two tasks, and removes one',
      ordering: 'causal',
      args: z.object({}),
      apply(db) {
        db.put('tasks', { id: 'a', title: 'kept' });
        db.put('tasks', { id: 'b', title: 'secret' });
        db.remove('tasks', { id: 'b' });
      },
    },
  },
});

const COUNT = 'WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)';

describe("an administrator's SQL", () => {
  let db: StateDatabase;
  const ask = (sql?: string): SqlAnswer =>
    answerSql(db, shop.visibleStatements ?? [], sql === undefined ? {} : { sql });
  const values = (sql: string): unknown[] => ask(sql).rows.flat();

  beforeEach(async () => {
    db = await openSqlDatabase();
    shop.createTables(db);
    db.exec(`INSERT INTO lists VALUES ('live', 0), ('dead', 1);
        INSERT INTO items VALUES ('1', 'live', 'milk'), ('2', 'dead', 'tea');
        INSERT INTO marks VALUES ('x', 0), ('y', 1), ('z', 2)`);
    const context = { user: '', id: 'test:1', stamp: '1' };
    db.atomically(() => shop.apply(db, 'work', {}, context));
  });

  afterEach(() => db.close());

  it('explains the plan of a statement without running it', () => {
    expect(
      values("explain /* why */ query plan SELECT * FROM tasks WHERE id = 'a';"),
    ).to.deep.equal(['SEARCH tasks USING PRIMARY KEY (id=?)']);
    expect(values(`EXPLAIN QUERY PLAN ${COUNT} SELECT max(i) FROM n`)).to.include(
      '· RECURSIVE STEP',
    );
    expect(() => ask('EXPLAIN SELECT 1')).to.throw('write EXPLAIN QUERY PLAN');
  });

  it('lists the tables of the service', () => {
    expect(ask().rows).to.deep.equal([
      ['Items', 'list, id', 'id, list, "the name"'],
      ['lists', 'id', 'id, gone'],
      ['marks', 'id', 'id, kind'],
      ['notes', 'id', 'id, list'],
      ['tasks', 'id', 'id, title'],
    ]);
  });

  it('returns every value exactly, and keeps columns of the same name', () => {
    const sql = `SELECT 1 a, 2.5 a, NULL a, -9223372036854775808, 9007199254740991, x'00ff', -9e999, -0.0,
        char(65279, 0, 26085) AS __proto__`;
    const { columns, rows } = ask(sql);
    expect([...columns.slice(0, 3), columns.at(-1)]).to.deep.equal(['a', 'a', 'a', '__proto__']);
    expect(rows).to.deep.equal([
      [
        ...[1, 2.5, null, { integer: '-9223372036854775808' }, 9007199254740991],
        ...[{ blob: '00ff' }, { real: '-Infinity' }, 0, '\ufeff\0日'],
      ],
    ]);
    expect(ask('SELECT id, id FROM lists WHERE 0').columns).to.deep.equal(['id', 'id']);
  });

  it('accepts comments, a semicolon, JSON functions and the schema', () => {
    expect(values("/* ; */ -- ;\n values (';') ; ; -- end")).to.deep.equal([';']);
    expect(values("SELECT value FROM json_each('[4, 5]')")).to.deep.equal([4, 5]);
    expect(values("SELECT type FROM sqlite_schema WHERE name = 'lists'")).to.deep.equal(['table']);
  });

  it('changes neither the data nor the connection', () => {
    const settings = (): unknown =>
      db.all(`SELECT *, (SELECT count(*) FROM pragma_database_list) FROM pragma_foreign_keys,
          pragma_query_only, pragma_writable_schema, pragma_cache_size`);
    const before = [db.export().slice(), settings()];
    for (const sql of [
      "INSERT INTO marks VALUES ('n', 1) RETURNING id",
      "REPLACE INTO marks VALUES ('x', 1)",
      'UPDATE marks SET kind = 1',
      '/* SELECT */ DELETE FROM marks',
      "WITH n AS (SELECT 'n', 1) INSERT INTO marks SELECT * FROM n RETURNING *",
      'WITH n AS (SELECT 1) DELETE FROM notes',
      'WITH n AS (SELECT 1) UPDATE marks SET kind = 1 WHERE 0',
      ...['DROP TABLE marks', 'CREATE TEMP TABLE t AS SELECT 1', 'ALTER TABLE marks ADD c'],
      ...['PRAGMA query_only = ON', 'EXPLAIN PRAGMA foreign_keys = ON', ';PRAGMA cache_size = 1'],
      ...["ATTACH ':memory:' AS other", "VACUUM INTO 'copy.db'", 'ANALYZE', 'REINDEX'],
      ...['EXPLAIN QUERY PLAN PRAGMA foreign_keys = ON', 'EXPLAIN QUERY PLAN DELETE FROM marks'],
      ...['BEGIN', 'COMMIT', 'ROLLBACK', 'SAVEPOINT s'],
      ...['SELECT 1; DELETE FROM marks', 'SELECT 1\0; DELETE FROM marks'],
      "SELECT $a(');PRAGMA writable_schema = ON --'",
      ...['SELECT * FROM pragma_optimize', "SELECT load_extension('x')"],
      ...["SELECT fts3_tokenizer('simple')", "SELECT rtreecheck('marks')", 'SELECT random()'],
    ]) {
      expect(() => ask(sql), sql)
        .to.throw()
        .with.property('code', 'INVALID');
    }
    expect([db.export(), settings()]).to.deep.equal(before);
  });

  it("cannot call the quota's counting function", () => {
    db.growthBy(() => db.run("INSERT INTO marks VALUES ('n', 1)"));
    expect(() => ask('SELECT hearsay_count_growth(1, 1)')).to.throw('is not available');
  });

  it('leaves the open transaction of the updates alone', () => {
    expect(() => ask("SELECT json('{')")).to.throw(/^malformed JSON$/);
    ask(`${COUNT} SELECT i FROM n`);
    db.commit();
    expect(values('SELECT title FROM tasks')).to.deep.equal(['kept']);
  });

  it('reads no internal table, and no pages', () => {
    expect(db.all('SELECT * FROM hearsay_writes')).not.to.have.length(0);
    for (const sql of [
      'SELECT count(*) FROM hearsay_writes',
      'SELECT 1 FROM tasks WHERE EXISTS (SELECT 1 FROM main."HEARSAY_WRITES")',
    ])
      expect(() => ask(sql)).to.throw('hearsay_writes is internal');
    for (const table of ['sqlite_dbpage', 'dbstat', 'sqlite_stmt'])
      expect(() => ask(`SELECT * FROM ${table}`)).to.throw(/only virtual tables|no such table/);
  });

  it('shows only live rows', () => {
    expect(values('SELECT * FROM tasks')).to.deep.equal(['a', 'kept']);
    expect(values('SELECT id FROM LISTS')).to.deep.equal(['live']);
    expect(values('SELECT "the name" FROM "items"')).to.deep.equal(['milk']);
    expect(values('SELECT id FROM marks ORDER BY id DESC')).to.deep.equal(['z', 'y']);
    expect(values('WITH n AS (SELECT id FROM lists) SELECT * FROM n')).to.deep.equal(['live']);
    expect(values(`${COUNT} SELECT i, id FROM n CROSS JOIN lists LIMIT 2`)).to.deep.equal([
      ...[1, 'live', 2, 'live'],
    ]);
    expect(values('WITH lists AS (SELECT 7) SELECT * FROM lists')).to.deep.equal([7]);
    expect(values('SELECT id FROM main.lists ORDER BY 1')).to.deep.equal(['dead', 'live']);
  });

  it('warns about a table whose live rows are unknown', () => {
    expect(ask('SELECT * FROM lists, items, tasks').warnings).to.deep.equal([]);
    const [warning] = ask('SELECT * FROM notes').warnings;
    expect(warning).to.match(/^notes may show deleted rows/);
  });

  it("answers a typo with SQLite's message and the names", () => {
    const tables = 'the tables are Items, lists, marks, notes, tasks';
    expect(() => ask('SELECT * FROM taks')).to.throw(`no such table: taks; ${tables}`);
    expect(() => ask('SELECT * FORM lists')).to.throw(`near "FORM": syntax error; ${tables}`);
    expect(() => ask('SELEC 1')).to.throw(`near "SELEC": syntax error; ${tables}`);
    expect(() => ask('SELECT 1 (')).to.throw('syntax error');
    expect(() => ask('SELECT titel FROM tasks')).to.throw(
      `no such column: titel; tasks has the columns id, title; ${tables}`,
    );
    expect(() => ask("SELECT date('now')")).to.throw("write a date instead of 'now'");
    expect(() => ask(' -- nothing')).to.throw('the statement is empty');
    expect(() => answerSql(db, [], { query: 'SELECT 1' })).to.throw('the arguments must be');
  });

  it('stops at the limits of an answer', () => {
    const sizeOf = (sql: string): unknown => {
      const { rows, truncated } = ask(`${COUNT} ${sql}`);
      return [rows.length, truncated];
    };
    const [sqlRows, sqlBytes] = [LIMITS.sqlRows, LIMITS.sqlBytes];
    expect(sizeOf(`SELECT i FROM n LIMIT ${sqlRows}`)).to.deep.equal([sqlRows, false]);
    expect(sizeOf('SELECT i FROM n')).to.deep.equal([sqlRows, true]);
    expect(sizeOf(`SELECT zeroblob(${sqlBytes / 8}) FROM n`)).to.deep.equal([3, true]);
    expect(sizeOf(`SELECT printf('%.*c', ${sqlBytes / 2}, '日') FROM n`)).to.deep.equal([0, true]);
  });

  it("refuses a statement that could overflow SQLite's stack, but not a long list", () => {
    const deep = `SELECT ${'~'.repeat(LIMITS.sqlTokens)}1`;
    expect(() => ask(deep))
      .to.throw()
      .with.property('code', 'TOO_LARGE');
    const list = Array.from({ length: 2 * LIMITS.sqlTokens }, (_, at) => `${at}, 'a'`).join();
    expect(values(`SELECT 5 IN (${list})`)).to.deep.equal([1]);
  });
});
