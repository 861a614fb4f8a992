/** Finds the missing row that an update with `logs: 'call'` would edit, or the forced table that it would write (rules N9, N11). Also finds a refusal that it would drop, a mistake in its SQL, a misread row, a datetime that is too long, and a counter that could wrap. */

import { assert } from '../../base/assert.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import { overflowIn } from '../merged/counter-range.js';
import type { MergedTables } from '../merged/tables.js';
import type { MergedWrite } from '../merged/write.js';
import type { Access, LentDatabase } from '../guard/statement-guard.js';
import { droppedBy, forecastOf, type Run } from './call-forecast.js';
import { missingIn, missingParentIn, needsIn } from './needed-rows.js';
import { forcedWriteIn } from './recorder.js';
import { StatementRecorder } from './statements.js';
import type { ServiceDatabase } from '../contract/service-database.js';

/** An `optional` stage only seeks a mistake of the service. So a call that is too slow for that stage passes. */
export type CheckStage = 'required' | 'optional';

export interface CheckedCall {
  readonly operation: string;
  readonly tables: MergedTables;
  readonly lend: <Result>(access: Access, use: (db: LentDatabase) => Result) => Result;
  /** Returns a mistake that the guard has found in a statement of `apply`. */
  readonly mistake: () => string | undefined;
  /** Must see the same time and random numbers in each run. */
  readonly apply: (db: ServiceDatabase) => unknown;
  readonly onStage: (stage: CheckStage) => void;
}

/** Returns a dropped refusal, the refusal for a forced table or for the first missing row, or null. Leaves `db` as it is. */
export function missingInCall(db: StateDatabase, call: CheckedCall): string | null {
  const { tables, lend, apply, onStage } = call;
  const missingAfter = ({ misreading }: LentDatabase, { dropped, writes }: Run): string | null =>
    call.mistake() ??
    misreading ??
    dropped ??
    forcedWriteIn(call.operation, writes) ??
    parentRemovalIn(call.operation, writes) ??
    missingIn(db, writes, needsIn(writes)) ??
    missingParentIn(db, writes) ??
    longDatetimeIn(writes) ??
    overflowIn(db, writes);
  onStage(tables.size === 0 ? 'optional' : 'required');
  const [foreseen, needsTrial] = lend('apply-causal', (lent) => {
    const forecast = forecastOf(tables, apply, lent);
    const missing = missingAfter(lent, forecast);
    // A skipped statement may hide a later write to a forced table, or to a reference.
    const isInDoubt =
      missing !== null ||
      [...tables.values()].some(({ isForced, references }) => isForced || references.length > 0);
    onStage(isInDoubt ? 'required' : 'optional');
    return [missing, forecast.skipped.length > 0 && (isInDoubt || forecast.isUncertain())] as const;
  });
  if (!needsTrial) return foreseen;
  // Trials cannot nest. A refusal only ends a dry run, and the replica then checks that update again (rule A27).
  if (db.isInTrial === true) return foreseen ?? 'the update needs a check of its own';
  // The count of a skipped statement was a guess, so the statements run before the update is refused.
  assert(db.inTrial !== undefined, 'the database cannot undo a trial');
  return db.inTrial(() =>
    lend('apply-causal', (writable) => {
      const writes: MergedWrite[] = [];
      const recorder = new StatementRecorder(writable, tables, [], writes, 'call');
      return missingAfter(writable, { writes, dropped: droppedBy(apply, recorder) });
    }),
  );
}

/** Each replica would cascade by its own build, so no logged call cascades (rule N20). */
function parentRemovalIn(operation: string, writes: readonly MergedWrite[]): string | null {
  const removal = writes.find(
    ({ method, table }) => method.startsWith('remove') && table.referrers.length > 0,
  );
  if (removal === undefined) return null;
  return `other rows refer to ${removal.table.name}, so a logged call cannot remove its rows: remove \`logs: 'call'\` from ${operation}`;
}

function longDatetimeIn(writes: readonly MergedWrite[]): string | null {
  for (const write of writes) {
    const changes = new Map(write.method === 'patch' ? write.changes : []);
    for (const [at, column] of write.table.columns.entries()) {
      const value = 'values' in write ? write.values[at] : changes.get(column.name);
      const why = column.whyTooLong(value ?? null);
      if (why !== undefined) return why;
    }
  }
  return null;
}
