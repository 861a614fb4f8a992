/**
 * The way back of a replica whose data do not fit its cluster (rules L). A successor joins beside the predecessor,
 * logs its updates, and then takes its place. The predecessor's files are complete until then, so a restart only
 * repeats these steps.
 */

import { fatal, type FatalError, type HearsayError } from '../../../base/errors.js';
import { isContinued, isRefilledFrom, marksIn, type MemberId } from '../../../base/ids.js';
import { span } from '../../../base/phrases.js';
import type { Identity, ReplicaPlace } from '../../../platform/ports/replica-place.js';
import type { AddressSource } from '../../../platform/runtime/address-book.js';
import { meteredPauseMs } from '../../../platform/runtime/retry.js';
import type { ReplicaHello } from '../../../wire/messages.js';
import { anonymous, askAll } from '../../shared/ask.js';
import type { ReplicaDriver } from '../driver.js';
import { type HandIn, Interrupted } from '../succession/hand-in.js';
import { Heritage, type Predecessor } from '../succession/heritage.js';
import type { MisfitNote } from '../succession/misfit-note.js';
import type { LifeComponents } from './components.js';

const POLL_MS = 100;
const FIRST_LOG_MS = 3000;
const LOG_EVERY_MS = 30_000;
/** While a successor makes no progress, its cluster may be replaced by a restored one. */
const LOOK_EVERY_MS = 30_000;
const LOOK_PAUSE_MS = 1000;
/** After its successor has failed, a branch serves on for this long before the next attempt. */
const RETRY_MS = 60_000;

export type ClusterName = Pick<Identity, 'initialHash'> & { readonly clusterId: string };

/** Whether the branches of `own` are to hand their updates to the sender's cluster (rule L6). */
export function asksForRefill(
  { cluster: { clusterId }, initialHash }: ReplicaHello,
  own: ClusterName,
): boolean {
  if (clusterId === own.clusterId) return false;
  // A second restore of one backup replaces the first.
  const isSecondTry = initialHash === own.initialHash && isContinued(clusterId, own.clusterId);
  return isRefilledFrom(clusterId, own.clusterId) || (isSecondTry && marksIn(clusterId).length > 0);
}

export interface Successor {
  readonly driver: ReplicaDriver | null;
  readonly waitsFor: string | null;
  close(): Promise<void>;
  kill(): Promise<void>;
}

export interface WayBackInit
  extends Pick<LifeComponents, 'scheduler' | 'sink' | 'transport' | 'service'> {
  readonly place: ReplicaPlace;
  readonly predecessor: Predecessor;
  readonly memberId: MemberId;
  readonly cluster: ClusterName;
  readonly note: MisfitNote;
  /** The addresses at which a branch looks for its cluster. Null for a member, which never changes its cluster. */
  readonly office: AddressSource | null;
  readonly startSuccessor: (
    cluster: ClusterName,
    onHalt: (error: FatalError | HearsayError) => void,
  ) => Promise<Successor>;
  /** Called before the predecessor stops serving. */
  readonly onSwitch: () => void;
}

export class WayBack {
  readonly #init: WayBackInit;
  #successor: Successor | null = null;
  #handIn: HandIn | null = null;
  #failure: FatalError | HearsayError | null = null;
  #hasSwitched = false;
  #isStopped = false;
  /** The stop of the successor, which a kill must not interrupt. */
  #stopping: Promise<void> | undefined;
  readonly #wakers = new Set<() => void>();

  constructor(init: WayBackInit) {
    this.#init = init;
  }

