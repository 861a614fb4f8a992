/** The built-in forced update that migrates the forced tables (rule N7). Only a member submits it. */

export const MIGRATE = '!migrate';

/** A statement of a migration, with its position in that version's text. */
export type MigrationStatement = readonly [version: number, position: number, sql: string];

/** The arguments of the update. A replica of any build can execute them. */
export type ForcedMigration = {
  readonly version: number;
  readonly statements: readonly MigrationStatement[];
  /** The `schema.forced` that the statements must produce. */
  readonly schema: string;
  readonly enforcesForeignKeys: boolean;
};
