/** Tables that change: what counts as a change, the steps from version to version, and what is refused. */

import { expect } from 'chai';
import { z } from 'zod';
import { InvariantError } from '../../../src/base/assert.js';
import { FatalError } from '../../../src/base/errors.js';
import { SeededRandom } from '../../../src/base/random.js';
import { ConvergenceError, convergenceProperty } from '../../../src/tools/kit/convergence/kit.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { meaningOf, statementsIn } from '../../../src/engine/sql/schema.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { guestsOne, guestsTwo, versionTwo } from '../guest-versions.js';
import { openService } from '../support.js';

const FACTS = 'CREATE TABLE facts (name TEXT PRIMARY KEY) WITHOUT ROWID';

/** A service that is nothing but its tables. */
const tables = (version: number, causal: string, migrations?: Record<number, string>): Service =>
  defineService({
    ...{ name: 'sample', version, schema: { causal }, queries: {}, updates: {} },
    visibleState: ['SELECT name FROM facts ORDER BY name'],
    ...(migrations === undefined ? {} : { migrations }),
  });

/** What one version left, as the next one finds it. */
async function taken(from: Service, to: Service, ...rows: string[]) {
  const { db } = await openService(from);
  for (const name of rows) db.run('INSERT INTO facts (name) VALUES (?)', [name]);
  const bytes = db.export();
  db.load(bytes);
  try {
    to.bringForward(db);
    return { state: to.visibleState(db), db };
  } catch (error) {
    db.close();
    throw error;
  }
}

async function refusal(from: Service, to: Service): Promise<string> {
  try {
    (await taken(from, to, 'a')).db.close();
  } catch (error) {
    expect(error).to.be.instanceOf(FatalError);
    return (error as Error).message;
  }
  throw new Error('it was taken');
}

