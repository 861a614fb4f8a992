/** SQL and values as people write them. A mistake fails new work. A stored call keeps its result, and a warning names the mistake. */

import { expect } from 'chai';
import { z } from 'zod';
import { faultWords } from '../../src/base/text/failure-text.js';
import { asShown } from '../../src/compat/stored-errors.js';
import type { Json, Schemas, ServiceInput } from '../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import { StatementWarnings } from '../../src/engine/execution/statement-warnings.js';
import { proposeMigration } from '../../src/engine/releases/migration-proposal.js';
import { rowsAsArrays } from '../../src/engine/sql/rows-as-arrays.js';
import { fillTables } from '../../src/engine/service/fill-tables.js';
import type { Database, StateDatabase } from '../../src/platform/ports/database.js';
import { checkConvergence } from '../../src/tools/kit/check-convergence.js';
import { ProcessEnvironment } from '../../src/tools/kit/environment.js';
import { sourceOf } from './support.js';

type Work = (db: Database) => unknown;

const POSTS = 'CREATE TABLE posts (id TEXT PRIMARY KEY, audience TEXT) WITHOUT ROWID';
const [about, args] = ['A test', z.object({})];
const HALF = '🍵'.slice(0, 1);
let work: Work;

const serviceWith = (fields: Partial<ServiceInput<Schemas, Schemas>>): Service =>
  defineService({
    ...{ name: 'own', version: 1, schema: { forced: POSTS } },
    queries: { read: { about, args, run: (db) => work(db) as Json } },
    updates: { write: { about, args, ordering: 'forced', apply: (db) => work(db) as Json } },
    ...fields,
  });

function errorOf(fail: () => unknown): Error {
  try {
    fail();
  } catch (error) {
    return error as Error;
  }
  return expect.fail('nothing was thrown');
}

