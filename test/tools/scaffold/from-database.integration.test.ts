/** `hearsay new --from` writes tables that take every row of the database. */

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { startCluster } from '../../../src/index.js';
import { loadService } from '../../../src/tools/service-file/own-service.js';
import { outputOf, refusalOf } from '../cli/command-line.js';
import { runCommand } from '../cli/run-command.js';

const OLD = `
  CREATE TABLE people (
    id INTEGER PRIMARY KEY AUTOINCREMENT, mail TEXT NOT NULL UNIQUE COLLATE NOCASE, boss INT REFERENCES People ON DELETE SET NULL,
    active BOOLEAN NOT NULL DEFAULT '1', note DEFAULT 'it''s', joined DATETIME DEFAULT CURRENT_TIMESTAMP, card BIGINT, icon BLOB, scan BLOB,
    CHECK (mail LIKE '%@%' OR
      mail = '*/ \u2028 process.exit(9)'));
  INSERT INTO people VALUES (1, 'a@x', 2, 1, NULL, '2024-01-02 03:04', 9007199254740993, x'00ff', zeroblob(70000)), (2, 'b@x', 1, 0, 'n', NULL, 7, NULL, NULL);
  CREATE TABLE "Order Lines" ("order" INT, line INT, person REFERENCES people (id) ON DELETE CASCADE, "Größe" NUMERIC(4, 2), "%" INT, constructor,
    total AS ("Größe" * 2), PRIMARY KEY (line, "order"));
  INSERT INTO "Order Lines" VALUES (1, 2, 1, 3, 1.5, 'text'), (1, 3, NULL, 4, 2, 5);
  CREATE INDEX by_person ON "Order Lines" (person, line);
  CREATE UNIQUE INDEX partial ON people (card) WHERE active;
  CREATE TABLE "2024" ("order" INT, line INT, mail TEXT REFERENCES people (mail), lost INT REFERENCES people,
    FOREIGN KEY ("order", line) REFERENCES "Order Lines" ("order", line));
  INSERT INTO "2024" VALUES (1, 2, 'a@x', 8), (1, 2, 'a@x', 8);
  CREATE TABLE hearsay_tags (tag TEXT PRIMARY KEY); INSERT INTO hearsay_tags VALUES (NULL), ('a');
  CREATE TABLE empty (id NUMERIC PRIMARY KEY REFERENCES people, price REAL CHECK (price >= (0) AND price BETWEEN -1 AND 9.5), day DATE CHECK (day IN ('it''s', 'b')) CHECK (length(day) > 0)) WITHOUT ROWID;
  CREATE VIEW bosses AS SELECT boss FROM people;
  CREATE TRIGGER touch AFTER UPDATE ON people BEGIN SELECT 1; END;
  CREATE VIRTUAL TABLE words USING fts4 (text);`;

