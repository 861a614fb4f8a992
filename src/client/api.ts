/** The client library as users see it, apart from how it works. */

/// <reference lib="esnext.disposable" preserve="true" />

import type { OperationDescription } from '../base/operation-description.js';
import type { Service, TypedService } from '../service/define.js';
import type { FailedUpdatesPage } from '../wire/failed-updates.js';
import type {
  BackupPart,
  ClusterIdentity,
  Consistency,
  ControlAction,
  GetBackup,
  StatusValue,
  TraceEvent,
} from '../wire/messages.js';
import type { ClientEvent, ClientListener } from './client-events.js';
import type { ReconnectOptions } from './reconnect.js';

export interface ClientOptions {
  /** The user who asks; services that do not care take the empty default. @default '', or the token's */
  readonly user?: string;
  /** @default 'auto' */
  readonly consistency?: Consistency;
  /** How long one request may take, retries included, ms; at most 60,000. @default 10000 */
  readonly timeoutMs?: number;
  /** An update with fewer durable copies in the end is UNAVAILABLE. @default 1 */
  readonly minCopies?: 1 | 2;
  /**
   * Send updates without waiting for the answers of earlier ones. Given up: updates of this client may
   * execute in another order than they were sent in, and one may be done while an earlier one fails.
   * @default false
   */
  readonly pipeline?: boolean;
  /**
   * Authorities (PEM) of which front ends have their certificates, in place of those that the system trusts.
   * What it is told of is dialled with TLS then, as it is where `wss://` was given. Browsers know their own.
   */
  readonly ca?: string;
  /** Says who asks, where front ends want to know: `hearsay token make` makes it. @default '' */
  readonly token?: string;
}

/** What `connect` takes: defaults for all requests, and how the client connects. */
export interface ConnectOptions extends ClientOptions {
  /** Ends the attempt to connect; what the client does afterwards has signals of its own. */
  readonly signal?: AbortSignal;
  /** How it looks for a front end once it has lost its own. */
  readonly reconnect?: ReconnectOptions;
}

interface Abortable {
  /**
   * Ends the waiting: the request rejects with the signal's reason, and is not sent again. An update that was sent may
   * still be done.
   */
  readonly signal?: AbortSignal;
}

export type QueryOptions = Pick<ClientOptions, 'consistency' | 'timeoutMs'> & Abortable;
export type UpdateOptions = Pick<ClientOptions, 'minCopies' | 'timeoutMs'> & Abortable;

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
  /** Members known to hold the update durably. */
  readonly copies: number;
  readonly timestamp: PlainTimestamp;
  /** A forced update that had been answered before: its result, null here, is not kept any more. */
  readonly repeated?: boolean;
}

export interface MemberStatus {
  readonly name: string;
  /** Member id, origin, process id and so on are null while the member cannot be reached. */
  readonly id: string | null;
  readonly origin: string | null;
  readonly address: string;
  readonly pid: number | null;
  readonly status: { readonly value: StatusValue | 'UNREACHABLE'; readonly source: string };
  readonly replicaTS: PlainTimestamp | null;
  readonly valueTS: PlainTimestamp | null;
  /** Null unless it was asked for: it reads the whole state. */
  readonly stateHash: string | null;
  readonly logRecords: number | null;
  /** Records known of anywhere that this member does not hold. */
  readonly lagRecords: number | null;
  /** Causal updates whose `apply` failed at this member, and that wait for a retry or a discard. */
  readonly failedUpdates?: number | null;
  /** The replica counts for fresh queries; false while it catches up after its start. */
  readonly counted: boolean | null;
  /** How far its wall clock is ahead of the median of the members' clocks, ms; null where it hears no other. */
  readonly clockAheadMs: number | null;
  /** If above 0, new causal updates end as EXPIRED here: the oldest write time it accepts is so many ms ahead. */
  readonly floorAheadMs?: number;
  /** How far the latest write time in its data is ahead of the clocks, ms; 0 up to a minute. */
  readonly stampsAheadMs?: number;
  /** The primary orders forced updates. */
  readonly role: 'primary' | 'backup' | null;
  /** The view it knows; null while there is none. */
  readonly view: { readonly n: number; readonly owner: string } | null;
  /** False while it may have forgotten what it promised others. */
  readonly mayVote: boolean | null;
  /** The newest epoch that it has taken up; 0 while it does not count as a member. */
  readonly epoch: number | null;
  /** In words, what a change of the members waits for here; null: for nothing. */
  readonly waitsFor: string | null;
  /**
   * Members that had another state after the same updates, at the latest comparison. This field and the
   * following ones are absent if the member cannot be reached or runs an older release.
   */
  readonly differsFrom?: readonly string[];
  /** Members at equal positions must have equal state hashes. */
  readonly statePosition?: string;
  readonly serviceVersion?: number;
  /** The member from which this replica is about to be rebuilt, or null. */
  readonly rebuildsFrom?: string | null;
  /** Why no replica can join or be rebuilt from this member; null if one can. */
  readonly whyNoDonor?: string | null;
}

