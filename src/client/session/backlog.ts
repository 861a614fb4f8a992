/**
 * The updates or the queries of one session that wait for their turn. Under overload, requests wait and fail here,
 * where they cost the cluster nothing (rule H, Push-back):
 * 1. OVERLOADED or an overdue answer halves the number of calls that may be under way. Answers widen this window.
 * 2. A call is not sent if its answer would come too late.
 * 3. After such a call, the backlog refuses new calls at once if they would also wait too long.
 *
 * During an outage no call is refused.
 */

/** A window grows by one call in a round trip, or by this fraction if that is more. */
const GROWTH = 1 / 32;

/** A call needs this many recent latencies before its deadline. */
const LATENCIES_NEEDED = 1.5;

/** Under overload, a call may wait for this fraction of its timeout. Admission allows for a wrong estimate. */
const WAITING_SHARE = 0.5;
const ADMITTED_SHARE = 0.4;

/** The overload is over after this long without a refusal or a timeout. */
const CALM_MS = 1000;

interface Timed {
  readonly call: { readonly timeoutMs: number };
  readonly deadlineMs: number;
}

interface Waiting<Call> {
  readonly timed: Call;
  readonly answersBefore: number;
}

export class Backlog<Call extends Timed> {
  /** Calls that have begun and not ended. */
  underWay = 0;
  /** Oldest first. */
  waiting: Waiting<Call>[] = [];
  window = Number.POSITIVE_INFINITY;
  /** A call has run out of time since the window narrowed. */
  isShedding = false;
  #narrowedAtMs = Number.NEGATIVE_INFINITY;
  #strainedAtMs = Number.NEGATIVE_INFINITY;
  #answers = 0;
  #answeredAtMs = Number.NEGATIVE_INFINITY;
  #lastLatencyMs = 0;
  /** The shorter of the last two latencies, so that one failover does not count. */
  #latencyMs = 0;
  /** The rate during the wait of the last call that ran out of time. */
  #answersPerMs = Number.POSITIVE_INFINITY;

  get hasRoom(): boolean {
    return this.underWay + 1 <= this.window;
  }

  /** Refuses a new call with this timeout if it would wait too long. */
  refuses(timeoutMs: number, nowMs: number): boolean {
    const isFull =
      this.underWay + this.waiting.length > ADMITTED_SHARE * timeoutMs * this.#answersPerMs;
    if (isFull) this.#strainedAtMs = nowMs;
    return isFull;
  }

  add(timed: Call): void {
    this.waiting.push({ timed, answersBefore: this.#answers });
  }

  /** Removes the oldest call that can still be answered in time, and passes older calls to `onLate`. */
  next(
    nowMs: number,
    onLate: (timed: Call) => void,
    mustWait: (timed: Call) => boolean,
  ): Call | null {
    for (let first = this.waiting[0]; first !== undefined; first = this.waiting[0]) {
      if (mustWait(first.timed)) return null;
      this.waiting.shift();
      const { call, deadlineMs } = first.timed;
      const neededMs = this.#neededMs(call.timeoutMs);
      if (nowMs + neededMs < deadlineMs) return first.timed;
      const answers = this.#answers - first.answersBefore;
      // The rate across an outage says nothing about the cluster's capacity.
      const isOutage = nowMs - this.#answeredAtMs > neededMs;
      if (isOutage) this.#answersPerMs = Number.POSITIVE_INFINITY;
      else if (answers > 1) this.#answersPerMs = answers / (nowMs - deadlineMs + call.timeoutMs);
      this.noteTimeout(nowMs);
      onLate(first.timed);
    }
    return null;
  }

  /** Removes and returns the waiting calls that match. */
  remove(matches: (timed: Call) => boolean): Call[] {
    const removed = this.waiting.filter(({ timed }) => matches(timed));
    if (removed.length > 0) this.waiting = this.waiting.filter(({ timed }) => !matches(timed));
    return removed.map(({ timed }) => timed);
  }

  noteAnswer(sentAtMs: number, nowMs: number): void {
    const latencyMs = nowMs - sentAtMs;
    this.#answeredAtMs = nowMs;
    this.#answers++;
    this.#latencyMs = Math.min(latencyMs, this.#lastLatencyMs);
    this.#lastLatencyMs = latencyMs;
    this.window += Math.max(1 / this.window, GROWTH);
  }

  noteTimeout(nowMs: number): void {
    this.#strainedAtMs = nowMs;
    this.isShedding = Number.isFinite(this.window);
  }

  /** Narrows the window, once for all requests that were under way together. */
  noteOverload(sentAtMs: number, nowMs: number): void {
    if (sentAtMs <= this.#narrowedAtMs) return;
    this.#narrowedAtMs = this.#strainedAtMs = nowMs;
    this.window = Math.max(1, Math.min(this.window, this.underWay) / 2);
  }

  /** The time that a call must have left. Once calls fail anyway, a wide margin clears the backlog sooner. */
  #neededMs(timeoutMs: number): number {
    const mostMs = (1 - WAITING_SHARE) * timeoutMs;
    if (this.isShedding || Number.isFinite(this.#answersPerMs)) return mostMs;
    return Math.min(LATENCIES_NEEDED * this.#latencyMs, mostMs);
  }

  /** Lifts all limits if the session is idle and calm. One batch of answers can leave an overloaded session idle. */
  relax(nowMs: number): void {
    if (this.underWay > 0 || nowMs - this.#strainedAtMs < CALM_MS) return;
    this.isShedding = false;
    this.window = this.#answersPerMs = Number.POSITIVE_INFINITY;
    this.#latencyMs = this.#lastLatencyMs = 0;
  }
}
