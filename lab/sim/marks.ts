/**
 * Adds marks to a service: operations that take as long as their arguments say, and a next version. That version
 * counts in tens, so a missing or repeated migration shows.
 */

import { z } from 'zod';
import { HearsayError } from '../../src/base/errors.js';
import type { Database } from '../../src/platform/ports/database.js';
import { type Refusal, refuse } from '../../src/base/refusal.js';
import { defineUpdate, type Ordering } from '../../src/engine/contract/contract.js';
import { defineService, inputOfService, type Service } from '../../src/engine/contract/define.js';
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

/** The update is refused if the mark `unless` exists. */
const guardedArgs = z.object({ key: z.string(), unless: z.string().nullable() });
type Guarded = z.output<typeof guardedArgs>;

/** How often each key is marked. The padding only makes the answer large. */
export type MarksAnswer = { marks: Record<string, number>; padding: string };

const ORDERINGS = ['causal', 'forced'] as const;

function work(_: Database, { ms, at }: Mark): undefined {
  spend((machine) => ((at ?? machine) === machine ? (ms ?? Number.POSITIVE_INFINITY) : 0));
}

function marksIn(db: Database, prefix: string, once: number): MarksAnswer['marks'] {
  const rows = db.all<{ key: string; n: number }>(
    'SELECT key, n FROM (SELECT key, n FROM causal_marks UNION ALL SELECT key, n FROM forced_marks) WHERE key GLOB ? ORDER BY key',
    [`${prefix}*`],
  );
  return Object.fromEntries(rows.map(({ key, n }) => [key, n / once]));
}

function guard(db: Database, ordering: Ordering, { unless }: Guarded): Refusal | undefined {
  const found = db.get(`SELECT 1 FROM ${ordering}_marks WHERE key = ?`, [unless]);
  return found === undefined ? undefined : refuse(`${unless} is marked`);
}

/** `changed` has further changes for the next version. */
export const withMarks = (plain: Service, changed = plain): MarkedService => ({
  ...versionOf(plain, false),
  next: versionOf(changed, true),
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
  const once = isNext ? 10 : 1;
  const count = (db: Database, ordering: Ordering, key: string): null => {
    db.run(
      `INSERT INTO ${ordering}_marks (key, n) VALUES (?, ?) ON CONFLICT DO UPDATE SET n = n + excluded.n`,
      [key, once],
    );
    return null;
  };
  const mark = <Kind extends Ordering>(ordering: Kind, isSlow = true) => ({
    ...{ about: 'Counts a key', ordering, args },
    apply(db: Database, given: Mark) {
      count(db, ordering, given.key);
      if (isSlow) work(db, given);
      return null;
    },
  });
  const guarded = { about: 'Counts a key, unless another key is marked', args: guardedArgs };
  const service = defineService({
    ...{ ...base, version },
    schema: {
      causal: `${schemaOf('causal')}; CREATE INDEX marks_by_count ON causal_marks (n)`,
      forced: schemaOf('forced'),
    },
    migrations: { ...base.migrations, ...(isNext ? { [version]: migration.join(';') } : {}) },
    ...(base.visibleState && { visibleState: [...base.visibleState, ...visible] }),
    queries: {
      ...base.queries,
      work: { about: 'Takes time', args, run: (db, given) => work(db, given) ?? null },
      marked: {
        about: 'Lists the keys that have so many causal marks, each with its forced marks',
        args: z.object({ times: z.int() }),
        // Odd counts follow an interval, and even counts a range.
        run: (db, { times }) =>
          db.all(
            `SELECT key, forced.n / ? AS forced FROM causal_marks AS causal LEFT JOIN forced_marks AS forced USING (key)
             WHERE ${times % 2 === 0 ? 'causal.n = ?2' : 'causal.n BETWEEN ?2 AND ?2'} ORDER BY key`,
            [once, times * once],
          ),
      },
      marks: {
        about: 'Counts the marks with a prefix',
        args: z.object({ prefix: z.string(), padding: z.int() }),
        run(db, { prefix, padding }): MarksAnswer {
          const marks = marksIn(db, prefix, once);
          // The text changes with the marks. Otherwise differences would keep a device's log too short for a summary.
          return { marks, padding: String(Object.keys(marks).length % 10).repeat(padding) };
        },
      },
    },
    updates: {
      ...base.updates,
      ...{ mark: mark('causal'), forcedMark: mark('forced') },
      checkedMark: { ...mark('causal', false), check: work },
      guardedMark: defineUpdate({
        ...guarded,
        ordering: 'causal',
        check: (db, given) => guard(db, 'causal', given),
        apply: (db, { key }) => void count(db, 'causal', key),
      }),
      forcedGuardedMark: defineUpdate({
        ...guarded,
        ordering: 'forced',
        apply: (db, given) => guard(db, 'forced', given) ?? count(db, 'forced', given.key),
      }),
      lookedUpMark: defineUpdate({
        about: 'Counts a key, unless the lookup gets another key',
        ordering: 'causal',
        args: guardedArgs,
        lookup: {
          found: z.object({ found: z.string() }),
          async look({ key, unless }) {
            if (unless !== null) throw new HearsayError('INVALID', `${unless} is unknown outside`);
            return { found: key };
          },
        },
        apply: (db, { found }) => void count(db, 'causal', found),
      }),
      ...(isNext ? { newMark: mark('causal'), newForcedMark: mark('forced') } : {}),
    },
  });
  return withTraps(service);
}

/** Returns the marks at the first replica. The final comparison of hashes covers the other replicas. */
export function marksAt({ replicas: [first] }: World, prefix: string): MarksAnswer['marks'] {
  if (first?.database == null) return {};
  return marksIn(first.database, prefix, 'next' in first.service ? 1 : 10);
}

/** At rest, a mark counts once wherever it exists. A mark that certainly failed exists nowhere. */
export function markProblems({ sites }: World, key: string, hasFailed: boolean): string[] {
  return sites.flatMap(({ name, database, service }) => {
    const once = 'next' in service ? 1 : 10;
    const row = database?.get<{ n: number }>(
      'SELECT n FROM (SELECT key, n FROM causal_marks UNION ALL SELECT key, n FROM forced_marks) WHERE key = ?',
      [key],
    );
    if (row === undefined || (row.n === once && !hasFailed)) return [];
    return [`${name} counts ${row.n} for the mark ${key}, not ${hasFailed ? 0 : once}`];
  });
}
