/** The client that programs use. Each method becomes a call of the session, or a question on the link. */

import { makeProxySafe } from '../base/proxy-safe.js';
import { HearsayError } from '../base/errors.js';
import type { Name, Origin, SessionId } from '../base/ids.js';
import type { Inspection } from '../base/inspection.js';
import { LIMITS } from '../base/limits.js';
import { NOW } from '../base/operation-description.js';
import { newSessionId } from '../base/session-owner.js';
import type { Scheduler } from '../platform/ports/scheduler.js';
import type { BatchSource } from '../platform/runtime/change-batches.js';
import { needsTrimming } from '../timestamp/past.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { copyArguments } from '../wire/arguments.js';
import { durabilityOf } from '../wire/client-update.js';
import type { UnsettledPage, UnsettledRequest } from '../wire/messages/membership.js';
import type { FailedUpdatesPage } from '../wire/failed-updates.js';
import type {
  BackupPart,
  ClientToFrontend,
  ControlAction,
  GetBackup,
  OperationDescription,
  SetStatus,
} from '../wire/messages.js';
import { unlessAborted } from './abortable.js';
import type {
  BackupClient,
  ClientOptions,
  ClusterStatus,
  ConnectInput,
  ConsoleClient,
  Disturbed,
  MembersChange,
  PageClient,
  PlainTimestamp,
  PreparedUpdate,
  PrepareOptions,
  QueryOptions,
  QueryResult,
  UpdateOptions,
  UpdateResult,
} from './api.js';
import { readChanges, readBatches } from './changes.js';
import { checkCall, nameOf, namesOf, withDefaults } from './checks.js';
import { SessionDriver } from './driver.js';
import type { ClientEvent, ClientListener } from './events.js';
import type { ClientComponents, FrontendConnection } from './frontend-connection.js';
import { errorOf, REPLACED } from './link.js';
import { logIn, type LoginOptions } from './login.js';
import {
  type ClusterAccess,
  rebuildReplica,
  retireReplica,
  setCredential,
} from './admin/membership.js';
import { Preparer, readPrepared } from './prepared-updates.js';
import type { SessionCall, StoredIdentity } from './session/events.js';
import type { WatchOfQuery } from './watches.js';
import type { StoppedQuery } from '../wire/status.js';
import type { ServiceFault } from '../base/service-fault.js';
import type { ClientFile, FileReply, StoredFile } from '../wire/messages/files.js';

type Args = Readonly<Record<string, unknown>>;

/**
 * Logs in, and resolves once a front end has answered. After a failure, the components are closed. The commands and the
 * console are never guests, because they must report a missing token at once.
 */
export async function openClient(
  components: ClientComponents,
  addresses: readonly string[],
  options: ConnectInput,
  { mayBeGuest }: { readonly mayBeGuest: boolean },
): Promise<SessionClient> {
  let toClose: { close(): Promise<void> } | undefined = components.discovery;
  try {
    const login = await logIn(options, components.scheduler);
    const session = newSessionId(components.random, login.user ?? '');
    const isGuest = mayBeGuest && !options.token && !options.user;
    const client = new SessionClient(components, addresses, session, { ...login, isGuest });
    toClose = client;
    await unlessAborted(options.signal, () => client.ready());
    return client;
  } catch (error) {
    await toClose?.close();
    throw error;
  }
}

export class SessionClient implements ConsoleClient, BackupClient {
  readonly user: string;
  readonly #scheduler: Scheduler;
  readonly #defaults: Required<ClientOptions>;
  /** Only a query may wait for minutes. */
  readonly #queryDefaults: Required<ClientOptions>;
  readonly #driver: SessionDriver;
  readonly #connection: FrontendConnection;
  readonly #preparer: Preparer;

