/**
 * Builds a Service from its definition. The definition is checked once. Arguments, users, SQL statements and
 * results are checked on every call.
 */

import type { z } from 'zod';
import { assert } from '../../base/assert.js';
import { type Claims, NO_CLAIMS } from '../../base/claims.js';
import type { OperationDescription } from '../../base/operation-description.js';
import type { ScopePrefix } from '../../base/rows/rows-query.js';
import { isSameJson } from '../../base/json/same-values.js';
import type { ServiceLimits } from '../../base/service-limits.js';
import type { Database, Edition, StateDatabase } from '../../platform/ports/database.js';
import type { Source } from '../../platform/ports/source.js';
import { DeclaredLimits } from './declared-limits.js';
import { UserCheck } from './argument-check.js';
import { isRefusal, type Refusal } from '../../base/refusal.js';
import type {
  Arguments,
  CallerContext,
  Json,
  NoTables,
  Ordering,
  Outcomes,
  Outside,
  Query,
  Schema,
  Schemas,
  ScopeColumns,
  ScopePrefixes,
  ServiceFields,
  ServiceInput,
  Setting,
  TypedAttempt,
  TypedNeeds,
  Update,
  UpdateContext,
} from './contract.js';
import { withVersion } from './default-version.js';
import { failureText } from '../../base/text/failure-text.js';
import type { TableDefinitions } from '../merged/definition.js';
import { movesIn } from '../merged/moved-names.js';
import { ignoredNeedsWarnings, isLocal } from '../merged/needs.js';
import { type ObjectColumn, objectColumnsOf } from '../merged/object-columns.js';
import { RECENT_WRITES_SCHEMA } from '../merged/recent-writes.js';
import { RepeatedTransforms } from '../merged/repeated-transforms.js';
import { type Scope, scopesOf } from '../merged/scope.js';
import { forgetWrites } from '../merged/sweep.js';
import { type MergedTables, mergedTablesOf } from '../merged/tables.js';
import { ForcedWrites, ImmediateWrites } from '../merged/write-schedule.js';
import { show } from '../../base/text/phrases.js';
import {
  completeArguments,
  defaultWarnings,
  expectOrdering,
  incompleteWarnings,
  known,
  type Operation,
  type OperationKind,
  type Operations,
  operationsOf,
  unknownOperation,
} from './operations.js';
import { impossibleSchemaWarnings } from './impossible-schemas.js';
import {
  expectAllowed,
  ignoredRuleWarnings,
  Permissions,
  type PermissionsOutline,
} from './permissions.js';
import { shareableQueries, type Sharing } from './sharing.js';
import type { JsonOperations, Returned } from './returned-types.js';
import { noteCallers } from './source-files.js';
import { isPlain } from './schema-parts.js';
import { expectFinished } from './promise-state.js';
import {
  checkedAnswer,
  expectResult,
  expectSynchronous,
  ReturnedRefusal,
} from './returned-values.js';
import { expectEdition, ServiceEdition } from '../sql/edition.js';
import { allRowsByKeyOf, allRowsOf } from '../sql/all-rows.js';
import { ForeignKeys } from '../sql/foreign-keys.js';
import { failedMigration, Migrations } from '../sql/migrations/migrations.js';
import { quotedTextInSchema } from '../sql/mistakes.js';
import { SCHEMA_AS_TEXT, schemaHashOf, tablesOf } from '../sql/schema.js';
import { hashingOfState, hashOfState } from '../sql/state-hash.js';
import { StatementGuard } from '../sql/statement-guard.js';
import { tieWarner } from '../sql/tied-rows.js';
import { applyContextOf } from './apply-context.js';
import { prepareGlobals } from '../environment/prepare-globals.js';
import { type Recording, recordingOf } from '../recorded/recording.js';
import type { ArgumentPath } from './argument-defaults.js';
import { checkFileColumns } from '../merged/file-columns.js';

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
    Outcomes<Values, Orderings, Results> &
    ScopeColumns<Bys> &
    TypedNeeds<NoInfer<keyof Queries>, NoInfer<Scopes>, NoInfer<ScopePrefixes<Tables, Bys>>> &
    JsonOperations<NoInfer<Values>, NoInfer<Orderings>, NoInfer<Results>>,
): TypedService<CallsOf<Queries, Updates, Values, Orderings, Results>>;
export function defineService(fields: ServiceFields<Schemas, Schemas>): Service {
  const definition = withVersion(fields);
  const { name, version, schema: handWritten = {}, settings = {} } = definition;
  checkHeader(definition);
  const merged = mergedTablesOf(definition.tables ?? {}, handWritten);
  const tables = tablesOf(name, handWritten, merged.keys());
  const schema = wholeSchema(handWritten, merged);
  const { causal, forced } = schema;
  const visibleStateBy = (allRows: typeof allRowsOf): string[] => [
    ...(definition.visibleState ?? allRows(handWritten)),
    ...[...merged.values()].map((table) => table.visibleState),
  ];
  const [visibleState, byKey] = [visibleStateBy(allRowsOf), visibleStateBy(allRowsByKeyOf)];
  const queries = operationsOf<Query>(definition.queries);
  const permissions = Permissions.of(definition);
  const updates = operationsOf<Update>(definition.updates, permissions !== null);
  for (const operation of updates.keys()) {
    assert(!queries.has(operation), `${operation} of ${name} is both a query and an update`);
  }
  const repeated = new RepeatedTransforms(definition.tables ?? {}, definition.updates);
  const edition = new ServiceEdition(definition);
  const limits = new DeclaredLimits(definition);
  const foreignKeys = new ForeignKeys({ ...definition, schema }, tables);
  const migrations = new Migrations({ ...definition, schema }, tables, foreignKeys, merged);
  const users = new UserCheck(definition.user);
  const hasPlainUsers = definition.user === undefined || isPlain(definition.user);
  const scopesByName = scopesOf(definition, merged);
  checkFileColumns(merged, scopesByName, edition.number);
  const localQueries = [...queries.keys()].filter((each) =>
    isLocal(definition, scopesByName, each),
  );
  const guard = new StatementGuard(name, tables, merged, edition.number, {
    onDatabase: (db) => expectEdition(db, name, edition.number),
    ...(scopesByName.size > 0 && { onRows: tieWarner(localQueries, merged) }),
  });
  const recording = recordingOf(definition, {
    tables: merged,
    updates,
    guard,
    migrations: migrations.logged,
  });

  /** Finds the requested operation and validates the user. */
  function asked<Definition extends Query | Update>(
    kind: OperationKind,
    operations: Operations<Definition>,
    operation: string,
    user: string,
  ): Operation<Definition> {
    expectOrdering(updates, operation);
    const found = operations.get(operation);
    if (found === undefined) throw unknownOperation(name, kind, operation, queries, updates);
    if (!found.description.anonymous) users.check(operation, user);
    return found;
  }

  /** Returns the context of a query or check, once the service's permissions allow the call. */
  function admitted(
    db: Database,
    { name: operation, kind }: Pick<OperationDescription, 'name' | 'kind'>,
    args: Arguments,
    user: string,
    claims: Claims | undefined,
  ): CallerContext {
    if (permissions === null) return { user, claims: NO_CLAIMS };
    const call = { operation, kind, args, user };
    return {
      user,
      claims: guard.decide(db, 'authorize', (readable) =>
        permissions.admit(readable, call, claims),
      ),
    };
  }

  function answerOf(
    db: Database,
    { definition: query, description: { name: operation } }: Operation<Query>,
    args: Arguments,
    context: CallerContext,
  ): Json {
    const answer = query.run(guard.open(db, 'read', operation), args, context);
    return checkedAnswer(name, operation, answer);
  }

  const scopes: ServiceScopes = {
    definition,
    byName: scopesByName,
    followsMark: true,
    idPatterns: () =>
      [...updates].flatMap(
        ([update, { generated }]) => generated?.given.idPatterns.digestFor(update) ?? [],
      ),
    admit(db, scope, prefix, user, claims) {
      const isAnonymous = (query: string): boolean => known(queries, query).description.anonymous;
      if (scope.queries.length === 0 || !scope.queries.every(isAnonymous))
        users.check(scope.name, user);
      const args = scope.fieldsOf(prefix);
      const context = admitted(db, { name: scope.name, kind: 'query' }, args, user, claims);
      const verdict = guard.decide(db, `allow of ${scope.name}`, (readable) =>
        scope.allow(readable, args, context),
      );
      expectAllowed(scope.name, verdict);
      // A rule may change a query's arguments, but the device would get the rows of the unchanged prefix.
      assert(
        isSameJson(scope.fieldsOf(prefix), args),
        `authorize or allow changes the arguments of the scope ${scope.name}: refuse instead`,
      );
    },
  };
  const { allowed, declared } = shareableQueries(definition);
  const service: Service = {
    name,
    version,
    edition: edition.number,
    oldestVersion: migrations.oldest,
    visibleStatements: byKey,
    schemaHash: schemaHashOf(name, version, schema, definition.foreignKeys, edition.number),
    warnings: [
      ...foreignKeys.warnings,
      ...edition.warnings,
      ...limits.warnings,
      ...(typeof definition.schema === 'string' ? [SCHEMA_AS_TEXT] : []),
      ...incompleteWarnings(queries, updates),
      ...ignoredRuleWarnings(definition),
      ...ignoredNeedsWarnings(definition, scopesByName),
      ...defaultWarnings(updates),
      ...impossibleSchemaWarnings(definition),
      ...repeated.warnings,
    ],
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
    ...(scopes.byName.size === 0 ? {} : { scopes }),
    ...(permissions === null ? {} : { permissions: permissions.outline }),
    ...(recording && { recording }),

    defaultsOf: (operation) => updates.get(operation)?.defaults.paths ?? [],

    schemaOf: (operation) => (queries.get(operation) ?? updates.get(operation))?.given.jsonSchema,

    completeSchemaOf: (operation) =>
      (queries.get(operation) ?? updates.get(operation))?.complete.jsonSchema,

    limitsOf: (operation) => limits.of(operation),

    orderingOf: (operation) => updates.get(operation)?.definition.ordering,

    lookUp: async (operation, rawArgs, user, outside) =>
      completeArguments(asked('update', updates, operation, user), rawArgs, outside),

    parse(kind, operation, rawArgs, user) {
      const operations = kind === 'query' ? queries : updates;
      return asked<Query | Update>(kind, operations, operation, user).complete.parse(rawArgs);
    },

    generatedArgument: (operation, rawArgs) =>
      updates.get(operation)?.generated?.complete.missingIn(rawArgs),

    parsesPlainly(operation) {
      const update = updates.get(operation);
      return update?.isPlain === true && (hasPlainUsers || update.description.anonymous);
    },

    authorizeLookup(db, operation, rawArgs, user, claims) {
      const { description, given } = asked('update', updates, operation, user);
      admitted(db, description, given.parse(rawArgs), user, claims);
    },

    check(db, operation, logged, user, claims) {
      const { definition: update, description, defaults } = known(updates, operation);
      const args = defaults.addTo(logged);
      const context = admitted(db, description, args, user, claims);
      const refusal = guard.decide(db, operation, (readable) =>
        update.check?.(readable, args, context),
      );
      if (refusal === undefined) return undefined;
      expectSynchronous(operation, refusal);
      assert(
        'refused' in Object(refusal),
        `check of ${operation} must return refuse(…) or nothing`,
      );
      return refusal;
    },

    query(db, operation, args, user, claims, around) {
      const query = known(queries, operation);
      const context = admitted(db, query.description, args, user, claims);
      // A replica of 0.2.0 passes `around` for every query.
      if (around === undefined || !allowed.includes(operation))
        return answerOf(db, query, args, context);
      return around((caller) => answerOf(db, query, args, caller), args, context);
    },

    apply(db, operation, args, context) {
      const { definition: update, defaults } = known(updates, operation);
      assert(
        update.ordering === 'causal',
        `${operation} of ${name} is forced, and was run as causal`,
      );
      const returned: unknown = guard.lend(
        db,
        'apply-causal',
        operation,
        (guarded) => update.apply(guarded, defaults.addTo(args), applyContextOf(context)),
        new ImmediateWrites(context.stamp),
      );
      if (isRefusal(returned)) throw new ReturnedRefusal('REFUSED', failureText(returned));
      expectFinished(operation, returned);
    },

    applyForced(db, operation, args, context) {
      const { definition: update, defaults } = known(updates, operation);
      assert(
        update.ordering === 'forced',
        `${operation} of ${name} is causal, and was run as forced`,
      );
      const writes = new ForcedWrites();
      const result = guard.lend(
        db,
        'apply-forced',
        operation,
        (guarded) => update.apply(guarded, defaults.addTo(args), applyContextOf(context)),
        mergesForcedWrites(service) ? writes : null,
      );
      expectSynchronous(operation, result);
      if (isRefusal(result)) {
        const refusal = { kind: 'refused', message: failureText(result) } as const;
        return writes.isEmpty ? refusal : { ...refusal, needsRollback: true };
      }
      expectResult(name, operation, result);
      writes.run(guard.open(db, 'merge', operation), context.stamp);
      return { kind: 'value', value: result };
    },

    forget(db, before) {
      if (merged.size > 0) forgetWrites(db, before);
      const returned: unknown = guard.lend(db, 'apply-causal', 'forget', (guarded) =>
        definition.forget?.(guarded, before),
      );
      expectFinished('forget', returned);
    },

    createTables(db) {
      if (merged.size > 0) db.exec(RECENT_WRITES_SCHEMA);
      if (causal !== undefined) db.exec(causal);
      if (forced !== undefined) db.exec(forced);
      if (db.onMistake) for (const warning of quotedTextInSchema(db)) db.onMistake(warning);
      migrations.note(db);
      migrations.logged?.settle(db);
      edition.note(db);
      recording?.note(db);
      foreignKeys.enable(db);
      // Run each statement on the empty tables, so that a mistake shows at once.
      hashOfState(guard.open(db, 'read', 'visibleState'), byKey);
    },

    bringForward(db, followsLog = false) {
      edition.expectData(db, migrations.oldest);
      recording?.expectData(db);
      migrations.bringForward(db, () => {
        for (const statement of byKey) guard.open(db, 'read', 'visibleState').get(statement);
      });
      edition.note(db);
      recording?.note(db);
      const pending = followsLog ? null : recording?.pendingMigration(db);
      const refusal = pending && recording?.migrate(db, pending);
      if (refusal) throw failedMigration(name, version, refusal);
    },

    seed(db, source, progress) {
      db.begin();
      const fill = (guarded: Database): unknown => definition.seed?.(guarded, source, progress);
      const returned = guard.lend(db, 'seed', 'seed', fill, new ImmediateWrites(''));
      db.commit();
      progress(1);
      return returned;
    },

    stateHash: (db) => hashOfState(guard.open(db, 'read', 'visibleState'), visibleState),
    hashing: (db) => hashingOfState(guard.open(db, 'read', 'visibleState'), byKey),

    visibleState(db) {
      const guarded = guard.open(db, 'read', 'visibleState');
      return visibleState.map((statement) => guarded.all(statement));
    },
  };
  definitions.set(service, definition);
  return Object.freeze(service);
}

