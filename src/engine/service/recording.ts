/** Assembles what a service of edition 3 adds, and the part of it that edition 2 needs. */

import { forEveryReplica } from '../compat/earlier-replica.js';
import type { Schemas, ServiceInput, Update } from '../contract/contract.js';
import type { Operations } from '../contract/operations.js';
import type { StatementGuard } from '../guard/statement-guard.js';
import type { FileColumn } from '../merged/file-columns.js';
import type { NameHistory } from '../merged/name-history.js';
import type { MergedTables } from '../merged/tables.js';
import { type Following, followingOf } from '../recorded/following.js';
import { PlainTables } from '../recorded/plain-tables.js';
import { type RecordedWrites, recordedWritesOf } from '../recorded/recording.js';
import { progressIn } from '../releases/forced/progress.js';
import type { Migrations } from '../releases/migrations.js';
import { type RecordedData, recordedDataOf } from '../releases/recorded-data.js';
import { tableNamesIn } from '../sql/schema.js';

export interface Recording extends Omit<RecordedWrites, 'reload'>, RecordedData {
  /** Whether replicas keep the values that `layout` lacks (rule N14). */
  readonly keepsSpare: boolean;
  /** Digests the migrations that have SQL (rule N5). Undefined if an earlier release has built the service. */
  readonly sqlDigest: string | undefined;
}

interface ServiceParts {
  readonly tables: MergedTables;
  readonly history: NameHistory;
  readonly updates: Operations<Update>;
  readonly guard: StatementGuard;
  readonly migrations: Migrations;
  readonly fileColumns: readonly FileColumn[];
}

/** Returns undefined for editions 1 and 2. Throws InvariantError for a wrong `logs`. */
export function recordingOf(
  definition: ServiceInput<Schemas, Schemas>,
  parts: ServiceParts,
): Recording | undefined {
  const { tables } = parts;
  const { logged: migrations } = parts.migrations;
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
    sqlDigest: parts.migrations.sqlDigest,
  };
}

/** Returns undefined unless the service has edition 2. Edition 1 executes SQL differently. */
export function followingIn(
  definition: ServiceInput<Schemas, Schemas>,
  parts: ServiceParts,
): Following | undefined {
  if (definition.edition !== 2) return undefined;
  const { tables, migrations } = parts;
  const build = (): RecordedWrites =>
    recordedWritesOf(definition, {
      ...parts,
      updates: new Map(),
      plain: new PlainTables(tables),
      forcedTablesIn: () => tableNamesIn(definition.name, definition.schema?.forced ?? ''),
    });
  return followingOf(build, tables.size > 0, migrations.sqlDigest);
}
