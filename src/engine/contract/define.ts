/**
 * Builds a Service from its definition. The definition is checked once. Arguments, users, SQL statements and
 * results are checked on every call.
 */

import type { z } from 'zod';
import { assert } from '../../base/assert.js';
import type { Claims } from '../../base/claims.js';
import type { OperationDescription } from '../../base/operation-description.js';
import type { ScopePrefix } from '../../base/rows/rows-query.js';
import type { ServiceLimits } from '../../base/service-limits.js';
import type { Database, Edition, StateDatabase } from '../../platform/ports/database.js';
import type { Source } from '../../platform/ports/source.js';
import type { Refusal } from '../../base/refusal.js';
import type {
  Arguments,
  CallerContext,
  Json,
  NoTables,
  Ordering,
  Outcomes,
  Outside,
  Schemas,
  ScopeColumns,
  ScopePrefixes,
  ServiceFields,
  ServiceInput,
  Setting,
  TypedAttempt,
  TypedNeeds,
  UpdateContext,
} from './contract.js';
import { withVersion } from './default-version.js';
import type { TableDefinitions } from '../merged/definition.js';
import { movesIn } from '../merged/moved-names.js';
import { type ObjectColumn, objectColumnsOf } from '../merged/object-columns.js';
import type { Scope } from '../merged/scope.js';
import type { OperationKind } from './operations.js';
import type { PermissionsOutline } from './permissions.js';
import type { Sharing } from './sharing.js';
import type { JsonOperations, Returned } from './returned-types.js';
import { noteCallers } from './source-files.js';
import { schemaHashOf } from '../sql/schema.js';
import { prepareGlobals } from '../environment/prepare-globals.js';
import type { Recording } from '../recorded/recording.js';
import type { ArgumentPath } from './argument-defaults.js';
import { checkDefinition, warningsOf } from './checked-definition.js';
import { argumentMethods, readingMethods, serviceScopes } from './request-methods.js';
import { applyingMethods, tableMethods, visibleStateMethods } from './state-methods.js';

// A service's file imports this module before it runs its own top level.
prepareGlobals();

/** The outcome of a forced update. A refusal changed nothing. */
export type Decision =
  | { readonly kind: 'value'; readonly value: Json }
  | {
      readonly kind: 'refused';
      readonly message: string;
      /** The update's writes to merged tables were dropped, so the caller must undo its other writes. */
      readonly needsRollback?: true;
    };

/**
 * Decides whether and how a query's `run` executes, once the caller is admitted. The compiler can write out an
 * unexported alias in an application's declarations.
 */
type AroundRun = (
  run: (context: CallerContext) => Json,
  args: Arguments,
  context: CallerContext,
) => Json;

/** What devices may hold of a service (rule A40). */
export interface ServiceScopes {
  /** The argument of `defineService`, whose queries and updates a device runs. */
  readonly definition: object;
  readonly byName: ReadonlyMap<string, Scope>;
  /** Absent in a service of 0.4.0 or earlier, whose `random` ignores `isMarked`. */
  readonly followsMark?: true;
  /** Returns a digest for each update whose defaults generate random ids. Absent in a service of 0.4.0 or earlier. */
  readonly idPatterns?: () => readonly string[];
  /** Throws HearsayError INVALID for an invalid user, and UNAUTHORIZED if the caller may not hold these rows. */
  admit(db: Database, scope: Scope, prefix: ScopePrefix, user: string, claims?: Claims): void;
}

