/**
 * The driver of a front end. It passes queries and updates to the core, and handles what needs no core: refusals,
 * lookups, operators' requests and the gossip log. It serves from the start: while no replica is reachable,
 * requests wait until their deadline.
 */

import { assert, unreachable } from '../../base/assert.js';
import type { Claims } from '../../base/claims.js';
import { HearsayError } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import type { Random } from '../../base/random.js';
import type { FrontendEffect, FrontendEvent } from '../../frontend/events.js';
import { clusterClockMs } from '../../frontend/stamps.js';
import { emptyState, type FrontendState } from '../../frontend/state.js';
import { step } from '../../frontend/step.js';
import { LOG_REFUSED, STARTED } from '../../platform/observe/trace.js';
import type { Discovery } from '../../platform/ports/discovery.js';
import type { ControlProcess } from '../../platform/ports/disturbance.js';
import type { EventSink } from '../../platform/ports/event-sink.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type {
  Connection,
  HttpAnswer,
  HttpService,
  KeepConnected,
  Listener,
  Transport,
  WebPolicy,
} from '../../platform/ports/transport.js';
import type { Visitor } from '../../platform/ports/visitor.js';
import type { Watchdog } from '../../platform/ports/watchdog.js';
import { CoreLoop } from '../../platform/runtime/core-loop.js';
import { type LinkId, Links } from '../../platform/runtime/links.js';
import { TroubleLog } from '../../platform/runtime/trouble-log.js';
import type { Outside } from '../../engine/contract/contract.js';
import type { Service } from '../../engine/contract/define.js';
import type {
  CallerClaims,
  FrontendHello,
  Hello,
  MemberAddress,
  Message,
  MessageOf,
  OperationDescription,
} from '../../wire/messages.js';
import { PROTOCOL_VERSIONS, versionMismatch } from '../../wire/versions.js';
import type { Address, FrontendFlags } from '../flags.js';
import { figuresOf, type FrontendFigures, type OperationMeter } from './metrics.js';
import { EventLog } from '../shared/event-log.js';
import { ChangeRelay } from './change-relay.js';
import { ClientAccess } from './client-access.js';
import { Callers } from './callers.js';
import type { AccessWarnings } from './access-warnings.js';
import { RequestClaims } from './claims.js';
import { LocalClients } from './local-clients.js';
import { FrontendCluster } from './cluster.js';
import { FrontendLookups } from './lookups.js';
import { LiveQueries } from './live/live-queries.js';
import { Moves } from './live/moves.js';
import { OperatorRequests } from './operators.js';
import { FrontendRollout } from './rollout.js';
import {
  type ClientAnswer,
  type ClientRequest,
  refusalOf,
  expectOwnName,
  RequestCheck,
  type Sender,
} from './admission.js';

export interface FrontendComponents {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly transport: Transport;
  readonly keepConnected: KeepConnected;
  /** Finds replicas. Absent with `--members`. */
  readonly discovery?: Discovery;
  readonly service: Service;
  /** The world outside the cluster, for the service's lookups. */
  readonly outside: Outside;
  readonly sink: EventSink;
  /** Returns the authenticated user of a connection; null without tokens. */
  readonly visitorAt?: (connection: Connection) => Visitor | null;
  /** Absent if the front end checks tokens. */
  readonly accessWarnings?: AccessWarnings;
  /** Absent if metrics are off. */
  readonly meter?: OperationMeter;
  /** Limits the service's schemas. Absent if the service has no lookup. */
  readonly watchdog?: Pick<Watchdog, 'whyOff'> | undefined;
}

