/**
 * Makes a service of its definition: checks the definition once, then checks arguments, users and SQL
 * statements at each use, so that what reaches a service's functions is sound and what they do to the
 * state is allowed. Everything here is synchronous and without I/O but for the database handed in.
 */

import type { z } from 'zod';
import { assert } from '../base/assert.js';
import { digestOf } from '../base/digest.js';
import { HearsayError } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { OperationDescription } from '../base/operation-description.js';
import type { Database, StateDatabase } from '../ports/database.js';
import type { Source } from '../ports/source.js';
import { UserCheck } from './argument-check.js';
import {
  type ApplyContext,
  type Arguments,
  isRefusal,
  type Json,
  type Ordering,
  type Outcomes,
  type Outside,
  type Query,
  type Refusal,
  type Schemas,
  type ServiceDefinition,
  type Setting,
  type Update,
  type UpdateContext,
} from './contract.js';
import { failureText } from './failure-text.js';
import { show } from './messages.js';
import {
  completeArguments,
  known,
  type Operation,
  type OperationKind,
  type Operations,
  operationsOf,
  unknownOperation,
} from './operations.js';
import { expectFinished, expectSynchronous, isJson } from './returned-values.js';
import { ForeignKeys } from './sql/foreign-keys.js';
import { Migrations } from './sql/migrations.js';
import { schemaHashOf, tablesOf } from './sql/schema.js';
import { hashingOfState, hashOfState } from './sql/state-hash.js';
import { StatementGuard } from './sql/statement-guard.js';

/** What a forced update came to; a refusal changed nothing. */
export type Decision =
  | { readonly kind: 'value'; readonly value: Json }
  | { readonly kind: 'refused'; readonly message: string };

/** A service as the rest of the system uses it. */
export interface Service {
  readonly name: string;
  readonly version: number;
  /** The earliest version whose data it takes, and beside whose replicas it runs. */
  readonly oldestVersion: number;
  /** Digest of name, version and tables: replicas of one version compare it in the handshake. */
  readonly schemaHash: string;
  /** The statements of `visibleState`. Absent if an older copy of the package defined the service. */
  readonly visibleStatements?: readonly string[];
  /** What can be asked, as plain data: queries first, each kind in the order of the definition. */
  readonly operations: readonly OperationDescription[];
  /** Parts of the definition that have no effect, for its author. */
  readonly warnings?: readonly string[];
  /** The settings of its lookups, by name. */
  readonly settings: Readonly<Record<string, Setting>>;
  /** What a client may give an operation, as JSON Schema. Services of older copies of this package cannot tell. */
  schemaOf?(operation: string): Readonly<Record<string, unknown>> | undefined;
  /** How the updates of an operation are ordered; undefined: there is no update of that name. */
  orderingOf(operation: string): Ordering | undefined;
  /**
   * The complete arguments of an update: what the client gave, with defaults filled in, and what the
   * operation's lookup finds. For the front end, before the update gets its number. Rejects with
   * HearsayError INVALID for an unknown operation and for wrong arguments or user, and with what the
   * lookup throws; every error is definite.
   */
  lookUp(operation: string, rawArgs: unknown, user: string, outside: Outside): Promise<Arguments>;
  /**
   * The complete arguments with defaults filled in; parsing them again gives the same. `user` is empty
   * when none was given. Throws HearsayError INVALID for an unknown operation and for wrong arguments
   * or user.
   */
  parse(kind: OperationKind, operation: string, rawArgs: unknown, user: string): Arguments;
  /** Asks an update's precondition; undefined = nothing is against it. `args` as `parse` gave them. */
  check(db: Database, operation: string, args: Arguments, user: string): Refusal | undefined;
  /** Answers a query. Throws HearsayError REFUSED where the service refuses. */
  query(db: Database, operation: string, args: Arguments, user: string): Json;
  /** Executes a causal update, once, in the caller's transaction. Throws HearsayError REFUSED if it refuses. */
  apply(db: Database, operation: string, args: Arguments, context: UpdateContext): void;
  /** Executes a forced update, once, in the transaction that the caller keeps, in the order of all. */
  applyForced(db: Database, operation: string, args: Arguments, context: UpdateContext): Decision;
  /** Deletes tombstones with a stamp less than `before`, in the transaction that the caller keeps (rule A8). */
  forget(db: Database, before: string): void;
  /** Makes the tables in an empty database. */
  createTables(db: StateDatabase): void;
  /** Makes the tables of this version of those that an earlier one wrote. Throws FatalError where it cannot. */
  bringForward(db: StateDatabase): void;
  /**
   * Fills the tables, before the first update, in one transaction. `progress` is told how much is
   * done, 0 to 1. When it throws (HearsayError INVALID: wrong data) the database is to be thrown away.
   */
  seed(db: StateDatabase, source: Source, progress: (done: number) => void): void;
  /** Digest of the visible state. Reads all of it: about 100 ms for 100,000 rows. */
  stateHash(db: Database): string;
  /** The same in steps, between which others may read the state and nobody may change it. */
  hashing(db: Database): Generator<undefined, string>;
  /** The rows of the visible state, table by table, for tests and for comparing two replicas. */
  visibleState(db: Database): readonly (readonly unknown[])[];
}

