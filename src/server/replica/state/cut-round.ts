/** Collects the timestamps at which the other members have copied their states (rule A17). */

import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import type { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';

interface CutRoundInit {
  readonly scheduler: Scheduler;
  /** The round ends without the members that have not answered after this time. */
  readonly patienceMs: number;
  readonly ask: (link: LinkId) => void;
  readonly onEnd: (offers: ReadonlyMap<LinkId, VectorTimestamp>) => void;
}

export class CutRound {
  readonly #init: CutRoundInit;
  readonly #awaited: Set<LinkId>;
  readonly #offers = new Map<LinkId, VectorTimestamp>();
  readonly #timer: TimerHandle;

  /** `links` must not be empty. */
  constructor(links: readonly LinkId[], init: CutRoundInit) {
    this.#init = init;
    this.#awaited = new Set(links);
    this.#timer = init.scheduler.after(init.patienceMs, () => init.onEnd(this.#offers));
    for (const link of links) init.ask(link);
  }

  /** `offer` is null if the member takes no part, or is gone. */
  onAnswer(link: LinkId, offer: VectorTimestamp | null): void {
    if (!this.#awaited.delete(link)) return;
    if (offer !== null) this.#offers.set(link, offer);
    if (this.#awaited.size > 0) return;
    this.stop();
    this.#init.onEnd(this.#offers);
  }

  stop(): void {
    this.#timer.cancel();
  }
}