export interface FrontendInit extends Partial<FrontendFlags> {
  readonly name: Name;
  /** The founders in `--members`, or empty. */
  readonly members: readonly MemberAddress[];
  /** The replica that shares this process. */
  readonly ownReplica?: Address;
  readonly listen: string;
  /** The prefix of the advertised address, such as `wss://`. @default '' */
  readonly scheme?: string;
  readonly pid: number;
  readonly trace: boolean;
  /** The user who may run the administrator's operations. */
  readonly administrator: string;
  /** Without tokens: the claims of each user. */
  readonly userClaims?: ReadonlyMap<string, Claims> | undefined;
  readonly onHttp?: (path: string) => Promise<HttpAnswer | null>;
  readonly httpService?: HttpService;
  readonly web?: WebPolicy;
  /** Absent unless a launcher started this front end. */
  readonly control?: ControlProcess;
}

const OTHER_CLUSTER = new HearsayError(
  'UNAVAILABLE',
  'this front end has switched to another cluster',
);

/** The slower replica usually answers within this time, which saves the message that cancels its query. */
const CANCEL_DELAY_MS = 20;

export class FrontendDriver {
  /** The entry for requests from this process. */
  readonly here: LocalClients;
  readonly #components: FrontendComponents;
  readonly #init: FrontendInit;
  readonly #state: FrontendState;
  readonly #links: Links;
  readonly #eventLog: EventLog;
  readonly #loop: CoreLoop<FrontendEvent, FrontendEffect>;
  readonly #operators: OperatorRequests;
  readonly #changes: ChangeRelay;
  readonly #requests: RequestCheck;
  readonly #claims: RequestClaims;
  readonly #rollout: FrontendRollout;
  readonly #lookups: FrontendLookups;
  readonly #cluster: FrontendCluster;
  readonly #troubles: TroubleLog;
  readonly #clients: ClientAccess;
  readonly #callers: Callers;
  readonly #moves: Moves;
  readonly #live: LiveQueries;
  /** Clients that cannot reach the advertised addresses, because a proxy hides them. */
  readonly #proxied = new Set<LinkId>();
  #listener: Listener | null = null;
  #willCancel = false;

