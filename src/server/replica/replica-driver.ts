/**
 * The one loop of a replica process: input becomes events, `step` answers effects, effects are carried
 * out in their order. Nothing is decided here. All input of one turn of the event loop shares one
 * transaction, one group commit and one frame a connection.
 */

import { FatalError, thrownText } from '../../base/errors.js';
import type { UpdateBody } from '../../log/record.js';
import { STARTED } from '../../observe/trace.js';
import type { Listener } from '../../ports/transport.js';
import { clockAheadMs } from '../../replica/gossip/clocks.js';
import type { ReplicaEffect } from '../../replica/effects.js';
import type { ReplicaEvent } from '../../replica/events.js';
import { queueLength } from '../../replica/load.js';
import { isMember } from '../../replica/gossip/label.js';
import { waitsFor } from '../../replica/members/operators.js';
import type { ReplicaState } from '../../replica/state.js';
import { startReplica, step } from '../../replica/step.js';
import type { Acknowledged, ReplicaStatus } from '../../wire/messages.js';
import { ClockWatch } from './clock-watch.js';
import { untilIdle } from '../shared/draining.js';
import { failureNotice } from './state/failure-notice.js';
import { type LinkId, Links } from '../../runtime/links.js';
import { StatusKeeper } from './status-keeper.js';
import { Rebuilder } from './life/rebuild.js';
import { MUST_RECOVER, type RecoveredReplica, recoverReplica } from './disk/recovery.js';
import { identityEnd } from './life/own-updates.js';
import type { ReplicaComponents, ReplicaInit } from './replica-components.js';
import { ReplicaDisk } from './disk/replica-disk.js';
import { carryOut, type Hands } from './replica-effects.js';
import { clusterIdentityOf, identityOf, isAlone } from './replica-identity.js';
import { ReplicaMeetings } from './meetings.js';
import { ReplicaReception } from './replica-reception.js';
import { type ReplicaFigures, replicaFigures, replicaReport } from './replica-report.js';
import { Resubmission } from './life/resubmission.js';
import { type Written, writtenToFounder } from './life/second-cluster.js';
import { ServiceState } from './state/service-state.js';
import { StateComparison } from './state/state-comparison.js';
import { WakeTimer } from '../shared/wake-timer.js';
import { TroubleLog } from '../../runtime/trouble-log.js';
import { Watchers } from '../shared/watchers.js';

export class ReplicaDriver {
  readonly #components: ReplicaComponents;
  readonly #init: ReplicaInit;
  readonly #state: ReplicaState;
  readonly #service: ServiceState;
  readonly #disk: ReplicaDisk;
  readonly #links: Links;
  readonly #watchers: Watchers;
  readonly #wakeTimer: WakeTimer;
  readonly #status: StatusKeeper;
  readonly #clock: ClockWatch;
  readonly #troubles: TroubleLog;
  readonly #meetings: ReplicaMeetings;
  readonly #reception: ReplicaReception;
  readonly #resubmission: Resubmission;
  readonly #comparison: StateComparison;
  readonly #rebuilder: Rebuilder;
  readonly #hands: Hands;
  #listener: Listener | null = null;
  #willFlush = false;
  #isStopped = false;
  #executed = 0;

