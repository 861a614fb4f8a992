/**
 * Executes a migration of the forced tables (rule N7). The outcome follows from the entry and those tables alone, so replicas
 * of all builds migrate or refuse alike. Later releases replay old logs, and must reach the same outcome.
 */

import { assert } from '../../../base/assert.js';
import { FatalError, isMachineFailure, thrownText } from '../../../base/errors.js';
import { orElse } from '../../../base/or-else.js';
import { failureText } from '../../../base/text/failure-text.js';
import type { StateDatabase } from '../../../platform/ports/database.js';
import type { ForcedMigration } from '../../../wire/forced-migration.js';
import { noteLoggedTexts } from '../texts.js';
import { renewIndexes } from '../indexes.js';
import { quotedTextIn } from '../../sql/mistakes.js';
import { meaningOf, tableNamesIn, tablesIn, tablesMadeBy } from '../../sql/schema.js';
import { respell } from '../../sql/spelling.js';
import { catalogOf } from '../../sql/statement-effects.js';
import { MigrationRun } from '../migration-run.js';
import { changedTables, statementsOf } from './changed-tables.js';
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
  assert(progress !== null && db.migrating !== undefined, 'a start has noted the forced tables');
  // Several members may submit the same migration.
  const { statements, indexes = '' } = migration;
  const setsIndexes = statements.length === 0 && migration.version >= progress.version;
  if (!setsIndexes && statements.every(([version]) => version <= progress.version)) return null;
  const refusal = attempt(db, () => migrate(db, migration, progress, indexes));
  // A kept index can block a statement, such as the drop of its column.
  return refusal !== null && indexes !== ''
    ? attempt(db, () => migrate(db, migration, progress, ''))
    : refusal;
}

function attempt(db: StateDatabase, work: () => void): string | null {
  try {
    db.migrating?.(work);
    return null;
  } catch (error) {
    if (error instanceof FatalError) throw error;
    if (isMachineFailure(error))
      throw new FatalError(`a migration ran out of memory: ${thrownText(error)}`);
    return failureText(error);
  }
}

function migrate(
  db: StateDatabase,
  migration: ForcedMigration,
  progress: ForcedProgress,
  keptIndexes: string,
): void {
  const { version, schema } = migration;
  const [before, tables] = [namesIn(progress), tableNamesIn('the migration', schema)];
  const stored = [...catalogOf(db).values()].map(({ name }) => name.toLowerCase());
  const isForced = (name: string): boolean => before.has(name) || !stored.includes(name);
  const statements = migration.statements.filter(([of]) => of > progress.version);
  // Replicas may have other indexes so far, which could block a statement or change the order of rows.
  renewIndexes(db, tablesMadeBy(keptIndexes).indexes, isForced);
  let { converted } = progress;
  const changed = { ...progress.changed };
  const run = new MigrationRun(
    db,
    new Map(tables.map((name) => [name, 'forced'])),
    new Map(),
    isForced,
    true,
  );
  for (const [at, [of, , sql]] of statements.entries()) {
    if (statements[at - 1]?.[0] !== of)
      for (const table of changedTables(db, statementsOf(statements, of))) changed[table] = of;
    const { rowWrites } = run;
    runStatement(db, run, sql);
    if (run.rowWrites > rowWrites && migration.texts !== undefined) converted = of;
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
  renewIndexes(db, wanted.indexes, isForced);
  if (statements.length === 0) return;
  if (migration.enforcesForeignKeys) expectParents(db, tables);
  if (migration.texts !== undefined) noteLoggedTexts(db, migration.texts);
  respell(db, schema);
  const done = [...progress.done, ...statements.map(keyOfStatement)];
  noteProgress(db, {
    since: progress.since,
    version,
    settled: Math.max(version, progress.settled),
    tables,
    done,
    converted,
    ...(Object.keys(changed).length > 0 && { changed }),
  });
}

/** Ends the trial of a migration, so that its changes are undone. */
class TrialEnd extends Error {}

/** Names a word in double quotes that the migration would read as text. The trial changes only the schema, and is undone. */
export function mistakeInMigration(
  db: StateDatabase,
  { statements }: ForcedMigration,
): string | null {
  const last = statements.findLastIndex(([, , sql]) => sql.includes('"'));
  if (last < 0) return null;
  let found: string | null = null;
  attempt(db, () => {
    for (const [, , sql] of statements.slice(0, last + 1)) {
      const [mistake] = quotedTextIn(db, sql);
      if (mistake !== undefined) found ??= `${mistake}, in SQL: ${sql}`;
      if (/^(?:create|alter|drop) /.test(meaningOf(sql))) orElse(() => db.exec(sql), undefined);
    }
    throw new TrialEnd();
  });
  return found;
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
