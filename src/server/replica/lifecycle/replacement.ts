/**
 * Replaces an identity that is over (rules D12, L). A successor joins beside the predecessor, logs its updates, and then
 * takes its place. The predecessor's files are complete until then, so a restart only repeats these steps.
 */

import { isContinued, memberIdOf } from '../../../base/ids.js';
import { span } from '../../../base/text/phrases.js';
import type { Identity } from '../../../platform/ports/replica-storage.js';
import type { AddressSource } from '../../../platform/runtime/address-book.js';
import { meteredPauseMs } from '../../../platform/runtime/retry.js';
import type { MemberAddress } from '../../../wire/messages.js';
import { type Answers, anonymous, askAll } from '../../shared/ask.js';
import type { ReplicaDriver } from '../driver.js';
import { InheritedRecords, type Predecessor } from '../rejoin/inherited-records.js';
import { readMetadata } from '../metadata.js';
import type { RejoinNote } from '../rejoin/rejoin-note.js';
import { type FormerIdentity, Interrupted, type Resubmission } from '../rejoin/resubmission.js';
import type { LifecycleContext } from './context.js';
import { type JoinWish, wishAfter } from './joined-identity.js';
import { asksForRefill, type ClusterName } from './other-clusters.js';
import { describeNoRefill } from './restored-start.js';
import { Successor } from './successor.js';

const POLL_MS = 100;
const FIRST_LOG_MS = 3000;
const LOG_EVERY_MS = 30_000;
/** While a successor makes no progress, its cluster may be replaced by a restored one. */
const LOOK_EVERY_MS = 30_000;
const LOOK_PAUSE_MS = 1000;
/** After its successor has failed, a branch keeps serving for this long before the next attempt. */
const RETRY_MS = 60_000;

export interface ReplacementInit {
  readonly identity: Identity;
  readonly predecessor: Predecessor;
  readonly note: RejoinNote;
  /** The members that the predecessor knew. */
  readonly others: readonly MemberAddress[];
}

/** An attempt passes these phases in order. The predecessor serves until `switched`. */
type Phase =
  | { readonly kind: 'looking' }
  | { readonly kind: 'joining'; readonly successor: Successor }
  | {
      readonly kind: 'resubmitting' | 'switched';
      readonly successor: Successor;
      readonly resubmission: Resubmission;
    }
  | { readonly kind: 'failed'; readonly successor: Successor; readonly hasSwitched: boolean };

export class Replacement {
  readonly #context: LifecycleContext;
  readonly #predecessor: Predecessor;
  readonly #former: FormerIdentity & ClusterName;
  readonly #wish: JoinWish;
  /** The addresses at which a branch looks for its cluster. Null for a member, which never changes its cluster. */
  readonly #office: AddressSource | null;
  #phase: Phase = { kind: 'looking' };
  /** Why the latest look found no cluster, if an address has answered. */
  #obstacle: string | null = null;
  /** Set by `stop`, in any phase. A kill must not interrupt that stop of the successor. */
  #stop: { ended?: Promise<void> | undefined } | null = null;
  readonly #wakers = new Set<() => void>();

  constructor(context: LifecycleContext, { identity, predecessor, note, others }: ReplacementInit) {
    const { isBranch, init } = context;
    const { nonce, initialHash } = identity;
    const clusterId = context.clusterIdOf(identity);
    this.#context = context;
    this.#predecessor = predecessor;
    this.#former = { memberId: memberIdOf(init.name, nonce), clusterId, initialHash, note };
    this.#wish = { ...wishAfter(context, identity, others), isPatient: isBranch };
    this.#office = isBranch ? context.addressBook(this.#wish.addresses) : null;
  }

  /** True once the predecessor has stopped serving. */
  get hasSwitched(): boolean {
    const phase = this.#phase;
    return phase.kind === 'failed' ? phase.hasSwitched : phase.kind === 'switched';
  }