  /** Recovers from the journal, then listens and dials. Rejects with FatalError where it cannot. */
  static async start(components: ReplicaComponents, init: ReplicaInit): Promise<ReplicaDriver> {
    const { journal, database } = components;
    const recovered = await recoverReplica(journal, database, isAlone(init.cluster));
    components.service.bringForward(database);
    const identity = identityOf(init, recovered.snapshot);
    const nowMs = components.scheduler.monotonicMs();
    const random = components.random.child('core');
    const { state, effects } = startReplica(identity, init.tuning, recovered, nowMs, random);
    const driver = new ReplicaDriver(components, init, state, recovered);
    if (init.tuning.trace) driver.#watchers.note({ event: STARTED });
    driver.#perform(effects);
    driver.#flush();
    if (!driver.#isStopped) await driver.#open();
    return driver;
  }

  private constructor(
    components: ReplicaComponents,
    init: ReplicaInit,
    state: ReplicaState,
    recovered: RecoveredReplica,
  ) {
    this.#components = components;
    this.#init = init;
    this.#state = state;
    this.#troubles = new TroubleLog(components.scheduler, components.sink);
    this.#service = new ServiceState(components.service, components.database, this.#troubles);
    this.#status = new StatusKeeper({
      scheduler: components.scheduler,
      random: components.random.child('status'),
      load: () => ({ loopDelayMs: components.loopDelayMs(), queueLength: queueLength(state) }),
      onChange: (status) => this.#onStatus(status),
    });
    this.#clock = new ClockWatch({
      scheduler: components.scheduler,
      name: init.name,
      onClock: (wallMs) => {
        this.#handle({ kind: 'clock', wallMs, nowMs: this.#nowMs() });
        this.#onConfigured();
        if (this.#isStopped) return;
        this.#comparison.tick();
        this.#rebuilder.tick();
      },
      aheadMs: () => clockAheadMs(state),
      say: (level, message) => components.sink.say(level, message),
    });
    this.#disk = new ReplicaDisk({
      journal: components.journal,
      ...{ scheduler: components.scheduler, meter: components.meter },
      recovered,
      snapshotEvery: init.snapshotEvery,
      state,
      service: this.#service,
      onSaved: (reflected) => {
        this.#handle({ kind: 'snapshot-saved', ...reflected, nowMs: this.#nowMs() });
      },
      onDurable: (length, transitions) =>
        this.#handle({ kind: 'durable', length, transitions, nowMs: this.#nowMs() }),
      onFailure: (error) => this.#onWriteFailure(error),
      sendPart: (link, part) => this.#links.send(link, part),
    });
    this.#wakeTimer = new WakeTimer(components.scheduler, () => {
      this.#handle({ kind: 'tick', nowMs: this.#nowMs() });
    });
    const { scheduler } = components;
    this.#links = new Links({
      onHello: (link, hello) => this.#meetings.onHello(link, hello),
      onMessage: (link, message, from) =>
        this.#haltOnFatal(() => this.#reception.onMessage(link, message, from)),
      onDown: (link) => this.#onDown(link),
      onTrouble: (trouble) => this.#troubles.tell(trouble),
      onDirty: () => this.#flushSoon(),
    });
    const members = init.cluster.kind === 'fixed' ? init.cluster.members : null;
    this.#meetings = new ReplicaMeetings({
      ...components,
      links: this.#links,
      introduction: {
        state,
        members,
        cluster: clusterIdentityOf(components.service, init.cluster),
        initialHash: init.initialHash,
        address: () => this.#ownAddress,
      },
      seeds: init.cluster.kind === 'fixed' ? null : init.cluster.seeds,
      onLinkUp: (link, counterpart) =>
        this.#handle({ kind: 'link-up', link, counterpart, nowMs: this.#nowMs() }),
      onStranger: init.onStranger,
    });
    this.#watchers = new Watchers({
      host: init.name,
      sink: components.sink,
      scheduler,
      send: (link, message) => this.#links.send(link, message),
    });
    this.#comparison = new StateComparison({
      state,
      scheduler,
      service: this.#service,
      definition: JSON.stringify([
        components.service.schemaHash,
        components.service.visibleStatements,
      ]),
      sink: components.sink,
      send: (link, message) => this.#links.send(link, message),
      onFatal: (error) => this.#halt(error),
    });
    this.#rebuilder = new Rebuilder({
      state,
      scheduler,
      donor: init.rebuildsFrom ?? null,
      journal: components.journal,
      sink: components.sink,
      send: (link, message) => this.#links.send(link, message),
      askToLeave: (donor) => this.#handle({ kind: 'rebuild', donor, nowMs: this.#nowMs() }),
      onWriteFailure: (error) => this.#onWriteFailure(error),
    });
    this.#reception = new ReplicaReception({
      ...{ ...components, name: init.name, links: this.#links, service: this.#service },
      ...{ watchers: this.#watchers, status: this.#status, donor: this.#disk.donor },
      ...{ state, meter: components.meter },
      comparison: this.#comparison,
      rebuilder: this.#rebuilder,
      isMember: () => this.isMember,
      report: (withHash) => this.report(withHash),
      handle: (event) => this.#handle(event),
    });
    this.#resubmission = new Resubmission({
      bodies: init.resubmit ?? [],
      isDue: () => this.isMember && state.membership.isActivated,
      submit: (bodies) => {
        const wallMs = components.scheduler.wallMs();
        this.#handle({ kind: 'resubmit', bodies, wallMs, nowMs: this.#nowMs() });
      },
      written: () => this.#disk.writer.drained(),
      keepUnsettled: async (bodies) => init.onUnsettled?.(bodies),
      onDone: () => init.onResubmitted?.(),
      onFailure: (error) => this.#onWriteFailure(error),
    });
    this.#hands = {
      send: (link, message, update) => {
        if (message.kind === 'acknowledged' && update !== undefined)
          this.#acknowledge(link, message, update);
        else this.#links.send(link, message);
      },
      write: (item) => {
        this.#disk.write(item);
        this.#flushSoon();
      },
      apply: (body) => {
        this.#service.apply(body);
        this.#onApplied();
      },
      read: (effect) => this.#read(effect),
      wakeAt: (atMs) => this.#wakeTimer.wakeAt(atMs),
      note: (trace) => this.#watchers.note(trace),
      probe: (peer) =>
        void this.#meetings.probe(peer, () =>
          this.#handle({ kind: 'refused', peer, nowMs: this.#nowMs() }),
        ),
      onRepaired: () => this.#onRepaired(),
      onConfigured: () => components.scheduler.soon(() => this.#onConfigured()),
      forget: (beforeMs) => {
        // Deleting tombstones restarts a hash, so a long one would never end. The next call deletes them.
        if (!this.#comparison.isHashing) this.#service.forget(beforeMs);
      },
      hangUp: (link, message) => {
        this.#links.flush();
        this.#links.close(link, { kind: 'normal', message });
      },
      keepUnsettled: (bodies) => this.#resubmission.keep(bodies),
      end: (effect) => void this.#end(effect),
      halt: (message) => this.#halt(new FatalError(message)),
    };
  }

  /** Where others reach it: as bound, unless it is told. */
  get #ownAddress(): string {
    return this.#init.advertise ?? this.#listener?.address ?? this.#init.listen;
  }

  /** Whether it may be counted for fresh queries: it has caught up since its start. */
  get isCounted(): boolean {
    return this.#state.counted;
  }

  /** Its identity is a member of the newest configuration that it knows. */
  get isMember(): boolean {
    return isMember(this.#state);
  }

  /** A majority of the members has granted this start; where they are given, it needs no grant. */
  get isClaimed(): boolean {
    return this.#state.label.isClaimed;
  }

  /** Says in words what a change of the members, or its own start, waits for; null: nothing. */
  get waitsFor(): string | null {
    return waitsFor({ state: this.#state });
  }

  /** All that clients wrote, where this replica founded the cluster and has been alone in it ever since. */
  get written(): Written | null {
    return writtenToFounder(this.#state);
  }

  /** Figures for /metrics. */
  get figures(): ReplicaFigures {
    return replicaFigures(
      this.#state,
      this.#executed,
      this.#links,
      this.#components,
      this.#disk,
      this.#comparison,
      this.#service,
    );
  }

  /** Takes no new requests, lets another replica lead, answers what it has in hand, and closes. */
  async drain(): Promise<void> {
    if (this.#isStopped) return;
    this.#status.leave();
    await untilIdle(this.#state, this.#components.scheduler, () => this.#isStopped);
    await this.close();
  }

  /** Stops serving, brings everything to disk, saves a snapshot, and lets go of journal and state. */
  async close(): Promise<void> {
    if (this.#isStopped) return;
    await this.#disk.writer.drained();
    this.#stop('this replica is stopping');
    await this.#disk.finish(this.#executed);
    await this.#letGo();
  }

  /** Ends at once, as a crash would: nothing more is sent or answered. `keep` may still write to the journal. */
  async kill(keep?: () => Promise<void>): Promise<void> {
    this.#stop('killed');
    await keep?.();
    await this.#letGo();
  }

  async #letGo(): Promise<void> {
    await this.#listener?.close();
    await this.#components.journal.close();
    this.#service.close();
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
    this.#clock.start();
    this.#status.start();
  }

  /** The members may have changed: looks again whom to dial, and whether this identity is one of them. */
  #onConfigured(): void {
    if (this.#isStopped) return;
    this.#meetings.follow();
    this.#resubmission.look();
  }

  #onDown(link: LinkId): void {
    this.#disk.donor.forget(link);
    this.#watchers.stop(link);
    this.#comparison.onLinkDown(link);
    this.#handle({ kind: 'link-down', link, nowMs: this.#nowMs() });
  }

  #handle(event: ReplicaEvent): void {
    if (this.#isStopped) return;
    this.#haltOnFatal(() => this.#perform(step(this.#state, event)));
  }

  #haltOnFatal(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof FatalError)) throw error;
      this.#halt(error);
    }
  }

  /** Carries out a step's effects, then executes what it asked for, and the steps that follow of it. */
  #perform(effects: readonly ReplicaEffect[]): void {
    let body = carryOut(effects, this.#hands);
    while (body !== null && !this.#isStopped) {
      const result = this.#service.execute(body);
      this.#onApplied();
      const nowMs = this.#nowMs();
      body = carryOut(step(this.#state, { kind: 'executed', result, nowMs }), this.#hands);
    }
  }

  /** Small queries can have large answers: one frame of them could fill the heap before anything is sent. */
  #read({ link, query, basis }: Extract<ReplicaEffect, { kind: 'read' }>): void {
    const links = this.#links;
    if (!links.isCongested(link)) return links.send(link, this.#service.answer(query, basis));
    const message = `${this.#init.name} has too many answers waiting to be sent; try again in 1 s`;
    links.send(link, { kind: 'declined', requestId: query.requestId, code: 'OVERLOADED', message });
  }

  #acknowledge(link: LinkId, message: Acknowledged, update: UpdateBody): void {
    const links = this.#links;
    const error = this.#service.failed.errorOf(update);
    links.send(
      link,
      error === undefined ? message : failureNotice(message, update, error, links.versionOf(link)),
    );
  }

  #onApplied(): void {
    this.#executed++;
    this.#flushSoon();
  }

  #onRepaired(): void {
    const { sink, journal } = this.#components;
    sink.say('info', 'all that the damaged journal held is here again');
    journal.writeMeta(MUST_RECOVER, null).catch((error: unknown) => this.#onWriteFailure(error));
  }

  #flushSoon(): void {
    if (this.#willFlush || this.#isStopped) return;
    this.#willFlush = true;
    this.#components.scheduler.soon(() => this.#flush());
  }

  #flush(): void {
    this.#willFlush = false;
    if (this.#isStopped) return;
    this.#service.commit();
    this.#disk.flush(this.#executed);
    this.#links.flush();
  }

  #onStatus({ value, source }: ReplicaStatus): void {
    this.#components.sink.say('info', `status is now ${value} (${source})`);
    this.#handle({ kind: 'status', value, source, nowMs: this.#nowMs() });
  }

  /** The report of this replica for `hearsay status`. */
  report(withHash: boolean): Record<string, unknown> {
    return replicaReport({
      nowMs: this.#nowMs(),
      state: this.#state,
      address: this.#ownAddress,
      pid: this.#init.pid,
      failedUpdates: this.#service.failedCount,
      status: this.#status.current,
      stateHash: withHash ? this.#service.hash : null,
      comparison: this.#comparison,
      serviceVersion: this.#components.service.version,
      rebuildsFrom: this.#rebuilder.donor,
      whyNoDonor: this.#service.whyNotGiven,
    });
  }

  #onWriteFailure(error: unknown): void {
    const words = `${this.#init.name} cannot write to its data directory and stops`;
    this.#halt(new FatalError(`${words}: ${thrownText(error)}`, { cause: error }));
  }

  #halt(error: FatalError): void {
    if (this.#isStopped) return;
    this.#stop(error.message);
    this.#init.onHalt(error);
  }

  /** This identity is over; what only it has goes to the next one. */
  async #end(effect: Extract<ReplicaEffect, { kind: 'end' }>): Promise<void> {
    if (this.#isStopped) return;
    const end = identityEnd(this.#state, effect);
    this.#components.sink.say(end.reason === 'removed' ? 'info' : 'warn', end.message);
    this.#stop(end.message);
    await this.#letGo();
    this.#init.onEnd?.(end, this.#rebuilder.donor);
  }

  #stop(message: string): void {
    this.#isStopped = true;
    this.#meetings.stop();
    this.#disk.stop();
    this.#wakeTimer.stop();
    this.#status.stop();
    this.#clock.stop();
    this.#comparison.stop();
    this.#watchers.close();
    this.#troubles.close();
    this.#links.closeAll(message);
  }

  #nowMs(): number {
    return this.#components.scheduler.monotonicMs();
  }
}
