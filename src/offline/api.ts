/** The public types of `hearsay/offline`. */

/// <reference lib="esnext.disposable" preserve="true" />

import type { ErrorCode, HearsayError, ArgumentIssue } from '../base/errors.js';
import type { ConnectInput, Given, Queries, Updates } from '../client/api.js';
import type { ReconnectOptions } from '../client/api.js';
import type { Service, TypedService } from '../engine/service/define.js';
import type { FilesStatus, WithFiles } from '../files/api.js';

type Args = Readonly<Record<string, unknown>>;

/** The argument and result types of a service's operations. */
export interface Operations {
  readonly queries: Queries;
  readonly updates: Updates;
  /** Only the type matters. It lists the service's scopes. */
  readonly scopeName?: string;
}

/** One of these names, or a text whose value the compiler does not know. */
export type ScopeName<Names, Given> =
  NoInfer<Names> | (string extends Given ? Given : never) | (Given & NoInfer<Names>);

/** Lets the compiler infer a store's scopes, even if the store's type is generic. */
export type WithScopes<Names extends string> =
  Store<Operations & { readonly scopeName?: Names }> | object;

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

/** What `onDevice` of `hearsay/device` returns. */
export interface OnDevice {
  readonly attach: (host: never) => unknown;
}

export interface StoreOptions<Known extends Operations = AnyOperations>
  extends Omit<ConnectInput, 'pipeline' | 'signal' | 'reconnect' | 'user'> {
  /** The name of the IndexedDB database, or in Node a folder. Use one for each cluster. Each user gets a separate part. */
  readonly storage: string;
  /** Required, unless `token` is text or all operations are anonymous. @default the token's user, or '' */
  readonly user?: string;
  /** `onDevice(service)`: the store holds the rows of the service's scopes, and runs their queries itself. */
  readonly device?: OnDevice;
  /** `withFiles()`: the store keeps, sends and loads the bytes of file columns. */
  readonly files?: WithFiles;
  readonly optimistic?: Optimistic<Known>;
  /**
   * What an update that must wait holds back: all later updates of the queue, or only those that name it in `dependsOn`.
   * @default like 'queue', but an update that a full cluster accepts, such as a removal, may go first
   */
  readonly order?: 'queue' | 'dependencies';
  /** Change it when the shape of an answer changes. The store shows no answer that was cached with another value. */
  readonly cacheVersion?: string | number;
  /**
   * For each query, a pure function that gives an answer of another `cacheVersion` the current shape. The result shows
   * until the query has its own answer. Return undefined to show nothing.
   */
  readonly convert?: {
    readonly [Query in keyof Known['queries']]?: (
      value: unknown,
      context: {
        readonly cacheVersion: string | number | undefined;
        readonly query: Known['queries'][Query]['args'];
      },
    ) => Known['queries'][Query]['value'] | undefined;
  };
  /** The queries whose answers a full cache drops last. */
  readonly keep?: readonly (keyof Known['queries'] & string)[];
  readonly reconnect?: Omit<ReconnectOptions, 'giveUpMs'>;
}

export interface UnsentOptions {
  /** As for `openStore`. */
  readonly storage: string;
  /** The user to leave out, whose store may be open. */
  readonly except?: string | undefined;
}

export interface Unsent {
  /** How many users have pending or failed updates, or unsent files. */
  readonly users: number;
  readonly pending: number;
  readonly failed: number;
  /** The unsent files, and the unattached files that an update has named. A logout leaves both. Absent if there are none. */
  readonly files?: number;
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
  /** An optimistic function has changed the value, or a pending update has written a table of a local query. */
  readonly isOptimistic: boolean;
  /** When the answer arrived, by the local clock. */
  readonly answeredAtMs: number | null;
  /** Why the query or an optimistic function has failed. Being offline is no error. */
  readonly error: HearsayError | null;
  /** While a local query waits for its rows, the share of them that has arrived, from 0 to 1. A `value` then comes from the cluster. */
  readonly progress?: number | null;
  /** A local query has no value, because the device lacks its rows and reaches no front end. Show that, not an empty list. */
  readonly isMissing?: boolean;
  /** With the option `keepPrevious` of `useQuery`: `value` belongs to earlier arguments. */
  readonly isPrevious?: boolean;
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
  /** Present if the operation's schema has rejected the arguments. */
  readonly issues?: readonly ArgumentIssue[];
  /** The update was done, and then the cluster was restored from a backup that lacks it, or may lack it. */
  readonly isLost?: true;
}