/** A service as the rest of the system uses it. A new member needs a default in `src/compat/service.ts`. */
export interface Service {
  readonly name: string;
  readonly version: number;
  /** Open the service's database for this edition. */
  readonly edition: Edition;
  /** The oldest version that this one can migrate from and run beside. */
  readonly oldestVersion: number;
  /** Digest of name, version, edition and tables: replicas of one version compare it in the handshake. */
  readonly schemaHash: string;
  /** The statements that `hashing` reads. */
  readonly visibleStatements: readonly string[];
  /** Queries first, then updates, each in the order of the definition. */
  readonly operations: readonly OperationDescription[];
  /** Parts of the definition that have no effect or cannot work, for its author. */
  readonly warnings: readonly string[];
  /** Finds the mistakes that only an existing cluster tolerates. This may run `apply` on samples. */
  foundingFaults(): readonly string[];
  /** Returns the files from which all code of the service is imported. Absent if they are unknown. */
  readonly sourceFiles?: () => readonly string[];
  /** The digest of the service's own files. Its loader sets it. */
  readonly codeDigest?: string | undefined;
  /** Absent in a service of 0.5.0 or earlier. */
  readonly objectColumns?: readonly ObjectColumn[];
  /** Absent if the service has neither claims nor a rule. */
  readonly permissions?: PermissionsOutline;
  /** Absent in a service of 0.2.0 or earlier, whose users share no run. */
  readonly sharing?: Sharing;
  /** Absent if the service declares no scope. */
  readonly scopes?: ServiceScopes;
  /** Absent in editions 1 and 2, whose replicas each run `apply`. */
  readonly recording?: Recording;
  /** Lists the arguments of an update that have a default. Absent in a service of 0.5.0 or earlier. */
  readonly defaultsOf?: (operation: string) => readonly ArgumentPath[];
  /** The settings of its lookups, by name. */
  readonly settings: Readonly<Record<string, Setting>>;
  /** Returns an operation's arguments as JSON Schema. */
  schemaOf(operation: string): Readonly<Record<string, unknown>> | undefined;
  /** Like `schemaOf`, with the arguments that a lookup finds. */
  completeSchemaOf(operation: string): Readonly<Record<string, unknown>> | undefined;
  /** Returns the limits of an operation. Any other name, such as `forget`, gets those of the service. */
  limitsOf(operation: string): ServiceLimits;
  /** Returns undefined if there is no update of this name. */
  orderingOf(operation: string): Ordering | undefined;
  /**
   * Validates an update's arguments and adds the results of its lookup. Rejects with HearsayError INVALID for an
   * unknown operation, invalid arguments or an invalid user, or with the lookup's error. Every error is definite.
   */
  lookUp(operation: string, rawArgs: unknown, user: string, outside: Outside): Promise<Arguments>;
  /**
   * Validates complete arguments and applies defaults; parsing is idempotent. `user` is empty if the client gave
   * none. Throws HearsayError INVALID for an unknown operation, invalid arguments or an invalid user.
   */
  parse(kind: OperationKind, operation: string, rawArgs: unknown, user: string): Arguments;
  /**
   * Returns the name of an argument for which each `parse` of the update would generate another value. Throws
   * HearsayError INVALID for some invalid arguments. `parse` parses them as one more replica would.
   */
  generatedArgument(
    operation: string,
    rawArgs: Arguments,
    parse?: () => Arguments,
  ): string | undefined;
  /** Whether `parse` runs no service code for this update. */
  parsesPlainly(operation: string): boolean;
  /** Runs an update's precondition on parsed arguments. Returns undefined if it holds. See `query` for `claims`. */
  check(
    db: Database,
    operation: string,
    args: Arguments,
    user: string,
    claims?: Claims,
  ): Refusal | undefined;
  /**
   * Runs a query. Throws HearsayError REFUSED if the query refuses. A service with `permissions` needs the token's
   * `claims`, and throws HearsayError UNAUTHORIZED if it rejects them or its rule refuses. `around` is
   * used only for a query that `sharing` allows.
   */
  query(
    db: Database,
    operation: string,
    args: Arguments,
    user: string,
    claims?: Claims,
    around?: AroundRun,
  ): Json;
  /** Like `check`, with only the permissions and the client's own arguments. */
  authorizeLookup(
    db: Database,
    operation: string,
    rawArgs: unknown,
    user: string,
    claims: Claims,
  ): void;
  /** Executes a causal update, once, in the caller's transaction. Throws HearsayError REFUSED if it refuses. */
  apply(
    db: Database,
    operation: string,
    args: Arguments,
    context: UpdateContext & { readonly isMarked?: boolean },
  ): void;
  /** Executes a forced update, once, in the caller's transaction. */
  applyForced(db: Database, operation: string, args: Arguments, context: UpdateContext): Decision;
  /** Deletes tombstones with a stamp less than `before`, in the caller's transaction (rule A32). */
  forget(db: Database, before: string): void;
  /** Makes the tables in an empty database. */
  createTables(db: StateDatabase): void;
  /**
   * Migrates an earlier version's tables to this version. Throws FatalError on failure. With `followsLog`, the forced log
   * migrates the forced tables of edition 3 (rule N7).
   */
  bringForward(db: StateDatabase, followsLog?: boolean): void;
  /**
   * Fills the tables in one transaction, and reports the completed fraction to `progress`. Throws HearsayError
   * INVALID for invalid data; discard the database in that case. Returns a promise if `seed` is `async`.
   */
  seed(db: StateDatabase, source: Source, progress: (done: number) => void): unknown;
  /**
   * Digest of the visible state. Reads all of it, about 100 ms for 100,000 rows, and may sort it in memory. It
   * identifies initial states, so it is the same in every release.
   */
  stateHash(db: Database): string;
  /**
   * Computes the digest that running replicas compare, in steps. Between steps the state may be read, but not changed.
   * It differs from `stateHash` if the default visible state has a table whose key does not come first.
   */
  hashing(db: Database): Generator<undefined, string>;
  /** The rows of the visible state, table by table, for tests and for comparing two replicas. */
  visibleState(db: Database): readonly (readonly unknown[])[];
}

