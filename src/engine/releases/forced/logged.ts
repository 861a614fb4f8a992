/** Divides a service's migrations between a replica's start and the forced log (rule N7). */

import { assert } from '../../../base/assert.js';
import type { Database, StateDatabase } from '../../../platform/ports/database.js';
import type { ForcedMigration, MigrationStatement } from '../../../wire/forced-migration.js';
import type { Schemas, ServiceInput } from '../../contract/contract.js';
import { isMerged } from '../merged-migration.js';
import {
  RESERVED_PREFIX,
  type ServiceTables,
  type TableFilter,
  tablesIn,
  tablesMadeBy,
} from '../../sql/schema.js';
import { createdTablesOf } from '../../sql/created-tables.js';
import { nameOf } from '../../sql/syntax.js';
import { catalogOf } from '../../sql/statement-effects.js';
import { blocksMigration } from './blocking-index.js';
import { changedTables } from './changed-tables.js';
import { pendingStatements } from './plan.js';
import {
  type ForcedProgress,
  keyOfStatement,
  namesIn,
  noteProgress,
  progressIn,
} from './progress.js';
import { targetOf } from './targets.js';
import { isDeclaration } from '../../merged/name-history.js';
import { editsIn, type MigrationTexts, noteOwnTexts, textsOf } from '../texts.js';

type Declared = Pick<
  ServiceInput<Schemas, Schemas>,
  'name' | 'version' | 'schema' | 'editionSince' | 'foreignKeys' | 'migrations'
>;

/** What a start runs by itself. */
export interface LocalPart {
  readonly statementsOf: (version: number) => string[];
  readonly mayUse: TableFilter;
}

export class LoggedMigrations {
  readonly #declared: Declared;
  readonly #texts: MigrationTexts;
  readonly #statements: readonly MigrationStatement[];
  readonly #tables: ServiceTables;
  readonly #misread = new WeakMap<Database, ReadonlyMap<string, string>>();

