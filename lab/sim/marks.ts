/**
 * Adds marks to a service: operations that take as long as their arguments say, and a next version. That version
 * counts in tens, so a missing or repeated migration shows.
 */

import { z } from 'zod';
import type { Database } from '../../src/ports/database.js';
import type { Ordering } from '../../src/service/contract.js';
import { defineService, inputOfService, type Service } from '../../src/service/define.js';
import { withTraps } from './faults/failing-apply.js';
import { spend } from './simulated-watchdog.js';
import type { World } from './world.js';

export interface MarkedService extends Service {
  /** Absent in the last version. */
  readonly next?: MarkedService;
}

/** The code takes `ms`, or for ever if that is null. With `at`, it is slow only on that machine. */
const args = z.object({ key: z.string(), ms: z.int().nullable(), at: z.string().optional() });
export type Mark = z.output<typeof args>;

const ORDERINGS = ['causal', 'forced'] as const;

function work(_: Database, { ms, at }: Mark): undefined {
  spend((machine) => ((at ?? machine) === machine ? (ms ?? Number.POSITIVE_INFINITY) : 0));
}

export const withMarks = (plain: Service): MarkedService => ({
  ...versionOf(plain, false),
  next: versionOf(plain, true),
});

function versionOf(plain: Service, isNext: boolean): Service {
  const base = inputOfService(plain);
  const version = base.version + Number(isNext);
  const column = 'note TEXT';
  const schemaOf = (ordering: Ordering): string =>
    `${base.schema?.[ordering] ?? ''};
     CREATE TABLE ${ordering}_marks (key TEXT PRIMARY KEY, n INTEGER${isNext ? `, ${column}` : ''}) WITHOUT ROWID`;
  const migration = ORDERINGS.map(
    (each) => `ALTER TABLE ${each}_marks ADD COLUMN ${column}; UPDATE ${each}_marks SET n = 10 * n`,
  );
  const visible = ORDERINGS.map((each) => `SELECT * FROM ${each}_marks ORDER BY key`);
  const mark = <Kind extends Ordering>(ordering: Kind, isSlow = true) => ({
    ...{ about: 'Counts a key', ordering, args },
    apply(db: Database, given: Mark) {
      db.run(
        `INSERT INTO ${ordering}_marks (key, n) VALUES (?, ?) ON CONFLICT DO UPDATE SET n = n + excluded.n`,
        [given.key, isNext ? 10 : 1],
      );
      if (isSlow) work(db, given);
      return null;
    },
  });
  const service = defineService({
    ...{ ...base, version },
    schema: { causal: schemaOf('causal'), forced: schemaOf('forced') },
    migrations: { ...base.migrations, ...(isNext ? { [version]: migration.join(';') } : {}) },
    ...(base.visibleState && { visibleState: [...base.visibleState, ...visible] }),
    queries: {
      ...base.queries,
      work: { about: 'Takes time', args, run: (db, given) => work(db, given) ?? null },
    },
    updates: {
      ...base.updates,
      ...{ mark: mark('causal'), forcedMark: mark('forced') },
      checkedMark: { ...mark('causal', false), check: work },
      ...(isNext ? { newMark: mark('causal'), newForcedMark: mark('forced') } : {}),
    },
  });
  return withTraps(service);
}

/** At rest, a mark counts once wherever it exists. A mark that certainly failed exists nowhere. */
export function markProblems({ replicas }: World, key: string, hasFailed: boolean): string[] {
  return replicas.flatMap(({ name, database, service }) => {
    const once = 'next' in service ? 1 : 10;
    const row = database?.get<{ n: number }>(
      'SELECT n FROM (SELECT key, n FROM causal_marks UNION ALL SELECT key, n FROM forced_marks) WHERE key = ?',
      [key],
    );
    if (row === undefined || (row.n === once && !hasFailed)) return [];
    return [`${name} counts ${row.n} for the mark ${key}, not ${hasFailed ? 0 : once}`];
  });
}