  get waitsFor(): string {
    if (this.#handIn !== null) return this.#handIn.waitsFor;
    return this.#failure?.message ?? this.#successor?.waitsFor ?? 'its cluster';
  }

  /**
   * Resolves with `complete` if the successor can take over, and with `again` if the predecessor has to start again.
   * In either case both are closed. Rejects with FatalError or HearsayError.
   */
  async run(): Promise<'complete' | 'again' | 'stopped'> {
    const { sink, office, predecessor } = this.#init;
    void this.#logProgress();
    while (!this.#isStopped) {
      try {
        await this.#attempt(await this.#findCluster());
        return 'complete';
      } catch (error) {
        await this.#stopping;
        await this.#successor?.kill();
        [this.#successor, this.#handIn] = [null, null];
        if (!(error instanceof Interrupted) && !this.#isStopped) throw error;
      } finally {
        if (this.#hasSwitched) await predecessor.close();
      }
      if (this.#hasSwitched || this.#isStopped) break;
      if (this.#failure === null) continue;
      if (office === null) throw this.#failure;
      sink.say(
        'error',
        `cannot rejoin, and tries again in ${span(RETRY_MS)}: ${this.#failure.message}`,
      );
      await this.#pause(RETRY_MS);
      this.#failure = null;
    }
    return this.#isStopped ? 'stopped' : 'again';
  }

  async stop(end: (successor: Successor) => Promise<void>): Promise<void> {
    this.#isStopped = true;
    this.#wakeAll();
    if (this.#successor !== null) this.#stopping = end(this.#successor);
    await this.#stopping;
  }

  /** Ends early at the stop and at the switch, so that no timer keeps the process alive. */
  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#wakers.delete(wake);
        resolve();
      };
      const timer = this.#init.scheduler.after(this.#isStopped ? 0 : ms, wake);
      this.#wakers.add(wake);
    });
  }

  #wakeAll(): void {
    for (const wake of this.#wakers) wake();
  }

  async #attempt(cluster: ClusterName): Promise<void> {
    const { predecessor, sink, onSwitch } = this.#init;
    const onHalt = (error: FatalError | HearsayError): void => void (this.#failure = error);
    const successor = await this.#init.startSuccessor(cluster, onHalt).catch((error: unknown) => {
      onHalt(fatal(error));
      throw new Interrupted();
    });
    this.#successor = successor;
    const { driver, handIn, heritage } = await this.#handInWhileServing(successor, cluster);
    this.#expectRunning();
    sink.say('info', 'switches to its new identity, which has caught up');
    this.#hasSwitched = true;
    this.#wakeAll();
    onSwitch();
    predecessor.stop();
    for await (const records of heritage.unshared()) await handIn.offer(records, 'last');
    await this.#report(driver, handIn, heritage);
    await successor.close();
    this.#expectRunning();
  }

  /** If the successor's identity ends, continues with its next identity. A restart would abort that identity's join. */
  async #handInWhileServing(
    successor: Successor,
    cluster: ClusterName,
  ): Promise<{ driver: ReplicaDriver; handIn: HandIn; heritage: Heritage }> {
    const { predecessor, memberId, note } = this.#init;
    const { clusterId } = this.#init.cluster;
    for (let ended: ReplicaDriver | null = null; ; ) {
      const driver = await this.#established(successor, cluster, ended);
      const handIn = driver.handIn({ memberId, note, clusterId });
      const heritage = new Heritage(predecessor, memberId, note);
      this.#handIn = handIn;
      try {
        await this.#unlessReplaced(cluster, async () => {
          for await (const records of heritage.history(handIn.mayLack))
            await handIn.offer(records, 'history');
          for await (const records of heritage.unshared()) await handIn.offer(records, 'unshared');
          await handIn.shared();
        });
        return { driver, handIn, heritage };
      } catch (error) {
        if (!(error instanceof Interrupted)) throw error;
        [ended, this.#handIn] = [driver, null];
      }
    }
  }

  async #report(driver: ReplicaDriver, handIn: HandIn, heritage: Heritage): Promise<void> {
    const { place, sink, predecessor, scheduler } = this.#init;
    const [tooOld, forced] = [handIn.unsettled, handIn.lostForced.updates];
    if (forced.length > 0) await place.keep('lost-forced', forced);
    if (tooOld.length + forced.length > 0)
      await place.saveUnsettled([...(await place.unsettled()), ...tooOld, ...forced]);
    const lost = heritage.countLost(handIn.finalOf) + handIn.unprovable;
    const historyFromMs = handIn.isRefill ? predecessor.historyGap(handIn.dropped) : null;
    const atMs = Math.floor(scheduler.wallMs());
    await driver.noteReturn({ atMs, lost, historyFromMs });
    sink.say('info', `${handIn.logged} updates of the previous identity have been taken over`);
    const listed = '"hearsay unsettled" lists';
    if (tooOld.length > 0)
      sink.say(
        'error',
        `${tooOld.length} updates are too old to be executed: ${listed} and resubmits them`,
      );
    if (forced.length > 0)
      sink.say(
        'error',
        `${forced.length} forced updates are not in the backup, and cannot run again: ${listed} them`,
      );
    if (handIn.lostForced.unchecked > 0)
      sink.say(
        'warn',
        `${handIn.lostForced.unchecked} older forced updates cannot be compared with the backup, which may lack them if the office has run on an older copy of its disk; the archived directory has their records`,
      );
    if (lost > 0)
      sink.say(
        'error',
        `an estimated ${lost} updates are lost, because their records are unreadable, too old, or have the ids of other updates; the archived directory has the files`,
      );
    if (historyFromMs !== null)
      sink.say(
        'warn',
        `its history begins ${span(atMs - historyFromMs)} ago, after the backup: only another branch can supply the updates in between`,
      );
  }

  /** Waits until the successor is listed in a configuration that is in force. */
  async #established(
    successor: Successor,
    cluster: ClusterName,
    ended: ReplicaDriver | null,
  ): Promise<ReplicaDriver> {
    return this.#unlessReplaced(cluster, async () => {
      for (;;) {
        this.#expectRunning();
        if (this.#successor !== successor) throw new Interrupted();
        const membersMs = successor.driver?.membersTimeMs ?? null;
        if (membersMs !== null && this.#init.office !== null)
          this.#init.predecessor.hearTime(membersMs);
        if (successor.driver?.isEstablished === true && successor.driver !== ended)
          return successor.driver;
        await this.#pause(POLL_MS);
      }
    });
  }

  /** Runs a step that waits for the cluster. Kills the successor if another cluster takes that cluster's place. */
  async #unlessReplaced<Result>(
    cluster: ClusterName,
    step: () => Promise<Result>,
  ): Promise<Result> {
    const watch = { isOn: this.#init.office !== null };
    void (async () => {
      for (;;) {
        await this.#pause(LOOK_EVERY_MS);
        if (!watch.isOn || this.#isStopped) return;
        const found = this.#successor?.driver?.hearsPrimary === true ? null : await this.#look();
        if (!watch.isOn || found === null || found.clusterId === cluster.clusterId) continue;
        const successor = this.#successor;
        await successor?.kill();
        if (this.#successor === successor) this.#successor = null;
        return;
      }
    })();
    try {
      return await step();
    } finally {
      watch.isOn = false;
    }
  }

  #expectRunning(): void {
    if (this.#isStopped || this.#failure !== null) throw new Interrupted();
  }

  async #findCluster(): Promise<ClusterName> {
    const { scheduler, office, cluster } = this.#init;
    if (office === null) return cluster;
    const sinceMs = scheduler.monotonicMs();
    for (;;) {
      const found = await this.#look();
      this.#expectRunning();
      if (found !== null) return found;
      office.refresh();
      await this.#pause(LOOK_PAUSE_MS + meteredPauseMs(scheduler.monotonicMs() - sinceMs));
    }
  }

  /** Returns a restored cluster that asks for this branch's updates, else its own cluster, or null if neither answers. */
  async #look(): Promise<ClusterName | null> {
    const { office, cluster: own } = this.#init;
    const { hellos } = await askAll(anonymous(this.#init, null), office?.addresses() ?? []);
    const hello =
      hellos.find((each) => asksForRefill(each, own)) ??
      hellos.find(({ cluster }) => cluster.clusterId === own.clusterId);
    if (hello === undefined) return null;
    return { clusterId: hello.cluster.clusterId, initialHash: hello.initialHash };
  }

  async #logProgress(): Promise<void> {
    const { sink, predecessor } = this.#init;
    for (let waitMs = FIRST_LOG_MS; ; waitMs = LOG_EVERY_MS) {
      await this.#pause(waitMs);
      if (this.#isStopped || this.#hasSwitched) return;
      const doing = predecessor.held() === null ? 'serves no clients' : 'serves alone';
      sink.say('info', `${doing} while it waits for ${this.waitsFor}`);
    }
  }
}