  /** Throws InvariantError for a wrong `editionSince`. */
  constructor(
    declared: Declared,
    steps: ReadonlyMap<number, readonly string[]>,
    tables: ServiceTables,
    oldest: number,
  ) {
    const { name, version, editionSince = version } = declared;
    assert(
      Number.isInteger(editionSince) && editionSince >= 1 && editionSince <= version,
      `editionSince of ${name} must be a version from 1 to ${version}`,
    );
    this.#declared = declared;
    this.#texts = textsOf(steps, oldest, version);
    this.#tables = tables;
    this.#statements = [...steps].flatMap(([to, all]) =>
      all.flatMap((sql, position) => (isDeclaration(sql) ? [] : [[to, position, sql] as const])),
    );
  }

  /** Returns the last version whose whole migration runs at the start. Converted data need one such version. */
  firstVersionFor(db: Database, written: number): number {
    const { version, editionSince = 0 } = this.#declared;
    return progressIn(db)?.since ?? Math.min(Math.max(written + 1, editionSince), version);
  }

  /** Call this once the data have reached the version `since`. */
  localPartIn(db: StateDatabase, since: number): LocalPart {
    const progress = progressIn(db) ?? this.#firstProgress(db, since);
    noteProgress(db, progress);
    const logged = new Set([...progress.done, ...this.#pending(db, progress).map(keyOfStatement)]);
    const local = this.#statements.filter((statement) => !logged.has(keyOfStatement(statement)));
    const forced = namesIn(progress);
    return {
      statementsOf: (version) => local.flatMap(([of, , sql]) => (of === version ? [sql] : [])),
      mayUse: (table) => !forced.has(table),
    };
  }

  /** Ends a start's migration. Returns the forced tables if they belong to another version than this build, or else null. */
  settle(db: StateDatabase): ReadonlySet<string> | null {
    const { version } = this.#declared;
    const progress = progressIn(db) ?? this.#firstProgress(db, version);
    noteOwnTexts(db, this.#texts);
    if (progress.version > version || this.#pending(db, progress).length > 0)
      return namesIn(progress);
    const tables = [...this.#tables].flatMap(([table, kind]) => (kind === 'forced' ? [table] : []));
    noteProgress(db, { ...progress, settled: version, tables });
    return null;
  }

  /** Returns what this build must submit, or null. With `logsIndexes`, that may be only a change of the indexes. */
  pendingIn(db: Database, logsIndexes = false): ForcedMigration | null {
    const { version, schema: { forced: schema = '' } = {}, foreignKeys } = this.#declared;
    const progress = progressIn(db);
    if (progress === null || progress.version > version) return null;
    const statements = this.#pending(db, progress);
    const texts = Object.fromEntries(statements.map(([of]) => [of, this.#texts[of] as string]));
    const migration = {
      version,
      statements,
      schema,
      texts,
      enforcesForeignKeys: foreignKeys === true,
    };
    if (!logsIndexes) return statements.length === 0 ? null : migration;
    const forced = namesIn(progress);
    const [there, wanted] = [
      tablesIn(db, (table) => forced.has(table)).indexes,
      tablesMadeBy(schema).indexes,
    ];
    const kept = [...wanted].flatMap(([meaning, sql]) => (there.has(meaning) ? sql : []));
    if (statements.length === 0 && kept.length === there.size && kept.length === wanted.size)
      return null;
    const leaving = [...there].flatMap(([meaning, sql]) =>
      wanted.has(meaning) || statements.length === 0 || blocksMigration(sql, statements) ? [] : sql,
    );
    return { ...migration, indexes: [...kept, ...leaving].join('\n;') };
  }

  /** Returns why the rows of a forced table are not in this build's form, or undefined. */
  whyMisread(db: Database, table: string): string | undefined {
    let reasons = this.#misread.get(db);
    if (reasons === undefined) this.#misread.set(db, (reasons = this.#misreadIn(db)));
    return reasons.size === 0 ? undefined : reasons.get(table.toLowerCase());
  }

  /** Call this whenever a database has got new data, or its forced tables change. */
  reload(db: Database): void {
    this.#misread.delete(db);
  }

  #misreadIn(db: Database): Map<string, string> {
    const { name, version } = this.#declared;
    const progress = progressIn(db);
    const reasons = new Map<string, string>();
    if (progress === null) return reasons;
    for (const [changed, of] of Object.entries(progress.changed ?? {})) {
      const [table = '', column] = changed.split('.');
      if (of > version && !this.#lacks(table, column))
        reasons.set(
          table,
          `migration ${of} has changed the rows of ${table}, which version ${version} of ${name} would misread; upgrade this replica, then retry`,
        );
    }
    const pending = progress.version > version ? [] : this.#pending(db, progress);
    const statements = pending.map(([, , sql]) => sql);
    for (const [table = ''] of changedTables(db, statements).map((each) => each.split('.')))
      reasons.set(
        table,
        `version ${version} of ${name} would misread ${table} until its migration has changed the rows; upgrade a member, and keep the link up`,
      );
    return reasons;
  }

  /** Whether this build has the table without that column, and so never reads it. */
  #lacks(table: string, column: string | undefined): boolean {
    const own = createdTablesOf(this.#declared.schema ?? {}).find(
      ({ name }) => name.toLowerCase() === table,
    );
    if (own === undefined || column === undefined) return false;
    return own.columns.every(([first]) => first === undefined || nameOf(first) !== column);
  }

  editsIn(db: Database): string[] {
    return editsIn(db, this.#texts, this.#declared.version, this.#declared.migrations);
  }

  #pending(db: Database, progress: ForcedProgress): MigrationStatement[] {
    return pendingStatements(db, progress, this.#statements, this.#tables);
  }

  /** Converted data store no kinds. So a hand-written table is forced unless it ever has the name of a causal table. */
  #firstProgress(db: Database, since: number): ForcedProgress {
    const causal = new Set(
      [...this.#tables].flatMap(([table, kind]) =>
        kind === 'causal' ? [table.toLowerCase()] : [],
      ),
    );
    for (const [, , sql] of this.#statements.filter(([of]) => of > since).toReversed()) {
      const { table = '', renamedTo = '' } = targetOf(sql);
      if (causal.has(renamedTo)) causal.add(table);
    }
    const tables = [...catalogOf(db).values()]
      .filter((table) => !isMerged(table))
      .map(({ name }) => name)
      .filter((name) => !RESERVED_PREFIX.test(name) && !causal.has(name.toLowerCase()));
    return { since, version: since, settled: since, tables, done: [] };
  }
}
