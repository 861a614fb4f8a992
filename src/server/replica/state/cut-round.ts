/**
 * Collects the timestamps at which the other members have copied their states (rule A17). A member of 0.7.0 or
 * earlier pauses to copy a state in memory, so the members are asked one after another.
 */

import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import type { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';

interface CutRoundInit {
  readonly scheduler: Scheduler;
  /** The round goes on without a member that has not answered after this time. */
  readonly patienceMs: number;
  readonly ask: (link: LinkId) => void;
  readonly onEnd: (offers: ReadonlyMap<LinkId, VectorTimestamp>) => void;
}

export class CutRound {
  readonly #init: CutRoundInit;
  /** The first of these has been asked. */
  #awaited: readonly LinkId[];
  readonly #offers = new Map<LinkId, VectorTimestamp>();
  #timer: TimerHandle | null = null;

  /** `links` must not be empty. */
  constructor(links: readonly LinkId[], init: CutRoundInit) {
    this.#init = init;
    this.#awaited = links;
    this.#askNext();
  }

  /** `offer` is null if the member takes no part, or is gone. */
  onAnswer(link: LinkId, offer: VectorTimestamp | null): void {
    const isAsked = link === this.#awaited[0];
    if (!isAsked && offer !== null) return;
    this.#awaited = this.#awaited.filter((other) => other !== link);
    if (offer !== null) this.#offers.set(link, offer);
    if (isAsked) this.#askNext();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #askNext(): void {
    const { scheduler, patienceMs, ask, onEnd } = this.#init;
    const [link] = this.#awaited;
    this.stop();
    if (link === undefined) return onEnd(this.#offers);
    this.#timer = scheduler.after(patienceMs, () => this.onAnswer(link, null));
    ask(link);
  }
}