  /** Starts to connect. See `ready`. */
  constructor(
    components: ClientComponents,
    addresses: readonly string[],
    session: SessionId,
    options: LoginOptions,
  ) {
    makeProxySafe(this);
    const ofQueries = withDefaults(options, LIMITS.queryTimeoutMs);
    const defaults = { ...ofQueries, timeoutMs: Math.min(ofQueries.timeoutMs, LIMITS.timeoutMs) };
    const driver = new SessionDriver(components, addresses, session, { ...options, ...defaults });
    this.user = defaults.user;
    this.#scheduler = components.scheduler;
    this.#defaults = defaults;
    this.#queryDefaults = ofQueries;
    this.#driver = driver;
    this.#connection = driver.link.connection;
    this.#preparer = new Preparer({
      ...components,
      session: driver.state,
      frontend: () => this.#connection.frontend,
      ask: (make, timeoutMs) => this.#ask(make, timeoutMs),
      isOpen: driver.isOpen,
    });
  }

  /**
   * Resolves once a front end has answered. Rejects with HearsayError: UNAVAILABLE after `timeoutMs`,
   * VERSION or INVALID when the front end refuses this client.
   */
  ready(): Promise<void> {
    return this.#driver.ready(this.#defaults.timeoutMs);
  }

  get timestamp(): PlainTimestamp {
    return this.#driver.state.prev.toJSON();
  }

  /** The id under which replicas store this session's updates. */
  get sessionId(): SessionId {
    return this.#driver.state.session;
  }

  get service(): string {
    return this.cluster?.service ?? '';
  }

  get cluster(): BackupClient['cluster'] {
    return this.#connection.frontend?.cluster ?? null;
  }

  get isAtBranch(): boolean {
    return this.#connection.frontend?.isAtBranch === true;
  }

  get operations(): readonly OperationDescription[] {
    return this.#connection.frontend?.operations ?? [];
  }

  get frontendName(): string | null {
    return this.#connection.frontend?.name ?? null;
  }

  get httpUrl(): string | null {
    return this.#connection.httpUrl;
  }

  get frontend(): string | null {
    return this.#connection.address;
  }

  query(operation: string, args?: Args, options?: QueryOptions): Promise<QueryResult> {
    return this.#query(operation, args, options);
  }

  async queryAt(name: string, operation: string, args?: Args): Promise<QueryResult> {
    return this.#query(operation, args, { consistency: 'causal' }, undefined, nameOf(name));
  }

  #query(
    operation: string,
    args: Args = {},
    options?: QueryOptions,
    watch?: WatchOfQuery,
    replica?: Name,
  ): Promise<QueryResult> {
    return this.#driver.call(options?.signal, (call) => {
      const defaults = this.#queryDefaults;
      const { consistency, copies, timeoutMs } =
        options === undefined
          ? defaults
          : withDefaults({ ...defaults, ...options }, LIMITS.queryTimeoutMs);
      return {
        kind: 'query',
        call,
        operation,
        args: copyArguments(args),
        timeoutMs,
        queryMs: this.operations.find(({ name }) => name === operation)?.queryMs,
        consistency,
        copies,
        watch,
        replica,
      };
    });
  }

  update(operation: string, args: Args = {}, options?: UpdateOptions): Promise<UpdateResult> {
    return this.#driver.call(options?.signal, (call) =>
      this.#updateCall(call, operation, args, options),
    );
  }

  async prepare(
    operation: string,
    args: Args = {},
    options?: PrepareOptions,
  ): Promise<PreparedUpdate> {
    const { timeoutMs } = this.#withDefaults(options);
    const call = { operation, args: copyArguments(args), timeoutMs };
    checkCall(call);
    return unlessAborted(options?.signal, () => this.#preparer.prepare(call));
  }

  send(update: PreparedUpdate, options?: UpdateOptions): Promise<UpdateResult> {
    if (needsTrimming(this.#driver.state))
      this.query(NOW.name, {}, { consistency: 'causal' }).catch(() => {});
    return this.#driver.call(options?.signal, (call) => {
      const stored = readPrepared(update, this.cluster?.clusterId);
      return this.#updateCall(call, update.operation, update.args, options, stored);
    });
  }

  #updateCall(
    call: number,
    operation: string,
    args: Args,
    options: UpdateOptions | undefined,
    stored?: StoredIdentity,
  ): SessionCall {
    const chosen = this.#withDefaults(options);
    const known = this.operations.find(({ name }) => name === operation);
    // A prepared update has all its arguments, and is no part of a burst.
    const unprepared = stored === undefined ? known : undefined;
    return {
      kind: 'update',
      call,
      operation,
      // The caller may change its object while the update waits or is retried.
      args: copyArguments(args),
      timeoutMs: chosen.timeoutMs,
      queryMs: known?.queryMs,
      minCopies: chosen.minCopies,
      durability: durabilityOf(chosen),
      hasLookup: unprepared?.hasLookup ?? false,
      onlyGenerates: unprepared?.onlyGenerates ?? false,
      isForced: known?.ordering === 'forced',
      mayFollow: unprepared?.hasLookup === false && unprepared.ordering === 'causal',
      stored,
    };
  }

  #withDefaults(options: ClientOptions | undefined): Required<ClientOptions> {
    return options === undefined ? this.#defaults : withDefaults({ ...this.#defaults, ...options });
  }

  readonly watchQuery: PageClient['watchQuery'] = (operation, args, options) =>
    this.#driver.watched.watch(
      (watch) => this.#query(operation, args, options, watch),
      options ?? {},
    );

  readonly changes: PageClient['changes'] = (options) => readChanges(this.#batchSource(), options);

  readonly changeBatches: BackupClient['changeBatches'] = (options) =>
    readBatches(this.#batchSource(), options);

  #batchSource(): BatchSource {
    const { link, batches, isOpen } = this.#driver;
    return {
      scheduler: this.#scheduler,
      isOpen,
      now: async () => {
        const { timestamp } = await this.query(NOW.name, {}, { consistency: 'fresh' });
        return VectorTimestamp.of(Object.entries(timestamp) as [Origin, number][]);
      },
      batch: async (request) => {
        link.login.beforeRequest();
        if (this.frontend === null)
          throw new HearsayError('UNAVAILABLE', 'no front end can be reached');
        return batches.askBatch(this.#defaults.timeoutMs, (requestId) =>
          this.#connection.send({ kind: 'get-changes', requestId, ...request }),
        );
      },
    };
  }

  async status(options: { readonly hash?: boolean } = {}): Promise<ClusterStatus> {
    const hash = options.hash ?? false;
    return this.#ask((requestId) => ({ kind: 'status-request', requestId, hash }));
  }

  async setStatus(name: string, value: SetStatus['value']): Promise<void> {
    const known = { kind: 'set-status', name: nameOf(name), value } as const;
    await this.#ask((requestId) => ({ ...known, requestId }));
  }

  async control(name: string, action: ControlAction): Promise<Disturbed> {
    const known = { kind: 'control', name: nameOf(name, 'part'), action } as const;
    return this.#ask<Disturbed>((requestId) => ({ ...known, requestId }));
  }

  async snapshotPart(
    name: string,
    resume: GetBackup['resume'],
    rows?: GetBackup['rows'],
  ): Promise<BackupPart> {
    const part = { kind: 'get-backup', name: nameOf(name), resume, isStreamed: true } as const;
    return this.#ask((requestId) => ({ ...part, ...(rows && { rows }), requestId }));
  }

  async askFile(request: ClientFile | StoredFile): Promise<FileReply> {
    if (!this.#driver.isOpen())
      throw new HearsayError('UNAVAILABLE', 'the client was closed', { retriable: false });
    return this.#ask((requestId) => ({ ...request, requestId }));
  }

  async failedUpdatesAt(name: string, after: string): Promise<FailedUpdatesPage> {
    const page = { kind: 'get-failed-updates', name: nameOf(name), after } as const;
    return this.#ask((requestId) => ({ ...page, requestId }));
  }

  async inspect(name: string): Promise<Inspection> {
    const known = { kind: 'inspect', name: nameOf(name) } as const;
    return this.#ask((requestId) => ({ ...known, requestId }));
  }

  async faultsAt(name: string): Promise<readonly ServiceFault[]> {
    const known = { kind: 'get-faults', name: nameOf(name) } as const;
    return this.#ask((requestId) => ({ ...known, requestId }));
  }

  async stopQuery(id: string): Promise<StoppedQuery> {
    const [, name, number] = /^(.+):(\d{1,15})$/.exec(id) ?? [];
    if (name === undefined) {
      const message = `${id} is no id of a long query, such as rm-1:3; "hearsay status" lists those ids`;
      throw new HearsayError('INVALID', message);
    }
    const known = { kind: 'stop-query', name: nameOf(name), number: Number(number) } as const;
    return this.#ask((requestId) => ({ ...known, requestId }));
  }

  async unsettledAt(
    name: string,
    request: Pick<UnsettledRequest, 'action' | 'ids' | 'from'>,
  ): Promise<UnsettledPage> {
    const message = { kind: 'unsettled', name: nameOf(name), ...request } as const;
    return this.#ask((requestId) => ({ ...message, requestId }));
  }

  async retire(name: string, options: { readonly force?: boolean } = {}): Promise<MembersChange> {
    return retireReplica(nameOf(name), options.force ?? false, this.#clusterAccess());
  }

  async setCredential(name: string, publicKey: string | null): Promise<MembersChange> {
    return setCredential(nameOf(name), publicKey, this.#clusterAccess());
  }

  async rebuild(name: string, options: { readonly from: string }): Promise<MembersChange> {
    return rebuildReplica(nameOf(name), nameOf(options?.from), this.#clusterAccess());
  }

  async recover(wanted: Parameters<PageClient['recover']>[0]): Promise<MembersChange> {
    const { plan, abort = false } = wanted;
    const lists = { survivors: namesOf(wanted.survivors), lost: namesOf(wanted.lost) };
    return await this.#ask<MembersChange>(
      (requestId) => ({ kind: 'recover', requestId, plan, abort, ...lists }),
      LIMITS.timeoutMs,
    );
  }

  readonly watch: PageClient['watch'] = (listener) => this.#driver.log.add(listener);

  onFrontend(listener: (frontend: string | null) => void): () => void {
    const stops = [
      this.on('connected', ({ frontend }) => listener(frontend)),
      this.on('disconnected', () => listener(null)),
    ];
    return () => {
      for (const stop of stops) stop();
    };
  }

  on<Event extends ClientEvent>(event: Event, listener: ClientListener<Event>): () => void {
    return this.#driver.events.on(event, listener);
  }

  off<Event extends ClientEvent>(event: Event, listener: ClientListener<Event>): void {
    this.#driver.events.off(event, listener);
  }

  close(): Promise<void> {
    return this.#driver.close('the client was closed');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Sends a request about the cluster once. Resolves with the content of the reply. */
  async #ask<Result>(
    make: (requestId: number) => ClientToFrontend,
    timeoutMs = this.#defaults.timeoutMs,
  ): Promise<Result> {
    const reply = await this.#driver.link.ask(make, timeoutMs);
    if (reply.kind === 'failed') throw errorOf(reply);
    if (reply.kind === 'members-changed') {
      const { epoch, message, revokedKeys } = reply;
      return { epoch, message, ...(revokedKeys && { revokedKeys }) } as Result;
    }
    return (reply.kind === 'status-report' ? reply.report : reply) as Result;
  }

  #clusterAccess(): ClusterAccess {
    const { link, isOpen } = this.#driver;
    const { changes } = link.cluster;
    const isSameCluster = (): boolean => link.cluster.changes === changes;
    return {
      scheduler: this.#scheduler,
      status: () => this.status(),
      ask: async (make, timeoutMs) => {
        if (!isSameCluster()) throw new HearsayError('UNAVAILABLE', REPLACED);
        return this.#ask(make, timeoutMs);
      },
      mayGoOn: () => isOpen() && isSameCluster(),
    };
  }
}
