/** The public types of the client library. */

/// <reference lib="esnext.disposable" preserve="true" />

import type { Inspection } from '../base/inspection.js';
import type { Change, ChangesOptions } from '../wire/history/change.js';
import type { ChangeBatch } from '../wire/history/batch.js';
import type { OperationDescription } from '../base/operation-description.js';
import type { Service, TypedService } from '../engine/service/define.js';
import type { UnsettledPage, UnsettledRequest } from '../wire/messages/membership.js';
import type { FailedUpdatesPage } from '../wire/failed-updates.js';
import type {
  BackupPart,
  ClusterIdentity,
  Consistency,
  ControlAction,
  GetBackup,
  TraceEvent,
} from '../wire/messages.js';
import type { ClusterStatus, MemberStatus, StoppedQuery } from '../wire/status.js';
import type { ClientEvent, ClientListener } from './events.js';
import type { ServiceFault } from '../base/service-fault.js';
import type { ClientFile, FileReply, StoredFile } from '../wire/messages/files.js';

export type { ClusterStatus, MemberStatus, ProcessVersions } from '../wire/status.js';

export interface ReconnectOptions {
  /**
   * The pause after the first failed attempt, in ms. It doubles with each failure, and is shortened by up to half at
   * random so that clients do not all reconnect at once. @default 20
   */
  readonly firstPauseMs?: number;
  /** The longest pause, ms. @default 1000 */
  readonly longestPauseMs?: number;
  /** The client closes after so long without a front end, ms. @default it never gives up */
  readonly giveUpMs?: number;
}

export interface ClientOptions {
  /** The user of all requests. @default the token's user, or '' */
  readonly user?: string;
  /** @default 'auto' */
  readonly consistency?: Consistency;
  /** How long one request may take, retries included, ms. A query may get 600,000, and any other request 60,000. @default 10000 */
  readonly timeoutMs?: number;
  /** An update with fewer durable copies in the end is UNAVAILABLE. @default 1 */
  readonly minCopies?: 1 | 2;
  /** With 2, an update that does not reach disks in two zones is UNAVAILABLE. @default 1 */
  readonly minZones?: 1 | 2;
  /**
   * With 1, a causal update resolves after its first durable copy, and a query may show updates that have only one.
   * The session then depends on that replica until gossip reaches another. `minCopies` and `minZones` take precedence.
   * @default 2
   */
  readonly copies?: 1 | 2;
  /**
   * Sends every update without waiting for earlier ones, and gives up their order. Causal updates without a check or
   * lookup need no such option to travel together.
   * @default false
   */
  readonly pipeline?: boolean;
  /**
   * CA certificates (PEM) to trust instead of the default ones. With this option the client dials with TLS, as for
   * `wss://`. Browsers use their own certificates.
   */
  readonly ca?: string;
  /** The token from `hearsay token make`, if the front ends require one. @default '' */
  readonly token?: string;
}

/** Returns a current token of the client's user, or no token if the user has logged out. */
export type TokenSource = () => Promise<string | null | undefined> | string | null | undefined;

/**
 * A token function that can bypass its cache. `forceRefresh` is true if the last token was rejected, or if the
 * function has repeated a token that is about to expire.
 */
export type CachingTokenSource = (hint: {
  readonly forceRefresh: boolean;
}) => ReturnType<TokenSource>;

/** Defaults for all requests, and how the client connects. */
export interface ConnectOptions extends ClientOptions {
  /** Aborts connecting. Later requests take their own signals. */
  readonly signal?: AbortSignal;
  /** How the client reconnects after it loses its front end. */
  readonly reconnect?: ReconnectOptions;
}

/** What `connect` takes. */
export interface ConnectInput extends Omit<ConnectOptions, 'token'> {
  /**
   * The token, if the front ends require one. The client calls a function when it connects, before the token
   * expires, and after a rejection. Requests and watches continue with the new token.
   */
  readonly token?: string | TokenSource | CachingTokenSource;
}

interface Abortable {
  /**
   * Aborts the request: it rejects with the signal's reason and is not retried. An update that was already sent
   * may still take effect.
   */
  readonly signal?: AbortSignal;
}

export type QueryOptions = Pick<ClientOptions, 'consistency' | 'copies' | 'timeoutMs'> & Abortable;
export type WatchOptions = QueryOptions & {
  /** No two answers share a row, so a program may keep answers and change each in place. @default false */
  readonly independent?: boolean;
};
export type UpdateOptions = Pick<ClientOptions, 'minCopies' | 'minZones' | 'copies' | 'timeoutMs'> &
  Abortable;