describe('the tables of a service', () => {
  it('are the same however their text is written', () => {
    const written = 'CREATE TABLE IF NOT EXISTS facts (name text DEFAULT \'A;b\' , "of" INT)';
    const others = [
      "create  table\n [Facts]( name TEXT default 'A;b', -- a comment; here\n `of` int )",
      'CREATE TABLE "facts" /* ; */ (name TEXT DEFAULT \'A;b\',of INT)',
    ];
    for (const other of others) expect(meaningOf(other)).to.equal(meaningOf(written));
    expect(meaningOf("CREATE TABLE facts (name text DEFAULT 'a;b', of INT)")).not.to.equal(
      meaningOf(written),
    );
    expect(statementsIn(` ${written};; -- nothing\n;${FACTS}`)).to.deep.equal([written, FACTS]);
  });

  it('may be written anew, and have other indexes, over data that are there', async () => {
    const before = tables(1, `${FACTS}; CREATE INDEX facts_once ON facts (name)`);
    const now = tables(
      1,
      'create table facts(name text primary key)without rowid; CREATE INDEX by_name ON facts (name)',
    );
    expect(now.schemaHash).to.equal(before.schemaHash);
    const { db, state } = await taken(before, now, 'a');
    expect(state).to.deep.equal([[{ name: 'a' }]]);
    const indexes = db.all(
      "SELECT name FROM sqlite_schema WHERE type = 'index' AND sql IS NOT NULL",
    );
    expect(indexes).to.deep.equal([{ name: 'by_name' }]);
    db.close();
  });

  it('come forward from each earlier version by its steps', async () => {
    const migrations = {
      2: "ALTER TABLE facts ADD COLUMN kind TEXT NOT NULL DEFAULT 'old;'",
      3: '',
      4: "UPDATE facts SET name = name || '4' WHERE kind = 'old;'",
    };
    const schema =
      "CREATE TABLE facts (name TEXT PRIMARY KEY, kind TEXT NOT NULL DEFAULT 'old;') WITHOUT ROWID";
    const latest = tables(4, schema, migrations);
    expect(latest.oldestVersion).to.equal(1);
    const { 4: _, ...earlier } = migrations;
    for (const before of [tables(1, FACTS), tables(3, schema, earlier)]) {
      const { db, state } = await taken(before, latest, 'a');
      expect(state).to.deep.equal([[{ name: 'a4' }]]);
      // What is forward stays as it is.
      latest.bringForward(db);
      expect(latest.visibleState(db)).to.deep.equal(state);
      db.close();
    }
  });

  const WIDER = 'CREATE TABLE facts (name TEXT PRIMARY KEY, kind TEXT) WITHOUT ROWID';
  const refused: [what: string, from: Service, to: Service, message: RegExp][] = [
    [
      'other tables without a version',
      tables(1, FACTS),
      tables(1, WIDER),
      /other tables than version 1 .* requires `version: 2` and `migrations: \{ 2: 'ALTER TABLE facts ADD COLUMN kind TEXT' \}`\n {2}there: {2}create table facts \(.*\n {2}wanted: .* kind text/,
    ],
    [
      'a version without steps',
      tables(1, FACTS),
      tables(3, WIDER),
      /are of version 1 .*, and no migration starts from that version: give the service `migrations` to 2, 3/,
    ],
    [
      'steps that end elsewhere',
      tables(1, FACTS),
      tables(2, WIDER, { 2: 'ALTER TABLE facts ADD COLUMN king TEXT' }),
      /from version 1 to 2 do not produce the tables of its schema; .*\n.* king text .*\n.* kind text /,
    ],
    [
      'a step that fails',
      tables(1, FACTS),
      tables(2, WIDER, { 2: 'ALTER TABLE fakts ADD COLUMN kind TEXT' }),
      /migration of sample to version 2 failed: no such table: fakts.*; the data are unchanged/,
    ],
    [
      'a step that differs from replica to replica',
      tables(1, FACTS),
      tables(2, FACTS, { 2: 'UPDATE facts SET name = random()' }),
      /calls random, whose result may differ between replicas/,
    ],
    [
      'data of a later version',
      tables(2, FACTS, { 2: '' }),
      tables(1, FACTS),
      /are of version 2 .*, and this is version 1: use version 2 or a later one/,
    ],
  ];
  for (const [what, from, to, message] of refused) {
    it(`refuse ${what}`, async () => {
      expect(await refusal(from, to)).to.match(message);
    });
  }

  it('refuse a step that makes forced tables of causal ones', async () => {
    const schema = {
      causal: FACTS,
      forced: 'CREATE TABLE counts (facts INTEGER PRIMARY KEY) WITHOUT ROWID',
    };
    const base = { name: 'sample', schema, visibleState: [], queries: {}, updates: {} };
    const mixing = { 2: 'INSERT INTO counts SELECT count(*) FROM facts' };
    const [from, to] = [
      defineService({ ...base, version: 1 }),
      defineService({ ...base, version: 2, migrations: mixing }),
    ];
    expect(await refusal(from, to)).to.contain('uses causal and forced tables in one statement');
  });

  it('need steps that lead to a version, and only change tables', () => {
    for (const [migrations, message] of [
      [{ 4: '' }, '`migrations` has the entry 4, and `version` is 3'],
      [{ 1: '', 2: '', 3: '' }, '`migrations` has the entry 1'],
      [{ 2: {} as string }, 'migration 2 must be SQL text'],
      [{ 3: 'PRAGMA foreign_keys = ON' }, 'may change tables and rows, not: PRAGMA'],
    ] as const) {
      expect(() => tables(3, FACTS, migrations)).to.throw(InvariantError, message);
    }
  });
});

describe('the convergence kit on two versions', () => {
  async function tried(service: Service) {
    const database = await openSqlDatabase();
    try {
      return convergenceProperty(service, {
        ...{ database, random: new SeededRandom(3), earlier: guestsOne, histories: 20 },
        makeUpdate: (random) => {
          const guest = random.pick(['Ann', 'Bob']);
          return random.chance(1, 2)
            ? { operation: 'note', args: { guest, text: random.pick(['hi', 'hello']) }, user: '' }
            : { operation: 'keep', args: { guest }, user: '' };
        },
      });
    } finally {
      database.close();
    }
  }

  it('takes updates that come to the same before and after the migration', async () => {
    const { updates, forced } = await tried(guestsTwo);
    expect([updates, forced > 100]).to.deep.equal([480, true]);
  });

  const ADDED = 'ALTER TABLE notes ADD COLUMN length INTEGER NOT NULL DEFAULT 0';
  const KEPT = 'ALTER TABLE kept ADD COLUMN seats INTEGER NOT NULL DEFAULT 2';
  const mistakes: [what: string, service: Service, message: RegExp][] = [
    [
      'rows that a migration forgets',
      versionTwo(`${ADDED}; ${KEPT}`, z.number().optional()),
      /^guests does not migrate from version 1: updates before the migration end in a different state than after it\n {2}#(\d+) note .*\nexecuted as #\1 before the migration; only there:\n.*,"length":0\}\nexecuted as #\1 after it; only there:\n/,
    ],
    [
      'an argument that the earlier version does not know',
      versionTwo(`${ADDED}; ${KEPT}`, z.number().optional(), { mood: z.int().default(2) }),
      /^note of guests is not the same in versions 1 and 2: .* is read as .*"mood":2.*; make new arguments optional, without a default$/,
    ],
  ];
  for (const [what, service, message] of mistakes) {
    it(`finds ${what}`, async () => {
      const failure = await tried(service).catch((error: unknown) => error);
      expect(failure).to.be.instanceOf(ConvergenceError);
      expect((failure as Error).message).to.match(message);
    });
  }
});
