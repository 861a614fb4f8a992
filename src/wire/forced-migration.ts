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
  /** The indexes that exist when the first statement runs. Such an entry may also have no `statements`, and then only sets the indexes of `schema`. */
  readonly indexes?: string;
  /** A digest of the whole migration, for each version in `statements`. A stored entry may lack it, and then blocks no earlier primary. */
  readonly texts?: Readonly<Record<string, string>>;
};