export type PrepareOptions = Pick<ClientOptions, 'timeoutMs'> & Abortable;

/** A vector timestamp as a plain object: counts by origin. */
export type PlainTimestamp = Readonly<Record<string, number>>;

export interface QueryResult<Value = unknown> {
  readonly value: Value;
  /** How fresh the answer is: `auto` falls back to `causal` while too few members answer. */
  readonly guarantee: 'causal' | 'fresh';
  readonly timestamp: PlainTimestamp;
}

export interface UpdateResult<Result = unknown> {
  /**
   * The result of a forced update, the same at every replica. Null for causal updates: they return
   * nothing that depends on one replica's state.
   */
  readonly result: Result;
  /** The `id` that `apply` got, which is often the key of a new row. */
  readonly id: string;
  /** Members known to hold the update durably. */
  readonly copies: number;
  readonly timestamp: PlainTimestamp;
  /** True if this forced update was answered before and its result was freed. `result` is then null. */
  readonly repeated?: boolean;
}

/** An update with its id and write time. It is JSON, so a program can store it and send it again. */
export interface PreparedUpdate<Name extends string = string> {
  readonly operation: Name;
  /** Includes the values that the service looks up or generates. */
  readonly args: Readonly<Record<string, unknown>>;
  readonly user: string;
  /** Over HTTP, send this as `Idempotency-Key`. */
  readonly key: string;
  /** The update's dependencies. Over HTTP, send this as `Hearsay-Timestamp`. */
  readonly timestamp: string;
}

/** The result of a change of the members. */
export interface MembersChange {
  /** The epoch after the change. */
  readonly epoch: number;
  /** Describes what was done, and what may have been lost. */
  readonly message: string;
}

/** The result of `status`. No member is a branch. */
export interface ReportedStatus extends ClusterStatus {
  readonly members: readonly (MemberStatus & { readonly role: 'primary' | 'backup' | null })[];
}

/** The injected faults that are in effect in a local cluster. */
export interface Disturbed {
  /** Replicas that are paused or stopped. */
  readonly held: Readonly<Record<string, 'pause' | 'stop'>>;
  /** The processes that the launcher has started, and those of them that are not ready yet. */
  readonly processes?: readonly string[];
  readonly starting?: readonly string[];
  /** With one of these names, the action `start` adds a replica. */
  readonly freeNames?: readonly string[];
  /** Replicas that send no gossip. */
  readonly silent: readonly string[];
  /** Processes behind a network partition. They reach only each other, and only within their region. */
  readonly cutOff: readonly string[];
  /** The region of each process, with `hearsay up --regions`. `cut-off` and `connect` accept a region's name. */
  readonly regions?: Readonly<Record<string, string>>;
  /** The address at which each branch serves clients, with `hearsay up --branches`. */
  readonly branches?: Readonly<Record<string, string>>;
}

/**
 * A session with one cluster. If another cluster replaces it, as when an ephemeral cluster restarts, the open
 * requests or else the next request fail with UNAVAILABLE. The client then continues with a new session.
 */
export interface Client {
  /** The updates that this session has seen or written. */
  readonly timestamp: PlainTimestamp;
  readonly user: string;
  /** The service's name and operations, as the front end reported them. */
  readonly service: string;
  readonly operations: readonly OperationDescription[];
  /** The address of the front end in use; null without a connection. */
  readonly frontend: string | null;

  /** Answers a query. Throws HearsayError: INVALID, REFUSED, UNAVAILABLE, TIMEOUT … */
  query(
    operation: string,
    args?: Readonly<Record<string, unknown>>,
    options?: QueryOptions,
  ): Promise<QueryResult>;

  /**
   * Yields the current answer of a query, and then each changed answer. No answer is older than the previous one,
   * even across front ends. A slow reader gets the newest answer. Ends when you leave the loop or close the
   * client. The first answer can fail like `query`; afterwards only permanent errors are thrown.
   */
  watchQuery(
    operation: string,
    args?: Readonly<Record<string, unknown>>,
    options?: WatchOptions,
  ): AsyncIterableIterator<QueryResult>;

  /**
   * Runs an update at most once. The client retries with the same id, at any front end, until the deadline. If an
   * error has `definite: false`, the update may or may not have taken effect. An error with a `timestamp` is the
   * final refusal of a forced update.
   */
  update(
    operation: string,
    args?: Readonly<Record<string, unknown>>,
    options?: UpdateOptions,
  ): Promise<UpdateResult>;

