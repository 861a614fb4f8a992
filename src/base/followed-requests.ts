/**
 * Samples the requests that the gossip log follows, since logging every event would slow a busy cluster. Above a
 * limit, a process logs only every second request, then every fourth, and so on. All processes choose by the
 * request's number, so a sampled update appears from the front end to the last replica.
 */

const PERIOD_MS = 1000;

/** Some 200 updates a second are followed, each whole; the two files of a log hold two minutes of that at least. */
const EVENTS_A_PERIOD = 1000;

/** A request as all processes know it: a query by its number (each round has its own), an update by session and number. */
export type RequestNumber = number | { readonly session: string; readonly n: number };

/** The number of a query in a group (rule A10). */
export const idOfCall = ({ requestId }: { readonly requestId: number }, index: number): number =>
  requestId + 1 + index;

interface LeftOut {
  readonly event: string;
  readonly detail: string;
}

/** The step of a core that notes events, a front end's or a replica's. */
interface TracedTurn<Trace> {
  readonly state: {
    readonly tuning: { readonly trace: boolean };
    readonly inGossipLog: FollowedRequests;
  };
  readonly nowMs: number;
  readonly effects: { push(effect: { kind: 'trace'; trace: Trace | LeftOut }): unknown };
}

/** Logs an event. `make` runs only if tracing is on. */
export function trace<Trace>(turn: TracedTurn<Trace>, make: () => Trace): void {
  const { state, effects, nowMs } = turn;
  if (!state.tuning.trace) return;
  const leftOut = state.inGossipLog.takeLeftOut(nowMs);
  if (leftOut !== null) effects.push({ kind: 'trace', trace: leftOut });
  effects.push({ kind: 'trace', trace: make() });
}

/** Like `trace`, but only if `request` is in the sample. */
export function traceRequest<Trace>(
  turn: TracedTurn<Trace>,
  request: RequestNumber,
  make: () => Trace,
): void {
  const { tuning, inGossipLog } = turn.state;
  if (tuning.trace && inGossipLog.has(request, turn.nowMs)) trace(turn, make);
}

export class FollowedRequests {
  /** A request is sampled if these bits of its number are zero. */
  #mask = 0;
  #endMs = Number.NEGATIVE_INFINITY;
  #events = 0;
  #leftOut = 0;
  #untold = 0;

  /** Whether an event of this request is noted. Counts it either way. */
  has(request: RequestNumber, nowMs: number): boolean {
    this.#beginPeriod(nowMs);
    if (this.#mask !== 0 && (drawn(request) & this.#mask) !== 0) {
      this.#leftOut++;
      return false;
    }
    this.#events++;
    if (this.#events === EVENTS_A_PERIOD) {
      this.#mask = this.#mask * 2 + 1;
      this.#events = EVENTS_A_PERIOD / 2;
    }
    return true;
  }

  /** Returns a notice of the events skipped since the last notice, or null. */
  takeLeftOut(nowMs: number): LeftOut | null {
    this.#beginPeriod(nowMs);
    if (this.#untold === 0) return null;
    const event = `${this.#untold} lines left out`;
    this.#untold = 0;
    return { event, detail: 'under load, only a sample of the requests is logged' };
  }

  #beginPeriod(nowMs: number): void {
    if (nowMs < this.#endMs) return;
    this.#endMs = nowMs + PERIOD_MS;
    // Twice as many would have fitted.
    if (this.#events < EVENTS_A_PERIOD / 2) this.#mask >>= 1;
    this.#events = 0;
    this.#untold += this.#leftOut;
    this.#leftOut = 0;
  }
}

/** Mixes in the session, because sessions that send one update each all use the same number. */
function drawn(request: RequestNumber): number {
  if (typeof request === 'number') return request;
  const { session, n } = request;
  const last = session.length - 1;
  return n + session.charCodeAt(last) + 31 * session.charCodeAt(last - 1);
}
