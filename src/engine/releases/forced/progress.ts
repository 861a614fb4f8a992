/** How far the forced tables of a database are migrated. They follow the forced log, and not the running build (rule N7). */

import type { Database, StateDatabase } from '../../../platform/ports/database.js';
import { readNote, writeNote } from '../../sql/schema-notes.js';
import type { MigrationStatement } from '../../../wire/forced-migration.js';

export const PROGRESS_NOTE = 'hearsay_forced_tables';

export interface ForcedProgress {
  /** The version that has created or converted the data. */
  readonly since: number;
  /** The version of the last migration in the log, or else `since`. It follows from the log alone. */
  readonly version: number;
  /** No migration up to this version has a statement left for the log. */
  readonly settled: number;
  readonly tables: readonly string[];
  /** The statements that the log has run, each as `version:position`. */
  readonly done: readonly string[];
  /** The last version whose migration has written rows. The writes of an earlier build might not suit those rows. */
  readonly converted?: number | undefined;
  /** For each result of `changedTables`, the last version that has changed values under the names of an earlier build. */
  readonly changed?: Readonly<Record<string, number>>;
}

/** Returns null for converted data before their first start. */
export const progressIn = (db: Database): ForcedProgress | null =>
  readNote(db, PROGRESS_NOTE) as ForcedProgress | null;

export const noteProgress = (db: StateDatabase, progress: ForcedProgress): void =>
  writeNote(db, PROGRESS_NOTE, progress);

export const namesIn = ({ tables }: ForcedProgress): Set<string> =>
  new Set(tables.map((table) => table.toLowerCase()));

export const keyOfStatement = ([version, position]: MigrationStatement): string =>
  `${version}:${position}`;
