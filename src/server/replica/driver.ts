/**
 * The driver of a replica. `#onMessage` passes each message to the core or to one of the driver's parts, and
 * `#perform` performs the core's effects. All input of one turn of the event loop shares one transaction, one group
 * commit and one frame for each connection.
 */

import { unreachable } from '../../base/assert.js';
import { FatalError, thrownText } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import type { ForcedResult } from '../../log/results-table.js';
import { STARTED } from '../../platform/observe/trace.js';
import type { TimerHandle } from '../../platform/ports/scheduler.js';
import type { Listener } from '../../platform/ports/transport.js';
import type { ReplicaEffect } from '../../replica/interface/effects.js';
import type { ReplicaEvent } from '../../replica/interface/events.js';
import { clockAheadMs } from '../../replica/gossip/clocks.js';
import { isMember } from '../../replica/gossip/label.js';
import { isBusy, queueLength } from '../../replica/load.js';
import { lostMajority } from '../../replica/members/lost-majority.js';
import { waitsFor } from '../../replica/members/operators.js';
import type { ReplicaState } from '../../replica/state.js';
import { startReplica, step } from '../../replica/step.js';
import { CoreLoop } from '../../platform/runtime/core-loop.js';
import { type LinkId, Links } from '../../platform/runtime/links.js';
import { pause } from '../../platform/runtime/retry.js';
import { TroubleLog } from '../../platform/runtime/trouble-log.js';
import type { Hello, Message, MessageKind, ReplicaStatus } from '../../wire/messages.js';
import { foundedCluster } from '../shared/handshake.js';
import { EventLog } from '../shared/event-log.js';
import { Admission } from './admission.js';
import { EventRelay } from './event-relay.js';
import { MUST_RECOVER, type RecoveredReplica, recoverReplica } from './disk/recovery.js';
import { ReplicaDisk } from './disk/disk.js';
import { identityEnd } from './succession/own-updates.js';
import { Rebuilder } from './succession/rebuild.js';
import { Resubmission } from './succession/resubmission.js';
import { type Written, writtenToFounder } from './succession/second-cluster.js';
import { ChangeFeed, type RecoveredHistory, recoverHistory } from './history/feed.js';
import { ReplicaMeetings } from './meetings.js';
import {
  identityOf,
  isAlone,
  type ReplicaComponents,
  type ReplicaContext,
  type ReplicaInit,
} from './components.js';
import { isForCore, refusalOfMessage } from './messages.js';
import { type DriverPart, partsByKind } from './parts.js';
import { StatusRequests } from './status-requests.js';
import { type ReplicaFigures, replicaFigures, replicaReport } from './report.js';
import { Rejections } from './rejections.js';
import { Rollout } from './rollout.js';
import { withFailures } from '../../engine/execution/failed-updates.js';
import { SlowOperations } from '../../engine/limits/slow-operations.js';
import { Quota } from './state/quota.js';
import { ServiceState } from './state/service-state.js';
import { StateComparison } from './state/comparison.js';
import { TableNotices } from './state/table-notices.js';
import { ClockWarning, StatusKeeper } from './health.js';
import { TombstoneSweeper } from './state/tombstone-sweeper.js';
import { type ServiceWork, serviceWork } from './work/service-work.js';
import type { Work } from './work/work-queue.js';
import { Standings } from './work/standings.js';

/** How often the core gets the wall clock, and periodic work runs. */
const CLOCK_PERIOD_MS = 1000;

/** How long a stopping replica waits for its open requests, and how often it checks them. */
const DRAIN_MS = 3000;
const DRAIN_POLL_MS = 10;

