/** Assembles what a service of edition 3 adds. */

import { forEveryReplica } from '../compat/earlier-replica.js';
import type { Schemas, ServiceInput, Update } from '../contract/contract.js';
import type { Operations } from '../contract/operations.js';
import type { StatementGuard } from '../guard/statement-guard.js';
import type { FileColumn } from '../merged/file-columns.js';
import type { NameHistory } from '../merged/name-history.js';
import type { MergedTables } from '../merged/tables.js';
import { PlainTables } from '../recorded/plain-tables.js';
import { type RecordedWrites, recordedWritesOf } from '../recorded/recording.js';
import type { LoggedMigrations } from '../releases/forced/logged.js';
import { progressIn } from '../releases/forced/progress.js';
import { type RecordedData, recordedDataOf } from '../releases/recorded-data.js';

export interface Recording extends Omit<RecordedWrites, 'reload'>, RecordedData {
  /** Whether replicas keep the values that `layout` lacks (rule N14). */
  readonly keepsSpare: boolean;
}

interface ServiceParts {
  readonly tables: MergedTables;
  readonly history: NameHistory;
  readonly updates: Operations<Update>;
  readonly guard: StatementGuard;
  readonly migrations: LoggedMigrations | null;
  readonly fileColumns: readonly FileColumn[];
}

/** Returns undefined for editions 1 and 2. Throws InvariantError for a wrong `logs`. */
export function recordingOf(
  definition: ServiceInput<Schemas, Schemas>,
  parts: ServiceParts,
): Recording | undefined {
  const { tables, migrations } = parts;
  if (migrations === null) return undefined;
  const plain = new PlainTables(tables);
  const writes = recordedWritesOf(definition, {
    ...parts,
    plain,
    forcedTablesIn: (db) => progressIn(db)?.tables ?? [],
  });
  return {
    ...writes,
    ...recordedDataOf({ ...parts, plain, migrations, onNewTables: (db) => writes.reload(db) }),
    decide: forEveryReplica(writes),
    keepsSpare: true,
  };
}