describe('ordinary code', () => {
  const service = serviceWith({});
  let environment: ProcessEnvironment;
  let database: StateDatabase;
  let warnings: string[];

  function read(given: Work): Json {
    work = given;
    return service.query(database, 'read', {}, 'ann');
  }

  function write(given: Work): unknown {
    work = given;
    return service.applyForced(database, 'write', {}, { user: 'ann', id: 's:1', stamp: '' });
  }

  before(async () => {
    environment = await ProcessEnvironment.open([service]);
    database = environment.databaseFor(service);
  });

  beforeEach(() => {
    warnings = [];
    new StatementWarnings((warning) => warnings.push(warning)).observe(database);
    database.exec(
      'DROP TABLE IF EXISTS posts; DROP TABLE IF EXISTS "order"; DROP TABLE IF EXISTS tags',
    );
    service.createTables(database);
    database.run("INSERT INTO posts VALUES ('diary', 'private')");
  });

  after(() => environment.close());

  it('fails a query with a word in double quotes that is no column, and replays a stored call', () => {
    const sql = `SELECT "id" FROM "posts" WHERE "visibleTo" <> ?`;
    for (const _ of [1, 2])
      expect(() => read((db) => db.all(sql, ['x']))).to.throw(
        'in own.read, "visibleTo" is no column',
      );
    expect(() => read((db) => rowsAsArrays(db, 'SELECT "audiense" FROM posts'))).to.throw(
      '"audiense"',
    );
    expect(warnings).to.have.length(2);
    const decision = write((db) => db.run('UPDATE posts SET audience = "all"'));
    expect(decision).to.deep.equal({ kind: 'value', value: 1 });
    expect(warnings[2]).to.contain('in own.write, "all" is no column');
  });

  it('is silent about correct statements', () => {
    read((db) =>
      db.all('SELECT "p"."id" AS "a`""b", \'"x"\' FROM "posts" "p" ORDER BY "a`""b" -- "y"'),
    );
    read((db) =>
      db.all('SELECT * FROM posts JOIN posts b USING (id, audience) WHERE id = ?', [HALF]),
    );
    write((db) => db.run('UPDATE posts SET audience = ?', ['🍵']));
    expect(warnings).to.deep.equal([]);
  });

  it('runs no migration, and founds nothing, with quoted text', async () => {
    const migrating = (sql: string) => () =>
      serviceWith({ version: 2, migrations: { 2: sql } }).bringForward(database);
    const check = `CREATE TABLE tags (id PRIMARY KEY CHECK ("di" <> '')) WITHOUT ROWID`;
    const index =
      'CREATE TABLE tags (id PRIMARY KEY) WITHOUT ROWID; CREATE UNIQUE INDEX "one" ON tags ("idd")';
    expect(migrating('UPDATE posts SET audience = "audiense"')).to.throw('"audiense" is no column');
    expect(database.get('SELECT audience FROM posts')).to.deep.equal({ audience: 'private' });
    for (const [forced, name] of [
      [check, 'tags, "di"'],
      [index, 'one, "idd"'],
    ] as const) {
      database.exec('DROP TABLE IF EXISTS tags');
      const founding = fillTables(
        serviceWith({ schema: { forced } }),
        database,
        sourceOf({}),
        () => {},
      );
      expect(await founding.catch(String)).to.contain(`in the schema of ${name} is no column`);
    }
  });

  it('returns columns of one name as arrays, and fails a query if an object would lose one', () => {
    const sql = 'SELECT id, ? AS id FROM posts';
    expect(read((db) => rowsAsArrays(db, sql, [7]))).to.deep.equal([['diary', 7]]);
    expect(warnings).to.deep.equal([]);
    expect(() => read((db) => db.get(sql, [7]))).to.throw('two columns are named id');
    const joined = (on: string) => () =>
      read((db) => db.all(`SELECT * FROM posts a LEFT JOIN posts b ON a.id ${on} b.id`));
    expect(joined('<')).to.throw('two columns');
    expect(joined('=')()).to.deep.equal([{ id: 'diary', audience: 'private' }]);
    expect(read((db) => db.all("SELECT x'01' AS a, x'01' AS a").length)).to.equal(1);
    expect(write((db) => db.get(sql, [7]))).to.deep.equal({ kind: 'value', value: { id: 7 } });
  });

  it('guards arrays like other rows', () => {
    expect(() => read((db) => rowsAsArrays(db, 'DELETE FROM posts'))).to.throw(
      'may not use DELETE',
    );
    database.onRounded = (exact) => warnings.push(String(exact));
    read((db) => rowsAsArrays(db, 'SELECT 9007199254740993'));
    expect(warnings).to.deep.equal(['9007199254740993']);
  });

  it('allows a comment after the semicolon, except in an update, which keeps its stored error', () => {
    for (const ending of ['; -- all', '; /* a; b */\n', ';;'])
      expect(read((db) => db.get(`SELECT ';' AS sign${ending}`))).to.deep.equal({ sign: ';' });
    expect(() => read((db) => db.all('SELECT 1; -- a\nSELECT 2;'))).to.throw('more than one');
    const { message } = errorOf(() => write((db) => db.run('DELETE FROM posts; -- all')));
    expect(message).to.equal('more than one statement, in SQL: DELETE FROM posts; -- all');
    expect(asShown(message)).to.contain('not even a comment');
  });

  it('says what to write instead of named parameters', () => {
    const named: Work = (db) => db.all('SELECT :id', { id: 1 } as never);
    expect(() => read(named)).to.throw('pass the parameters as a list');
    const { message } = errorOf(() => write(named));
    expect(message).to.equal('params.findIndex is not a function');
    expect(asShown(message)).to.contain('pass the parameters as a list');
  });

  it('fails a query if a parameter such as $2 gets another value than its number says', () => {
    read((db) => db.get("SELECT $1 AS a, '$3' AS b, $2 AS c, $1 AS d, :name AS e", [1, 2, 3]));
    read((db) => db.get('SELECT ?2 AS a, ?1 AS b, $3 AS c', [1, 2, 3]));
    read((db) => db.get('SELECT $0 AS a, $1 AS b', [1, 2]));
    expect(warnings).to.deep.equal([]);
    for (const sql of ['SELECT $2 AS a, $1 AS b', 'SELECT ? AS a, :1 AS b'])
      expect(() => read((db) => db.get(sql, [1, 2]))).to.throw('gets parameter');
    const changed = write((db) =>
      db.run('UPDATE posts SET audience = $2 WHERE id = $1', ['diary', 'all']),
    );
    expect(changed).to.deep.equal({ kind: 'value', value: 0 });
    expect(warnings.join()).to.contain('in own.write, $2 gets parameter 1');
  });

  it('warns when a logged call stores half an emoji', () => {
    write((db) => db.run('UPDATE posts SET audience = ?', [HALF]));
    expect(database.get('SELECT hex(audience) AS bytes FROM posts')).to.deep.equal({
      bytes: 'EDA0BC',
    });
    expect(warnings.join()).to.contain('in own.write, a text has half a character');
  });

  it('takes quoted names in a schema, even keywords, and migrates them', () => {
    const table = 'CREATE TABLE IF NOT EXISTS `order`("id" TEXT PRIMARY KEY) WITHOUT ROWID';
    database.exec('DROP TABLE posts');
    const indexed = `${table};--> next\nCREATE INDEX [group] ON "order" (id)`;
    serviceWith({ schema: { causal: indexed } }).createTables(database);
    database.run('INSERT INTO "order" VALUES (?)', ['1']);
    const causal = table.replace('TEXT', 'INTEGER');
    const migrations = { 2: proposeMigration(database, causal).join(';') };
    const next = serviceWith({ version: 2, migrations, schema: { causal } });
    next.bringForward(database);
    expect(next.visibleState(database)).to.deep.equal([[{ id: 1 }]]);
    const named = (name: string) => () =>
      serviceWith({ schema: { forced: table.replace('order', name) } });
    expect(named('my orders')).to.throw('also in quotes');
    expect(named('hearsay_writes')).to.throw('is reserved');
  });

  it('leaves undefined fields out of an answer, and names any other value that is not JSON', () => {
    const row = Object.freeze({ id: 1, owner: undefined });
    expect(read(() => ({ rows: [row, row] }))).to.deep.equal({ rows: [{ id: 1 }, { id: 1 }] });
    const cycle: Record<string, unknown> = {};
    Object.assign(cycle, { a: cycle, b: cycle });
    for (const [value, words] of [
      [undefined, 'value is undefined; return null'],
      [[row, undefined], 'value[1] is undefined'],
      [
        { rows: [row, { due: new Date(0) }] },
        'value.rows[1].due is of the class Date; return getTime()',
      ],
      [{ mean: NaN }, 'value.mean is NaN'],
      [JSON.parse('{"a": {"__proto__": 1}}'), 'value.a has the key __proto__'],
      [cycle, 'look for a cycle'],
    ] as const)
      expect(() => read(() => value)).to.throw(words);
  });

  it("keeps the stored error for an undefined field of an update's result, and logs its path", () => {
    const error = errorOf(() => write(() => [{ owner: undefined }]));
    expect(error.message).to.equal('write of own returned a result that is not JSON');
    expect(faultWords(error)).to.contain('result[0].owner is undefined');
    expect(asShown(error.message)).to.contain('return null instead of undefined');
  });
});

