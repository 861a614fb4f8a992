/**
 * The lifecycle of a replica's process. One port and one data directory outlive its identities. The process is in one
 * phase at a time (phases.ts), and the work of each phase returns the next phase.
 */

import { assert, unreachable } from '../../../base/assert.js';
import { type Damage, fatal } from '../../../base/errors.js';
import { memberIdOf } from '../../../base/ids.js';
import type { Identity, OpenStorage } from '../../../platform/ports/replica-storage.js';
import type { Hello } from '../../../wire/messages.js';
import { anonymous, askAll } from '../../shared/ask.js';
import type { IdentityEnd } from '../components.js';
import type { ReplicaDriver } from '../driver.js';
import { predecessorInFiles } from '../rejoin/inherited-records.js';
import { newNote, noteDamagedValue, readNote, writeNote } from '../rejoin/rejoin-note.js';
import { giveUpSecond } from '../rejoin/second-cluster.js';
import type { LifecycleComponents, LifecycleInit } from './components.js';
import { LifecycleContext } from './context.js';
import { type OwnData, SharedListener } from './shared-listener.js';
import { wishAfter } from './joined-identity.js';
import { found, open, probeForCluster, toFirstCluster, toJoining } from './opening.js';
import {
  driverOf,
  obstacleIn,
  type Phase,
  type PhaseOf,
  STOPPED,
  stopPhase,
  TRANSITIONS,
} from './phases.js';
import { damageIn, keepLostForced, startIdentity } from './running-identity.js';
import { Replacement } from './replacement.js';

export type { LifecycleComponents, LifecycleInit } from './components.js';

/** These phases may wait for other processes without a limit, so `start` does not await them. */
const LASTING: readonly Phase['kind'][] = ['joining', 'serving', 'replacing', 'stopped'];

const NO_REPORT: OwnData = { hasNoCluster: false, founderId: null };

export class ReplicaLifecycle {
  readonly #context: LifecycleContext;
  readonly #listener: SharedListener;
  #phase: Phase;

