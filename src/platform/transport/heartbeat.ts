/**
 * Detects dead peers with one timer for all connections. A connection that was silent for a round is pinged, and
 * counts as dead after several such rounds. Counting rounds instead of time keeps a suspended process from declaring
 * all its peers dead when it resumes.
 */

import { Silence } from './silence.js';

/** A connection, as the heartbeat needs it. */
export interface Pulse {
  /** Counts all received bytes, including pongs. */
  readonly receivedBytes: number;
  /** See `Connection.allowQuiet`. */
  quietMs(): number;
  ping(): void;
  presumeDead(): void;
}

export interface HeartbeatInit {
  /** Pause between two rounds, milliseconds. */
  readonly roundMs: number;
  /** Silent rounds in a row after which a peer is dead. */
  readonly silentRounds: number;
}

interface Monitor {
  receivedBytes: number;
  readonly silence: Silence;
}

/** A round pauses after this many pings. Thousands of them, and then their pongs, would delay all requests. */
const PINGS_AT_ONCE = 128;
const PAUSE_MS = 10;

export class Heartbeat {
  readonly #init: HeartbeatInit;
  readonly #monitors = new Map<Pulse, Monitor>();
  #timer: NodeJS.Timeout | null = null;
  #isPausing = false;

  constructor(init: HeartbeatInit) {
    this.#init = init;
  }

  /** Monitors a connection until {@link remove}. */
  add(pulse: Pulse): void {
    const silence = new Silence(this.#init.roundMs);
    silence.quietMs = () => pulse.quietMs();
    this.#monitors.set(pulse, { receivedBytes: pulse.receivedBytes, silence });
    // The sockets keep the process alive, not this timer.
    this.#timer ??= setInterval(() => this.round(), this.#init.roundMs).unref();
  }

  remove(pulse: Pulse): void {
    this.#monitors.delete(pulse);
    if (this.#monitors.size > 0 || this.#timer === null) return;
    clearInterval(this.#timer);
    this.#timer = null;
  }

  /** One round; the timer calls it. */
  round(): void {
    if (!this.#isPausing) this.#check(this.#monitors.entries());
  }

  #check(rest: IterableIterator<[Pulse, Monitor]>): void {
    let pings = 0;
    for (const [pulse, monitor] of rest) {
      const { receivedBytes } = pulse;
      if (receivedBytes !== monitor.receivedBytes) {
        monitor.receivedBytes = receivedBytes;
        monitor.silence.onHeard();
        continue;
      }
      const overdue = monitor.silence.onRound();
      if (overdue === 0) continue;
      if (overdue >= this.#init.silentRounds) pulse.presumeDead();
      else pulse.ping();
      if (++pings === PINGS_AT_ONCE) break;
    }
    this.#isPausing = pings === PINGS_AT_ONCE;
    if (this.#isPausing) setTimeout(() => this.#check(rest), PAUSE_MS).unref();
  }
}
