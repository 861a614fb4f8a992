/**
 * The one loop of a front end process: input becomes events, `step` answers effects, effects are carried
 * out. Besides, it answers what needs no core: wrong operations, lookups outside the cluster, status,
 * changes of the members, and the stream of events. It serves from its first moment: while no replica can
 * be reached, requests wait for one as long as they have time.
 */

import { assert, unreachable } from '../../base/assert.js';
import { HearsayError } from '../../base/errors.js';
import type { FrontendEffect, FrontendEvent } from '../../frontend/events.js';
import { clusterClockMs } from '../../frontend/stamps.js';
import { emptyState, type FrontendState } from '../../frontend/state.js';
import { step } from '../../frontend/step.js';
import { STARTED } from '../../observe/trace.js';
import type { Listener } from '../../ports/transport.js';
import type { Visitor } from '../../ports/visitor.js';
import { PROTOCOL_VERSIONS } from '../../wire/codec.js';
import type {
  FrontendHello,
  Hello,
  MemberAddress,
  Message,
  OperationDescription,
} from '../../wire/messages.js';
import { AskedHere } from './asked-here.js';
import { ClientAccess } from './client-access.js';
import { ClusterReports } from './cluster-reports.js';
import { Moves } from './moves.js';
import { FrontendCluster } from './cluster.js';
import type { FrontendComponents, FrontendFigures, FrontendInit } from './frontend-components.js';
import { FrontendLookups } from './frontend-lookups.js';
import { versionMismatch } from '../shared/handshake.js';
import { figuresOf } from './frontend-figures.js';
import { type LinkId, Links } from '../../runtime/links.js';
import { OperatorRequests } from './operator-requests.js';
import { type ClientAnswer, type ClientRequest, refusalOf, RequestCheck } from './request-check.js';
import { WakeTimer } from '../shared/wake-timer.js';
import { TroubleLog } from '../../runtime/trouble-log.js';
import { Watchers } from '../shared/watchers.js';

const OTHER_CLUSTER = new HearsayError('UNAVAILABLE', 'another cluster is served here now');

export class FrontendDriver {
  /** For those who have no connection, but are in this process. */
  readonly here: AskedHere;
  readonly #components: FrontendComponents;
  readonly #init: FrontendInit;
  readonly #state: FrontendState;
  readonly #links: Links;
  readonly #watchers: Watchers;
  readonly #wakeTimer: WakeTimer;
  readonly #reports: ClusterReports;
  readonly #operators: OperatorRequests;
  readonly #requests: RequestCheck;
  readonly #lookups: FrontendLookups;
  readonly #cluster: FrontendCluster;
  readonly #troubles: TroubleLog;
  readonly #clients: ClientAccess;
  readonly #moves: Moves;
  #listener: Listener | null = null;
  #willFlush = false;
  #isStopped = false;