describe('hearsay new --from', () => {
  let folder: string;
  const at = (name: string): string => join(folder, name);

  async function writeDatabase(name: string, sql: string): Promise<void> {
    const database = await openSqlDatabase();
    database.exec(sql);
    writeFileSync(at(name), database.export());
    database.close();
  }

  let [told, source] = ['', ''];
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-new-'));
    await writeDatabase('old shop.db', OLD);
    told = await outputOf(['new', at('shop'), '--from', at('old shop.db'), '--allow-losses']);
    source = readFileSync(at('shop/shop.js'), 'utf8');
  });
  after(() => rmSync(folder, { recursive: true }));

  it('shows a scope over integer keys, which works without its comment signs', async () => {
    const active = source.replace(/^  \/\/ scopes: [^]*?^  \/\/ },\n/m, (lines) =>
      lines.replaceAll('  // ', ''),
    );
    writeFileSync(at('shop/scoped.js'), active);
    const scope = (await loadService(at('shop/scoped.js'))).scopes?.byName.get('related');
    expect(scope?.tables.map(({ table }) => table.name))
      .to.include('people')
      .and.have.length.above(1);
    expect(scope?.selection.isText).to.deep.equal([false]);
  });

  it('declares keys, types, defaults, unique columns, indexes and references', () => {
    for (const line of [
      'key: { line: z.int(), order: z.int() },',
      'active: z.boolean().default(true),',
      `note: z.string().nullable().default("it's"),`,
      'Grosse: z.number().nullish(),',
      'price: z.number().refine((value) => value >= 0).refine((value) => value >= -1 && value <= 9.5).nullish(),',
      `day: z.string().refine((value) => ["it's", "b"].includes(value)).refine((value) => [...value].length > 0).nullish(),`,
      "{ columns: ['id'], table: 'people', onRemove: 'refuse' },",
      "unique: [['mail']],",
      "indexes: [['person', 'line']],",
      "{ columns: ['boss'], table: 'people', onRemove: 'refuse' },",
      "{ columns: ['person'], table: 'people', onRemove: 'cascade' },",
      "{ columns: ['line', 'order'], table: 'Order_Lines', onRemove: 'refuse' },",
    ])
      expect(source).to.include(`  ${line}\n`);
  });

  it('names in comments what it cannot carry over', () => {
    const comments = source.match(/\/\/ .*/g)?.join('\n');
    for (const words of [
      'CREATE VIEW bosses AS SELECT boss FROM people',
      'CREATE VIRTUAL TABLE words',
      'CREATE TRIGGER touch AFTER UPDATE ON people BEGIN SELECT 1; END',
      "CHECK (mail LIKE '%@%' OR mail = '*/ process.exit(9)')",
      'people.mail COLLATE NOCASE is unique',
      'ON DELETE SET NULL',
      'DEFAULT CURRENT_TIMESTAMP',
      'INDEX partial',
      'people.scan has BLOBs',
      'was generated',
      "from mail to people, but a reference needs the parent's key",
      'from lost to people, but 2 rows lack their parent',
    ])
      expect(comments).to.include(words);
    expect(source).not.to.include('words_');
  });

  it('prints an import that brings every other value into the cluster', async () => {
    const [, map = ''] =
      /npx hearsay import ['"]\.\..old shop\.db['"] --service shop\.js --map ['"]?(.+?)['"]? --ignore people\.scan\n$/.exec(
        told,
      ) ?? [];
    const cluster = await startCluster({
      service: await loadService(at('shop/shop.js')),
      replicas: 1,
    });
    try {
      const place = ['--frontend', cluster.frontends.join()];
      const { status, stderr } = await runCommand(
        'import',
        at('old shop.db'),
        '--service',
        at('shop/shop.js'),
        '--map',
        map,
        '--ignore',
        'people.scan',
        ...place,
      );
      expect(status, stderr).to.equal(0);
      const rowsOf = async (table: string): Promise<unknown> =>
        (
          JSON.parse(
            (await runCommand('sql', `SELECT * FROM ${table}`, '--json', ...place)).stdout,
          ) as { rows: unknown }
        ).rows;
      expect(await rowsOf('people')).to.deep.equal([
        [1, 'a@x', 2, 1, null, '2024-01-02 03:04', '9007199254740993', 'AP8='],
        [2, 'b@x', 1, 0, 'n', null, '7', null],
      ]);
      expect(await rowsOf('Order_Lines')).to.deep.equal([
        [2, 1, 1, 3, 1.5, 'text', 6],
        [3, 1, null, 4, 2, '5', 8],
      ]);
      expect(await rowsOf('table_2024')).to.have.deep.members([
        [1, 1, 2, 'a@x', 8],
        [2, 1, 2, 'a@x', 8],
      ]);
      expect(await rowsOf('table_hearsay_tags')).to.have.deep.members([
        [1, null],
        [2, 'a'],
      ]);
    } finally {
      await cluster.close();
    }
  });

  it('creates nothing if a rule or an order would be lost, and names each', async () => {
    await writeDatabase(
      'lossy.db',
      `CREATE TABLE a (id INTEGER PRIMARY KEY, mail TEXT, n INT, m INT, CHECK (n > 0 OR m > 0), UNIQUE (mail COLLATE NOCASE));
      INSERT INTO a VALUES (1187654321098765431, 'x', 9, 1), (1, 'y', '', 1);
      CREATE TABLE b (code TEXT COLLATE RTRIM PRIMARY KEY);
      CREATE TRIGGER guard BEFORE INSERT ON b BEGIN SELECT RAISE(ABORT, 'no'); END`,
    );
    const refusal = await refusalOf(outputOf(['new', at('other'), '--from', at('lossy.db')]));
    for (const words of [
      'a.id has integers',
      'a.n has empty text',
      'a.mail COLLATE NOCASE',
      'CHECK (n > 0 OR m > 0)',
      'b.code COLLATE RTRIM',
      'trigger guard',
    ])
      expect(refusal).to.include(words);
    expect(existsSync(at('other'))).to.equal(false);
  });

  it('maps the names that an import would confuse, and keeps the content table of a search index', async () => {
    await writeDatabase(
      'alike.db',
      `CREATE TABLE orders (rowid INT, "Discount" REAL, "Discount %" REAL); CREATE TABLE _orders (id INTEGER PRIMARY KEY);
      CREATE TABLE posts_content (body TEXT); CREATE VIRTUAL TABLE posts USING fts4 (body, content='posts_content')`,
    );
    const printed = await outputOf(['new', at('alike'), '--from', at('alike.db')]);
    expect(printed).to.include(
      'orders._rowid_=rowid_2,orders.Discount %=Discount_2,_orders=orders_2',
    );
    expect(readFileSync(at('alike/alike.js'), 'utf8'))
      .to.include('posts_content: {')
      .and.not.include('posts_segdir');
  });

  it('creates nothing from a missing file, a text file, or a database without tables', async () => {
    writeFileSync(at('rows.csv'), 'id,name\n1,Ann\n');
    await writeDatabase('views.db', 'CREATE VIEW one AS SELECT 1');
    const refusal = (file: string) => refusalOf(outputOf(['new', at('other'), '--from', at(file)]));
    expect(await refusal('none.db')).to.match(/cannot read .*none\.db .*no such file/);
    expect(await refusal('rows.csv')).to.match(/rows\.csv is not an SQLite file/);
    expect(await refusal('views.db')).to.match(/has no tables/);
    expect(existsSync(at('other'))).to.equal(false);
  });
});