/** A pending update that has met an obstacle. The store keeps trying, and sends other updates meanwhile. */
export type WaitingUpdate<Known extends Operations = AnyOperations> = QueuedUpdate<Known> &
  Pick<Failure, 'code' | 'message'>;

export type FailedUpdate<Known extends Operations = AnyOperations> = QueuedUpdate<Known> & Failure;

/** Consecutive updates that a restore, a branch's dead disk or damage to the store's folder has lost. The device no longer has their contents. */
export interface LostUpdates {
  /** The id of the first update. */
  readonly id: string;
  readonly count: number;
  /** The updates were sent within a day from this time. */
  readonly timeMs: number;
}

export type Outcome<Result = unknown> =
  { readonly outcome: 'done'; readonly result: Result | null; readonly copies: number } | Failure;

export interface StoreStatus<Known extends Operations = AnyOperations> {
  /** `unauthorized`: the store has no valid token, and keeps asking for one. */
  readonly connection: 'connected' | 'offline' | 'unauthorized' | 'closed';
  /** The store is connected, and a subscribed query still awaits its current answer or its rows. Say "up to date" only without it. */
  readonly isLoading?: boolean;
  /** Why the latest attempt to connect has failed, for a developer. Null while connected. */
  readonly offlineReason: string | null;
  /** The updates that wait or are being sent, oldest first. */
  readonly pending: readonly QueuedUpdate<Known>[];
  /** The pending updates that later updates may overtake, each with its reason. Empty with `order: 'queue'`. */
  readonly waiting: readonly WaitingUpdate<Known>[];
  /** The refused and unknown updates, until the application dismisses or retries them. */
  readonly failed: readonly FailedUpdate<Known>[];
  /** The losses that `failed` cannot list, until the application dismisses them or calls `erase`. */
  readonly lost: readonly LostUpdates[];
  /** The page needs a reload: a front end rejects its release of hearsay, or, with `device`, the cluster runs a later version of the service. */
  readonly isOutdated?: boolean;
  /** Present with the option `files`. */
  readonly files?: FilesStatus;
  /** Why the storage fails or the queue pauses, that a pending update is invalid, or that `lost` has entries. Being offline is no error. */
  readonly error: HearsayError | null;
}

export interface QueueOptions {
  /** The id of an earlier update, which must be done first. If that update fails, this update is listed as refused and never sent. */
  readonly dependsOn?: string;
  /** Names what the update edits, such as a row. The update never wins over a later update with the same name. */
  readonly edits?: string;
  /**
   * Names the field that the update overwrites. If the queue's last update is unsent, and has the same operation and this
   * name, the new update takes its place. The id of the replaced update then has the new update's outcome.
   */
  readonly replaces?: string;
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

  /**
   * Removes a pending update that has certainly had no effect, and lists its dependants as refused. Resolves with false,
   * and changes nothing, if the update has ended or an attempt may have reached the cluster.
   */
  withdraw(id: string): Promise<boolean>;

  /**
   * Moves an update from the list `failed` back to the queue, once however many tabs call this. Resolves with the
   * update's id, which may be new. The dependant of a listed update stays listed, so retry that update first.
   * If a later update with the same `replaces` is pending or done, nothing is sent, and the id is that update's.
   * Resolves with null if the update is not listed, or depends on a dismissed or withdrawn update.
   */
  retry<Result>(id: UpdateId<Result>): Promise<UpdateId<Result> | null>;

  /** Removes an update from the list `failed`, or an entry from `lost`. */
  dismiss(id: string): Promise<void>;

  /**
   * Deletes this user's answers, rows and results from the device, and closes the store in all tabs. Pending and failed
   * updates and unsent files stay for the user's return, unless `updates` is true. With `unattached`, this also deletes the
   * added files that no file column and no queued update names.
   */
  erase(options?: { readonly updates?: boolean; readonly unattached?: boolean }): Promise<void>;

  /**
   * Ends the connection. Pending updates stay stored. With `refresh`, a store that is online first renews the answers
   * that the page has read from an earlier visit.
   */
  close(options?: { readonly refresh?: boolean }): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** A store typed for one service, such as `StoreOf<typeof kv>`. */
export type StoreOf<Known extends Service> = Store<OperationsOf<Known>>;