describe('a schema that no call can satisfy', () => {
  const warningsFor = (value: z.ZodType): string =>
    serviceWith({
      queries: { read: { about, args: z.object({ value }), run: () => null } },
      updates: {
        write: { about, args: z.object({ value }), ordering: 'forced', apply: () => null },
      },
    }).warnings.join('\n');

  it('gets a warning with its path and a remedy', () => {
    for (const [schema, words] of [
      [
        z.array(z.object({ on: z.date().optional() })),
        'value[].on of write, because JSON has no date: write z.iso',
      ],
      [z.union([z.bigint(), z.set(z.int())]), 'value of read, because JSON has no set'],
      [z.instanceof(Uint8Array), 'z.base64()'],
      [z.string().min(5).max(3), 'minimum 5 exceeds its maximum 3'],
      [z.int().max(0).min(1), 'minimum 1 exceeds its maximum 0'],
      [z.enum([]), 'enum has no value'],
    ] as const)
      expect(warningsFor(schema)).to.contain(words);
    expect(warningsFor(z.coerce.date()))
      .to.contain('of write, because the log')
      .and.not.contain('of read');
    expect(serviceWith({ claims: z.object({ at: z.date() }) }).warnings.join()).to.contain(
      'claim at',
    );
  });

  it('is told apart from schemas that work', () => {
    for (const schema of [
      z.union([z.date(), z.int()]),
      z.coerce.date().transform(Number),
      z.json(),
      z.int().min(1).max(1),
    ])
      expect(warningsFor(schema)).to.equal('');
  });
});

describe('checkConvergence', () => {
  const workload = {
    histories: 1,
    updates: 2,
    makeUpdate: () => ({ operation: 'write', args: {}, user: 'ann' }),
  };

  it('fails for the mistake of an update', async () => {
    work = (db) => db.run('DELETE FROM posts WHERE "owner" = 1');
    expect(await checkConvergence(serviceWith({}), workload).catch(String)).to.contain(
      'own.write, "owner" is no column',
    );
  });

  it('names the mistakes of queries that no promise asks', async () => {
    work = (db) => db.run('DELETE FROM posts');
    const run = (db: Database): Json => db.all('SELECT * FROM posts WHERE "visibleTo" <> 1');
    const queries = {
      failing: { about, args, run: () => expect.fail() },
      shared: { about, args: z.object({ ids: z.array(z.int().min(9)) }), run },
    };
    const { warnings } = await checkConvergence(serviceWith({ queries }), workload);
    expect(warnings?.join()).to.contain('own.shared, "visibleTo"');
  });

  it('adds the remedy to the stored error of an update', async () => {
    work = (db) => db.run('DELETE FROM posts; -- all');
    expect(await checkConvergence(serviceWith({}), workload).catch(String)).to.contain(
      'not even a comment',
    );
  });
});
