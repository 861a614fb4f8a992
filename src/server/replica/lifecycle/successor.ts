/**
 * Runs a next identity in `NAME.next`, beside the present identity (rule D12). A successor only joins and catches up. It
 * founds nothing, serves no client, and joins again whenever its identity ends.
 */

import { fatal, type FatalError, type HearsayError } from '../../../base/errors.js';
import type { OpenStorage } from '../../../platform/ports/replica-storage.js';
import type { ReplicaDriver } from '../driver.js';
import type { LifecycleContext } from './context.js';
import { Joining, type JoinWish, wishAfter } from './joined-identity.js';
import { damageIn, keepLostForced, startIdentity } from './running-identity.js';

export class Successor {
  /** Null while the successor joins or loads. */
  driver: ReplicaDriver | null = null;
  /** Set if the successor has given up. */
  failure: FatalError | HearsayError | null = null;
  readonly #context: LifecycleContext;
  readonly #wish: JoinWish;
  #joining: Joining | null = null;

  constructor(present: LifecycleContext, wish: JoinWish) {
    this.#context = present.forSuccessor();
    this.#wish = wish;
    this.#run().catch((error: unknown) => {
      if (!this.isStopped) this.failure = fatal(error);
    });
  }

  get isStopped(): boolean {
    return this.#context.isStopped;
  }

  get waitsFor(): string | null {
    if (this.driver !== null) return this.driver.waitsToServe;
    return this.#joining?.waitsFor ?? this.#context.obstacle ?? 'its data';
  }

  async stop(how: 'close' | 'kill'): Promise<void> {
    this.#context.isStopped = true;
    this.#joining?.stop();
    await this.driver?.[how]();
    await this.#context.components.storage.release();
  }

  async #run(): Promise<void> {
    const context = this.#context;
    const found = await context.components.storage.open();
    // An earlier start may have begun to join a cluster that a restore has since replaced.
    const fits = found !== null && context.clusterIdOf(found.identity) === this.#wish.clusterId;
    if (!fits) await found?.journal.close();
    let wish = fits ? await this.#runIdentity(found) : this.#wish;
    while (!this.isStopped) {
      this.#joining = new Joining(context, wish);
      const openStorage = await this.#joining.run();
      if (openStorage !== null) wish = await this.#runIdentity(openStorage);
    }
    await context.components.storage.release();
  }

  /** Resolves with the wish for the next join, once this identity has ended or the successor has stopped. */
  async #runIdentity(openStorage: OpenStorage): Promise<JoinWish> {
    const context = this.#context;
    try {
      const identity = await startIdentity(context, openStorage);
      if (identity === null || this.isStopped) {
        await (identity?.driver.kill() ?? openStorage.journal.close());
        return this.#wish;
      }
      this.driver = identity.driver;
      const ending = await identity.ending;
      if (ending.kind === 'failed') throw ending.error;
      this.driver = null;
      if (ending.kind !== 'ended') return this.#wish;
      await keepLostForced(context, ending);
      // The next successor stores this list, and resubmits it only after its promotion.
      const { inheritance, others } = ending;
      return { ...this.#wish, ...wishAfter(context, openStorage.identity, others), inheritance };
    } catch (error) {
      const damage = damageIn(error);
      if (damage === null) throw error;
      // All updates of a successor are copies of the predecessor's.
      context.components.sink.say('error', `${damage.what}; the next identity joins again`);
      await (this.driver?.kill() ?? openStorage.journal.close());
      this.driver = null;
      return this.#wish;
    }
  }
}
