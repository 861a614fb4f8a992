/**
 * The client library's driver: carries the session core's messages over a connection to one of several
 * front ends, and moves to the next one when its own goes away. Real and simulated clients differ only
 * in their components.
 */

import { unreachable } from '../base/assert.js';
import { HearsayError } from '../base/errors.js';
import type { SessionId } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import type { Random } from '../base/random.js';
import type { Discovery } from '../ports/discovery.js';
import type { Scheduler, TimerHandle } from '../ports/scheduler.js';
import type { Transport } from '../ports/transport.js';
import { FAILED_UPDATES_PROTOCOL, type FailedUpdatesPage } from '../wire/failed-updates.js';
import type {
  BackupPart,
  ControlAction,
  FrontendHello,
  GetBackup,
  OperationDescription,
  SetStatus,
} from '../wire/messages.js';
import type {
  BackupClient,
  ClientOptions,
  ClusterStatus,
  ConnectOptions,
  Disturbed,
  MembersChange,
  PageClient,
  PlainTimestamp,
  QueryOptions,
  QueryResult,
  UpdateOptions,
  UpdateResult,
} from './api.js';
import { troubleWith, withDefaults } from './call-check.js';
import { type ClientEvent, type ClientListener, ConnectionTeller } from './client-events.js';
import { FrontendConnection, type FrontendMessage, plain } from './frontend-connection.js';
import { nameOf, namesOf } from './known-names.js';
import { OpenCalls } from './open-calls.js';
import { OwnCluster } from './own-cluster.js';
import { Patience, reconnectOf } from './reconnect.js';
import { rebuildReplica } from './rebuild.js';
import { retireReplica } from './retire.js';
import { stepSession } from './session.js';
import type { SessionCall, SessionEffect, SessionEvent } from './session-events.js';
import { hasPast, newSession, type SessionState } from './session-state.js';
import { SideRequests } from './side-requests.js';
import { WatchedLog } from './watched-log.js';
import { WatchedQueries } from './watched-queries.js';

export interface ClientComponents {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly transport: Transport;
  /** Names front ends, beside those that are given. It is closed with the client. */
  readonly discovery?: Discovery;
}

/** Characters of a session that begins by itself: 108 bits. */
const SESSION_LENGTH = 21;

