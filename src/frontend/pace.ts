/**
 * Rejects requests that would miss their deadline. A late answer costs as much as a timely one, so once queues
 * outlast the timeouts, all work is wasted. The wait is estimated from the open requests of the same kind and their
 * recent answer rate.
 */

export interface Pace {
  underWay: number;
  /** Requests answered in time since `sinceMs`. */
  answered: number;
  sinceMs: number;
  /** Answers per millisecond. The rate decays slowly, because low traffic does not mean low capacity. */
  perMs: number;
}

/** A follower that is `waiting` for its predecessor (rule A27) delays no other session, so it counts apart. */
export type Paces = Readonly<Record<'update' | 'forced' | 'query' | 'waiting', Pace>>;

/** This many open requests are always admitted, so that the rate can be measured. */
const ALWAYS_TAKEN = 64;

const LOOK_MS = 250;
/** The least fraction of the rate that one measurement carries over to the next. */
const KEPT = 0.9;

/** The fraction of its timeout that a request may wait. The rest allows for a wrong estimate. */
const SHARE = 0.5;
/** While latency is below this fraction of the timeout, the queue is negligible. */
const CALM_SHARE = 0.125;

const newPace = (): Pace => ({
  underWay: 0,
  answered: 0,
  sinceMs: Number.NEGATIVE_INFINITY,
  perMs: 0,
});

export const newPaces = (): Paces => ({
  update: newPace(),
  forced: newPace(),
  query: newPace(),
  waiting: newPace(),
});

/** @param latencyMs how long the last answer of a replica took */
export function wouldBeLate(
  pace: Pace,
  timeoutMs: number,
  latencyMs: number,
  nowMs: number,
): boolean {
  const passedMs = nowMs - pace.sinceMs;
  // Answers arrive in batches, so a short interval would distort the rate.
  const latelyPerMs = pace.answered / Math.max(passedMs, LOOK_MS / 5);
  if (passedMs >= LOOK_MS) {
    // A standstill has other reasons than too many requests.
    if (pace.answered > 0) pace.perMs = Math.max(latelyPerMs, KEPT * pace.perMs);
    pace.answered = 0;
    pace.sinceMs = nowMs;
  }
  if (pace.underWay < ALWAYS_TAKEN || latencyMs < CALM_SHARE * timeoutMs) return false;
  return pace.underWay > SHARE * timeoutMs * Math.max(pace.perMs, latelyPerMs);
}