  constructor(components: FrontendComponents, init: FrontendInit) {
    const { service, scheduler, sink } = components;
    const isGiven = init.members.length > 0;
    const names = init.members.map(({ name }) => name);
    this.#components = components;
    this.#init = init;
    const firstRequestId = components.random.below(2 ** 30);
    this.#state = emptyState(
      {
        name: init.name,
        members: isGiven ? names : null,
        firstRequestId,
        ownReplica: init.ownReplica?.name,
      },
      { trace: init.trace },
    );
    this.#requests = new RequestCheck(service, init.administrator);
    this.#claims = new RequestClaims(service, init.userClaims);
    this.#rollout = new FrontendRollout(service, this.#state);
    this.#clients = new ClientAccess(init.clientRate);
    this.#loop = new CoreLoop<FrontendEvent, FrontendEffect>(scheduler, {
      step: (event) => step(this.#state, event),
      perform: (effects) => this.#perform(effects),
      beforeFlush: () => {
        while (this.#hasGathered)
          this.#loop.handle({ kind: 'turn-end', nowMs: this.#loop.nowMs() });
        this.#cancelLater(scheduler);
        this.#cluster.subscribeToEvents(this.#eventLog.size > 0);
      },
      flush: () => this.#links.flush(),
    });
    this.#troubles = new TroubleLog(scheduler, sink);
    this.#links = new Links({
      onHello: (link, hello) => this.#onHello(link, hello),
      onMessage: (link, message) => this.#onMessage(link, message),
      onDown: (link) => this.#onDown(link),
      onTrouble: (trouble) => this.#troubles.tell(trouble),
      roundTrips: {
        nowMs: () => this.#loop.nowMs(),
        onMeasured: (link, roundTripMs) =>
          this.#loop.handle({ kind: 'round-trip', link, roundTripMs, nowMs: this.#loop.nowMs() }),
      },
      onDirty: () => this.#loop.flushSoon(),
    });
    this.#cluster = new FrontendCluster({
      ...components,
      discovery: components.discovery ?? null,
      members: init.members,
      ownReplicaAddress: init.ownReplica?.address,
      clusterId: init.clusterId ?? null,
      links: this.#links,
      state: this.#state,
      handle: (event) => this.#onClusterEvent(event),
      hello: () => this.#hello(),
      signature: this.#rollout.signature,
      self: () => this.#self,
      onFrontends: (frontends) => {
        this.#clients.ownPages.add(frontends);
        for (const link of this.#clients) this.#announce(link, frontends);
      },
    });
    this.#callers = new Callers(this.#links);
    const context = {
      ...components,
      state: this.#state,
      links: this.#links,
      callers: this.#callers,
    };
    this.#eventLog = new EventLog({ ...context, host: init.name });
    this.#lookups = new FrontendLookups({
      ...context,
      troubles: this.#troubles,
      send: (link, message) => this.#answer(link, message),
      explain: (request, error) => this.#rollout.explain(request, error),
      run: (client, request) =>
        this.#loop.handle({ kind: 'client-query', client, request, nowMs: this.#loop.nowMs() }),
    });
    this.#moves = new Moves(context);
    this.#live = new LiveQueries({
      ...context,
      moves: this.#moves,
      answer: (client, message) => this.#answer(client, message),
      run: (client, request) =>
        this.#loop.handle({ kind: 'client-query', client, request, nowMs: this.#loop.nowMs() }),
    });
    this.#changes = new ChangeRelay(context);
    this.here = new LocalClients({
      ...context,
      changes: this.#changes,
      live: this.#live,
      clusterId: () => this.#cluster.identity.clusterId,
      explain: (request, error) => this.#rollout.explain(request, error),
      begin: (...asked) => this.#onRequest(...asked),
      giveUp: (link) => this.#onClientGone(link),
    });
    this.#operators = new OperatorRequests({
      ...context,
      cluster: this.#cluster,
      versionsOf: (name) => this.#rollout.versionsOf(name),
      zone: init.zone ?? null,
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

  /** Describes what this front end waits for before it is fully ready; null if nothing. */
  get waitsFor(): string | null {
    return this.#cluster.waitsFor;
  }

  /** Figures for /metrics. */
  get figures(): FrontendFigures {
    return figuresOf(this.#state, this.#links);
  }

  /** Listens, and begins to look for replicas. Rejects with FatalError when the address cannot be bound. */
  async start(): Promise<void> {
    if (this.#init.trace) this.#eventLog.note({ event: STARTED });
    const { transport, sink, visitorAt = () => null } = this.#components;
    const { listen, onHttp, httpService, web = {} } = this.#init;
    this.#listener = await transport.listen({
      address: listen,
      web,
      onConnection: (connection) => {
        const link: LinkId = this.#links.add(connection, () => {
          this.#proxied.delete(link);
          this.#clients.delete(link);
        });
        if (this.#isHiddenFrom(connection)) this.#proxied.add(link);
        const { crossOrigin = null } = connection;
        this.#clients.meet(link, { visitor: visitorAt(connection), crossOrigin });
      },
      ...(onHttp === undefined ? {} : { onHttp }),
      ...(httpService === undefined ? {} : { httpService }),
      onNuisance: (what) => sink.say('warn', what),
    });
    this.#cluster.start();
  }

  /** Stops accepting connections, and answers the open HTTP requests. */
  async drain(): Promise<void> {
    await this.#listener?.drain?.();
  }

  async close(): Promise<void> {
    if (this.#loop.isStopped) return;
    this.#links.flush();
    this.#loop.stop();
    this.#cluster.stop();
    this.#eventLog.stop();
    this.#troubles.close();
    this.#lookups.close();
    this.here.close();
    this.#callers.stop();
    this.#live.close();
    this.#moves.close();
    this.#operators.close();
    this.#changes.questions.failAll('this front end is stopping');
    this.#links.closeAll('this front end is stopping');
    await this.#listener?.close();
  }

  /** Where clients reach this front end. */
  get #self(): MemberAddress & { readonly pid: number } {
    const { name, advertise, scheme = '', pid } = this.#init;
    return { name, address: `${scheme}${advertise ?? this.address}`, pid };
  }

  /** Whether a client came through a proxy other than the one that this front end advertises as its address. */
  #isHiddenFrom({ proxyHost = null }: Connection): boolean {
    return proxyHost !== null && this.#init.advertise?.startsWith(`${proxyHost}:`) !== true;
  }

  #announce(link: LinkId, frontends: readonly MemberAddress[]): void {
    this.#links.send(link, {
      kind: 'frontends',
      frontends: this.#proxied.has(link) ? [] : frontends,
    });
  }

  #hello(): FrontendHello {
    return {
      kind: 'hello',
      role: 'frontend',
      protocol: PROTOCOL_VERSIONS,
      name: this.#init.name,
      address: this.#self.address,
      ...(this.#init.zone === undefined ? {} : { zone: this.#init.zone }),
      cluster: this.#cluster.identity,
      operations: this.#components.service.operations,
      stamps: true,
      moves: true,
    };
  }

  #onHello(link: LinkId, hello: Hello): HearsayError | null {
    const mismatch = versionMismatch(hello.protocol);
    if (mismatch !== null) return mismatch;
    if (hello.role === 'replica' && this.#cluster.hasDialled(link)) {
      const refusal = this.#cluster.onHello(link, hello);
      if (refusal !== null) return refusal;
      this.#rollout.onHello(hello);
      this.#live.tables.onReplicaUp(link);
      return null;
    }
    if (hello.role !== 'client') {
      const message = `${this.#init.name} is a front end; only clients connect to it`;
      return new HearsayError('INVALID', message);
    }
    const { name: service } = this.#components.service;
    if (hello.service !== '' && hello.service !== service) {
      const message = `this front end serves ${service}, not ${hello.service}`;
      return new HearsayError('INVALID', message);
    }
    if (hello.token) this.#components.accessWarnings?.onToken();
    this.#clients.add(link);
    this.#callers.addSocket(link);
    const clockMs = clusterClockMs(this.#state, this.#loop.nowMs());
    this.#links.send(link, { ...this.#hello(), ...(clockMs === null ? {} : { clockMs }) });
    this.#announce(link, this.#cluster.frontends);
    if (hello.stamps !== true) return null;
    this.#cluster.onClient(link);
    this.#loop.handle({ kind: 'client-up', client: link, nowMs: this.#loop.nowMs() });
    return null;
  }

  #onMessage(link: LinkId, message: Message): void {
    const nowMs = this.#loop.nowMs();
    if (this.#cluster.isReplica(link)) return this.#onReplicaMessage(link, message, nowMs);
    const objection = this.#clients.objectionTo(link, message);
    if (objection !== null) return this.#refuse(link, message, objection);
    switch (message.kind) {
      case 'client-update':
      case 'client-query':
      case 'client-lookup':
        return this.#onRequest(link, message, this.#clients.senderAt(link));
      case 'get-time':
        return this.#links.send(link, this.#timeFor(link, message));
      case 'status-request':
        return this.#operators.onStatusRequest(link, message.requestId, message.hash);
      case 'set-status':
      case 'change-members':
      case 'recover':
      case 'get-backup':
      case 'get-failed-updates':
      case 'rebuild':
      case 'control':
        return this.#operators.onRequest(link, message);
      case 'get-changes':
        return void this.#changes.onRequest(link, message);
      case 'renew-token':
        return void this.#renewToken(link, message.token);
      case 'unwatch':
        return this.#live.unwatch(link, message.id);
      case 'follow':
        return this.#moves.set(link, message.on);
      case 'watch':
        this.#eventLog.onMessage(link, message);
        return this.#loop.flushSoon();
      default:
        this.#links.reject(
          link,
          new HearsayError('INVALID', `${message.kind} is not for a front end`),
        );
    }
  }

  async #renewToken(link: LinkId, token: string): Promise<void> {
    const { visitor } = this.#clients.senderAt(link);
    if (visitor === null) return;
    const before = visitor.claims;
    await visitor.renewToken?.(token);
    if (this.#claims.differ(before, visitor.claims)) this.#live.onClaimsChanged(link);
  }

  /** Refuses the time if an update could not be sent now, because a stamped update expires (rule A28). */
  #timeFor(link: LinkId, request: MessageOf<'get-time'>): Message {
    const { requestId } = request;
    try {
      expectOwnName(request, this.#clients.senderAt(link).visitor);
      const { conflict } = this.#cluster;
      const clockMs = conflict === null ? clusterClockMs(this.#state, this.#loop.nowMs()) : null;
      if (clockMs !== null) return { kind: 'time', requestId, latest: this.#state.latest, clockMs };
      throw new HearsayError('UNAVAILABLE', conflict ?? `${this.#init.name} reaches no replica`);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      return refusalOf(requestId, error);
    }
  }

  /** A request for the event log has no id, so the client gets one line instead of the log. */
  #refuse(link: LinkId, message: Message, objection: HearsayError): void {
    if ('requestId' in message) this.#links.send(link, refusalOf(message.requestId, objection));
    if (message.kind !== 'watch' || !message.on) return;
    const at = this.#components.scheduler.wallMs();
    const events = [{ at, host: this.#init.name, event: LOG_REFUSED }];
    this.#links.send(link, { kind: 'events', events });
  }

  #onReplicaMessage(link: LinkId, message: Message, nowMs: number): void {
    switch (message.kind) {
      case 'acknowledged':
      case 'forced-answered':
      case 'collected':
      case 'applied':
        this.#moves.onReplicaMessage(link, message);
        return this.#loop.handle({ kind: 'replica-message', link, message, nowMs });
      case 'answer':
        this.#moves.onReplicaMessage(link, message);
        for (const each of this.#rollout.insteadOf(link, message) ?? [message])
          this.#loop.handle({ kind: 'replica-message', link, message: each, nowMs });
        return;
      case 'heartbeat': {
        this.#moves.onReplicaMessage(link, message);
        // The flush replaces a relay of events that has fallen silent.
        if (this.#eventLog.size > 0) this.#loop.flushSoon();
        const wallMs = this.#components.scheduler.wallMs();
        return this.#loop.handle({ kind: 'replica-message', link, message, nowMs, wallMs });
      }
      case 'declined': {
        if (this.#operators.onAnswer(message) || this.#changes.onDeclined(message)) return;
        const declined = this.#rollout.translate(link, message);
        return this.#loop.handle({ kind: 'replica-message', link, message: declined, nowMs });
      }
      case 'changes':
        return this.#changes.questions.onPiece(message);
      case 'table-changed':
        return this.#live.tables.onChanged(link, message, nowMs);
      case 'configuration':
        return this.#cluster.onConfiguration(link, message);
      case 'status-report':
      case 'members-changed':
      case 'backup-part':
        this.#operators.onAnswer(message);
        return;
      case 'events':
        for (const event of message.events) this.#eventLog.pass(event);
        return;
      case 'watch':
        return this.#eventLog.onRelay(link, message);
      default:
        this.#links.reject(
          link,
          new HearsayError('INVALID', `${message.kind} is not for a front end`),
        );
    }
  }

  #onRequest(client: LinkId, given: ClientRequest, sender: Sender): void {
    const nowMs = this.#loop.nowMs();
    this.#components.meter?.begin(client, given, nowMs);
    let operation: OperationDescription;
    let caller: CallerClaims | undefined;
    try {
      const { conflict } = this.#cluster;
      if (conflict !== null) throw new HearsayError('UNAVAILABLE', conflict);
      // The rate is that of a connection, and each HTTP request is a caller of its own.
      if (this.#callers.get(client)?.kind === 'socket') this.#clients.expectRate(client, nowMs);
      operation = this.#requests.operationOf(given, sender);
      this.#clients.expectOwnIds(client, given);
      caller = this.#claims.callerOf(given, sender.visitor);
      if (caller !== undefined) this.#components.accessWarnings?.onUser(given.user);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      return this.#answer(client, refusalOf(given.requestId, this.#rollout.explain(given, error)));
    }
    const request = caller === undefined ? given : { ...given, caller };
    switch (request.kind) {
      case 'client-lookup':
        if (operation.onlyGenerates === true) return this.#lookups.generate(client, request);
        return this.#lookups.ask(client, request);
      case 'client-query':
        if (request.watch !== undefined) return this.#live.ask(client, request, request.watch);
        return this.#loop.handle({ kind: 'client-query', client, request, nowMs });
      case 'client-update': {
        const { ordering, hasCheck } = operation;
        assert(ordering !== null, `${operation.name} is an update, so it has an ordering`);
        return this.#loop.handle({
          kind: 'client-update',
          client,
          request: this.#init.minZones === 2 ? { ...request, durability: 'two-zones' } : request,
          ordering,
          hasPrecondition: hasCheck || this.#rollout.doubts(request),
          checkConsistency: hasCheck ? operation.checkConsistency : 'causal',
          nowMs,
        });
      }
      default:
        unreachable(request);
    }
  }

  /** Ends a request of a client. */
  #answer(client: LinkId, message: ClientAnswer): void {
    this.#components.meter?.end(client, message, this.#loop.nowMs());
    const caller = this.#callers.get(client);
    if (caller?.kind !== 'socket') this.#forget(client);
    caller?.answer(message);
  }

  #forget(client: LinkId): void {
    this.#callers.delete(client);
    this.#components.meter?.forget(client);
  }

  #onDown(link: LinkId): void {
    this.#eventLog.onLinkDown(link);
    if (this.#cluster.onDown(link)) {
      this.#live.onReplicaDown(link);
      this.#changes.questions.failAll('a replica disconnected before it answered', link);
      return this.#operators.onReplicaDown(link);
    }
    this.#moves.set(link, false);
    this.#live.onClientDown(link);
    this.#onClientGone(link);
  }

  #onClientGone(client: LinkId): void {
    this.#forget(client);
    this.#loop.flushSoon();
    this.#loop.handle({ kind: 'client-down', client, nowMs: this.#loop.nowMs() });
  }

  #onClusterEvent(event: FrontendEvent): void {
    this.#loop.handle(event);
    if (event.kind !== 'cluster-left') return;
    // The clients know the previous cluster. They reconnect, and the next hello names the new cluster.
    for (const client of this.#clients) this.#links.reject(client, OTHER_CLUSTER);
  }

  /** Whether requests wait for the end of this turn. */
  get #hasGathered(): boolean {
    const { newQueries, gathered } = this.#state;
    return newQueries.length + gathered.length > 0 && !this.#loop.isStopped;
  }

  #cancelLater(scheduler: Scheduler): void {
    if (this.#willCancel || this.#state.toCancel.size === 0) return;
    this.#willCancel = true;
    scheduler.after(CANCEL_DELAY_MS, () => {
      this.#willCancel = false;
      this.#loop.handle({ kind: 'flush', nowMs: this.#loop.nowMs() });
    });
  }

  #perform(effects: readonly FrontendEffect[]): null {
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
          this.#loop.wakeAt(effect.atMs);
          break;
        case 'trace':
          this.#eventLog.note(effect.trace);
          break;
        default:
          unreachable(effect);
      }
    }
    if (this.#hasGathered) this.#loop.flushSoon();
    return null;
  }
}
