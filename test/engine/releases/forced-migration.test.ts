/** Which statements of a migration wait for the forced log, and how its entry ends (rule N7). */

import { expect } from 'chai';
import { PROGRESS_NOTE } from '../../../src/engine/releases/forced/progress.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { progressIn } from '../../../src/engine/releases/forced/progress.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import type { StateDatabase } from '../../../src/platform/ports/database.js';

const table = (name: string, more = ''): string =>
  `CREATE TABLE ${name} (id INTEGER PRIMARY KEY, n${more}) WITHOUT ROWID`;

const build = (forced: string, migrations: readonly string[] = [], more: object = {}): Service =>
  defineService({
    ...{ name: 'stock', version: migrations.length + 1, queries: {}, updates: {} },
    migrations: Object.fromEntries(migrations.map((sql, at) => [at + 2, sql])),
    schema: { forced, causal: table('notes') },
    ...more,
  });

describe('the entry that migrates forced tables', () => {
  let database: StateDatabase;
  afterEach(() => database.close());

  async function begin(service = build(table('seats'))): Promise<void> {
    const first = await openSqlDatabase();
    service.createTables(first);
    first.exec('INSERT INTO seats VALUES (1, 5), (2, NULL), (3, NULL), (4, -1), (5, 5)');
    database = await openSqlDatabase({ isInterruptible: true });
    database.load(first.export());
    first.close();
  }

  const everything = () => [
    database.all('SELECT sql FROM sqlite_schema ORDER BY name'),
    database.all('SELECT * FROM seats'),
  ];

  async function start(service: Service, logsIndexes = false) {
    service.bringForward(database, true, logsIndexes);
    await database.recovery?.prepare();
    const recording = service.recording;
    const pending =
      recording.pendingMigration(database, logsIndexes) ?? expect.fail('nothing is pending');
    return {
      sql: pending.statements.map(([, , sql]) => sql),
      run: () => recording.migrate(database, pending),
    };
  }

  it('notes converted rows also below cluster version 8, where it lists no indexes', async () => {
    await begin();
    const { run } = await start(build(table('seats'), ['UPDATE seats SET n = 10 * n']));
    expect(run()).to.equal(null);
    expect(progressIn(database)?.converted).to.equal(2);
  });

  const unique = 'CREATE UNIQUE INDEX once ON seats (n DESC) WHERE id > 0';
  const checked = ' CHECK (n > 0)';
  const rebuilt = (how = '') =>
    `${table('next', checked)}; INSERT ${how} INTO next SELECT * FROM seats; DROP TABLE seats; ALTER TABLE next RENAME TO seats`;
  for (const [what, schema, sql, reason] of [
    [
      'a duplicate',
      `${table('seats')}; ${unique}`,
      `UPDATE seats SET id = id + 10; ${unique}`,
      /the row {"id":1[15],"n":5}/,
    ],
    ['a row that fails a check', table('seats', checked), rebuilt(), /the row {"id":4,"n":-1}/],
    ['a rollback', table('seats', checked), rebuilt('OR ROLLBACK'), /CHECK/],
    ['other tables', table('seats'), 'ALTER TABLE seats ADD COLUMN x', /does not produce/],
    [
      'causal rows',
      table('seats'),
      'UPDATE seats SET n = (SELECT count(*) FROM notes)',
      /causal and forced/,
    ],
  ] as const) {
    it(`changes nothing, and names ${what}`, async () => {
      await begin(build(`${table('seats')}; CREATE INDEX by_n ON seats (n)`));
      const { run } = await start(build(schema, [sql]));
      const before = everything();
      expect(run()).to.match(reason);
      expect(everything()).to.deep.equal(before);
    });
  }

  // `INDEXED BY` fails without its index, and `by_both` blocks each migration that names it.
  const clean = (name = 'seats') => `DELETE FROM ${name} INDEXED BY by_n WHERE n < 0`;
  const other = 'CREATE INDEX by_both ON seats (id, n)';
  for (const [what, schema, sql] of [
    ['drops it later', '', `${clean()}; DROP INDEX by_n`],
    ['leaves its removal to the schema', '', clean()],
    ['rebuilds its table', '', `${clean()}; ${rebuilt().replace(checked, '')}`],
    ['takes the name of another index', `; ${other}`, `${clean()}; ${other}`],
    ['drops the column of another index', '', `${clean()}; ALTER TABLE seats DROP "x"`],
    [
      'drops that column from a renamed table',
      '',
      `ALTER TABLE seats RENAME TO s; ${clean('s')}; ALTER TABLE s DROP COLUMN x; ALTER TABLE s RENAME TO seats`,
    ],
  ] as const) {
    it(`keeps an index for a migration that ${what}`, async () => {
      const dropsColumn = what.includes('column');
      await begin(build(`${table('seats')}; CREATE INDEX by_n ON seats (n)`));
      if (dropsColumn) database.exec('ALTER TABLE seats ADD x');
      database.exec(`CREATE INDEX by_both ON seats (n, ${dropsColumn ? 'x' : 'id'})`);
      const { run } = await start(build(table('seats') + schema, [sql]), true);
      expect(run()).to.equal(null);
      const indexes = "SELECT sql FROM sqlite_schema WHERE name LIKE 'by%'";
      expect(database.all(indexes)).to.deep.equal(schema === '' ? [] : [{ sql: other }]);
      expect(database.all('SELECT id FROM seats')).to.have.length(4);
    });
  }

  it('has only the statements for forced tables, and runs them once', async () => {
    await begin();
    const forced = [
      'CREATE TEMP TABLE sums AS SELECT sum(n) AS n FROM seats',
      'WITH t AS (SELECT n FROM sums) UPDATE main."seats" SET n = n + (SELECT n FROM t)',
    ];
    const { sql, run } = await start(
      build(table('seats'), [['INSERT INTO notes VALUES (1, 1)', ...forced].join(';')]),
    );
    expect([sql, database.all('SELECT id FROM notes')]).to.deep.equal([forced, [{ id: 1 }]]);
    expect([run(), run(), database.get('SELECT n FROM seats')]).to.deep.equal([
      null,
      null,
      { n: 14 },
    ]);
  });

  it('leaves out the migrations of converted data up to editionSince', async () => {
    await begin();
    database.exec(`DROP VIEW ${PROGRESS_NOTE}`);
    const steps = ['UPDATE seats SET n = 6', 'UPDATE seats SET n = 7', 'UPDATE seats SET n = 8'];
    const { sql } = await start(build(table('seats'), steps, { editionSince: 3 }));
    expect([sql, database.get('SELECT n FROM seats')]).to.deep.equal([[steps[2]], { n: 7 }]);
  });
});