/** The result of a change of the members. */
export interface MembersChange {
  /** The epoch that is in force since. */
  readonly epoch: number;
  /** In words, what was done, and what may have been lost. */
  readonly message: string;
}

export interface ClusterStatus {
  readonly clusterId: string;
  readonly epoch: number;
  /** The view of the forced log; null while there is none. */
  readonly view: { readonly n: number; readonly owner: string } | null;
  readonly members: readonly MemberStatus[];
  /** All that are known; the process id only of the one that was asked. */
  readonly frontends: readonly {
    readonly name: string;
    readonly address: string;
    readonly pid: number | null;
  }[];
}

/** What was done by hand to parts of a local cluster, and not undone. */
export interface Disturbed {
  /** Replicas that stand still, or were stopped and wait to be started. */
  readonly held: Readonly<Record<string, 'pause' | 'stop'>>;
  /** Replicas that send no gossip. */
  readonly silent: readonly string[];
  /** Parts on the far side of a cut: they reach each other, and nobody else. */
  readonly cutOff: readonly string[];
}

/**
 * A session with one cluster. Where another one has taken its place (one that keeps nothing was started
 * anew), requests under way or else the next one fail once with UNAVAILABLE and say so; then the client goes
 * on in a session that has seen nothing.
 */
export interface Client {
  /** The updates that this session has seen or written. */
  readonly timestamp: PlainTimestamp;
  readonly user: string;
  /** The service's name and operations, as the front end told them. */
  readonly service: string;
  readonly operations: readonly OperationDescription[];
  /** The front end in use, given or told of by others; null while there is no connection. */
  readonly frontend: string | null;

  /** Answers a query. Throws HearsayError: INVALID, REFUSED, UNAVAILABLE, TIMEOUT … */
  query(
    operation: string,
    args?: Readonly<Record<string, unknown>>,
    options?: QueryOptions,
  ): Promise<QueryResult>;

  /**
   * The answers of a query, each time they change: the present one, then the next one that is another. None is
   * older than the one before, whatever front ends come and go, and who reads slowly gets the newest. Ends when the
   * loop over it is left, or the client is closed. The first answer fails as that of `query` does; later only
   * errors that do not pass are thrown.
   */
  watchQuery(
    operation: string,
    args?: Readonly<Record<string, unknown>>,
    options?: QueryOptions,
  ): AsyncIterableIterator<QueryResult>;

  /**
   * Carries out an update, once: it is retried with the same id, also at other front ends, until it
   * is answered or the time is up. An error whose `definite` is false leaves its outcome unknown. One
   * with a `timestamp` is a refusal at its place in the order of forced updates: the one result.
   */
  update(
    operation: string,
    args?: Readonly<Record<string, unknown>>,
    options?: UpdateOptions,
  ): Promise<UpdateResult>;

  /** Asks every part of the cluster for its status; `hash` also computes the state hashes. */
  status(options?: { readonly hash?: boolean }): Promise<ClusterStatus>;
  setStatus(
    name: string,
    value: 'ACTIVE' | 'OVERLOADED' | 'OFFLINE' | 'random' | 'auto',
  ): Promise<void>;

  /**
   * Makes a replica no member any more, for ever, and resolves when that is in force, also when it was
   * before. Rejects with UNAVAILABLE where no primary is known for half a minute, and with TIMEOUT where the
   * one that was asked could not do it within a minute: it says what it waited for, and whether it goes on.
   * `force` does it also where an acknowledged update may be lost by it.
   */
  retire(name: string, options?: { readonly force?: boolean }): Promise<MembersChange>;

