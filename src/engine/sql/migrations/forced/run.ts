/**
 * Executes a migration of the forced tables (rule N7). The outcome follows from the entry and those tables alone, so replicas
 * of all builds migrate or refuse alike. Later releases replay old logs, and must reach the same outcome.
 */

import { assert } from '../../../../base/assert.js';
import { FatalError, isMachineFailure, thrownText } from '../../../../base/errors.js';
import { failureText } from '../../../../base/text/failure-text.js';
import type { StateDatabase } from '../../../../platform/ports/database.js';
import type { ForcedMigration } from '../../../../wire/forced-migration.js';
import { renewIndexes } from '../indexes.js';
import { tableNamesIn, tablesIn, tablesMadeBy } from '../../schema.js';
import { respell } from '../../spelling.js';
import { catalogOf } from '../../statement-effects.js';
import { MigrationRun } from '../migration-run.js';
import { offendingRow } from './offending-row.js';
import {
  type ForcedProgress,
  keyOfStatement,
  namesIn,
  noteProgress,
  progressIn,
} from './progress.js';
import { targetOf } from './targets.js';

/** Returns null, or the reason why nothing has changed. Throws FatalError if the machine fails. */
export function runForcedMigration(db: StateDatabase, migration: ForcedMigration): string | null {
  const progress = progressIn(db);
  assert(
    progress !== null && db.migrating !== undefined,
    'only edition 3 migrates through the log',
  );
  // Several members may submit the same migration.
  if (migration.statements.every(([version]) => version <= progress.version)) return null;
  try {
    db.migrating(() => migrate(db, migration, progress));
    return null;
  } catch (error) {
    if (error instanceof FatalError) throw error;
    if (isMachineFailure(error))
      throw new FatalError(`a migration ran out of memory: ${thrownText(error)}`);
    return failureText(error);
  }
}

function migrate(db: StateDatabase, migration: ForcedMigration, progress: ForcedProgress): void {
  const { version, schema } = migration;
  const [before, tables] = [namesIn(progress), tableNamesIn('the migration', schema)];
  const stored = [...catalogOf(db).values()].map(({ name }) => name.toLowerCase());
  const isForced = (name: string): boolean => before.has(name) || !stored.includes(name);
  const statements = migration.statements.filter(([of]) => of > progress.version);
  // Each build has its own indexes, which could block a statement or change the order of rows.
  renewIndexes(db, new Map(), isForced);
  const run = new MigrationRun(
    db,
    new Map(tables.map((name) => [name, 'forced'])),
    new Map(),
    isForced,
  );
  for (const [at, [of, , sql]] of statements.entries()) {
    runStatement(db, run, sql);
    if (statements[at + 1]?.[0] !== of) run.step([], at === statements.length - 1);
  }
  const [wanted, made] = [tablesMadeBy(schema), tablesIn(db, isForced).tables];
  const differences = [
    ...made.filter((table) => !wanted.tables.includes(table)).map((table) => `there: ${table}`),
    ...wanted.tables.filter((table) => !made.includes(table)).map((table) => `wanted: ${table}`),
  ];
  assert(
    differences.length === 0,
    `it does not produce the tables of schema.forced (${differences.join('; ')})`,
  );
  if (migration.enforcesForeignKeys) expectParents(db, tables);
  renewIndexes(db, wanted.indexes, isForced);
  respell(db, schema);
  const done = [...progress.done, ...statements.map(keyOfStatement)];
  noteProgress(db, {
    since: progress.since,
    version,
    settled: Math.max(version, progress.settled),
    tables,
    done,
  });
}

function runStatement(db: StateDatabase, run: MigrationRun, sql: string): void {
  const { verb, index } = targetOf(sql);
  const exists = 'SELECT 1 FROM sqlite_schema WHERE lower(name) = ?';
  if (verb === 'drop' && index !== undefined && db.get(exists, [index]) === undefined) return;
  try {
    run.statement(sql);
  } catch (cause) {
    const row = thrownText(cause).includes('constraint failed') ? offendingRow(db, sql) : null;
    throw row === null
      ? cause
      : new Error(`the row ${row} breaks a constraint: ${thrownText(cause)}`);
  }
}

function expectParents(db: StateDatabase, tables: readonly string[]): void {
  for (const table of tables) {
    const orphan = db.get<{ parent: string }>('SELECT parent FROM pragma_foreign_key_check(?)', [
      table,
    ]);
    assert(
      orphan === undefined,
      `it leaves a row of ${table} without its parent in ${orphan?.parent}`,
    );
  }
}