/**
 * Whether a forced `apply` may write merged tables. Earlier releases know only edition 1, and fail such an update. It
 * must fail in a replay of their logs too.
 */
export const mergesForcedWrites = ({ edition }: Service): boolean => edition >= 2;

const definitions = new WeakMap<Service, ServiceInput<Schemas, Schemas>>();

/** Returns the argument of `defineService`. The simulator derives further versions from it. */
export function inputOfService(service: Service): ServiceInput<Schemas, Schemas> {
  const definition = definitions.get(service);
  assert(definition !== undefined, `${service.name} does not come from defineService`);
  return definition;
}

function wholeSchema(handWritten: Schema, merged: MergedTables): Schema {
  if (merged.size === 0) return handWritten;
  const statements = [...merged.values()].map((table) => table.schema);
  return { ...handWritten, causal: [...statements, handWritten.causal ?? ''].join(';\n') };
}

const SERVICE_NAME = /^[a-z][a-z0-9-]{0,31}$/;
const SETTING_NAME = /^[a-z][A-Za-z0-9-]{0,31}$/;

/** Throws InvariantError for a malformed name, version, visible-state statement or setting. */
function checkHeader(definition: ServiceInput<Schemas, Schemas>): void {
  const { name, version, visibleState, settings = {} } = definition;
  assert(
    SERVICE_NAME.test(name),
    `a service's name is a lower-case letter, then up to 31 letters, digits or "-", not ${show(name)}`,
  );
  assert(
    Number.isSafeInteger(version) && version >= 1,
    `the version of ${name} is a whole number from 1, not ${version}`,
  );
  assert(
    visibleState !== undefined || definition.forget === undefined,
    `${name} has \`forget\`, so it needs a \`visibleState\` that leaves its tombstones out`,
  );
  for (const statement of visibleState ?? []) {
    assert(
      /\bORDER BY\b/i.test(statement),
      `a statement of ${name}'s visible state needs an ORDER BY: ${statement}`,
    );
  }
  for (const setting of Object.keys(settings)) {
    assert(
      SETTING_NAME.test(setting),
      `the name of a setting of ${name} is a lower-case letter, then up to 31 letters, digits or "-", not ${show(setting)}`,
    );
  }
}