  /**
   * Resolves when the replica serves, waits for another process, or is stopped. Rejects with FatalError if the port or
   * the data are unusable, and with INVALID if the data have another initial state.
   */
  static async start(
    components: LifecycleComponents,
    init: LifecycleInit,
  ): Promise<ReplicaLifecycle> {
    const { transport, sink, storage } = components;
    let lifecycle: ReplicaLifecycle | null = null;
    // Open the data first: if both data and port are in use, the error should name the data.
    const openStorage = await storage.open();
    try {
      const listener = await SharedListener.open({
        ...{ transport, address: init.listen },
        ...(init.onHttp === undefined ? {} : { onHttp: init.onHttp }),
        reason: () =>
          `${init.name} does not serve yet: it waits for ${lifecycle?.waitsFor ?? 'its start'}`,
        onRejected: (what) => sink.say('warn', what),
        onCaller: (hello) => (lifecycle === null ? NO_REPORT : lifecycle.#onCaller(hello)),
      });
      lifecycle = new ReplicaLifecycle(
        new LifecycleContext(components, init, listener),
        listener,
        openStorage,
      );
      init.onOpen?.(lifecycle);
      await lifecycle.#begin();
    } catch (error) {
      await lifecycle?.kill();
      await openStorage?.journal.close();
      await storage.release();
      throw error;
    }
    return lifecycle;
  }

  private constructor(
    context: LifecycleContext,
    listener: SharedListener,
    openStorage: OpenStorage | null,
  ) {
    this.#context = context;
    this.#listener = listener;
    this.#phase = { kind: 'opening', openStorage };
  }

  /** `HOST:PORT` as bound. */
  get address(): string {
    return this.#listener.address;
  }

  /** Null while no identity serves. */
  get driver(): ReplicaDriver | null {
    return driverOf(this.#phase);
  }

  /** Describes what keeps the replica from serving as a member or branch, or is null. */
  get waitsFor(): string | null {
    if (this.driver !== null) return this.driver.waitsToServe;
    return obstacleIn(this.#phase) ?? this.#context.obstacle ?? 'its data';
  }

  /** True for a member whose incarnation is confirmed, and whose records are accepted. An unconfirmed one may be a copy. */
  get isOfUse(): boolean {
    const { driver } = this;
    if (driver?.isBranch === true) return true;
    return (
      driver !== null &&
      driver.isMember &&
      driver.isStartGranted &&
      !driver.isRejected &&
      !driver.awaitsMigration
    );
  }

  /** Answers the open requests and writes everything to disk, then stops. */
  drain(): Promise<void> {
    return this.#stop('drain');
  }

  close(): Promise<void> {
    return this.#stop('close');
  }

  /** Ends at once, as a crash would. */
  kill(): Promise<void> {
    return this.#stop('kill');
  }

  /** Resolves at the first wait without a limit. A later error halts the process. */
  #begin(): Promise<void> {
    return new Promise((resolve, reject) => {
      let onError = reject;
      const onBegun = (): void => {
        onError = (error) => this.#halt(error);
        resolve();
      };
      this.#context.onWaiting = onBegun;
      this.#runUntil(LASTING)
        .then(onBegun)
        .then(() => this.#runUntil(['stopped']))
        .catch((error: unknown) => onError(error));
    });
  }

  #onCaller(hello: Hello): OwnData {
    const phase = this.#phase;
    if (phase.kind === 'probing') {
      phase.probe.onCaller(hello);
      return { ...NO_REPORT, hasNoCluster: hello.role === 'joiner' && phase.probe.yieldsTo(hello) };
    }
    if (phase.kind === 'joining') return { ...NO_REPORT, hasNoCluster: phase.joining.hasNoCluster };
    const identity = phase.kind === 'loading' ? phase.openStorage.identity : undefined;
    if (identity?.clusterId !== null) return NO_REPORT;
    return { ...NO_REPORT, founderId: memberIdOf(this.#context.init.name, identity.nonce) };
  }

  async #stop(how: 'drain' | 'close' | 'kill'): Promise<void> {
    await stopPhase(this.#interrupt(), how);
    await this.#listener.close();
    await this.#context.components.storage.release();
  }

  #halt(error: unknown): void {
    const cause = fatal(error);
    if (this.#context.isStopped) return;
    const phase = this.#interrupt();
    // A driver that has failed must not touch its disk again.
    if (phase.kind !== 'ending') void stopPhase(phase, 'kill');
    void this.#listener.close();
    this.#context.init.onHalt(cause);
  }

  /** Enters `stopped`, and returns the interrupted phase. A kill may follow a drain, and gets the same phase. */
  #interrupt(): Phase {
    const phase = this.#phase;
    const last = phase.kind === 'stopped' ? phase.last : phase;
    this.#context.isStopped = true;
    this.#phase = { kind: 'stopped', last };
    return last ?? STOPPED;
  }

  async #runUntil(kinds: readonly Phase['kind'][]): Promise<void> {
    while (!kinds.includes(this.#phase.kind)) {
      const { kind } = this.#phase;
      const next = await this.#work(this.#phase);
      if (this.#context.isStopped) return this.#discard(next);
      assert(TRANSITIONS[kind].includes(next.kind), `${kind} does not lead to ${next.kind}`);
      this.#phase = next;
    }
  }

  /** Releases what a phase has produced after the stop, so that the next process can open the data. */
  async #discard(next: Phase): Promise<void> {
    if (next.kind === 'serving') await next.identity.driver.kill();
    if (next.kind === 'loading') await next.openStorage.journal.close();
    if (next.kind === 'joining' || (next.kind === 'replacing' && next.standIn === null))
      await this.#context.components.storage.release();
  }

  #work(phase: Phase): Promise<Phase> | Phase {
    switch (phase.kind) {
      case 'opening':
        return open(this.#context, phase);
      case 'probing':
        return probeForCluster(this.#context, phase);
      case 'founding':
        return found(this.#context, phase);
      case 'joining':
        return this.#join(phase);
      case 'loading':
        return this.#load(phase);
      case 'serving':
        return this.#serve(phase);
      case 'replacing':
        return this.#replace(phase);
      case 'ending':
        return this.#end(phase);
      case 'stopped':
        return phase;
      default:
        return unreachable(phase);
    }
  }

  async #join({ joining }: PhaseOf<'joining'>): Promise<Phase> {
    const openStorage = await joining.run();
    return openStorage === null
      ? STOPPED
      : { kind: 'loading', openStorage, donor: joining.wish.donor };
  }

  async #load({ openStorage, donor }: PhaseOf<'loading'>): Promise<Phase> {
    try {
      const identity = await startIdentity(this.#context, openStorage);
      if (identity !== null) return { kind: 'serving', identity, donor };
    } catch (error) {
      const damage = damageIn(error);
      if (damage !== null && (await this.#mayRejoin(openStorage.identity)))
        return this.#afterDamage(openStorage, damage);
      await openStorage.journal.close();
      throw error;
    }
    await openStorage.journal.close();
    return STOPPED;
  }

  /** Whether another replica has the state. A member's disk may be the only one, and then an operator must decide. */
  async #mayRejoin(identity: Identity): Promise<boolean> {
    const context = this.#context;
    if (context.isBranch) return true;
    const asker = anonymous(context.components, context.clusterIdOf(identity));
    const { hellos } = await askAll(asker, context.addressBook().addresses());
    return hellos.some((hello) => hello.name !== context.init.name);
  }

  /** A branch drops a damaged value of its metadata, and stands in. After any other damage, a successor reads the files (rule L3). */
  async #afterDamage(openStorage: OpenStorage, { what, key }: Damage): Promise<Phase> {
    const context = this.#context;
    const { identity, journal } = openStorage;
    context.components.sink.say('error', `${what}; this replica rejoins with a new identity`);
    if (key !== undefined) await noteDamagedValue(journal, key, what);
    if (key !== undefined && context.isBranch) return { kind: 'loading', openStorage };
    const note = (await readNote(journal)) ?? newNote('damaged', what);
    const predecessor = predecessorInFiles(openStorage);
    const replacement = new Replacement(context, { identity, predecessor, note, others: [] });
    return { kind: 'replacing', replacement, standIn: null };
  }

  async #serve({ identity, donor }: PhaseOf<'serving'>): Promise<Phase> {
    const event = await Promise.race([identity.ending, identity.standIn]);
    if (event.kind !== 'stand-in') return { kind: 'ending', identity, why: event, donor };
    const { openStorage, driver } = identity;
    const { note, others } = event;
    // A branch stores its end. Its disk may look healthy at the next start, and a peer may not notice either.
    if (this.#context.isBranch && !event.isNoteStored) await writeNote(openStorage.journal, note);
    const former = { identity: openStorage.identity, predecessor: driver.asPredecessor };
    const replacement = new Replacement(this.#context, { ...former, note, others });
    return { kind: 'replacing', replacement, standIn: identity };
  }

  async #replace({ replacement, standIn }: PhaseOf<'replacing'>): Promise<Phase> {
    const { storage } = this.#context.components;
    const outcome = await Promise.race([replacement.run(), ...(standIn ? [standIn.ending] : [])]);
    if (outcome === 'stopped' || this.#context.isStopped) return STOPPED;
    if (typeof outcome === 'object') {
      assert(standIn !== null, 'only a running identity ends');
      await replacement.stop('kill');
      return { kind: 'ending', identity: standIn, why: outcome };
    }
    const openStorage = await (outcome === 'complete' ? storage.promote() : storage.open());
    assert(openStorage !== null, 'the predecessor or the successor has an identity');
    return { kind: 'loading', openStorage };
  }

  async #end(phase: PhaseOf<'ending'>): Promise<Phase> {
    const context = this.#context;
    const { identity, why } = phase;
    if (why.kind === 'ended') return this.#rejoinOrLeave(phase, why);
    if (why.kind === 'second-cluster') {
      const { written, first } = why;
      await giveUpSecond(identity.driver, written, first, identity.openStorage, context.asker);
      const restored = (await context.init.restored?.()) ?? null;
      return toFirstCluster(context, first, written.causal, restored);
    }
    // A state on disk shows its damage only when a page is read.
    const { damage } = why.error;
    if (damage === null || !context.isBranch) throw why.error;
    await identity.driver.kill();
    if (context.isStopped) return STOPPED;
    const openStorage = await context.components.storage.open();
    if (openStorage === null) throw why.error;
    return this.#afterDamage(openStorage, damage);
  }

  async #rejoinOrLeave({ identity, donor }: PhaseOf<'ending'>, end: IdentityEnd): Promise<Phase> {
    const context = this.#context;
    const { storage, sink } = context.components;
    const { driver, openStorage } = identity;
    await keepLostForced(context, end);
    if (end.staysOut) {
      await openStorage.journal.close();
      const where = await storage.putAway();
      const data = where === null ? 'it leaves no files behind' : `its data are in ${where}`;
      sink.say('info', `was removed from its cluster; ${data}`);
      await this.close();
      context.init.onRemoved();
      return STOPPED;
    }
    // A learner that has to start over is still in the middle of its rebuild.
    const startsOver = !driver.isMember && ['behind', 'void'].includes(end.reason);
    return toJoining(context, {
      ...wishAfter(context, openStorage.identity, end.others),
      inheritance: end.inheritance,
      donor: end.rebuildsFrom ?? (startsOver ? donor : null) ?? null,
    });
  }
}