  get #successor(): Successor | null {
    return this.#phase.kind === 'looking' ? null : this.#phase.successor;
  }

  get #isStopped(): boolean {
    return this.#stop !== null;
  }

  get waitsFor(): string {
    const { failure, waitsFor } = this.#successor ?? {};
    const resubmission = 'resubmission' in this.#phase ? this.#phase.resubmission : null;
    const cluster = this.#obstacle === null ? 'its cluster' : `its cluster (${this.#obstacle})`;
    return resubmission?.waitsFor ?? failure?.message ?? waitsFor ?? cluster;
  }

  /**
   * Resolves with `complete` if the successor can take over, and with `again` if the predecessor has to start again.
   * In either case both are closed. Rejects with FatalError or HearsayError.
   */
  async run(): Promise<'complete' | 'again' | 'stopped'> {
    void this.#logProgress();
    while (!this.#isStopped) {
      try {
        await this.#attempt(await this.#findCluster());
        return 'complete';
      } catch (error) {
        const successor = this.#successor;
        if (successor !== null)
          this.#phase = { kind: 'failed', successor, hasSwitched: this.hasSwitched };
        await this.#stop?.ended;
        await successor?.stop('kill');
        if (!(error instanceof Interrupted) && !this.#isStopped) throw error;
      } finally {
        if (this.hasSwitched) await this.#predecessor.close();
      }
      if (this.hasSwitched || this.#isStopped) break;
      await this.#pauseAfterFailure();
      this.#phase = { kind: 'looking' };
    }
    return this.#isStopped ? 'stopped' : 'again';
  }

  async stop(how: 'close' | 'kill'): Promise<void> {
    this.#stop = {};
    this.#wakeAll();
    this.#stop.ended = this.#successor?.stop(how);
    await this.#stop.ended;
  }

  async #attempt({ clusterId, initialHash }: ClusterName): Promise<void> {
    if (this.#isStopped) throw new Interrupted();
    const successor = new Successor(this.#context, { ...this.#wish, clusterId, initialHash });
    this.#phase = { kind: 'joining', successor };
    void this.#stopIfReplaced(successor, clusterId);
    const { resubmission, records } = await this.#resubmitWhileServing(successor);
    this.#expectRunning(successor);
    this.#context.components.sink.say('info', 'switches to its new identity, which has caught up');
    this.#phase = { kind: 'switched', successor, resubmission };
    this.#wakeAll();
    this.#predecessor.stop();
    await resubmission.offer(records.unshared(), { isSwitching: true });
    await this.#conclude(resubmission, records);
    this.#expectRunning(successor);
    await successor.stop('close');
    if (this.#isStopped || successor.failure !== null) throw new Interrupted();
  }

  /** If the successor's identity ends, continues with its next identity. A restart would abort that identity's join. */
  async #resubmitWhileServing(
    successor: Successor,
  ): Promise<{ resubmission: Resubmission; records: InheritedRecords }> {
    const { memberId, note } = this.#former;
    for (let ended: ReplicaDriver | null = null; ;) {
      const driver = await this.#established(successor, ended);
      const resubmission = driver.resubmissionFrom(this.#former);
      const records = new InheritedRecords(this.#predecessor, memberId, note);
      this.#phase = { kind: 'resubmitting', successor, resubmission };
      try {
        await resubmission.offer(records.history(resubmission.mayLack));
        await resubmission.offer(records.unshared());
        await resubmission.shared();
        return { resubmission, records };
      } catch (error) {
        if (!(error instanceof Interrupted)) throw error;
        ended = driver;
        this.#phase = { kind: 'joining', successor };
      }
    }
  }

  /** Stores the lists in the predecessor's directory. `promote` passes the unsettled updates on, and archives the rest. */
  async #conclude(resubmission: Resubmission, records: InheritedRecords): Promise<void> {
    const { storage } = this.#context.components;
    const predecessor = this.#predecessor;
    const forced = resubmission.lostForced?.updates ?? [];
    if (forced.length > 0) await storage.keep('lost-forced', forced);
    await resubmission.conclude({
      // If this value is damaged, the office still has the note.
      earlierNote: await readMetadata(predecessor.journal, 'last-return').catch(() => null),
      unreadable: records.countLost(resubmission.finalOf),
      historyFromMs: resubmission.isRefill ? predecessor.historyGap(resubmission.dropped) : null,
      keepUnsettled: async (updates) =>
        storage.saveUnsettled([...(await storage.unsettled()), ...updates]),
    });
  }

  /** Waits until the successor is listed in a configuration that is in force. */
  async #established(successor: Successor, ended: ReplicaDriver | null): Promise<ReplicaDriver> {
    for (;;) {
      this.#expectRunning(successor);
      const { driver } = successor;
      const membersMs = driver?.membersTimeMs ?? null;
      if (membersMs !== null && this.#office !== null) this.#predecessor.hearTime(membersMs);
      if (driver?.isEstablished === true && driver !== ended) return driver;
      await this.#pause(POLL_MS);
    }
  }

  #expectRunning({ isStopped, failure }: Successor): void {
    if (isStopped || failure !== null) throw new Interrupted();
  }

  async #pauseAfterFailure(): Promise<void> {
    const failure = this.#successor?.failure ?? null;
    if (failure === null) return;
    if (this.#office === null) throw failure;
    const line = `cannot rejoin, and retries in ${span(RETRY_MS)}: ${failure.message}`;
    this.#context.components.sink.say('error', line);
    await this.#pause(RETRY_MS);
  }

  /** Stops a branch's successor if another cluster takes the place of the cluster that it joins. */
  async #stopIfReplaced(successor: Successor, clusterId: string): Promise<void> {
    const isOver = (): boolean => successor.isStopped || this.hasSwitched;
    while (this.#office !== null && !isOver()) {
      await this.#pause(LOOK_EVERY_MS);
      if (isOver() || successor.driver?.hearsPrimary === true) continue;
      const found = await this.#look();
      if (!isOver() && found !== null && found.clusterId !== clusterId)
        await successor.stop('kill');
    }
  }

  async #findCluster(): Promise<ClusterName> {
    const { scheduler } = this.#context.components;
    if (this.#office === null) return this.#former;
    const sinceMs = scheduler.monotonicMs();
    for (;;) {
      const found = await this.#look();
      if (this.#isStopped) throw new Interrupted();
      if (found !== null) return found;
      this.#office.refresh();
      await this.#pause(LOOK_PAUSE_MS + meteredPauseMs(scheduler.monotonicMs() - sinceMs));
    }
  }

  /** Returns a restored cluster that asks for this branch's updates, else its own cluster, or null if neither answers. */
  async #look(): Promise<ClusterName | null> {
    const own = this.#former;
    const asker = anonymous(this.#context.components, null);
    const answers = await askAll(asker, this.#office?.addresses() ?? []);
    const { hellos } = answers;
    const hello =
      hellos.find((each) => asksForRefill(each, own)) ??
      hellos.find(({ cluster }) => cluster.clusterId === own.clusterId);
    this.#obstacle = hello === undefined ? obstacleIn(answers, own) : null;
    if (hello === undefined) return null;
    return { clusterId: hello.cluster.clusterId, initialHash: hello.initialHash };
  }

  async #logProgress(): Promise<void> {
    for (let waitMs = FIRST_LOG_MS; ; waitMs = LOG_EVERY_MS) {
      await this.#pause(waitMs);
      if (this.#isStopped || this.hasSwitched) return;
      const doing = this.#predecessor.held() === null ? 'serves no clients' : 'serves alone';
      this.#context.components.sink.say('info', `${doing} while it waits for ${this.waitsFor}`);
    }
  }

  /** Ends early at the stop and at the switch, so that no timer keeps the process alive. */
  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#wakers.delete(wake);
        resolve();
      };
      const timer = this.#context.components.scheduler.after(this.#isStopped ? 0 : ms, wake);
      this.#wakers.add(wake);
    });
  }

  #wakeAll(): void {
    for (const wake of this.#wakers) wake();
  }
}

/** Describes why none of these answers leads to the cluster of a branch. Returns null if no address has answered. */
function obstacleIn(
  { hellos: [hello], refusals, tlsFailure }: Answers,
  own: ClusterName,
): string | null {
  // UNAVAILABLE passes by itself, so any other answer matters more.
  const lasting = refusals.find(({ code }) => code !== 'UNAVAILABLE');
  if (lasting !== undefined) return lasting.message;
  if (hello === undefined) return tlsFailure ?? refusals[0]?.message ?? null;
  return isContinued(own.clusterId, hello.cluster.clusterId)
    ? describeNoRefill(hello)
    : `${hello.name} belongs to the cluster ${hello.cluster.clusterId}, and this branch to ${own.clusterId}`;
}
