/** Spaces the repeats of a watched query, so that a busy table or an expensive query cannot occupy the replicas. */

/** Each run earns a pause of four times its duration, within these bounds. */
const SHARE = 4;
const LEAST_MS = 20;
const MOST_MS = 2000;

/** A query that was quiet may skip this much pause, so a few quick changes all show at once. */
const BURST_MS = 200;

const RETRY_MS = 500;

export class QueryPace {
  #notBeforeMs = -Infinity;
  #lastDurationMs = 0;

  get notBeforeMs(): number {
    return this.#notBeforeMs;
  }

  onRun(beganMs: number, endedMs: number): void {
    const durationMs = endedMs - beganMs;
    // One slow run has probably waited for the network, which says nothing about the query's cost.
    const costMs = Math.min(durationMs, this.#lastDurationMs);
    this.#lastDurationMs = durationMs;
    const pauseMs = Math.min(MOST_MS, Math.max(LEAST_MS, SHARE * costMs));
    const creditMs = Math.min(BURST_MS, Math.max(0, beganMs - this.#notBeforeMs));
    this.#notBeforeMs = endedMs + pauseMs - creditMs;
  }

  /** Delays the retry while the cluster cannot answer. */
  onFailure(nowMs: number): void {
    this.#notBeforeMs = nowMs + RETRY_MS;
  }
}
