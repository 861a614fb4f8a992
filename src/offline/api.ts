/** The public types of `hearsay/offline`. */

/// <reference lib="esnext.disposable" preserve="true" />

import type { ErrorCode, HearsayError } from '../base/errors.js';
import type { ConnectInput, Given, Queries, Updates } from '../client/api.js';
import type { ReconnectOptions } from '../client/api.js';
import type { Service, TypedService } from '../engine/contract/define.js';

type Args = Readonly<Record<string, unknown>>;

/** The argument and result types of a service's operations. */
export interface Operations {
  readonly queries: Queries;
  readonly updates: Updates;
}

type AnyOperations = {
  readonly queries: Readonly<Record<string, { readonly args: Args; readonly value: unknown }>>;
  readonly updates: Readonly<Record<string, { readonly args: Args; readonly result: unknown }>>;
};

/** The operations of a service, such as `OperationsOf<typeof kv>`. */
export type OperationsOf<Known extends Service> =
  Known extends TypedService<infer Calls>
    ? Calls extends Operations
      ? Calls
      : AnyOperations
    : AnyOperations;

export interface OptimisticContext<QueryArgs = Args> {
  /** The arguments of the query. */
  readonly query: QueryArgs;
  /** The update's id, which `apply` gets too. Until `update` resolves, a write of another tab can change it. */
  readonly id: string;
  readonly user: string;
  /** When the update was queued, by the local clock. */
  readonly timeMs: number;
}

/** For each query and update, a pure function that returns the answer as it will be after the update. */
export type Optimistic<Known extends Operations = AnyOperations> = {
  readonly [Query in keyof Known['queries']]?: {
    readonly [Update in keyof Known['updates']]?: (
      value: Known['queries'][Query]['value'],
      args: Known['updates'][Update]['args'],
      context: OptimisticContext<Known['queries'][Query]['args']>,
    ) => Known['queries'][Query]['value'];
  };
};

export interface StoreOptions<Known extends Operations = AnyOperations>
  extends Omit<ConnectInput, 'pipeline' | 'signal' | 'reconnect' | 'user'> {
  /** The name of the IndexedDB database, or in Node a folder. Use one for each cluster. Each user gets a separate part. */
  readonly storage: string;
  /** Required, unless `token` is text or all operations are anonymous. @default the token's user, or '' */
  readonly user?: string;
  readonly optimistic?: Optimistic<Known>;
  readonly reconnect?: Omit<ReconnectOptions, 'giveUpMs'>;
}

/** A value that changes. It fits React's `useSyncExternalStore` and Svelte's stores. */
export interface Readable<Value> {
  /** Returns the same object until something changes. */
  readonly get: () => Value;
  /** Calls the listener at once and after each change. Call the result to stop. */
  readonly subscribe: (listener: (value: Value) => void) => () => void;
}

export interface QueryState<Value = unknown> {
  /** The latest answer, with the pending updates applied. Do not change it. Undefined if there is no answer. */
  readonly value: Value | undefined;
  /** `cached` unless the front end in use has given this answer and reports its changes. Null without an answer. */
  readonly guarantee: 'fresh' | 'causal' | 'cached' | null;
  /** An optimistic function has changed the value. */
  readonly isOptimistic: boolean;
  /** When the answer arrived, by the local clock. */
  readonly answeredAtMs: number | null;
  /** Why the query or an optimistic function has failed. Being offline is no error. */
  readonly error: HearsayError | null;
}

/** A test of `operation` narrows the type of `args`. */
export type QueuedUpdate<Known extends Operations = AnyOperations> = {
  readonly [Name in keyof Known['updates'] & string]: {
    readonly id: string;
    readonly operation: Name;
    readonly args: Known['updates'][Name]['args'];
    /** When the update was queued, by the local clock. */
    readonly timeMs: number;
  };
}[keyof Known['updates'] & string];

export interface Failure {
  /** `refused`: the update had no effect and will have none. `unknown`: it may have taken effect. */
  readonly outcome: 'refused' | 'unknown';
  readonly code: ErrorCode;
  readonly message: string;
}

export type FailedUpdate<Known extends Operations = AnyOperations> = QueuedUpdate<Known> & Failure;

export type Outcome<Result = unknown> =
  | { readonly outcome: 'done'; readonly result: Result | null; readonly copies: number }
  | Failure;

export interface StoreStatus<Known extends Operations = AnyOperations> {
  /** `unauthorized`: the store has no valid token, and keeps asking for one. */
  readonly connection: 'connected' | 'offline' | 'unauthorized' | 'closed';
  /** Why the latest attempt to connect has failed, for a developer. Null while connected. */
  readonly offlineReason: string | null;
  /** The updates that wait or are being sent, oldest first. */
  readonly pending: readonly QueuedUpdate<Known>[];
  /** The refused and unknown updates, until the application dismisses them. */
  readonly failed: readonly FailedUpdate<Known>[];
  /** Why the storage fails or the queue pauses. Being offline is no error. */
  readonly error: HearsayError | null;
}

export interface QueueOptions {
  /** The id of an earlier update. If that update fails, this update is listed as refused and never sent. */
  readonly dependsOn?: string;
}

declare const resultType: unique symbol;

/** The id of a queued update. For the compiler, it carries the type of the update's result. */
export type UpdateId<Result = unknown> = string & { readonly [resultType]?: Result };

/** A client that keeps its updates, answers and session on the device. All tabs of one user share them. */
export interface Store<Known extends Operations = AnyOperations> {
  readonly user: string;
  readonly status: Readable<StoreStatus<Known>>;

  /** Returns a live query. The store watches the query while it has a subscriber. */
  query<Name extends keyof Known['queries'] & string>(
    operation: Name,
    ...given: Given<Known['queries'][Name]['args'], never>
  ): Readable<QueryState<Known['queries'][Name]['value']>>;

  /**
   * Queues an update, and resolves with its id once the update is stored. If it rejects with `definite: true`, the
   * update has no effect. With `definite: false`, the update may be stored all the same.
   */
  update<Name extends keyof Known['updates'] & string>(
    operation: Name,
    ...given: Given<Known['updates'][Name]['args'], QueueOptions>
  ): Promise<UpdateId<Known['updates'][Name]['result']>>;

  /** Resolves when the update is no longer pending, whichever tab has sent it. Rejects if the store closes first. */
  outcome<Result>(id: UpdateId<Result>): Promise<Outcome<Result>>;

  /** Removes an update from the list `failed`. */
  dismiss(id: string): Promise<void>;

  /**
   * Deletes this user's answers and results from the device, and closes the store in all tabs. Pending and failed
   * updates stay for the user's return, unless `updates` is true.
   */
  erase(options?: { readonly updates?: boolean }): Promise<void>;

  /** Ends the connection. Pending updates stay stored. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** A store typed for one service, such as `StoreOf<typeof kv>`. */
export type StoreOf<Known extends Service> = Store<OperationsOf<Known>>;
