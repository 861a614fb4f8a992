/**
 * Adds marks to a service: operations that take as long as their arguments say, and a next version. That version
 * counts forced marks in tens too, so a missing or repeated migration shows. The causal marks are a merged table.
 */

import { z } from 'zod';
import { HearsayError } from '../../../src/base/errors.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { type Refusal, refuse } from '../../../src/base/refusal.js';
import { defineUpdate, type Ordering } from '../../../src/engine/contract/contract.js';
import { defineService, inputOfService, type Service } from '../../../src/engine/service/define.js';
import type { MergedDatabase } from '../../../src/engine/contract/table-definition.js';
import type { WrittenKey } from '../../../src/wire/history/change.js';
import { withTraps } from '../faults/failing-apply.js';
import { spend } from '../hosts/simulated-watchdog.js';
import type { World } from '../world.js';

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

const MERGED = { key: { key: z.string() }, counters: ['n'], indexes: [['n']] } as const;
const NEXT_MERGED = { ...MERGED, columns: { note: z.string().default('') } };
type MergedMarks = MergedDatabase<{ causal_marks: typeof NEXT_MERGED }>;

const CAUSAL_MARKS = ['mark', 'checkedMark', 'guardedMark', 'lookedUpMark', 'newMark'];

/** Returns the keys that the change feed must list for a mark. */
export const keysInMarks = (operation: string, key: string): WrittenKey[] =>
  CAUSAL_MARKS.includes(operation) ? [{ table: 'causal_marks', key: { key } }] : [];

function work(_: Database, { ms, at }: Mark): undefined {
  spend((machine) => ((at ?? machine) === machine ? (ms ?? Number.POSITIVE_INFINITY) : 0));
}

/** The log converts the forced marks under any build (rule N7). So they count in tens once the migration has added that column. */
function marksIn(db: Database, prefix: string): MarksAnswer['marks'] {
  const hasTens = 'tens' in (db.get('SELECT * FROM forced_marks LIMIT 1') ?? {});
  const rows = db.all<{ key: string; n: number; unit: number }>(
    `SELECT * FROM (SELECT key, n, 1 AS unit FROM causal_marks UNION ALL SELECT key, ${hasTens ? 'tens' : 'n'}, ? FROM forced_marks)
     WHERE key GLOB ? ORDER BY key`,
    [hasTens ? 10 : 1, `${prefix}*`],
  );
  return Object.fromEntries(rows.map(({ key, n, unit }) => [key, n / unit]));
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
  const column = 'tens INTEGER';
  const migration = `ALTER TABLE forced_marks ADD COLUMN ${column};UPDATE forced_marks SET tens = 10 * n`;
  const visible = ORDERINGS.map((each) => `SELECT * FROM ${each}_marks ORDER BY key`);
  const count = (db: Database, ordering: Ordering, key: string): null => {
    if (ordering === 'causal') {
      const merged = db as MergedMarks;
      merged.ensure('causal_marks', { key });
      merged.add('causal_marks', { key }, { n: 1 });
      return null;
    }
    db.run(
      isNext
        ? 'INSERT INTO forced_marks VALUES (?, 1, 10) ON CONFLICT DO UPDATE SET n = n + 1, tens = tens + 10'
        : 'INSERT INTO forced_marks (key, n) VALUES (?, 1) ON CONFLICT DO UPDATE SET n = n + 1',
      [key],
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
  const newMark = {
    ...mark('causal'),
    apply(db: Database, { key }: Mark) {
      count(db, 'causal', key);
      // The earlier version keeps this write as a spare value (rule N14).
      (db as MergedMarks).patch('causal_marks', { key }, { note: 'new' });
    },
  };
  const guarded = { about: 'Counts a key, unless another key is marked', args: guardedArgs };
  const service = defineService({
    ...{ ...base, version },
    tables: { ...base.tables, causal_marks: isNext ? NEXT_MERGED : MERGED },
    schema: {
      ...base.schema,
      forced: `${base.schema?.forced ?? ''};
     CREATE TABLE forced_marks (key TEXT PRIMARY KEY, n INTEGER${isNext ? `, ${column}` : ''}) WITHOUT ROWID`,
    },
    migrations: { ...base.migrations, ...(isNext ? { [version]: migration } : {}) },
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
            `SELECT key, forced.n AS forced FROM causal_marks AS causal LEFT JOIN forced_marks AS forced USING (key)
             WHERE ${times % 2 === 0 ? 'causal.n = ?1' : 'causal.n BETWEEN ?1 AND ?1'} ORDER BY key`,
            [times],
          ),
      },
      marks: {
        about: 'Counts the marks with a prefix',
        args: z.object({ prefix: z.string(), padding: z.int() }),
        run(db, { prefix, padding }): MarksAnswer {
          const marks = marksIn(db, prefix);
          // The text changes with the marks. Otherwise differences would keep a device's log too short for a summary.
          return { marks, padding: String(Object.keys(marks).length % 10).repeat(padding) };
        },
      },
    },
    updates: {
      ...base.updates,
      ...{ mark: mark('causal'), forcedMark: mark('forced') },
      checkedMark: {
        ...mark('causal', false),
        check: work,
        logs: 'call',
      },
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
      ...(isNext ? { newMark, newForcedMark: mark('forced') } : {}),
    },
  });
  return withTraps(service);
}

/** Returns the marks at the first replica. The final comparison of hashes covers the other replicas. */
export function marksAt({ replicas: [first] }: World, prefix: string): MarksAnswer['marks'] {
  if (first?.database == null) return {};
  return marksIn(first.database, prefix);
}

/** At rest, a mark counts once wherever it exists. A mark that certainly failed exists nowhere. */
export function markProblems({ sites }: World, key: string, hasFailed: boolean): string[] {
  return sites.flatMap(({ name, database }) => {
    const count = database === null ? undefined : marksIn(database, key)[key];
    if (count === undefined || (count === 1 && !hasFailed)) return [];
    return [`${name} counts ${count} for the mark ${key}, not ${hasFailed ? 0 : 1}`];
  });
}
