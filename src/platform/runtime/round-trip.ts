/**
 * Measures the round trip of one connection (rule A20). Load and jitter only ever add to a sample, so the estimate is
 * the minimum of the recent samples. An average would make a busy neighbour look distant, and routes would flap.
 */

/** With one sample every two seconds, a longer route shows after a minute. A shorter route shows at the next sample. */
const SAMPLES = 30;
const INTERVAL_MS = 2000;

/** A sample within a quarter of the estimate, or within the slack, confirms it. The next ping then waits longer. */
const CONFIRMED_INTERVAL_MS = 10_000;
const SLACK_MS = 5;

/** A new connection takes this many samples without a pause, because a starting process answers slowly. */
const FIRST_SAMPLES = 4;

/** An unanswered ping is replaced after this long. */
const LOST_MS = 5000;

export class RoundTrip {
  readonly #samplesMs: number[] = [];
  #serial = 0;
  #sentAtMs: number | null = null;
  #dueAtMs = Number.NEGATIVE_INFINITY;

  get isSettled(): boolean {
    return this.#samplesMs.length >= FIRST_SAMPLES;
  }

  /** Returns the serial of a ping to send, or null if none is due. */
  nextPing(nowMs: number): number | null {
    if (nowMs < this.#dueAtMs) return null;
    this.#sentAtMs = nowMs;
    this.#dueAtMs = nowMs + LOST_MS;
    return ++this.#serial;
  }

  /** Returns the new estimate, rounded to 0.1 ms, or null if the pong answers no open ping. */
  onPong(serial: number, nowMs: number): number | null {
    if (serial !== this.#serial || this.#sentAtMs === null) return null;
    const sampleMs = nowMs - this.#sentAtMs;
    const beforeMs = Math.min(...this.#samplesMs);
    const confirms = Math.abs(sampleMs - beforeMs) <= Math.max(SLACK_MS, beforeMs / 4);
    const intervalMs = confirms ? CONFIRMED_INTERVAL_MS : INTERVAL_MS;
    if (this.#samplesMs.push(sampleMs) > SAMPLES) this.#samplesMs.shift();
    this.#dueAtMs = this.isSettled ? this.#sentAtMs + intervalMs : nowMs;
    this.#sentAtMs = null;
    return Math.round(10 * Math.min(...this.#samplesMs)) / 10;
  }
}