  /** Gives an update its id and write time, and sends nothing. Store the result, then pass it to `send`. */
  prepare(
    operation: string,
    args?: Readonly<Record<string, unknown>>,
    options?: PrepareOptions,
  ): Promise<PreparedUpdate>;

  /**
   * Runs a prepared update. It takes effect once, whichever clients send it and however often. After a day it fails
   * with EXPIRED. An error's `definite` refers to this call only.
   */
  send(update: PreparedUpdate, options?: UpdateOptions): Promise<UpdateResult>;

  /**
   * Yields each executed update once, after its dependencies. The replicas need `--keep-history`, and a token needs the
   * role admin. Throws HearsayError: EXPIRED if the cursor is too old, INVALID if it belongs to another cluster.
   */
  changes(options?: ChangesOptions): AsyncIterableIterator<Change>;

  /** Returns the status of the cluster. `hash` also computes the state hashes. */
  status<Status extends ReportedStatus = ReportedStatus>(options?: {
    readonly hash?: boolean;
  }): Promise<Status>;
  /** Lets a program's own client return any `ClusterStatus`, because TypeScript ignores the type parameters of overloads. */
  status<_Status extends ReportedStatus = ReportedStatus>(options?: {
    readonly hash?: boolean;
  }): Promise<ClusterStatus>;
  setStatus(
    name: string,
    value: 'ACTIVE' | 'OVERLOADED' | 'OFFLINE' | 'random' | 'auto',
  ): Promise<void>;

  /**
   * Removes a replica from the cluster for good. Resolves once it is removed, also if it already was. Rejects with
   * UNAVAILABLE if there is no primary for 30 s. Rejects with TIMEOUT if the primary needs more than a minute; the
   * message says why, and whether the change continues. `force` proceeds even if an acknowledged update may be
   * lost.
   */
  retire(name: string, options?: { readonly force?: boolean }): Promise<MembersChange>;

  /**
   * Replaces the state of the replica `name` with that of the member `from`, and resolves when the replica is a
   * member again. No acknowledged update is lost. Rejects with REFUSED unless all members can be reached, and
   * with TIMEOUT after ten minutes; the rebuild then continues.
   */
  rebuild(name: string, options: { readonly from: string }): Promise<MembersChange>;

  /**
   * Continues after a majority of the members is lost for good. Name each member once, as survivor or as lost.
   * Updates that only lost members held are lost. `abort` cancels a recovery, and needs no names.
   */
  recover(wanted: {
    readonly plan: string;
    readonly survivors: readonly string[];
    readonly lost: readonly string[];
    readonly abort?: boolean;
  }): Promise<MembersChange>;

  /** Streams the gossip log of the front end and its replicas, some recent lines first; call the
   * result to stop. */
  watch(listener: (event: TraceEvent) => void): () => void;
  /** Calls back when the front end in use changes, with null if the connection is lost. Call the result to stop. */
  onFrontend(listener: (frontend: string | null) => void): () => void;

  /**
   * Listens for `connected`, `moved`, `disconnected` or `closed`. Call the result or `off` to stop. The first
   * connection is made before you can listen.
   */
  on<Event extends ClientEvent>(event: Event, listener: ClientListener<Event>): () => void;
  off<Event extends ClientEvent>(event: Event, listener: ClientListener<Event>): void;