  constructor(components: FrontendComponents, init: FrontendInit) {
    const { service, scheduler, sink } = components;
    const isGiven = init.members.length > 0;
    const names = init.members.map(({ name }) => name);
    this.#components = components;
    this.#init = init;
    const firstRequestId = components.random.below(2 ** 30);
    this.#state = emptyState(
      { name: init.name, members: isGiven ? names : null, firstRequestId },
      { trace: init.trace },
    );
    this.#requests = new RequestCheck(service, init.administrator);
    this.#clients = new ClientAccess(init.clientRate);
    this.#wakeTimer = new WakeTimer(scheduler, () => {
      this.#handle({ kind: 'tick', nowMs: this.#nowMs() });
    });
    this.#troubles = new TroubleLog(scheduler, sink);
    this.#links = new Links({
      onHello: (link, hello) => this.#onHello(link, hello),
      onMessage: (link, message) => this.#onMessage(link, message),
      onDown: (link) => this.#onDown(link),
      onTrouble: (trouble) => this.#troubles.tell(trouble),
      onDirty: () => this.#flushSoon(),
    });
    this.#cluster = new FrontendCluster({
      ...components,
      discovery: components.discovery ?? null,
      members: init.members,
      clusterId: init.clusterId ?? null,
      links: this.#links,
      state: this.#state,
      handle: (event) => this.#handle(event),
      hello: () => this.#hello(),
      self: () => this.#self,
      onFrontends: (frontends) => {
        for (const link of this.#clients) this.#links.send(link, { kind: 'frontends', frontends });
      },
    });
    this.#watchers = new Watchers({
      host: init.name,
      sink: components.sink,
      scheduler,
      send: (link, message) => this.#links.send(link, message),
    });
    this.#lookups = new FrontendLookups({
      service,
      outside: components.outside,
      scheduler,
      send: (link, message) => this.#answer(link, message),
    });
    this.#moves = new Moves({ scheduler, tell: (to) => this.#links.send(to, { kind: 'moved' }) });
    this.here = new AskedHere({
      scheduler,
      state: this.#state,
      moves: this.#moves,
      clusterId: () => this.#cluster.identity.clusterId,
      begin: (...asked) => this.#onRequest(...asked),
      giveUp: (link) => this.#onClientGone(link),
    });
    this.#reports = new ClusterReports({
      scheduler,
      known: () => this.#cluster.known,
      linkOf: (name) => this.#state.replicas.get(name)?.link ?? null,
      send: (link, message) => this.#links.send(link, message),
    });
    this.#operators = new OperatorRequests({
      state: this.#state,
      nowMs: () => this.#nowMs(),
      reports: this.#reports,
      send: (link, message) => this.#links.send(link, message),
      access: this.#clients,
      control: init.control ?? null,
    });
  }

  /** `HOST:PORT` as bound. */
  get address(): string {
    return this.#listener?.address ?? this.#init.listen;
  }

  get reachableReplicas(): number {
    return this.#state.replicaByLink.size;
  }

  /** In words, whom it waits for before it can serve as well as it should; null: nobody. */
  get waitsFor(): string | null {
    return this.#cluster.waitsFor;
  }

  /** Figures for /metrics. */
  get figures(): FrontendFigures {
    return figuresOf(this.#state, this.#links);
  }

  /** Listens, and begins to look for replicas. Rejects with FatalError when the address cannot be bound. */
  async start(): Promise<void> {
    if (this.#init.trace) this.#watchers.note({ event: STARTED });
    const { transport, sink, visitorAt = () => null } = this.#components;
    const { listen, onHttp, httpService } = this.#init;
    this.#listener = await transport.listen({
      address: listen,
      onConnection: (connection) => {
        this.#clients.meet(this.#links.add(connection), visitorAt(connection));
      },
      ...(onHttp === undefined ? {} : { onHttp }),
      ...(httpService === undefined ? {} : { httpService }),
      onNuisance: (what) => sink.say('warn', what),
    });
    this.#cluster.start();
  }

  async close(): Promise<void> {
    if (this.#isStopped) return;
    this.#links.flush();
    this.#isStopped = true;
    this.#cluster.stop();
    this.#wakeTimer.stop();
    this.#watchers.close();
    this.#troubles.close();
    this.#lookups.close();
    this.here.close();
    this.#moves.close();
    this.#reports.close();
    this.#links.closeAll('this front end is stopping');
    await this.#listener?.close();
  }

  /** Where clients reach this front end. */
  get #self(): MemberAddress & { readonly pid: number } {
    const { name, advertise, scheme = '', pid } = this.#init;
    return { name, address: `${scheme}${advertise ?? this.address}`, pid };
  }

  #hello(): FrontendHello {
    return {
      kind: 'hello',
      role: 'frontend',
      protocol: PROTOCOL_VERSIONS,
      name: this.#init.name,
      address: this.#self.address,
      cluster: this.#cluster.identity,
      operations: this.#components.service.operations,
      stamps: true,
      moves: true,
    };
  }

  #onHello(link: LinkId, hello: Hello): HearsayError | null {
    const mismatch = versionMismatch(hello);
    if (mismatch !== null) return mismatch;
    if (hello.role === 'replica' && this.#cluster.hasDialled(link)) {
      return this.#cluster.onHello(link, hello);
    }
    if (hello.role !== 'client') {
      const message = `${this.#init.name} is a front end; only clients connect to it`;
      return new HearsayError('INVALID', message);
    }
    const { name: service } = this.#components.service;
    if (hello.service !== '' && hello.service !== service) {
      const message = `service ${service} is served here, not ${hello.service}`;
      return new HearsayError('INVALID', message);
    }
    this.#clients.add(link);
    const clockMs = clusterClockMs(this.#state, this.#nowMs());
    this.#links.send(link, { ...this.#hello(), ...(clockMs === null ? {} : { clockMs }) });
    this.#links.send(link, { kind: 'frontends', frontends: this.#cluster.frontends });
    if (hello.stamps !== true) return null;
    this.#cluster.onClient(link);
    this.#handle({ kind: 'client-up', client: link, nowMs: this.#nowMs() });
    return null;
  }

  #onMessage(link: LinkId, message: Message): void {
    const nowMs = this.#nowMs();
    if (this.#cluster.isReplica(link)) return this.#onReplicaMessage(link, message, nowMs);
    switch (message.kind) {
      case 'client-update':
      case 'client-query':
      case 'client-lookup':
        return this.#onRequest(link, message, this.#clients.visitorAt(link));
      case 'status-request':
        return this.#reports.ask(link, message.requestId, message.hash);
      case 'set-status':
      case 'change-members':
      case 'recover':
      case 'get-backup':
      case 'get-failed-updates':
      case 'rebuild':
      case 'control':
        return this.#operators.take(link, message);
      case 'follow':
        return this.#moves.set(link, message.on);
      case 'watch':
        if (message.on && !this.#clients.mayWatch(link)) this.#links.send(link, this.#noLog());
        else if (message.on) this.#watchers.start(link);
        else this.#watchers.stop(link);
        return this.#flushSoon();
      default:
        this.#links.reject(
          link,
          new HearsayError('INVALID', `${message.kind} is not for a front end`),
        );
    }
  }

  /** In place of the log, for whoever may not see it. */
  #noLog(): Message {
    const event = 'the log takes a token with the role admin';
    const { name: host } = this.#init;
    return { kind: 'events', events: [{ at: this.#components.scheduler.wallMs(), host, event }] };
  }

  #onReplicaMessage(link: LinkId, message: Message, nowMs: number): void {
    switch (message.kind) {
      case 'acknowledged':
      case 'forced-answered':
      case 'answer':
      case 'collected':
      case 'applied':
        this.#moves.hear(link, message);
        return this.#handle({ kind: 'replica-message', link, message, nowMs });
      case 'heartbeat': {
        this.#moves.hear(link, message);
        const wallMs = this.#components.scheduler.wallMs();
        return this.#handle({ kind: 'replica-message', link, message, nowMs, wallMs });
      }
      case 'declined':
        if (this.#reports.onAnswer(message)) return;
        return this.#handle({ kind: 'replica-message', link, message, nowMs });
      case 'configuration':
        return this.#cluster.onConfiguration(link, message);
      case 'status-report':
      case 'members-changed':
      case 'backup-part':
        this.#reports.onAnswer(message);
        return;
      case 'events':
        for (const event of message.events) this.#watchers.pass(event);
        return;
      default:
        this.#links.reject(
          link,
          new HearsayError('INVALID', `${message.kind} is not for a front end`),
        );
    }
  }

  #onRequest(client: LinkId, request: ClientRequest, visitor: Visitor | null): void {
    const nowMs = this.#nowMs();
    this.#components.meter?.begin(client, request, nowMs);
    let operation: OperationDescription;
    try {
      const { conflict } = this.#cluster;
      if (conflict !== null) throw new HearsayError('UNAVAILABLE', conflict);
      this.#clients.expectRate(client, nowMs);
      operation = this.#requests.operationOf(request, visitor);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      return this.#answer(client, refusalOf(request.requestId, error));
    }
    switch (request.kind) {
      case 'client-lookup':
        return this.#lookups.ask(client, request);
      case 'client-query':
        return this.#handle({ kind: 'client-query', client, request, nowMs });
      case 'client-update': {
        const { ordering, hasCheck: hasPrecondition } = operation;
        assert(ordering !== null, `${operation.name} is an update, so it has an ordering`);
        const kind = 'client-update';
        return this.#handle({ kind, client, request, ordering, hasPrecondition, nowMs });
      }
      default:
        unreachable(request);
    }
  }

  /** Ends a request of a client. */
  #answer(client: LinkId, message: ClientAnswer): void {
    this.#components.meter?.end(client, message, this.#nowMs());
    if (client > 0) return this.#links.send(client, message);
    this.#components.meter?.forget(client);
    this.here.answer(client, message);
  }

  #onDown(link: LinkId): void {
    if (this.#cluster.onDown(link)) return this.#reports.onReplicaDown(link);
    this.#clients.delete(link);
    this.#watchers.stop(link);
    this.#moves.set(link, false);
    this.#onClientGone(link);
  }

  #onClientGone(client: LinkId): void {
    this.#components.meter?.forget(client);
    this.#flushSoon();
    this.#handle({ kind: 'client-down', client, nowMs: this.#nowMs() });
  }

  #handle(event: FrontendEvent): void {
    if (this.#isStopped) return;
    this.#perform(step(this.#state, event));
    // Clients were told the other cluster: the next hello says which one it is now.
    const misled = event.kind === 'cluster-left' ? this.#clients : [];
    for (const client of misled) this.#links.reject(client, OTHER_CLUSTER);
  }

  #perform(effects: readonly FrontendEffect[]): void {
    for (const effect of effects) {
      switch (effect.kind) {
        case 'send':
          this.#links.send(effect.link, effect.message);
          break;
        case 'reply':
          if (effect.message.kind !== 'restamp') this.#cluster.onReply(effect.message);
          this.#answer(effect.client, effect.message);
          break;
        case 'wake':
          this.#wakeTimer.wakeAt(effect.atMs);
          break;
        case 'trace':
          this.#watchers.note(effect.trace);
          break;
        default:
          unreachable(effect);
      }
    }
  }

  #flushSoon(): void {
    if (this.#willFlush || this.#isStopped) return;
    this.#willFlush = true;
    this.#components.scheduler.soon(() => {
      this.#handle({ kind: 'flush', nowMs: this.#nowMs() });
      this.#cluster.watch(this.#watchers.size > 0);
      this.#willFlush = false;
      if (!this.#isStopped) this.#links.flush();
    });
  }

  #nowMs(): number {
    return this.#components.scheduler.monotonicMs();
  }
}
