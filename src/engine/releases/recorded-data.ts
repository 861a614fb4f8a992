/** Takes the data from one release to the next: their notes, and their forced tables (rules N4, N7, N17). */

import type { StateDatabase } from '../../platform/ports/database.js';
import type { ForcedMigration } from '../../wire/forced-migration.js';
import type { StatementGuard } from '../guard/statement-guard.js';
import type { FileColumn } from '../merged/file-columns.js';
import type { NameHistory } from '../merged/name-history.js';
import type { PlainTables } from '../recorded/plain-tables.js';
import { FileScopes } from './file-scopes.js';
import type { LoggedMigrations } from './forced/logged.js';
import { runForcedMigration } from './forced/run.js';
import { expectMovesKept, noteMoves } from './stored-moves.js';

export interface RecordedData {
  /** Null without file columns. */
  readonly fileScopes: FileScopes | null;
  /** Returns the migration that the forced tables still lack for this build, or null. */
  pendingMigration(db: StateDatabase, logsIndexes?: boolean): ForcedMigration | null;
  /** Describes each migration that was edited after these data had run it. */
  editedMigrations(db: StateDatabase): string[];
  /** Executes a migration of any build. Returns null, or the reason why nothing has changed. */
  migrate(db: StateDatabase, migration: ForcedMigration): string | null;
  /** Throws FatalError if logged writes or stored files would mean something else than they did for these data. */
  expectData(db: StateDatabase): void;
  /** Readies new data, before `note`. */
  found(db: StateDatabase): void;
  /** Stores what `expectData` compares. Call it whenever a database has got new data. */
  note(db: StateDatabase): void;
}

interface Parts {
  readonly history: NameHistory;
  readonly plain: PlainTables;
  readonly guard: StatementGuard;
  readonly migrations: LoggedMigrations;
  readonly fileColumns: readonly FileColumn[];
  readonly onNewTables: (db: StateDatabase) => void;
}

export function recordedDataOf(parts: Parts): RecordedData {
  const { history, plain, guard, migrations, fileColumns, onNewTables } = parts;
  const fileScopes = fileColumns.length === 0 ? null : new FileScopes(fileColumns, history);
  return {
    fileScopes,
    pendingMigration: (db, logsIndexes) => migrations.pendingIn(db, logsIndexes),
    editedMigrations: (db) => migrations.editsIn(db),

    migrate(db, migration) {
      onNewTables(db);
      migrations.reload(db);
      guard.forgetStatements();
      return runForcedMigration(db, migration);
    },

    expectData(db) {
      expectMovesKept(db, history);
      plain.expectKept(db);
      fileScopes?.expectKept(db);
    },

    found: (db) => plain.found(db),

    note(db) {
      onNewTables(db);
      migrations.reload(db);
      noteMoves(db, history);
      fileScopes?.note(db);
    },
  };
}
