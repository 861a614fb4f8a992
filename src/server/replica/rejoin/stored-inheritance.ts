/** Resubmits the list that an identity has inherited in its own journal, and then deletes that list (rule D7). */

import { isListed } from '../../../replica/questions.js';
import { Interrupted, Resubmission, type ResubmissionInit } from './resubmission.js';
import { deleteUpdates, type Parts, partsOf, RESUBMIT } from './stored-updates.js';
import type { UnsettledUpdates } from './unsettled.js';

export class StoredInheritance {
  readonly #init: ResubmissionInit;
  readonly #unsettled: UnsettledUpdates;
  #stage: 'waiting' | 'running' | 'done';

  constructor(init: ResubmissionInit, unsettled: UnsettledUpdates) {
    this.#init = init;
    this.#unsettled = unsettled;
    this.#stage = init.context.init.resubmits === true ? 'waiting' : 'done';
  }

  /** Begins as soon as this identity may create records. */
  resubmitIfDue(): void {
    const { state, loop, onWriteFailure } = this.#init.context;
    if (this.#stage !== 'waiting' || !isListed(state) || !state.membership.isActivated) return;
    this.#stage = 'running';
    this.#resubmit().catch((error: unknown) => {
      // A stopped driver has already logged the cause.
      if (!loop.isStopped && !(error instanceof Interrupted)) onWriteFailure(error);
    });
  }

  /** Yields the list, unless all its updates are in this identity's log. */
  async *pending(): Parts {
    if (this.#stage !== 'done') yield* partsOf(this.#init.context.journal, RESUBMIT);
  }

  async #resubmit(): Promise<void> {
    const { context, losses } = this.#init;
    const { loop, journal } = context;
    const resubmission = new Resubmission(this.#init, null);
    await resubmission.offer(this.pending());
    await resubmission.conclude({
      ...{ earlierNote: losses.recent, unreadable: 0, historyFromMs: null },
      keepUnsettled: (updates) => this.#unsettled.add(updates),
    });
    if (loop.isStopped) return;
    // The floor follows the deletion. Otherwise a crash could repeat updates that the cluster has since forgotten.
    this.#stage = 'done';
    await deleteUpdates(journal, RESUBMIT);
    loop.handle({ kind: 'resubmit', records: [], nowMs: loop.nowMs() });
  }
}
