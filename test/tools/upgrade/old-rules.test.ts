/** `hearsay upgrade` replays a call with the effect that release 0.8.0 gave it. */

import { expect } from 'chai';
import { expressionBuilder } from 'kysely';
import { z } from 'zod';
import { MemoryStore } from '../../../lab/sim/hosts/memory-store.js';
import { FatalError } from '../../../src/base/errors.js';
import { defineService } from '../../../src/engine/service/define.js';
import { openPagedDatabase } from '../../../src/engine/sqlite/pages/paged-database.js';
import { withKysely } from '../../../src/kysely.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { loadOldService } from '../../../src/tools/upgrade/old-service.js';
import { openOldState } from '../../../src/tools/upgrade/old-state.js';
import { OpenService, openService } from '../../engine/support.js';

const { schema, kysely, all } = withKysely({
  schema: {
    forced: `CREATE TABLE jobs (id INTEGER PRIMARY KEY, due INTEGER, is_on BOOLEAN, code TEXT) WITHOUT ROWID;
      CREATE INDEX by_due ON jobs (due)`,
  },
});

/** Returns what a forced update gets from `work`. The index lists the later job first. */
async function resultIn(edition: 1 | 2 | 3, work: (db: Database) => unknown): Promise<unknown> {
  const define = () =>
    defineService({
      ...{ name: 'jobs', schema, queries: {} },
      ...(edition === 2 && ({ edition } as object)),
      updates: {
        work: {
          ordering: 'forced',
          anonymous: true,
          args: z.object({}),
          apply: (db) => work(db) as never,
        },
      },
    });
  const open =
    edition === 3
      ? await openService(define())
      : new OpenService((await loadOldService(define)).service, await openOldState(edition, null));
  try {
    if (edition !== 3) open.service.createTables(open.db);
    open.db.exec("INSERT INTO jobs VALUES (1, 9, 'false', '1'), (2, 5, 1, NULL)");
    return open.update('work', {});
  } catch (error) {
    return String(error);
  } finally {
    open.db.close();
  }
}

const inEach = async (work: (db: Database) => unknown): Promise<unknown[]> => [
  await resultIn(1, work),
  await resultIn(2, work),
  await resultIn(3, work),
];

const valuesOf = (sql: string, ...params: number[]) =>
  inEach((db) => Object.values(db.get(sql, params) ?? {})[0]);

describe('a call of edition 1, of edition 2, and of today', () => {
  it('divides a large whole number, and makes text of it', async () => {
    expect(await valuesOf('SELECT ? / 2', 5_000_000_001)).to.deep.equal([
      2_500_000_000.5, 2_500_000_000, 2_500_000_000,
    ]);
    expect(await valuesOf('SELECT CAST(? AS TEXT)', 5_000_000_001)).to.deep.equal([
      '5000000001.0',
      '5000000001',
      '5000000001',
    ]);
  });

  it('takes a logarithm', async () => {
    expect(await valuesOf('SELECT log(100)')).to.deep.equal([Math.log(100), 2, 2]);
  });

  it('stops the upgrade on pages if it lacks a function of edition 1, even if it catches the error', async () => {
    for (const name of ['REVERSE', 'median']) {
      const db = await openOldState(1, () => openPagedDatabase(new MemoryStore()));
      const call = () => db.get(`SELECT ${name}(1)`);
      expect(() => db.atomically(() => db.get('SELECT typo(1)'))).to.throw(/^no such function/);
      expect(() => db.atomically(() => expect(call).to.throw())).to.throw(FatalError, name);
      db.close();
    }
  });

  it('selects the first of several rows', async () => {
    const firstOf = (source: string) => valuesOf(`SELECT id FROM ${source} WHERE due > 0 LIMIT 1`);
    expect(await firstOf('jobs')).to.deep.equal([2, 1, 1]);
    for (const source of ['(jobs)', "'jobs'"])
      expect(await firstOf(source), source).to.deep.equal([2, 2, 1]);
  });

  it('calls a date function, or a table-valued one', async () => {
    for (const [sql, value] of [
      ["SELECT date('2030-01-01')", '2030-01-01'],
      ["SELECT value FROM json_each('[7]')", 7],
    ] as const) {
      const [first, ...later] = await valuesOf(sql);
      expect(first).to.contain('which edition 1 allows only in queries');
      expect(later).to.deep.equal([value, value]);
    }
  });

  it('reads typed rows', async () => {
    const eb = expressionBuilder<{ jobs: { due: number | boolean } }, 'jobs'>();
    const first = kysely.selectFrom('jobs').where('id', '=', 1);
    const mixed = first.select(eb.fn.coalesce('due', eb.lit(false)).as('v') as never);
    const [one, two, today] = await inEach((db) => all(db, mixed));
    expect([one, two]).to.deep.equal([[{ v: true }], [{ v: true }]]);
    expect(today).to.deep.equal([{ v: 9 }]);
    const byNumber = first.select('id').where('code', 'in', [1] as never);
    expect(await resultIn(2, (db) => all(db, byNumber))).to.deep.equal([]);
    expect(await resultIn(3, (db) => all(db, byNumber))).to.deep.equal([{ id: 1 }]);
  });
});