  /**
   * Replaces the state of the replica `name` with that of the member `from`, and resolves when the replica is a
   * member again. No acknowledged update is lost. Rejects with REFUSED unless all members can be reached, and
   * with TIMEOUT after ten minutes; the rebuild then continues.
   */
  rebuild(name: string, options: { readonly from: string }): Promise<MembersChange>;

  /**
   * Goes on without a majority of the members that is gone for good: each member is named once, as
   * survivor or as lost. What the lost alone held is lost. `abort` gives up a plan that was begun; names
   * may be left out then.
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
  /** Told when the front end in use changes; null = connection lost. Call the result to stop. */
  onFrontend(listener: (frontend: string | null) => void): () => void;

  /**
   * Calls `listener` whenever that happens to the connection: `connected`, `moved`, `disconnected`, `closed`. Call the
   * result to stop, or `off`. The first connection is there before anybody can listen.
   */
  on<Event extends ClientEvent>(event: Event, listener: ClientListener<Event>): () => void;
  off<Event extends ClientEvent>(event: Event, listener: ClientListener<Event>): void;

  /** Ends the connection; requests under way fail as UNAVAILABLE. */
  close(): Promise<void>;
  /** The same: `await using client = await connect(…)` closes it at the end of the block. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** A client with more to it, for the page: it stops replicas, and shows what comes of it. */
export interface PageClient extends Client {
  /**
   * Kills, pauses or stops a replica, switches its gossip off, cuts a part off, or undoes it, where
   * `hearsay up` started the cluster; `look` changes nothing. Answers what is disturbed. Throws HearsayError
   * INVALID where nobody can do that.
   */
  control(name: string, action: ControlAction): Promise<Disturbed>;
}

/** A client with more to it, for `hearsay backup`. */
export interface BackupClient extends Client {
  /** Which cluster and service it is connected to; null while there is no connection. */
  readonly cluster: Pick<ClusterIdentity, 'clusterId' | 'service' | 'schemaHash'> | null;
  /** The next piece of a snapshot of the replica `name`; of a new one where `resume` is null. */
  snapshotPart(name: string, resume: GetBackup['resume']): Promise<BackupPart>;
  /** A page of the failed updates at the replica `name`. `after` is empty, or `next` of the previous page. */
  failedUpdatesAt(name: string, after: string): Promise<FailedUpdatesPage>;
}

/** What follows an operation's name: its arguments may be left out where it needs none. */
type Given<Args, Options> =
  Record<string, never> extends Args
    ? [args?: Args, options?: Options]
    : [args: Args, options?: Options];

/** What an operation takes and gives, by its name. */
type Queries = Readonly<Record<string, { readonly args: unknown; readonly value: unknown }>>;
type Updates = Readonly<Record<string, { readonly args: unknown; readonly result: unknown }>>;

/** The requests of a client whose service is known to the compiler. */
export interface TypedRequests<Asked extends Queries, Done extends Updates> {
  query<Name extends keyof Asked & string>(
    operation: Name,
    ...given: Given<Asked[Name]['args'], QueryOptions>
  ): Promise<QueryResult<Asked[Name]['value']>>;
  watchQuery<Name extends keyof Asked & string>(
    operation: Name,
    ...given: Given<Asked[Name]['args'], QueryOptions>
  ): AsyncIterableIterator<QueryResult<Asked[Name]['value']>>;
  /** The result is null where an earlier answer is not kept any more: see `UpdateResult.repeated`. */
  update<Name extends keyof Done & string>(
    operation: Name,
    ...given: Given<Done[Name]['args'], UpdateOptions>
  ): Promise<UpdateResult<Done[Name]['result'] | null>>;
}

/**
 * A client of a service that the compiler knows, as `ClientOf<typeof kv>`: wrong names and arguments do not
 * compile, and answers have their types. Nothing else is different, and nothing is checked when it runs.
 */
export type ClientOf<Known extends Service, Untyped extends Client = Client> =
  Known extends TypedService<infer Calls>
    ? Calls extends {
        readonly queries: infer Asked extends Queries;
        readonly updates: infer Done extends Updates;
      }
      ? Omit<Untyped, 'query' | 'watchQuery' | 'update'> & TypedRequests<Asked, Done>
      : Untyped
    : Untyped;
