/**
 * The client library's driver: carries the session core's messages over a connection to one of several
 * front ends, and moves to the next one when its own goes away. Real and simulated clients differ only
 * in their components.
 */

import { unreachable } from '../base/assert.js';
import { HearsayError, mayRetryRequest } from '../base/errors.js';
import type { Origin, SessionId } from '../base/ids.js';
import { newSessionId } from '../base/session-owner.js';
import { LIMITS } from '../base/limits.js';
import { NOW } from '../base/operation-description.js';
import type { Random } from '../base/random.js';
import { burstLimitOf } from '../compat/older-peers.js';
import { needsTrimming } from '../timestamp/past.js';
import type { Discovery } from '../platform/ports/discovery.js';
import type { Scheduler, TimerHandle } from '../platform/ports/scheduler.js';
import type { Transport } from '../platform/ports/transport.js';
import { withoutScheme } from '../platform/runtime/address-book.js';
import type { PageSource } from '../platform/runtime/change-pages.js';
import { CoreLoop } from '../platform/runtime/core-loop.js';
import { PageQuestions } from '../platform/runtime/page-questions.js';
import { ABOVE_CORE_IDS, Questions } from '../platform/runtime/questions.js';
import { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { copyArguments } from '../wire/arguments.js';
import { durabilityOf } from '../wire/durability.js';
import type { FailedUpdatesPage } from '../wire/failed-updates.js';
import type {
  BackupPart,
  ClientToFrontend,
  ControlAction,
  FrontendHello,
  FrontendToClient,
  GetBackup,
  OperationDescription,
  SetStatus,
} from '../wire/messages.js';
import { unlessAborted } from './abortable.js';
import type {
  BackupClient,
  ClientOptions,
  ClusterStatus,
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
import { readChanges, readPages } from './changes.js';
import { checkCall, nameOf, namesOf, withDefaults } from './checks.js';
import { type ClientEvent, type ClientListener, ConnectionEvents } from './events.js';
import { FrontendConnection } from './frontend-connection.js';
import { Login, type LoginOptions } from './login.js';
import { type ClusterAccess, rebuildReplica, retireReplica } from './membership.js';
import { OwnCluster } from './own-cluster.js';
import { Preparer, readPrepared } from './prepared-updates.js';
import type { SessionCall, SessionEffect, SessionEvent } from './session-events.js';
import { hasPast, newSession, type SessionState } from './session-state.js';
import { stepSession } from './session.js';
import { EventSubscription, WatchedQueries, type WatchOfQuery } from './watches.js';

export interface ClientComponents {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly transport: Transport;
  /** Finds further front ends. Closed with the client. */
  readonly discovery?: Discovery;
}

/** A caller that is an async function takes two microtasks to adopt the promise that it returns. */
async function onceAwaited(run: () => void): Promise<void> {
  await Promise.resolve();
  await Promise.resolve();
  run();
}

export class SessionClient implements PageClient, BackupClient {
  readonly user: string;
  readonly #components: ClientComponents;
  readonly #defaults: Required<ClientOptions>;
  readonly #state: SessionState;
  readonly #connection: FrontendConnection;
  readonly #loop: CoreLoop<SessionEvent, SessionEffect>;
  /** Queries and updates. The session core retries them and enforces their deadlines. */
  readonly #calls = new Questions<QueryResult | UpdateResult>();
  /** Requests about the cluster. Each is sent once, and ends with its connection at the latest. */
  readonly #questions = new Questions<unknown>(ABOVE_CORE_IDS);
  /** Sends the questions that were asked between two connections, as during a move to a nearer front end. */
  readonly #unsent = new Map<number, () => void>();
  readonly #pages: PageQuestions;
  readonly #aborted: number[] = [];
  /** The call whose promise the program has not received yet, or 0. */
  #beginning = 0;
  readonly #log = new EventSubscription((on) => this.#connection.send({ kind: 'watch', on }));
  readonly #login: Login;
  readonly #watched: WatchedQueries;
  readonly #preparer: Preparer;
  readonly #cluster = new OwnCluster((why, isRestored) => {
    if (isRestored)
      return this.#loop.handle({ kind: 'cluster-restored', why, nowMs: this.#loop.nowMs() });
    const session = newSessionId(this.#components.random, this.user);
    this.#loop.handle({ kind: 'cluster-changed', session, why, nowMs: this.#loop.nowMs() });
  });
  #closedWhy = '';
  readonly #events = new ConnectionEvents();

  /** Starts to connect. See `ready`. */
  constructor(
    components: ClientComponents,
    addresses: readonly string[],
    session: SessionId,
    options: LoginOptions,
  ) {
    this.#components = components;
    this.#defaults = withDefaults(options);
    this.#pages = new PageQuestions(components.scheduler);
    this.user = this.#defaults.user;
    this.#state = newSession({
      session,
      user: this.user,
      pipeline: this.#defaults.pipeline,
      hasOthers: addresses.length > 1,
    });
    this.#loop = new CoreLoop<SessionEvent, SessionEffect>(components.scheduler, {
      step: (event) => stepSession(this.#state, event),
      perform: (effects) => {
        for (const effect of effects) this.#perform(effect);
        return null;
      },
    });
    this.#watched = new WatchedQueries(components.scheduler, () => this.#connection);
    this.#preparer = new Preparer({
      ...components,
      session: this.#state,
      frontend: () => this.#connection.frontend,
      ask: (make, timeoutMs) => this.#ask(make, timeoutMs),
      isOpen: () => !this.#loop.isStopped,
    });
    this.#login = new Login({
      ...this.#defaults,
      scheduler: components.scheduler,
      nextToken: options.nextToken,
      renew: (token) => this.#connection.send({ kind: 'renew-token', token }),
      onDelay: (why) => this.#loop.handle({ kind: 'passed-by', why, nowMs: this.#loop.nowMs() }),
      onRefused: (why) => {
        this.#loop.handle({ kind: 'unauthorized', why, nowMs: this.#loop.nowMs() });
        this.#watched.moved();
      },
    });
    const how = { login: this.#login, reconnect: options.reconnect };
    this.#connection = new FrontendConnection(components, addresses, how, {
      objectionTo: (hello, address) => this.#objectionTo(hello, address),
      onUnauthorized: (why, address) =>
        this.#login.onRejected({ why, address, frontends: this.#connection.addresses.length }),
      mayMove: (isOverdue) => this.#questions.size === 0 && (isOverdue || this.#calls.size === 0),
      onUp: (frontend) => this.#onUp(frontend),
      onGiveUp: (why) => void this.#close(why),
      onDown: (why) => this.#onDown(why),
      onMessage: (message) => this.#onMessage(message),
    });
  }

  /**
   * Resolves once a front end has answered. Rejects with HearsayError: UNAVAILABLE after `timeoutMs`,
   * VERSION or INVALID when the front end refuses this client.
   */
  ready(): Promise<void> {
    return this.#connection.ready(this.#defaults.timeoutMs);
  }

  get timestamp(): PlainTimestamp {
    return this.#state.prev.toJSON();
  }

  /** The id under which replicas store this session's updates. */
  get sessionId(): SessionId {
    return this.#state.session;
  }

  get service(): string {
    return this.#connection.frontend?.cluster.service ?? '';
  }

  get cluster(): BackupClient['cluster'] {
    return this.#connection.frontend?.cluster ?? null;
  }

  get operations(): readonly OperationDescription[] {
    return this.#connection.frontend?.operations ?? [];
  }

  get frontend(): string | null {
    return this.#connection.address;
  }

  query(
    operation: string,
    args?: Readonly<Record<string, unknown>>,
    options?: QueryOptions,
  ): Promise<QueryResult> {
    return this.#query(operation, args, options);
  }

  #query(
    operation: string,
    args: Readonly<Record<string, unknown>> = {},
    options?: QueryOptions,
    watch?: WatchOfQuery,
  ): Promise<QueryResult> {
    return this.#call(options?.signal, (call) => {
      const { consistency, copies, timeoutMs } = this.#withDefaults(options);
      return {
        kind: 'query',
        call,
        operation,
        args: copyArguments(args),
        timeoutMs,
        consistency,
        copies,
        watch,
      };
    });
  }

  update(
    operation: string,
    args: Readonly<Record<string, unknown>> = {},
    options?: UpdateOptions,
  ): Promise<UpdateResult> {
    return this.#call(options?.signal, (call) => {
      const chosen = this.#withDefaults(options);
      const known = this.operations.find(({ name }) => name === operation);
      return {
        kind: 'update',
        call,
        operation,
        // The caller may change its object while the update waits or is retried.
        args: copyArguments(args),
        timeoutMs: chosen.timeoutMs,
        minCopies: chosen.minCopies,
        durability: durabilityOf(chosen)?.durability,
        hasLookup: known?.hasLookup ?? false,
        onlyGenerates: known?.onlyGenerates ?? false,
        isForced: known?.ordering === 'forced',
        mayFollow: known?.ordering === 'causal' && !known.hasCheck && !known.hasLookup,
      };
    });
  }

  async prepare(
    operation: string,
    args: Readonly<Record<string, unknown>> = {},
    options?: PrepareOptions,
  ): Promise<PreparedUpdate> {
    const { timeoutMs } = this.#withDefaults(options);
    const call = { operation, args: copyArguments(args), timeoutMs };
    checkCall(call);
    return unlessAborted(options?.signal, () => this.#preparer.prepare(call));
  }

  send(update: PreparedUpdate, options?: UpdateOptions): Promise<UpdateResult> {
    if (needsTrimming(this.#state))
      this.query(NOW.name, {}, { consistency: 'causal' }).catch(() => {});
    return this.#call(options?.signal, (call) => {
      const chosen = this.#withDefaults(options);
      const stored = readPrepared(update, this.cluster?.clusterId);
      const { operation, args } = update;
      return {
        kind: 'update',
        call,
        operation,
        args: copyArguments(args),
        timeoutMs: chosen.timeoutMs,
        minCopies: chosen.minCopies,
        durability: durabilityOf(chosen)?.durability,
        hasLookup: false,
        isForced: this.operations.find(({ name }) => name === operation)?.ordering === 'forced',
        stored,
      };
    });
  }

  #withDefaults(options: ClientOptions | undefined): Required<ClientOptions> {
    return options === undefined ? this.#defaults : withDefaults({ ...this.#defaults, ...options });
  }

  readonly watchQuery: PageClient['watchQuery'] = (operation, args, options) =>
    this.#watched.watch((watch) => this.#query(operation, args, options, watch), options?.signal);

  readonly changes: PageClient['changes'] = (options) => readChanges(this.#pageSource(), options);

  readonly changePages: BackupClient['changePages'] = (options) =>
    readPages(this.#pageSource(), options);

  #pageSource(): PageSource {
    return {
      scheduler: this.#components.scheduler,
      isOpen: () => !this.#loop.isStopped,
      now: async () => {
        const { timestamp } = await this.query(NOW.name, {}, { consistency: 'fresh' });
        return VectorTimestamp.of(Object.entries(timestamp) as [Origin, number][]);
      },
      page: async (request) => {
        this.#login.beforeRequest();
        if (this.#connection.address === null)
          throw new HearsayError('UNAVAILABLE', 'no front end can be reached');
        return this.#pages.askPage(this.#defaults.timeoutMs, (requestId) =>
          this.#connection.send({ kind: 'get-changes', requestId, ...request }),
        );
      },
    };
  }

  async status(options: { readonly hash?: boolean } = {}): Promise<ClusterStatus> {
    const hash = options.hash ?? false;
    return await this.#ask<ClusterStatus>((requestId) => ({
      kind: 'status-request',
      requestId,
      hash,
    }));
  }

  async setStatus(name: string, value: SetStatus['value']): Promise<void> {
    const known = { kind: 'set-status', name: nameOf(name), value } as const;
    await this.#ask((requestId) => ({ ...known, requestId }));
  }

  async control(name: string, action: ControlAction): Promise<Disturbed> {
    const known = { kind: 'control', name: nameOf(name, 'part'), action } as const;
    return this.#ask<Disturbed>((requestId) => ({ ...known, requestId }));
  }

  async snapshotPart(name: string, resume: GetBackup['resume']): Promise<BackupPart> {
    const part = { kind: 'get-backup', name: nameOf(name), resume, isStreamed: true } as const;
    return this.#ask((requestId) => ({ ...part, requestId }));
  }

  async failedUpdatesAt(name: string, after: string): Promise<FailedUpdatesPage> {
    const page = { kind: 'get-failed-updates', name: nameOf(name), after } as const;
    return this.#ask((requestId) => ({ ...page, requestId }));
  }

  async retire(name: string, options: { readonly force?: boolean } = {}): Promise<MembersChange> {
    return retireReplica(nameOf(name), options.force ?? false, this.#clusterAccess());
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

  readonly watch: PageClient['watch'] = (listener) => this.#log.add(listener);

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
    return this.#events.on(event, listener);
  }

  off<Event extends ClientEvent>(event: Event, listener: ClientListener<Event>): void {
    this.#events.off(event, listener);
  }

  close(): Promise<void> {
    return this.#close('the client was closed');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(why: string): Promise<void> {
    if (this.#loop.isStopped) return;
    this.#loop.handle({ kind: 'closed', nowMs: this.#loop.nowMs() });
    this.#loop.stop();
    this.#closedWhy = why;
    this.#watched.close();
    this.#questions.failAll(why);
    this.#pages.failAll(why);
    this.#unsent.clear();
    this.#events.closed(why);
    await Promise.all([this.#connection.close(), this.#components.discovery?.close() ?? null]);
  }

  #call<Result extends QueryResult | UpdateResult>(
    signal: AbortSignal | undefined,
    make: (call: number) => SessionCall,
  ): Promise<Result> {
    let callId = 0;
    const send = (id: number): void => {
      if (this.#loop.isStopped) throw new HearsayError('UNAVAILABLE', this.#closedWhy);
      this.#login.beforeRequest();
      callId = id;
      const call = make(id);
      checkCall(call);
      const wallMs = this.#components.scheduler.wallMs();
      this.#beginning = id;
      this.#loop.handle({ kind: 'call', call, wallMs, nowMs: this.#loop.nowMs() });
      this.#beginning = 0;
    };
    return unlessAborted(
      signal,
      () => this.#calls.ask<Result>(send),
      () => this.#abort(callId),
    );
  }

  /** Aborts the newest call first. Otherwise ending an older one would send the next in the queue. */
  #abort(callId: number): void {
    if (this.#aborted.push(callId) > 1) return;
    queueMicrotask(() => {
      for (const call of this.#aborted.splice(0).sort((one, other) => other - one)) {
        this.#loop.handle({ kind: 'aborted', call, nowMs: this.#loop.nowMs() });
      }
    });
  }

  #ask<Result>(
    make: (requestId: number) => ClientToFrontend,
    timeoutMs = this.#defaults.timeoutMs,
  ): Promise<Result> {
    let timer: TimerHandle | undefined;
    const answer = this.#questions.ask<Result>((id) => {
      this.#login.beforeRequest();
      timer = this.#components.scheduler.after(timeoutMs, () => {
        this.#unsent.delete(id);
        this.#questions.end(
          id,
          new HearsayError('TIMEOUT', 'the front end did not answer in time'),
        );
      });
      this.#sendWhenConnected(id, make(id));
    });
    return answer.finally(() => timer?.cancel());
  }

  #sendWhenConnected(id: number, question: ClientToFrontend): void {
    if (this.#connection.address !== null) return this.#connection.send(question);
    const clusterId = this.cluster?.clusterId;
    this.#unsent.set(id, () => {
      this.#unsent.delete(id);
      if (clusterId === undefined || clusterId === this.cluster?.clusterId)
        this.#connection.send(question);
      else
        this.#questions.end(
          id,
          new HearsayError('UNAVAILABLE', 'another cluster has replaced the one that was asked'),
        );
    });
  }

  #clusterAccess(): ClusterAccess {
    const { changes } = this.#cluster;
    return {
      scheduler: this.#components.scheduler,
      status: () => this.status(),
      ask: (make, timeoutMs) => this.#ask(make, timeoutMs),
      mayGoOn: () => !this.#loop.isStopped && this.#cluster.changes === changes,
    };
  }

  #objectionTo({ cluster }: FrontendHello, address: string): string | null {
    const nowMs = this.#loop.nowMs();
    const known = this.#connection.addresses;
    const asked = {
      cluster,
      address: withoutScheme(address),
      known,
      hasPast: hasPast(this.#state),
      nowMs,
    };
    const why = this.#cluster.objectionTo(asked);
    if (why !== null) this.#loop.handle({ kind: 'passed-by', why, nowMs });
    return why;
  }

  #onUp(frontend: string): void {
    this.#login.onAccepted();
    this.#events.up(frontend);
    this.#log.connected();
    this.#watched.connected();
    const { frontend: hello, helloAtMs } = this.#connection;
    const nowMs = this.#loop.nowMs();
    const wayMs = nowMs - helloAtMs;
    const wallMs = this.#components.scheduler.wallMs();
    const clockMs = hello?.clockMs;
    const clock = clockMs === undefined ? {} : { clock: { clockMs, wayMs, wallMs } };
    this.#loop.handle({ kind: 'connected', ...clock, burstLimit: burstLimitOf(hello), nowMs });
    for (const send of this.#unsent.values()) send();
  }

  #onDown(why: string): void {
    this.#events.down(why);
    this.#questions.failAll('the front end disconnected');
    this.#pages.failAll('the front end disconnected');
    this.#cluster.lost(this.#loop.nowMs());
    this.#loop.handle({ kind: 'disconnected', nowMs: this.#loop.nowMs() });
  }

  #onMessage(message: FrontendToClient): void {
    switch (message.kind) {
      case 'updated':
      case 'answered':
      case 'restamp':
        return this.#loop.handle({ kind: 'message', message, nowMs: this.#loop.nowMs() });
      case 'looked-up':
        if (this.#questions.end(message.requestId, message)) return;
        return this.#loop.handle({ kind: 'message', message, nowMs: this.#loop.nowMs() });
      case 'failed': {
        const { requestId, code, definite } = message;
        const error = new HearsayError(code, message.message, { definite });
        if (this.#questions.end(requestId, error) || this.#pages.end(requestId, error)) return;
        return this.#loop.handle({ kind: 'message', message, nowMs: this.#loop.nowMs() });
      }
      case 'status-report':
        return void this.#questions.end(message.requestId, message.report);
      case 'members-changed': {
        const { epoch, message: words } = message;
        const change: MembersChange = { epoch, message: words };
        return void this.#questions.end(message.requestId, change);
      }
      case 'changes':
        return this.#pages.onPiece(message);
      case 'backup-part':
      case 'time':
        return void this.#questions.end(message.requestId, message);
      case 'frontends': {
        this.#connection.learn(message.frontends.map(({ address }) => address));
        const { hasOthers } = this.#connection;
        return this.#loop.handle({ kind: 'frontends', hasOthers, nowMs: this.#loop.nowMs() });
      }
      case 'token-expiring':
        return void this.#login.refresh();
      case 'answer-changed':
        return this.#watched.changed(message.id);
      case 'moved':
        return this.#watched.moved();
      case 'events':
        return this.#log.tell(message.events);
      default:
        unreachable(message);
    }
  }

  #perform(effect: SessionEffect): void {
    switch (effect.kind) {
      case 'send':
        return this.#connection.send(effect.message);
      case 'updated': {
        const { result, copies, timestamp, repeated } = effect.message;
        const done = { result, copies, timestamp: timestamp.toJSON() };
        return void this.#calls.end(effect.call, repeated === true ? { ...done, repeated } : done);
      }
      case 'answered': {
        const { value, guarantee, timestamp } = effect.message;
        return void this.#calls.end(effect.call, {
          value,
          guarantee,
          timestamp: timestamp.toJSON(),
        });
      }
      case 'failed': {
        const { code, message, definite, timestamp } = effect.error;
        const place = timestamp === undefined ? {} : { timestamp: timestamp.toJSON() };
        const retriable = mayRetryRequest(code);
        const error = new HearsayError(code, message, { definite, retriable, ...place });
        const reject = (): void => void this.#calls.end(effect.call, error);
        // Node tracks a promise that is rejected before its caller awaits it, which makes each refusal slow.
        const isEarly = code === 'OVERLOADED' && effect.call === this.#beginning;
        return isEarly ? void onceAwaited(reject) : reject();
      }
      case 'leave':
        if (effect.why === undefined) return this.#connection.leaveIfPossible();
        return this.#connection.leave(effect.why);
      case 'wake':
        return this.#loop.wakeAt(effect.atMs);
      default:
        unreachable(effect);
    }
  }
}
