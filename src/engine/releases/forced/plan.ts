/**
 * Finds the statements of migrations that belong into the forced log (rule N7). Both runs refuse a statement that uses
 * a table of the other kind, so a wrong choice here changes no data.
 */

import { FatalError } from '../../../base/errors.js';
import type { Database } from '../../../platform/ports/database.js';
import type { MigrationStatement } from '../../../wire/forced-migration.js';
import type { ServiceTables } from '../../sql/schema.js';
import { type ForcedProgress, keyOfStatement, namesIn } from './progress.js';
import { type Target, targetOf } from './targets.js';

interface Step extends Target {
  readonly statement: MigrationStatement;
}

/** `helper` is a table that one version creates and drops. It goes with the other statements of that version. */
type Kind = 'forced' | 'causal' | 'helper';

/** Returns the statements that the forced tables still lack. Throws FatalError if members could not run them alike. */
export function pendingStatements(
  db: Database,
  progress: ForcedProgress,
  all: readonly MigrationStatement[],
  declared: ServiceTables,
): MigrationStatement[] {
  const steps = all
    .filter(([version]) => version > progress.settled)
    .map((statement) => ({ statement, ...targetOf(statement[2]) }));
  const kinds = kindsOf(db, progress, steps, declared);
  const hasForced = ({ statement: [version] }: Step): boolean =>
    steps.some((other, at) => kinds[at] === 'forced' && other.statement[0] === version);
  const pending = steps.filter(
    (step, at) => kinds[at] === 'forced' || (kinds[at] === 'helper' && hasForced(step)),
  );
  expectOwnNames(pending, all, progress);
  return pending.map(({ statement }) => statement);
}

function kindsOf(
  db: Database,
  progress: ForcedProgress,
  steps: readonly Step[],
  declared: ServiceTables,
): Kind[] {
  const forced = namesIn(progress);
  const stored = db.all<{ name: string; owner: string }>(
    'SELECT lower(name) AS name, lower(tbl_name) AS owner FROM sqlite_schema',
  );
  // Tables and indexes share their names.
  const known = new Map(
    stored.map(({ name, owner }): [string, Kind] => [
      name,
      forced.has(owner) ? 'forced' : 'causal',
    ]),
  );
  return steps.map(({ verb, table, index, renamedTo }, at) => {
    const name = table ?? index ?? '';
    const isNew = verb === 'create' && index === undefined;
    // Data that skip a version lack its merged tables.
    const kind = known.get(name) ?? (isNew ? kindOfNew(name, steps.slice(at), declared) : 'causal');
    if (verb === 'drop' || renamedTo !== undefined) known.delete(name);
    if (verb !== 'drop') known.set(index ?? renamedTo ?? name, kind);
    return kind;
  });
}

/** Follows a table from its creation, which is the first step, to the definition. */
function kindOfNew(created: string, steps: readonly Step[], declared: ServiceTables): Kind {
  let name = created;
  for (const { verb, table, renamedTo, statement } of steps) {
    if (table !== name) continue;
    if (verb === 'drop') return statement[0] === steps[0]?.statement[0] ? 'helper' : 'forced';
    name = renamedTo ?? name;
  }
  return [...declared].find(([table]) => table.toLowerCase() === name)?.[1] ?? 'helper';
}

/** A replica of an earlier version still has a causal table under its former name. */
function expectOwnNames(
  pending: readonly Step[],
  all: readonly MigrationStatement[],
  { since, done }: ForcedProgress,
): void {
  const isLocal = (statement: MigrationStatement): boolean =>
    statement[0] > since &&
    !done.includes(keyOfStatement(statement)) &&
    pending.every((step) => step.statement !== statement);
  const former = new Set(all.filter(isLocal).map(([, , sql]) => targetOf(sql).table));
  const taken = pending
    .flatMap(({ table, renamedTo }) => renamedTo ?? table ?? [])
    .find((name) => former.has(name));
  if (taken === undefined) return;
  throw new FatalError(
    `the migrations use the name ${taken} for a causal and for a forced table: give the forced table another name`,
  );
}