export class ReplicaDriver {
  readonly #components: ReplicaComponents;
  readonly #init: ReplicaInit;
  readonly #context: ReplicaContext;
  readonly #loop: ReplicaContext['loop'];
  readonly #state: ReplicaState;
  readonly #service: ServiceState;
  readonly #work: ServiceWork;
  readonly #disk: ReplicaDisk;
  readonly #feed: ChangeFeed;
  readonly #links: Links;
  readonly #eventLog: EventLog;
  readonly #eventRelay: EventRelay;
  readonly #status: StatusKeeper;
  readonly #troubles: TroubleLog;
  readonly #meetings: ReplicaMeetings;
  readonly #notices: TableNotices;
  readonly #admission: Admission;
  readonly #rollout: Rollout;
  readonly #rejections: Rejections;
  readonly #sweeper: TombstoneSweeper;
  readonly #resubmission: Resubmission;
  readonly #comparison: StateComparison;
  readonly #rebuilder: Rebuilder;
  readonly #parts: readonly DriverPart[];
  readonly #partByKind: ReadonlyMap<MessageKind, DriverPart>;
  #clockTimer: TimerHandle | null = null;
  #listener: Listener | null = null;
  #executed = 0;

  /** Recovers from the journal, then listens and dials. Rejects with FatalError. */
  static async start(components: ReplicaComponents, init: ReplicaInit): Promise<ReplicaDriver> {
    const { journal, database } = components;
    const recovered = await recoverReplica(
      journal,
      database,
      isAlone(init.cluster),
      components.loading,
    );
    components.service.bringForward(database);
    await database.recovery?.prepare();
    const standings = await Standings.read(journal);
    const identity = identityOf(init, recovered.snapshot);
    const nowMs = components.scheduler.monotonicMs();
    const random = components.random.child('core');
    const found = { ...recovered, willResubmit: (init.resubmit ?? []).length > 0 };
    const keepsHistory = components.history !== undefined && init.keepHistoryMs !== undefined;
    const tuning = keepsHistory ? { ...init.tuning, keepsHistory } : init.tuning;
    const { state, effects } = startReplica(identity, tuning, found, nowMs, random);
    const history = await recoverHistory(components, init, state, recovered.snapshot);
    const rollout = await Rollout.open(components, state, effects);
    const driver = new ReplicaDriver(
      components,
      init,
      state,
      recovered,
      standings,
      rollout,
      history,
    );
    if (init.tuning.trace) driver.#eventLog.note({ event: STARTED });
    driver.#work.queue.replay(() => driver.#loop.perform(effects));
    driver.#loop.flush();
    if (standings.isNew && components.watchdog !== undefined) await standings.save();
    if (!driver.#loop.isStopped) await driver.#open();
    return driver;
  }

  private constructor(
    components: ReplicaComponents,
    init: ReplicaInit,
    state: ReplicaState,
    recovered: RecoveredReplica,
    standings: Standings,
    rollout: Rollout,
    history: RecoveredHistory,
  ) {
    const { scheduler, sink } = components;
    this.#components = components;
    this.#init = init;
    this.#state = state;
    this.#rollout = rollout;
    this.#rejections = new Rejections(state);
    this.#troubles = new TroubleLog(scheduler, sink);
    const operations = new SlowOperations(components.service.operations, this.#troubles);
    this.#service = new ServiceState(components.service, components.database, this.#troubles, {
      watchdog: components.watchdog,
      operations,
      onReady: () => this.#loop.flushSoon(),
      onFailure: (error) => this.#loop.fail(error),
    });
    this.#loop = new CoreLoop<ReplicaEvent, ReplicaEffect>(scheduler, {
      step: (event) => step(state, event),
      perform: (effects) => this.#perform(effects),
      beforeFlush: () => {
        this.#runWork();
        this.#notices.flush();
      },
      flush: () => this.#flush(),
      halt: (error) => this.#halt(error),
    });
    this.#links = new Links({
      onHello: (link, hello) => {
        const refusal = this.#meetings.onHello(link, hello);
        if (refusal === null && hello.role === 'joiner') this.#disk.onJoiner(link, hello.name);
        if (refusal === null) rollout.peers.onHello(link, hello);
        this.#reviewRollout();
        return refusal;
      },
      onRejected: (link, rejected) => this.#rejections.note(link, rejected),
      onMessage: (link, message, from) => {
        try {
          this.#onMessage(link, message, from);
        } catch (error) {
          this.#loop.fail(error);
        }
      },
      onDown: (link) => this.#onDown(link),
      onTrouble: (trouble) => this.#troubles.tell(trouble),
      roundTrips: {
        nowMs: () => this.#loop.nowMs(),
        onMeasured: (link, roundTripMs) =>
          this.#loop.handle({ kind: 'round-trip', link, roundTripMs, nowMs: this.#loop.nowMs() }),
      },
      onDirty: () => this.#loop.flushSoon(),
    });
    const { clusterId, generation, seeds, listed } = init.cluster;
    this.#meetings = new ReplicaMeetings({
      ...components,
      links: this.#links,
      introduction: {
        state,
        listed,
        cluster: foundedCluster(components.service, clusterId, generation),
        initialHash: init.initialHash,
        zone: init.zone,
        address: () => this.#ownAddress,
        signatures: () => rollout.peers.introduction,
      },
      seeds,
      onLinkUp: (link, counterpart) => {
        this.#loop.handle({ kind: 'link-up', link, counterpart, nowMs: this.#loop.nowMs() });
        if (counterpart.role === 'replica') this.#feed.onPeerUp();
        else this.#eventRelay.onFrontendUp(link, counterpart.name);
      },
      onStranger: init.onStranger,
    });
    const context: ReplicaContext = {
      ...components,
      init,
      state,
      service: this.#service,
      loop: this.#loop,
      links: this.#links,
      onWriteFailure: (error) => this.#onWriteFailure(error),
    };
    this.#context = context;
    this.#work = serviceWork(context, {
      operations,
      standings,
      peers: rollout.peers,
      acknowledge: (effect) => this.#acknowledge(effect),
      forget: (beforeMs) => this.#forget(beforeMs),
      onExecuted: (result, body, isGivenUp) => {
        this.#feed.history?.recorder.onExecuted(body, result, isGivenUp);
        this.#onExecuted(result);
      },
    });
    this.#feed = new ChangeFeed(context, history);
    this.#disk = new ReplicaDisk(
      context,
      recovered,
      () => this.#comparison.isHashing,
      this.#feed.history,
    );
    this.#eventLog = new EventLog({ ...context, host: init.name });
    this.#eventRelay = new EventRelay({ ...context, host: init.name });
    const { schemaHash, visibleStatements } = components.service;
    const definition = JSON.stringify([schemaHash, visibleStatements]);
    this.#comparison = new StateComparison({ ...context, definition });
    this.#notices = new TableNotices({
      ...context,
      tracking: components.database.tracking,
      valueTimestamp: () => state.value.value(),
    });
    this.#sweeper = new TombstoneSweeper(context);
    const quota = new Quota({
      ...context,
      name: init.name,
      bytes: state.tuning.quotaBytes,
      disk: this.#disk.reserve,
    });
    this.#admission = new Admission(context, { work: this.#work, rollout, quota });
    this.#rebuilder = new Rebuilder(context);
    this.#resubmission = new Resubmission(context, this.#disk.writer);
    const clockWarning = new ClockWarning(init.name, sink);
    this.#status = new StatusKeeper({
      scheduler,
      random: components.random.child('status'),
      load: () => ({ loopDelayMs: components.loopDelayMs(), queueLength: queueLength(state) }),
      onChange: (status) => this.#onStatus(status),
    });
    this.#parts = [
      this.#admission,
      this.#work.queue,
      this.#work.verdicts,
      this.#meetings,
      this.#disk,
      this.#feed,
      this.#status,
      new StatusRequests(context, { status: this.#status, report: (hash) => this.report(hash) }),
      this.#comparison,
      this.#notices,
      this.#rebuilder,
      this.#rejections,
      rollout.peers,
      this.#eventLog,
      this.#eventRelay,
      { eachSecond: () => clockWarning.check(clockAheadMs(state)) },
    ];
    this.#partByKind = partsByKind(this.#parts);
    components.followDisturbance?.(({ gossip, delayMs }) => {
      this.#loop.handle({ kind: 'disturbance', gossip, delayMs, nowMs: this.#loop.nowMs() });
    });
  }

  /** The address that peers dial. */
  get #ownAddress(): string {
    return this.#init.advertise ?? this.#listener?.address ?? this.#init.listen;
  }

  /** Whether this replica has caught up since its start, and so counts for fresh queries. */
  get isCounted(): boolean {
    return this.#state.counted;
  }

  /** Whether this identity is in the newest configuration that it knows. */
  get isMember(): boolean {
    return isMember(this.#state);
  }

  /** Whether a majority has granted this start. A forming cluster needs no grant. */
  get isStartGranted(): boolean {
    return this.#state.label.isStartGranted;
  }

  /** Describes what a membership change or this start waits for; null if nothing. */
  get waitsFor(): string | null {
    return (
      this.#rejections.waitsFor ??
      this.#work.queue.waitsFor ??
      waitsFor({ state: this.#state }) ??
      this.#feed.waitsFor
    );
  }

  /** Names the remedy if the majority is known to be gone for good. */
  get lostMajority(): string | null {
    return lostMajority(this.#state);
  }

  /** Whether rejected records cut this replica off from the majority. */
  get isRejected(): boolean {
    return this.#rejections.waitsFor !== null;
  }

  /** All client updates, if this replica founded the cluster and has been alone in it since. */
  get written(): Written | null {
    return writtenToFounder(this.#state);
  }

  /** A digest of the executed updates. Null while the logs hold further updates. */
  get settledPosition(): string | null {
    const { received, value, forced } = this.#state;
    const isSettled =
      received.value().leq(value.value()) &&
      forced.executed === forced.log.op &&
      this.#service.settle();
    return isSettled ? this.#comparison.position : null;
  }

  /** Figures for /metrics. */
  get figures(): ReplicaFigures {
    return replicaFigures(this.#context, this.#disk, this.#comparison, {
      executed: this.#executed,
      operations: this.#work.operations,
      history: this.#feed.report,
    });
  }

  /** Refuses new requests, hands over the primary role, answers open requests, and closes. */
  async drain(): Promise<void> {
    if (this.#loop.isStopped) return;
    this.#status.leave();
    const endsAtMs = this.#loop.nowMs() + DRAIN_MS;
    while (!this.#loop.isStopped && isBusy(this.#state) && this.#loop.nowMs() < endsAtMs) {
      await pause(this.#components.scheduler, DRAIN_POLL_MS);
    }
    await this.close();
  }

  /** Stops serving, writes everything to disk, saves a snapshot, and closes journal and database. */
  async close(): Promise<void> {
    if (this.#loop.isStopped) return;
    await this.#disk.writer.drained();
    const isSettled = this.#service.settle();
    this.#stop('this replica is stopping');
    // Without a new snapshot, the next start replays the log.
    await this.#disk.finish(isSettled ? this.#executed : 0);
    await this.#release();
  }

  /** Stops at once, like a crash. `keep` may still write to the journal. */
  async kill(keep?: () => Promise<void>): Promise<void> {
    this.#stop('killed');
    await keep?.();
    await this.#release();
  }

  async #release(): Promise<void> {
    await this.#listener?.close();
    // The journal's lock also guards the history, and a state on disk.
    if (this.#feed.history !== null) await this.#components.history?.close();
    this.#service.close();
    await this.#components.journal.close();
  }

  async #open(): Promise<void> {
    const { transport, sink } = this.#components;
    const { listen, onHttp } = this.#init;
    this.#listener = await transport.listen({
      address: listen,
      onConnection: (connection) => void this.#links.add(connection),
      ...(onHttp === undefined ? {} : { onHttp }),
      onNuisance: (what) => sink.say('warn', what),
    });
    this.#meetings.follow();
    this.#eachSecond();
    this.#status.start();
  }

  #eachSecond(): void {
    const { scheduler } = this.#components;
    this.#loop.handle({ kind: 'clock', wallMs: scheduler.wallMs(), nowMs: this.#loop.nowMs() });
    this.#onConfigured();
    if (this.#loop.isStopped) return;
    for (const part of this.#parts) part.eachSecond?.();
    this.#clockTimer = scheduler.after(CLOCK_PERIOD_MS, () => this.#eachSecond());
  }

  /** Follows a possible membership change. */
  #onConfigured(): void {
    if (this.#loop.isStopped) return;
    this.#meetings.follow();
    this.#resubmission.submitIfDue();
    this.#reviewRollout();
  }

  #reviewRollout(): void {
    if (this.#loop.isStopped) return;
    this.#rollout.peers.review().catch((error: unknown) => this.#onWriteFailure(error));
  }

  #onDown(link: LinkId): void {
    for (const part of this.#parts) part.onLinkDown?.(link);
    this.#loop.handle({ kind: 'link-down', link, nowMs: this.#loop.nowMs() });
  }

  #onMessage(link: LinkId, message: Message, from: Hello['role']): void {
    const { service, links, loop, meter, state } = this.#context;
    const refusal =
      this.#rollout.refusalOf(link, message) ??
      refusalOfMessage(message, from, service.engine.bodies, this.#rollout.peers.isNewer(link));
    if (refusal !== null) {
      this.#rejections.note(link, refusal);
      return links.reject(link, refusal);
    }
    if (!isForCore(message)) return this.#partByKind.get(message.kind)?.onMessage?.(link, message);
    if (message.kind === 'fetch') this.#disk.hold.onFetch(link, message);
    const nowMs = loop.nowMs();
    meter?.countMessage(link, message, state, nowMs);
    loop.handle({ kind: 'message', link, message, nowMs });
  }

  /** Performs a step's effects. Those that call the service are queued until the turn ends. */
  #perform(effects: readonly ReplicaEffect[]): null {
    let hasForced = false;
    for (const effect of effects) {
      switch (effect.kind) {
        case 'send':
          if (effect.offers === undefined) this.#links.send(effect.link, effect.message);
          else this.#queue(effect);
          break;
        case 'append':
          this.#disk.writer.append({ kind: 'record', record: effect.record });
          this.#loop.flushSoon();
          break;
        case 'persist':
          this.#disk.writer.append({ kind: 'transition', transition: effect.transition });
          this.#loop.flushSoon();
          break;
        case 'apply':
        case 'forget':
          this.#queue(effect);
          break;
        case 'read':
          this.#read(effect);
          break;
        case 'execute':
          this.#queue(effect);
          hasForced = true;
          break;
        case 'history':
          this.#feed.history?.recorder.onRecord(effect);
          this.#loop.flushSoon();
          break;
        case 'wake':
          this.#loop.wakeAt(effect.atMs);
          break;
        case 'trace':
          this.#eventLog.note(effect.trace);
          break;
        case 'probe':
          this.#probe(effect.peer);
          break;
        case 'repaired':
          this.#onRepaired();
          break;
        case 'configured':
          this.#components.scheduler.soon(() => this.#onConfigured());
          break;
        case 'hang-up':
          this.#work.queue.run();
          this.#links.flush();
          this.#links.close(effect.link, { kind: 'normal', message: effect.message });
          break;
        case 'unsettled':
          this.#resubmission.keep(effect.bodies);
          break;
        case 'end':
          void this.#end(effect);
          return null;
        case 'halt':
          this.#loop.fail(new FatalError(effect.message));
          return null;
        default:
          unreachable(effect);
      }
    }
    // The core orders no further entry until it has the result.
    if (hasForced) this.#work.queue.run();
    return null;
  }

  #read(effect: Extract<ReplicaEffect, { kind: 'read' }>): void {
    const replies = this.#rollout.repliesInsteadOf(effect.link, effect.query, effect.basis);
    if (replies === null) return this.#queue(effect);
    for (const reply of replies) this.#links.send(effect.link, reply);
  }

  #queue(work: Work): void {
    this.#work.queue.add(work);
    this.#loop.flushSoon();
  }

  #runWork(): void {
    try {
      this.#admission.flush();
      this.#work.queue.run();
    } catch (error) {
      this.#loop.fail(error);
    }
  }

  #probe(peer: Name): void {
    void this.#meetings.probe(peer, () =>
      this.#loop.handle({ kind: 'refused', peer, nowMs: this.#loop.nowMs() }),
    );
  }

  /** Sends an acknowledgement, which also reports if an update's `apply` failed (rule A19). */
  #acknowledge({ link, message, offers }: Extract<ReplicaEffect, { kind: 'send' }>): void {
    const links = this.#links;
    if (offers === undefined || message.kind !== 'acknowledged') return links.send(link, message);
    links.send(link, withFailures(message, offers, this.#service.failed));
  }

  #forget(beforeMs: number): void {
    // Deleting tombstones restarts a hash, so a long one would never end. The next call deletes them.
    if (!this.#comparison.isHashing) this.#sweeper.sweep(beforeMs);
    this.#notices.afterForget();
  }

  #onExecuted(result: ForcedResult | null): void {
    this.#executed++;
    if (result !== null) this.#loop.handle({ kind: 'executed', result, nowMs: this.#loop.nowMs() });
  }

  #onRepaired(): void {
    const { sink, journal } = this.#components;
    sink.say('info', 'all records of the damaged journal are restored');
    journal.writeMeta(MUST_RECOVER, null).catch((error: unknown) => this.#onWriteFailure(error));
  }

  #flush(): void {
    this.#service.commit();
    this.#feed.history?.catchUp();
    this.#disk.flush(this.#executed);
    this.#links.flush();
  }

  #onStatus({ value, source }: ReplicaStatus): void {
    this.#components.sink.say('info', `status is now ${value} (${source})`);
    this.#loop.handle({ kind: 'status', value, source, nowMs: this.#loop.nowMs() });
  }

  /** The report of this replica for `hearsay status`. */
  report(withHash: boolean): Record<string, unknown> {
    this.#service.settle();
    return replicaReport(this.#context, {
      address: this.#ownAddress,
      status: this.#status.current,
      comparison: this.#comparison,
      serviceVersion: this.#components.service.version,
      peerVersions: this.#rollout.peers,
      waitsFor: this.waitsFor,
      rebuildsFrom: this.#rebuilder.donor,
      history: this.#feed.report,
      disk: this.#disk.reserve.reading,
      withHash,
    });
  }

  #onWriteFailure(error: unknown): void {
    const words = `${this.#init.name} cannot write to its data directory and stops`;
    this.#loop.fail(new FatalError(`${words}: ${thrownText(error)}`, { cause: error }));
  }

  #halt(error: FatalError): void {
    this.#stop(error.message);
    this.#init.onHalt(error);
  }

  /** Ends this identity, and passes the updates that only it has to the next identity. */
  async #end(effect: Extract<ReplicaEffect, { kind: 'end' }>): Promise<void> {
    if (this.#loop.isStopped) return;
    const end = identityEnd(this.#state, effect);
    this.#components.sink.say(end.reason === 'removed' ? 'info' : 'warn', end.message);
    this.#stop(end.message);
    await this.#release();
    this.#init.onEnd?.(end, this.#rebuilder.donor);
  }

  #stop(message: string): void {
    this.#loop.stop();
    this.#clockTimer?.cancel();
    for (const part of this.#parts) part.stop?.();
    this.#troubles.close();
    this.#links.closeAll(message);
  }
}