  /** Ends the connection; requests under way fail as UNAVAILABLE. */
  close(): Promise<void>;
  /** Closes the client at the end of a block with `await using client = await connect(…)`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** A client with the extra method that looks inside a replica. */
export interface InspectingClient extends Client {
  /** Returns the timestamps, waiting requests and newest records of the replica `name`. Needs the role `admin`. */
  inspect(name: string): Promise<Inspection>;
}

/** A client with the extra methods that the page and the terminal client share. */
export interface PageClient extends InspectingClient {
  /**
   * Injects or undoes a fault; `look` changes nothing. Returns the faults in effect. Throws HearsayError INVALID
   * unless `hearsay up` started the cluster.
   */
  control(name: string, action: ControlAction): Promise<Disturbed>;
}

/** A client with the extra method of the terminal client. */
export interface ExperimentClient extends PageClient {
  /** Sends a causal query to the replica `name` alone. A stale replica first fetches what this session has seen. */
  queryAt(
    name: string,
    operation: string,
    args?: Readonly<Record<string, unknown>>,
  ): Promise<QueryResult>;
}

/** A client with the further methods of the page's console. */
export interface ConsoleClient
  extends PageClient,
    Pick<BackupClient, 'failedUpdatesAt' | 'stopQuery'> {
  /** Null while there is no connection. */
  readonly frontendName: string | null;
  /** Returns the latest errors of service code at a replica, or at this client's front end. Needs the role `admin`. */
  faultsAt(name: string): Promise<readonly ServiceFault[]>;
}

/** A client with the extra methods that the commands use. */
export interface BackupClient extends ExperimentClient {
  /** Which cluster and service it is connected to; null while there is no connection. */
  readonly cluster: Pick<
    ClusterIdentity,
    'clusterId' | 'service' | 'serviceVersion' | 'schemaHash'
  > | null;
  /** Whether its front end belongs to a branch. */
  readonly isAtBranch?: boolean;
  /** Returns the next piece of a snapshot of the replica `name`. If `resume` is null, a new download starts. `rows` asks only for its tables. */
  snapshotPart(
    name: string,
    resume: GetBackup['resume'],
    rows?: GetBackup['rows'],
  ): Promise<BackupPart>;
  /** `frontend` as a URL of HTTP. */
  readonly httpUrl: string | null;
  /** Sends one request for a piece of a file. */
  askFile(request: ClientFile | StoredFile): Promise<FileReply>;
  /** Like `changes`, but yields whole batches, with all that a replay needs. */
  changeBatches(options?: ChangesOptions): AsyncIterableIterator<ChangeBatch>;
  /** A page of the failed updates at the replica `name`. `after` is empty, or `next` of the previous page. */
  failedUpdatesAt(name: string, after: string): Promise<FailedUpdatesPage>;
  /** Stops a long query that `status` lists. Its caller gets TOO_LARGE. */
  stopQuery(id: string): Promise<StoppedQuery>;
  /** Enrols the branch `name` with this public key, or with null revokes its credential. */
  setCredential(
    name: string,
    publicKey: string | null,
  ): Promise<MembersChange & { readonly revokedKeys?: readonly string[] }>;
  /** Lists, resubmits or discards unsettled updates at the replica `name`. */
  unsettledAt(
    name: string,
    request: Pick<UnsettledRequest, 'action' | 'ids' | 'from'>,
  ): Promise<UnsettledPage>;
}

/** The parameters after an operation's name. The arguments are optional if the operation requires none. */
export type Given<Args, Options> =
  Record<string, never> extends Args
    ? [args?: Args, options?: Options]
    : [args: Args, options?: Options];

/** The argument and result types of each operation. */
export type Queries = Readonly<Record<string, { readonly args: unknown; readonly value: unknown }>>;
export type Updates = Readonly<
  Record<string, { readonly args: unknown; readonly result: unknown }>
>;

/** The requests of a client whose service is known to the compiler. */
export interface TypedRequests<Asked extends Queries, Done extends Updates> {
  query<Name extends keyof Asked & string>(
    operation: Name,
    ...given: Given<Asked[Name]['args'], QueryOptions>
  ): Promise<QueryResult<Asked[Name]['value']>>;
  watchQuery<Name extends keyof Asked & string>(
    operation: Name,
    ...given: Given<Asked[Name]['args'], WatchOptions>
  ): AsyncIterableIterator<QueryResult<Asked[Name]['value']>>;
  /** The result is null if it was freed: see `UpdateResult.repeated`. */
  update<Name extends keyof Done & string>(
    operation: Name,
    ...given: Given<Done[Name]['args'], UpdateOptions>
  ): Promise<UpdateResult<Done[Name]['result'] | null>>;
  prepare<Name extends keyof Done & string>(
    operation: Name,
    ...given: Given<Done[Name]['args'], PrepareOptions>
  ): Promise<PreparedUpdate<Name>>;
  send<Name extends keyof Done & string>(
    update: PreparedUpdate<Name>,
    options?: UpdateOptions,
  ): Promise<UpdateResult<Done[Name]['result'] | null>>;
}

/**
 * A client typed for one service, such as `ClientOf<typeof kv>`. Wrong names and arguments do not compile, and
 * answers have their types. Nothing changes at run time.
 */
export type ClientOf<Known extends Service, Untyped extends Client = Client> =
  Known extends TypedService<infer Calls>
    ? Calls extends {
        readonly queries: infer Asked extends Queries;
        readonly updates: infer Done extends Updates;
      }
      ? Omit<Untyped, keyof TypedRequests<Asked, Done>> & TypedRequests<Asked, Done>
      : Untyped
    : Untyped;
