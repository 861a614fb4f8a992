/** The migration that the error about changed tables proposes. Each is pasted into the next version, and run on a row. */

import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { z } from 'zod';
import { thrownText } from '../../../src/base/errors.js';
import type { Schemas, ServiceInput } from '../../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import type { TableDefinitions } from '../../../src/engine/contract/table-definition.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';

type Tables = Pick<ServiceInput<Schemas, Schemas>, 'schema'> & {
  readonly tables?: TableDefinitions;
};

const serviceOf = (tables: Tables, versions: object = {}): Service =>
  defineService({
    ...{ name: 'shop', version: 1, queries: {}, updates: {} },
    ...tables,
    ...versions,
  });

const sql = (columns: string, more = '', name = 'a'): Tables => ({
  schema: { forced: `CREATE TABLE ${name} (${columns}, PRIMARY KEY (k)) WITHOUT ROWID; ${more}` },
});
const merged = (columns: Record<string, z.ZodType>, name = 'a'): Tables => ({
  tables: { [name]: { key: { k: z.string() }, columns } },
});

const SQL = sql('k TEXT, n INTEGER');
const MERGED = merged({ n: z.int() });
const UNIQUE = 'CREATE UNIQUE INDEX by_n ON a (n)';

/** Migrates one row of `from`, and returns the rows or the error's message. */
async function migrated(from: Tables, to: Service): Promise<unknown> {
  const db = await openSqlDatabase();
  try {
    serviceOf(from).createTables(db);
    db.exec("INSERT INTO a (k, n) VALUES ('x', 7)");
    to.bringForward(db);
    return to.visibleState(db).flat();
  } catch (error) {
    return thrownText(error);
  } finally {
    db.close();
  }
}

describe('the proposed migration', () => {
  const row = { k: 'x', n: 7 };
  const changes: Record<string, [from: Tables, to: Tables, rows: object[]]> = {
    'adds a column': [
      SQL,
      sql("k TEXT, n INTEGER, -- why, (\n m TEXT NOT NULL DEFAULT 'it''s, \"a\" \\'"),
      [{ ...row, m: 'it\'s, "a" \\' }],
    ],
    'adds required columns in the middle': [
      SQL,
      sql('k TEXT, t TEXT NOT NULL, i INTEGER NOT NULL, n INTEGER'),
      [{ ...row, t: '', i: 0 }],
    ],
    'drops an indexed column': [sql('k TEXT, n INTEGER', UNIQUE), sql('k TEXT'), [{ k: 'x' }]],
    'renames a column': [SQL, sql('k TEXT, "the n" INTEGER'), [{ k: 'x', 'the n': 7 }]],
    'adds a check, and keeps a unique index': [
      sql('k TEXT, n INTEGER', UNIQUE),
      sql('k TEXT, n INTEGER CHECK (n >= 0)', UNIQUE),
      [row],
    ],
    'adds a unique index and a table': [
      SQL,
      sql('k TEXT, n INTEGER', `${UNIQUE}; CREATE TABLE b (k PRIMARY KEY) WITHOUT ROWID`),
      [row],
    ],
    'renames a table': [SQL, sql('k TEXT, n INTEGER', '', 'b'), [row]],
    'replaces a table': [SQL, sql('k TEXT', '', 'b'), []],
    'adds a merged column': [
      MERGED,
      merged({ n: z.int(), m: z.int().default(1) }),
      [{ ...row, m: 1 }],
    ],
    'drops a merged column': [MERGED, merged({}), [{ k: 'x' }]],
    'renames a merged column': [MERGED, merged({ m: z.int() }), [{ k: 'x', m: 7 }]],
    'renames a merged table': [MERGED, merged({ n: z.int() }, 'b'), [row]],
  };
  for (const [what, [from, to, rows]] of Object.entries(changes)) {
    it(what, async () => {
      const message = String(await migrated(from, serviceOf(to)));
      const [, version, migrations = ''] = /requires `(.*?)`(?: and `(.*)`)?\n/.exec(message) ?? [];
      const pasted = runInNewContext(`({ ${version}, ${migrations} })`) as object;
      expect(pasted, message).to.have.property('version', 2);
      expect(await migrated(from, serviceOf(to, pasted)), message).to.deep.equal(rows);
    });
  }

  it('is replaced by the obstacle if the change is not allowed', async () => {
    expect(await migrated(MERGED, serviceOf(merged({ n: z.int(), m: z.int() })))).to.contain(
      'but the new column a.m needs .default(…) or .optional()',
    );
  });

  it('is withheld if several columns may have been renamed', async () => {
    const optional = z.int().optional();
    const [from, to] = [merged({ n: optional, o: optional }), merged({ m: optional, p: optional })];
    expect(await migrated(from, serviceOf(to))).to.contain('renamed or dropped "n", "o"');
    for (const version of [1, 2])
      expect(await migrated(from, serviceOf(to, { version }))).not.to.contain('DROP COLUMN');
  });

  it('warns if it drops columns, which may have been renamed', async () => {
    const [from, to] = [MERGED, merged({ m: z.int().optional() })];
    for (const version of [1, 2])
      expect(await migrated(from, serviceOf(to, { version }))).to.match(
        /DROP COLUMN "n".*loses its data/s,
      );
    expect(await migrated(MERGED, serviceOf(merged({ m: z.int() })))).not.to.contain('loses');
  });

  it('is also given if only the version was raised, or the migration is incomplete', async () => {
    const wider = sql('k TEXT, n INTEGER, m TEXT');
    const literal = "'ALTER TABLE a ADD COLUMN m TEXT'";
    expect(await migrated(SQL, serviceOf(wider, { version: 2 }))).to.contain(`{ 2: ${literal} }`);
    expect(await migrated(MERGED, serviceOf(merged({ m: z.int() }), { version: 2 }))).to.contain(
      `{ 2: 'ALTER TABLE "a" RENAME COLUMN "n" TO "m"' }`,
    );
    const empty = { version: 2, migrations: { 2: '' } };
    expect(await migrated(SQL, serviceOf(wider, empty))).to.contain(`they lack ${literal}`);
  });
});