/**
 * A service that remembers for the compiler what its clients give and get: see `ClientOf`. Nothing in it has
 * that type, so that any service may stand where another one did.
 */
export interface TypedService<_Calls> extends Service {}

/** What clients give and get, by the operation's name. */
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
 * Checks a definition and makes the service. Throws InvariantError when the definition is wrong: a name
 * that is reserved, taken twice or of another form, a schema that makes no table, one twice, or does
 * more than make tables.
 */
export function defineService<
  Queries extends Schemas,
  Updates extends Schemas,
  Values = unknown,
  Orderings = unknown,
  Results = unknown,
>(
  definition: ServiceDefinition<Queries, Updates> & Outcomes<Values, Orderings, Results>,
): TypedService<CallsOf<Queries, Updates, Values, Orderings, Results>> {
  const { name, version, visibleState, settings = {} } = definition;
  const { causal, forced } = definition.schema;
  checkHeader(definition);
  const tables = tablesOf(name, definition.schema);
  const queries = operationsOf<Query>(definition.queries);
  const updates = operationsOf<Update>(definition.updates);
  for (const operation of updates.keys()) {
    assert(!queries.has(operation), `${operation} of ${name} is both a query and an update`);
  }
  const foreignKeys = new ForeignKeys(definition, tables);
  const migrations = new Migrations(definition, tables, foreignKeys);
  const users = new UserCheck(definition.user);
  const guard = new StatementGuard(name, tables);

  /** The operation that somebody asks for, who is checked too. */
  function asked<Definition extends Query | Update>(
    kind: OperationKind,
    operations: Operations<Definition>,
    operation: string,
    user: string,
  ): Operation<Definition> {
    const found = operations.get(operation);
    if (found === undefined) throw unknownOperation(name, kind, operation, queries, updates);
    if (!found.description.anonymous) users.check(operation, user);
    return found;
  }

  const service: Service = {
    name,
    version,
    oldestVersion: migrations.oldest,
    visibleStatements: visibleState,
    schemaHash: schemaHashOf(name, version, definition.schema, definition.foreignKeys),
    warnings: foreignKeys.warnings,
    operations: Object.freeze(
      [...queries.values(), ...updates.values()].map(({ description }) => description),
    ),
    settings,

    schemaOf: (operation) => (queries.get(operation) ?? updates.get(operation))?.given.jsonSchema,

    orderingOf: (operation) => updates.get(operation)?.definition.ordering,

    lookUp: async (operation, rawArgs, user, outside) =>
      completeArguments(asked('update', updates, operation, user), rawArgs, outside),

    parse(kind, operation, rawArgs, user) {
      const operations = kind === 'query' ? queries : updates;
      return asked<Query | Update>(kind, operations, operation, user).complete.parse(rawArgs);
    },

    check(db, operation, args, user) {
      const { definition: update } = known(updates, operation);
      const refusal = update.check?.(guard.open(db, 'read', operation), args, { user });
      if (refusal === undefined) return undefined;
      expectSynchronous(operation, refusal);
      assert(
        'refused' in Object(refusal),
        `check of ${operation} must return refuse(…) or nothing`,
      );
      return refusal;
    },

    query(db, operation, args, user) {
      const { definition: query } = known(queries, operation);
      const answer = query.run(guard.open(db, 'read', operation), args, { user });
      expectSynchronous(operation, answer);
      if (isRefusal(answer)) throw new HearsayError('REFUSED', answer.refused);
      if (!isJson(answer)) {
        const message = `${operation} of ${name} answered what is no JSON, and cannot travel`;
        throw new HearsayError('INVALID', message);
      }
      return answer;
    },

    apply(db, operation, args, context) {
      const { definition: update } = known(updates, operation);
      assert(
        update.ordering === 'causal',
        `${operation} of ${name} is forced, and was run as causal`,
      );
      const returned: unknown = guard.lend(db, 'apply-causal', operation, (guarded) =>
        update.apply(guarded, args, applyContextOf(context)),
      );
      if (isRefusal(returned)) throw new HearsayError('REFUSED', failureText(returned));
      expectFinished(operation, returned);
    },

    applyForced(db, operation, args, context) {
      const { definition: update } = known(updates, operation);
      assert(
        update.ordering === 'forced',
        `${operation} of ${name} is causal, and was run as forced`,
      );
      const result = guard.lend(db, 'apply-forced', operation, (guarded) =>
        update.apply(guarded, args, applyContextOf(context)),
      );
      expectSynchronous(operation, result);
      if (isRefusal(result)) return { kind: 'refused', message: failureText(result) };
      assert(isJson(result), `${operation} of ${name} gave a result that is no JSON`);
      const { length } = JSON.stringify(result);
      assert(
        length <= LIMITS.resultLength,
        `${operation} of ${name} gave a result of ${length} characters: ${LIMITS.resultLength} can travel`,
      );
      return { kind: 'value', value: result };
    },

    forget(db, before) {
      const returned: unknown = guard.lend(db, 'apply-causal', 'forget', (guarded) =>
        definition.forget?.(guarded, before),
      );
      expectFinished('forget', returned);
    },

    createTables(db) {
      if (causal !== undefined) db.exec(causal);
      if (forced !== undefined) db.exec(forced);
      migrations.note(db);
      foreignKeys.enable(db);
      // Runs each statement once on no rows: a mistake in one shows now.
      hashOfState(guard.open(db, 'read', 'visibleState'), visibleState);
    },

    bringForward: (db) => migrations.bringForward(db),

    seed(db, source, progress) {
      db.begin();
      definition.seed?.(guard.open(db, 'seed', 'seed'), source, progress);
      db.commit();
      progress(1);
    },

    stateHash: (db) => hashOfState(guard.open(db, 'read', 'visibleState'), visibleState),
    hashing: (db) => hashingOfState(guard.open(db, 'read', 'visibleState'), visibleState),

    visibleState(db) {
      const guarded = guard.open(db, 'read', 'visibleState');
      return visibleState.map((statement) => guarded.all(statement));
    },
  };
  return Object.freeze(service);
}

