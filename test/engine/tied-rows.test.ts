import { expect } from 'chai';
import { mock } from 'node:test';
import { z } from 'zod';
import { defineService } from '../../src/engine/service/define.js';
import { openSqlDatabase, type SqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import { checkConvergence } from '../../src/tools/kit/check-convergence.js';

const OWN = "FROM issues WHERE ws = 'w'";
const JOINED =
  "FROM issues i LEFT JOIN notes AS n ON n.ws = i.ws AND n.issue = i.id WHERE i.ws = 'w'";

/** Further sort keys decide these ties. */
const SORTED = [
  `SELECT id ${OWN} ORDER BY title LIMIT 5`,
  `SELECT * ${OWN} LIMIT 5`,
  `SELECT id ${OWN} AND id >= 'a' ORDER BY length(id) LIMIT 5`,
  `SELECT id ${OWN} ORDER BY id COLLATE NOCASE LIMIT 5`,
  `SELECT id ${OWN} AND (id = 'a' OR title = 'b') ORDER BY title LIMIT 5`,
  `SELECT title, count(*) AS n ${OWN} GROUP BY title ORDER BY n LIMIT 5`,
  `SELECT n.id ${JOINED} ORDER BY i.id LIMIT 5`,
  `SELECT (SELECT id ${OWN} ORDER BY title)`,
  `WITH own AS (SELECT * ${OWN}) SELECT id FROM own ORDER BY title LIMIT 5`,
  `SELECT a FROM (SELECT id AS a, title AS b ${OWN}) ORDER BY b LIMIT 1`,
  `WITH own(a, b) AS (SELECT id, title ${OWN}) SELECT a FROM own ORDER BY b LIMIT 1`,
  `WITH x AS (SELECT i.id, n.id AS note ${JOINED}) SELECT * FROM x ORDER BY id LIMIT 1`,
  `SELECT n FROM (SELECT length(title) AS size, count(*) AS n ${OWN} GROUP BY title) ORDER BY size LIMIT 1`,
  `SELECT id, title ${OWN} AND id = 'a' UNION ALL SELECT id, issue FROM notes ORDER BY title LIMIT 2`,
  `SELECT id, title ${OWN} UNION SELECT id, upper(title) ${OWN} ORDER BY id LIMIT 2`,
  `SELECT j.value FROM issues i, json_each(i.title) j WHERE ws = 'w' ORDER BY i.id LIMIT 1`,
];

const TIED = [
  `SELECT id FROM (SELECT id, row_number() OVER (ORDER BY title) AS n ${OWN}) WHERE n <= 3`,
  `SELECT id, lag(title) OVER w ${OWN} WINDOW w AS (PARTITION BY ws ORDER BY title)`,
  `SELECT id, count(*) OVER (ORDER BY title ROWS 1 PRECEDING) ${OWN}`,
  `SELECT id, max(title) ${OWN}`,
];

const UNTIED = [
  `SELECT id ${OWN} ORDER BY title`,
  `SELECT * ${OWN} ORDER BY title, id DESC LIMIT 5`,
  `select * from "issues" where ("issues"."ws" = 'w' and "id" = 'a') limit 1`,
  `SELECT DISTINCT title ${OWN} ORDER BY 1 LIMIT 5`,
  `SELECT 1 ${OWN} LIMIT 1`,
  `SELECT lower(title) AS t, count(*) AS n ${OWN} GROUP BY lower(title) ORDER BY n, t LIMIT 5`,
  `SELECT n.*, title ${JOINED} ORDER BY n.issue, n.id LIMIT 5`,
  `SELECT EXISTS (SELECT id ${OWN} LIMIT 1)`,
  `WITH own AS (SELECT * ${OWN}) SELECT * FROM own ORDER BY id LIMIT 5`,
  `SELECT b FROM (SELECT id AS a, title b ${OWN}) ORDER BY a LIMIT 1`,
  `WITH x AS (SELECT i.id, n.id AS note, title ${JOINED}) SELECT * FROM x ORDER BY id, note LIMIT 1`,
  `SELECT * FROM (SELECT title, count(*) AS n ${OWN} GROUP BY title) ORDER BY n, title LIMIT 1`,
  `SELECT id, last FROM issues, (SELECT max(id) AS last FROM notes) WHERE ws = 'w' ORDER BY id LIMIT 1`,
  `SELECT id, title ${OWN} UNION ALL SELECT id, issue FROM notes ORDER BY title, 1 LIMIT 2`,
  `SELECT 'a' AS kind, id, title ${OWN} UNION ALL SELECT 'b', id, title ${OWN} ORDER BY id, kind LIMIT 2`,
  `SELECT j.value FROM issues i, json_each(i.title) j WHERE ws = 'w' ORDER BY i.id, j.key LIMIT 1`,
  'WITH RECURSIVE c(n, m) AS (SELECT 1, 2 UNION ALL SELECT n + 1, m FROM c LIMIT 3) SELECT * FROM c',
  `SELECT id, row_number() OVER (ORDER BY title DESC, id) ${OWN}`,
  `SELECT title, lag(title) OVER (w ORDER BY title ROWS 1 PRECEDING) ${OWN} WINDOW w AS (PARTITION BY ws)`,
  `SELECT id, rank() OVER (ORDER BY title), count(*) OVER () ${OWN}`,
  `SELECT i.title, max(n.id), count(*) ${JOINED} GROUP BY i.id`,
  `SELECT id, max(title, 'a') ${OWN}`,
];

const [about, text] = ['A test', z.string()];
const args = z.object({ ws: text, sql: text.default(TIED[0] as string) });

const service = defineService({
  name: 'ties',
  version: 1,
  tables: {
    issues: { key: { ws: text, id: text }, columns: { title: text }, indexes: [['ws', 'title']] },
    notes: { key: { ws: text, issue: text, id: text } },
  },
  scopes: {
    workspace: {
      by: ['ws'],
      tables: ['issues', 'notes'],
      queries: ['all', 'first'],
      allow: () => true,
    },
  },
  queries: {
    all: { about, args, run: (db, { sql }) => db.all(sql) },
    first: { about, args, run: (db, { sql }) => db.get(sql) ?? null },
    remote: { about, args, run: (db, { sql }) => db.all(sql) },
  },
  updates: {
    add: {
      about,
      ordering: 'causal',
      args: z.object({ ws: text }),
      apply: (db, { ws }, { id }) => db.put('issues', { ws, id, title: '' }),
    },
  },
});

describe('a local query that selects among tied rows', () => {
  let db: SqlDatabase;
  beforeEach(async () => {
    db = await openSqlDatabase();
    service.createTables(db);
    db.exec(`INSERT INTO issues VALUES ('w', 'a', '[2]'), ('w', 'b', '[1]'), ('w', 'c', '[1]'), ('w', 'D', '[1]'),
        ('w', 'd', '[2]'), ('w', 'e', '[1]'), ('w', 'f', '[1]'), ('w', 'g', '[1]');
      INSERT INTO notes VALUES ('w', 'a', 'x'), ('w', 'a', 'y'), ('w', 'b', 'z')`);
  });
  afterEach(() => db.close());

  const ask = (operation: string, sql: string) =>
    service.query(db, operation, { ws: 'w', sql }, 'ann');

  it('gets the same rows from any index', () => {
    const answers = (operation: string, statements: string[]) =>
      statements.map((sql) => ask(operation, sql));
    const local = () => [
      answers('all', [...SORTED, `SELECT id ${OWN} ORDER BY title`]),
      answers('first', [...SORTED, `SELECT id ${OWN}`]),
    ];
    const [before, remote] = [local(), answers('remote', SORTED)];
    db.exec(`DROP INDEX hearsay_issues_0; CREATE INDEX other ON issues (ws, title, id DESC);
      PRAGMA reverse_unordered_selects = ON`);
    expect(local()).to.deep.equal(before);
    expect(answers('remote', SORTED)).to.not.deep.equal(remote);
  });

  it('keeps the order of a statement that asks for none', () => {
    const sql = `SELECT title, id FROM (SELECT * ${OWN} ORDER BY id DESC LIMIT 3)`;
    expect(ask('all', sql)).to.deep.equal(ask('remote', sql));
  });

  it('gets no further sort keys if the tied rows are alike, so it still sorts by its index', () => {
    const ran = mock.method(db, 'all');
    for (const sql of UNTIED.slice(1)) {
      ask('all', sql);
      // The scope's common tables precede the statement.
      const own = sql.replace(/^WITH/, '');
      expect(ran.mock.calls.at(-1)?.arguments[0].slice(-own.length)).to.equal(own);
    }
  });

  it('fails if the tie is in a window or a group, unless the tied rows are alike', () => {
    for (const sql of TIED) {
      expect(() => ask('all', sql), sql).to.throw('rows may tie');
      ask('remote', sql);
    }
    for (const sql of UNTIED) ask('all', sql);
  });

  it('is named by the kit', async () => {
    const makeUpdate = () => ({ user: 'ann', operation: 'add', args: { ws: 'w' } });
    const { warnings } = await checkConvergence(service, { makeUpdate, histories: 1 });
    expect(warnings?.[0]).to.match(/^in ties.all, rows may tie.* ORDER BY with the key/);
  });
});