export class SessionClient implements PageClient, BackupClient {
  readonly user: string;
  readonly #components: ClientComponents;
  readonly #defaults: Required<ClientOptions>;
  readonly #state: SessionState;
  readonly #connection: FrontendConnection;
  readonly #calls = new OpenCalls((call) => {
    this.#step({ kind: 'aborted', call, nowMs: this.#nowMs() });
  });
  readonly #sideRequests: SideRequests;
  readonly #log = new WatchedLog((on) => this.#connection.send({ kind: 'watch', on }));
  readonly #watched: WatchedQueries;
  readonly #cluster = new OwnCluster((why, isRestored) => {
    if (isRestored) return this.#step({ kind: 'cluster-restored', why, nowMs: this.#nowMs() });
    const session = this.#components.random.nonce(SESSION_LENGTH) as SessionId;
    this.#step({ kind: 'cluster-changed', session, why, nowMs: this.#nowMs() });
  });
  #wakeTimer: { readonly atMs: number; readonly handle: TimerHandle } | null = null;
  #isClosed = false;
  #closedWhy = '';
  readonly #teller = new ConnectionTeller();
  readonly #patience: Patience;

  /** Begins to connect; `ready` tells when the first front end has answered. */
  constructor(
    components: ClientComponents,
    addresses: readonly string[],
    session: SessionId,
    options: ConnectOptions,
  ) {
    const reconnect = reconnectOf(options.reconnect);
    this.#components = components;
    this.#patience = new Patience(components.scheduler, reconnect, (why) => void this.#close(why));
    this.#defaults = withDefaults(options);
    this.user = this.#defaults.user;
    this.#state = newSession({
      session,
      user: this.user,
      pipeline: this.#defaults.pipeline,
      hasOthers: addresses.length > 1,
    });
    this.#sideRequests = new SideRequests({
      ...components,
      send: (message) => this.#connection.send(message),
    });
    this.#watched = new WatchedQueries(components.scheduler, () => this.#connection);
    const how = { token: this.#defaults.token, reconnect };
    this.#connection = new FrontendConnection(components, addresses, how, {
      objectionTo: (hello, address) => this.#objectionTo(hello, address),
      onUnauthorized: (why) => this.#step({ kind: 'passed-by', why, nowMs: this.#nowMs() }),
      onUp: (frontend) => this.#onUp(frontend),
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

  async query(
    operation: string,
    args: Readonly<Record<string, unknown>> = {},
    options: QueryOptions = {},
  ): Promise<QueryResult> {
    const { consistency, timeoutMs } = withDefaults({ ...this.#defaults, ...options });
    const kind = 'query';
    return this.#call(options.signal, (call) => {
      return { kind, call, operation, args, timeoutMs, consistency };
    });
  }

  async update(
    operation: string,
    args: Readonly<Record<string, unknown>> = {},
    options: UpdateOptions = {},
  ): Promise<UpdateResult> {
    const { minCopies, timeoutMs } = withDefaults({ ...this.#defaults, ...options });
    const known = this.operations.find(({ name }) => name === operation);
    return this.#call(options.signal, (call) => ({
      kind: 'update',
      call,
      operation,
      args,
      timeoutMs,
      minCopies,
      hasLookup: known?.hasLookup ?? false,
      isForced: known?.ordering === 'forced',
    }));
  }

  readonly watchQuery: PageClient['watchQuery'] = (operation, args, options) =>
    this.#watched.watch(() => this.query(operation, args, options), options?.signal);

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
    const part = { kind: 'get-backup', name: nameOf(name), resume } as const;
    return this.#ask((requestId) => ({ ...part, requestId }));
  }

  async failedUpdatesAt(name: string, after: string): Promise<FailedUpdatesPage> {
    const { frontend } = this.#connection;
    if (frontend !== null && frontend.protocol[1] < FAILED_UPDATES_PROTOCOL) {
      throw new HearsayError(
        'VERSION',
        `upgrade the front end ${frontend.name} to list failed updates`,
      );
    }
    const page = { kind: 'get-failed-updates', name: nameOf(name), after } as const;
    return this.#ask((requestId) => ({ ...page, requestId }));
  }

  async retire(name: string, options: { readonly force?: boolean } = {}): Promise<MembersChange> {
    const { changes } = this.#cluster;
    return retireReplica(nameOf(name), options.force ?? false, {
      scheduler: this.#components.scheduler,
      requests: this.#sideRequests,
      mayGoOn: () => !this.#isClosed && this.#cluster.changes === changes,
    });
  }

  async rebuild(name: string, options: { readonly from: string }): Promise<MembersChange> {
    const request = { kind: 'rebuild', name: nameOf(name), from: nameOf(options?.from) } as const;
    const { changes } = this.#cluster;
    return rebuildReplica(request.name, request.from, {
      scheduler: this.#components.scheduler,
      protocol: () => this.#connection.frontend?.protocol[1],
      status: () => this.status(),
      begin: () => this.#ask((requestId) => ({ ...request, requestId })),
      mayGoOn: () => !this.#isClosed && this.#cluster.changes === changes,
    });
  }

  async recover(wanted: Parameters<PageClient['recover']>[0]): Promise<MembersChange> {
    const { plan, abort = false } = wanted;
    const lists = { survivors: namesOf(wanted.survivors), lost: namesOf(wanted.lost) };
    return await this.#ask<MembersChange>(
      (requestId) => ({ kind: 'recover', requestId, plan, abort, ...lists }),
      LIMITS.timeoutMs,
    );
  }

  readonly watch: PageClient['watch'] = (listener) => this.#log.watch(listener);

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
    return this.#teller.on(event, listener);
  }

  off<Event extends ClientEvent>(event: Event, listener: ClientListener<Event>): void {
    this.#teller.off(event, listener);
  }

  close(): Promise<void> {
    return this.#close('the client was closed');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(why: string): Promise<void> {
    if (this.#isClosed) return;
    this.#step({ kind: 'closed', nowMs: this.#nowMs() });
    this.#isClosed = true;
    this.#closedWhy = why;
    this.#watched.close();
    this.#wakeTimer?.handle.cancel();
    this.#patience.found();
    this.#sideRequests.failAll(why);
    this.#teller.closed(why);
    await Promise.all([this.#connection.close(), this.#components.discovery?.close() ?? null]);
  }

  #call<Result>(
    signal: AbortSignal | undefined,
    make: (call: number) => SessionCall,
  ): Promise<Result> {
    return this.#calls.begin<Result>(signal, (number) => {
      if (this.#isClosed) throw new HearsayError('UNAVAILABLE', this.#closedWhy);
      const call = make(number);
      const trouble = troubleWith(call);
      if (trouble !== null) throw trouble;
      const wallMs = this.#components.scheduler.wallMs();
      this.#step({ kind: 'call', call, wallMs, nowMs: this.#nowMs() });
    });
  }

  #ask<Result>(
    make: (requestId: number) => FrontendMessage,
    timeoutMs = this.#defaults.timeoutMs,
  ): Promise<Result> {
    return this.#sideRequests.ask(make, timeoutMs);
  }

  #objectionTo({ cluster }: FrontendHello, address: string): string | null {
    const nowMs = this.#nowMs();
    const known = this.#connection.addresses;
    const asked = { cluster, address: plain(address), known, hasPast: hasPast(this.#state), nowMs };
    const why = this.#cluster.objectionTo(asked);
    if (why !== null) this.#step({ kind: 'passed-by', why, nowMs });
    return why;
  }

  #onUp(frontend: string): void {
    this.#patience.found();
    this.#teller.up(frontend);
    this.#log.connected();
    this.#watched.connected();
    const { frontend: hello, helloAtMs } = this.#connection;
    const nowMs = this.#nowMs();
    const wayMs = nowMs - helloAtMs;
    const clock = hello?.clockMs === undefined ? {} : { clock: { clockMs: hello.clockMs, wayMs } };
    this.#step({ kind: 'connected', ...clock, nowMs });
  }

  #onDown(why: string): void {
    this.#patience.lost();
    this.#teller.down(why);
    this.#sideRequests.failAll('the front end went away');
    this.#cluster.lost(this.#nowMs());
    this.#step({ kind: 'disconnected', nowMs: this.#nowMs() });
  }

  #onMessage(message: Parameters<FrontendConnection['handlers']['onMessage']>[0]): void {
    switch (message.kind) {
      case 'updated':
      case 'answered':
      case 'looked-up':
      case 'restamp':
        return this.#step({ kind: 'message', message, nowMs: this.#nowMs() });
      case 'failed': {
        const { requestId, code, definite } = message;
        const error = new HearsayError(code, message.message, { definite });
        if (this.#sideRequests.fail(requestId, error)) return;
        return this.#step({ kind: 'message', message, nowMs: this.#nowMs() });
      }
      case 'status-report':
        return this.#sideRequests.answer(message.requestId, message.report);
      case 'members-changed': {
        const { epoch, message: words } = message;
        const change: MembersChange = { epoch, message: words };
        return this.#sideRequests.answer(message.requestId, change);
      }
      case 'backup-part':
        return this.#sideRequests.answer(message.requestId, message);
      case 'frontends': {
        this.#connection.learn(message.frontends.map(({ address }) => address));
        const { hasOthers } = this.#connection;
        return this.#step({ kind: 'frontends', hasOthers, nowMs: this.#nowMs() });
      }
      case 'moved':
        return this.#watched.moved();
      case 'events':
        return this.#log.tell(message.events);
      default:
        unreachable(message);
    }
  }

  #step(event: SessionEvent): void {
    if (this.#isClosed) return;
    for (const effect of stepSession(this.#state, event)) this.#perform(effect);
  }

  #perform(effect: SessionEffect): void {
    switch (effect.kind) {
      case 'send':
        return this.#connection.send(effect.message);
      case 'updated': {
        const { result, copies, timestamp, repeated } = effect.message;
        return this.#calls.settle(effect.call, {
          result,
          copies,
          timestamp: timestamp.toJSON(),
          ...(repeated === true ? { repeated } : {}),
        });
      }
      case 'answered': {
        const { value, guarantee, timestamp } = effect.message;
        return this.#calls.settle(effect.call, { value, guarantee, timestamp: timestamp.toJSON() });
      }
      case 'failed': {
        const { code, message, definite, timestamp } = effect.error;
        const place = timestamp === undefined ? {} : { timestamp: timestamp.toJSON() };
        const error = new HearsayError(code, message, { definite, ...place });
        return this.#calls.fail(effect.call, error);
      }
      case 'leave':
        return this.#connection.leave();
      case 'wake':
        return this.#wakeAt(effect.atMs);
      default:
        unreachable(effect);
    }
  }

  #wakeAt(atMs: number): void {
    if (this.#wakeTimer !== null && this.#wakeTimer.atMs <= atMs) return;
    this.#wakeTimer?.handle.cancel();
    const handle = this.#components.scheduler.after(Math.max(0, atMs - this.#nowMs()), () => {
      this.#wakeTimer = null;
      this.#step({ kind: 'tick', nowMs: this.#nowMs() });
    });
    this.#wakeTimer = { atMs, handle };
  }

  #nowMs(): number {
    return this.#components.scheduler.monotonicMs();
  }
}