/** Checks what a definition says of the service itself, apart from its operations and tables. */

const SERVICE_NAME = /^[a-z][a-z0-9-]{0,31}$/;
const SETTING_NAME = /^[a-z][A-Za-z0-9-]{0,31}$/;

/** Throws InvariantError for a name, a version, a statement or a setting of a form that is not allowed. */
function checkHeader({
  name,
  version,
  visibleState,
  settings = {},
}: ServiceDefinition<Schemas, Schemas>): void {
  assert(
    SERVICE_NAME.test(name),
    `a service's name is a lower-case letter, then up to 31 letters, digits or "-", not ${show(name)}`,
  );
  assert(
    Number.isSafeInteger(version) && version >= 1,
    `the version of ${name} is a whole number from 1, not ${version}`,
  );
  for (const statement of visibleState) {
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

/** The time and the random numbers that `apply` may use. Both follow from the update, so all replicas agree. */

/** A stamp's text begins with its milliseconds, in base 36. */
const TIME_DIGITS = 9;
/** 52 bits: a double holds them exactly. */
const RANDOM_DIGITS = 13;

const encoder = new TextEncoder();

/** Logs are replayed by later releases, so the way in which these values are derived must never change. */
function applyContextOf({ user, stamp, id }: UpdateContext): ApplyContext {
  let draws = 0;
  return {
    user,
    stamp,
    id,
    timeMs: Number.parseInt(stamp.slice(0, TIME_DIGITS), 36) || 0,
    random() {
      const digest = digestOf(encoder.encode(`${id} ${stamp} ${draws++}`));
      return Number.parseInt(digest.slice(0, RANDOM_DIGITS), 16) / 16 ** RANDOM_DIGITS;
    },
  };
}
