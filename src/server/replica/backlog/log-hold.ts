/**
 * Tracks the joiners that download and load a large snapshot (rule A13). A joiner needs every later record, but it reports
 * what it holds only as a connected learner. Until then it counts like an absent member, so the backlog keeps its records.
 */

import type { Name } from '../../../base/ids.js';
import { isBehindLog, isLogNearlyFull, isMemberIn } from '../../../replica/questions.js';
import type { Reflected } from '../../../replica/snapshots.js';
import type { ReplicaContext } from '../components.js';

/** Catching up may outlast the first hold. A learner that then loses its connection has this long to return. */
const RETURN_MS = 30_000;

export class LogHold {
  readonly #context: ReplicaContext;
  readonly #onChange: () => void;
  /** When the hold for each joiner expires. */
  readonly #untilMs = new Map<Name, number>();
  /** Counts the times at which the last hold has ended. */
  #ends = 0;

  constructor(context: ReplicaContext, onChange: () => void) {
    this.#context = context;
    this.#onChange = onChange;
  }

  get joiners(): Name[] {
    return [...this.#untilMs.keys()];
  }

  extend(joiner: Name, forMs: number): void {
    const isNew = !this.#untilMs.has(joiner);
    this.#untilMs.set(joiner, this.#context.scheduler.monotonicMs() + forMs);
    if (isNew) this.#onChange();
  }

  /** Returns a check of whether the logs or the backlog still have all that follows this position. */
  watch({ length, forced }: Reflected): () => boolean {
    const { state } = this.#context;
    const ends = this.#untilMs.size > 0 ? this.#ends : null;
    return () =>
      ends === this.#ends || (state.log.base <= length && state.forced.log.base <= forced);
  }

  releaseIfDue(): void {
    const { size } = this.#untilMs;
    if (size === 0) return;
    const { scheduler, state, sink } = this.#context;
    const nowMs = scheduler.monotonicMs();
    // Clients come first: full logs would decline their updates.
    if ((!state.tuning.keepsBacklog || state.backlog.isDiskFull) && isLogNearlyFull(state)) {
      const remedy = 'give this replica space on a disk, or reduce the rate of updates';
      sink.say('warn', `cannot keep the log for ${this.joiners.join(', ')}: ${remedy}`);
      this.#untilMs.clear();
    }
    for (const [joiner, untilMs] of this.#untilMs) {
      const peer = state.peers.get(joiner);
      const isConnected = peer?.link != null;
      if (isConnected && isBehindLog(state, peer))
        this.#untilMs.set(joiner, Math.max(untilMs, nowMs + RETURN_MS));
      else if (
        nowMs >= untilMs ||
        (isConnected && isMemberIn(state, state.membership.configuration, joiner))
      )
        this.#untilMs.delete(joiner);
    }
    if (this.#untilMs.size === 0) this.#ends++;
    if (this.#untilMs.size < size) this.#onChange();
  }
}
