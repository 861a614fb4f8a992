import { expect } from 'chai';
import { z } from 'zod';
import type { Database } from '../../../src/platform/ports/database.js';
import { SeededRandom } from '../../../src/base/random.js';
import {
  ConvergenceError,
  convergenceProperty,
  type ConvergenceSummary,
} from '../../../src/tools/kit/convergence/kit.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { kv } from '../../../src/services/kv/kv.js';
import { movies } from '../../../src/services/movies/movies.js';
import { openSqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { randomKvUpdate, randomMoviesUpdate } from '../../engine/random-updates.js';
import { smallSource } from '../../services/movies/small-data.js';

describe('convergence kit', function () {
  this.timeout(60_000);
  it('movies converge', async () => {
    const database = await openSqlDatabase();
    const summary = convergenceProperty(movies, {
      database,
      random: new SeededRandom(1),
      makeUpdate: randomMoviesUpdate,
      source: smallSource(),
    });
    database.close();
    expect(summary.updates).to.equal(1200);
    expect(summary.reorderings).to.be.greaterThan(150);
  });

  it('kv converges', async () => {
    const database = await openSqlDatabase();
    const summary = convergenceProperty(kv, {
      database,
      random: new SeededRandom(1),
      makeUpdate: randomKvUpdate,
    });
    database.close();
    expect(summary.reorderings).to.be.greaterThan(150);
  });

  /** Services with one mistake each, and what the message must say of it. */
  const broken: [mistake: string, service: Service, counterexample: RegExp][] = [
    [
      'last writer by arrival',
      register((db, { value }) => {
        db.run('DELETE FROM register');
        db.run('INSERT INTO register VALUES (0, ?, 0)', [value]);
      }),
      /does not converge.*(?:\n {2}#\d+ set .*){2}\nexecuted as (#\d+) (#\d+).*\n.*\nexecuted as \2 \1/,
    ],
    [
      'adding only over a smaller stamp',
      register((db, { value }, stamp) => {
        db.run(
          `INSERT INTO register VALUES (0, ?, ?)
           ON CONFLICT DO UPDATE SET value = value + excluded.value, stamp = excluded.stamp
           WHERE excluded.stamp > stamp`,
          [value, stamp],
        );
      }),
      /does not converge/,
    ],
    [
      'delete without tombstone',
      register((db, { value }, stamp) => {
        if (value === 1) db.run('DELETE FROM register WHERE stamp < ?', [stamp]);
        else {
          db.run(
            `INSERT INTO register VALUES (0, ?, ?)
             ON CONFLICT DO UPDATE SET value = excluded.value, stamp = excluded.stamp
             WHERE excluded.stamp > stamp`,
            [value, stamp],
          );
        }
      }),
      /only there:\n {2}none(?:$|\nexecuted)/,
    ],
    [
      'a mean kept in floating point',
      register((db, { value }) => {
        db.run(
          `INSERT INTO register VALUES (0, ? / 10.0, 1)
           ON CONFLICT DO UPDATE SET
             value = value + (excluded.value - value) / (stamp + 1), stamp = stamp + 1`,
          [value],
        );
      }),
      /does not converge/,
    ],
    [
      'throwing on a state that was not expected',
      register((db) => {
        const before = db.get<{ value: number }>('SELECT value FROM register');
        if (before !== undefined) throw new Error('exists already');
        db.run('INSERT INTO register VALUES (0, 0, 0)');
      }),
      /apply of #\d+ throws, .*: Error: exists already(?:\n {2}#\d+ .*){2}\nexecuted as #\d+ #\d+$/,
    ],
    [
      'depending on more than the state',
      register(
        (
          (calls) => (db) =>
            db.run('INSERT INTO register VALUES (0, ?, 0) ON CONFLICT DO NOTHING', [calls++])
        )(0),
      ),
      /is not deterministic.*\n {2}#\d+ set [^\n]*\nexecuted as/,
    ],
  ];
  for (const [mistake, service, counterexample] of broken) {
    it(`catches ${mistake}`, async () => {
      const database = await openSqlDatabase();
      const run = () =>
        convergenceProperty(service, {
          database,
          random: new SeededRandom(1),
          makeUpdate: (random) => ({
            operation: 'set',
            args: { value: random.below(10) },
            user: 'x',
          }),
        });
      expect(run).to.throw(ConvergenceError, counterexample);
      database.close();
    });
  }
});

describe('convergence kit, on forget', () => {
  const writeLast: Apply = (db, { value }, stamp) =>
    db.run(
      `INSERT INTO register VALUES (0, ?, ?)
       ON CONFLICT DO UPDATE SET value = excluded.value, stamp = excluded.stamp
       WHERE excluded.stamp > stamp`,
      [value === 0 ? null : value, stamp],
    );
  const runWith = async (sql: string): Promise<() => ConvergenceSummary> => {
    const database = await openSqlDatabase();
    return () =>
      convergenceProperty(
        register(writeLast, (db, before) => db.run(sql, [before])),
        {
          ...{ database, random: new SeededRandom(1) },
          makeUpdate: (random) => ({
            operation: 'set',
            args: { value: random.below(3) },
            user: 'x',
          }),
        },
      );
  };

  it('takes one that deletes tombstones', async () => {
    const run = await runWith('DELETE FROM register WHERE value IS NULL AND stamp < ?');
    expect(run().reorderings).to.be.greaterThan(150);
  });

  it('catches one that deletes what is seen', async () => {
    const run = await runWith('DELETE FROM register WHERE stamp < ?');
    expect(run).to.throw(
      ConvergenceError,
      /^register forgets too much: .* end in a different state\n {2}#(\d+) set .*\nexecuted as #\1; only there:\n.*\nexecuted as #\1, with `forget` after each; only there:\n {2}none$/,
    );
  });
});

type Apply = (
  db: Parameters<Service['apply']>[0],
  args: { value: number },
  stamp: string,
) => unknown;

/** A service with one number, which `apply` writes. */
function register(apply: Apply, forget?: (db: Database, before: string) => unknown): Service {
  return defineService({
    name: 'register',
    version: 1,
    schema: {
      causal: 'CREATE TABLE register (key INTEGER PRIMARY KEY, value, stamp) WITHOUT ROWID',
    },
    visibleState: ['SELECT value FROM register WHERE value IS NOT NULL ORDER BY key'],
    ...(forget === undefined ? {} : { forget }),
    queries: {},
    updates: {
      set: {
        about: 'Write the number',
        ordering: 'causal',
        logs: 'call',
        args: z.object({ value: z.int() }),
        apply(db, args, { stamp }) {
          apply(db, args, stamp);
        },
      },
    },
  });
}