/**
 * A Service that carries its operations' types for `ClientOf`. No field uses the type, so services stay
 * interchangeable.
 */
export interface TypedService<_Calls> extends Service {}

/** The argument and result types of each operation. */
export interface CallsOf<
  Queries extends Schemas,
  Updates extends Schemas,
  Values,
  Orderings,
  Results,
> {
  readonly queries: {
    readonly [Name in keyof Queries]: {
      readonly args: z.input<Queries[Name]>;
      readonly value: Answer<Name, Values>;
    };
  };
  readonly updates: {
    readonly [Name in keyof Updates]: {
      readonly args: z.input<Updates[Name]>;
      readonly result: Name extends keyof Orderings
        ? Orderings[Name] extends 'causal'
          ? null
          : Answer<Name, Results>
        : Json;
    };
  };
}

type Answer<Name, Answers> = Name extends keyof Answers
  ? Exclude<Answers[Name], Refusal | void>
  : Json;

/**
 * Lets a call omit `version`, while programs can still read it from `Parameters<typeof defineService>`. Only a call
 * infers `Length`, as a number. The outer condition gives the generic signature the first branch too.
 * An overload would bury each type error under "No overload matches this call".
 */
type VersionOutsideCalls<Length> = Length extends unknown
  ? Uninferred extends Length
    ? { readonly version: number }
    : { readonly name: { readonly length: Length } }
  : never;

/** Any type that is wider than number would do. */
type Uninferred = { valueOf(): unknown };

/**
 * Builds a service. Throws InvariantError if a name is reserved, repeated or malformed. The service needs at
 * least one table, and its schema may create only tables and indexes.
 */
export function defineService<
  Queries extends Schemas,
  Updates extends Schemas,
  Values = unknown,
  Orderings = unknown,
  Results = unknown,
  const Tables extends TableDefinitions = NoTables,
  ClaimsSchema extends z.ZodObject = z.ZodObject,
  Scopes extends string = never,
  By extends string = string,
  const Bys = unknown,
  Length extends Uninferred = Uninferred,
>(
  definition: ServiceFields<
    Queries,
    Updates,
    Tables,
    ClaimsSchema,
    Returned,
    NoInfer<TypedAttempt<Queries, Updates, Scopes, ScopePrefixes<Tables, Bys>>>,
    Scopes,
    By
  > &
    VersionOutsideCalls<Length> &
    Outcomes<Values, Orderings, Results> &
    ScopeColumns<Bys> &
    TypedNeeds<NoInfer<keyof Queries>, NoInfer<Scopes>, NoInfer<ScopePrefixes<Tables, Bys>>> &
    JsonOperations<NoInfer<Values>, NoInfer<Orderings>, NoInfer<Results>>,
): TypedService<CallsOf<Queries, Updates, Values, Orderings, Results>>;
export function defineService(fields: ServiceFields<Schemas, Schemas>): Service {
  const definition = withVersion(fields);
  const checked = checkDefinition(definition);
  const { name, version, settings = {} } = definition;
  const { edition, schema, merged, migrations, byKey, repeated } = checked;
  const { queries, updates, limits, permissions, scopesByName, recording } = checked;
  const { allowed, declared } = checked.shareable;
  const service: Service = {
    name,
    version,
    edition: edition.number,
    oldestVersion: migrations.oldest,
    visibleStatements: byKey,
    schemaHash: schemaHashOf(name, version, schema, definition.foreignKeys, edition.number),
    warnings: warningsOf(checked),
    sourceFiles: noteCallers(defineService),
    objectColumns: objectColumnsOf(merged, movesIn(version, definition.migrations)),
    foundingFaults: () => repeated.proven(),
    operations: Object.freeze(
      [...queries.values(), ...updates.values()].map(({ description }) =>
        limits.describe(description),
      ),
    ),
    settings,
    sharing: {
      allowed,
      declared,
      isOwn: (other) => other.parse === service.parse && other.query === service.query,
    },
    ...(scopesByName.size === 0 ? {} : { scopes: serviceScopes(checked) }),
    ...(permissions === null ? {} : { permissions: permissions.outline }),
    ...(recording && { recording }),
    limitsOf: (operation) => limits.of(operation),
    orderingOf: (operation) => updates.get(operation)?.definition.ordering,
    ...argumentMethods(checked),
    ...readingMethods(checked),
    ...applyingMethods(checked),
    ...tableMethods(checked),
    ...visibleStateMethods(checked),
  };
  definitions.set(service, definition);
  return Object.freeze(service);
}

const definitions = new WeakMap<Service, ServiceInput<Schemas, Schemas>>();

/** Returns the argument of `defineService`. The simulator derives further versions from it. */
export function inputOfService(service: Service): ServiceInput<Schemas, Schemas> {
  const definition = definitions.get(service);
  assert(definition !== undefined, `${service.name} does not come from defineService`);
  return definition;
}
