/**
 * Keeps one connection to one address, and redials after a random pause when the connection ends.
 * At any time there is at most one dial, one connection or one pause.
 */

import { LIMITS } from '../../base/limits.js';
import type { Random } from '../../base/random.js';
import type { Scheduler, TimerHandle } from '../ports/scheduler.js';
import type { Connection, Transport } from '../ports/transport.js';
import { Backoff, meteredPauseMs } from '../runtime/retry.js';
import { ObservedConnection } from './observed-connection.js';

export interface DialerInit {
  readonly transport: Transport;
  readonly address: string;
  readonly scheduler: Scheduler;
  readonly random: Random;
  /** Gets each new connection; sets its handlers at once, as with `dial`. */
  readonly onConnection: (connection: Connection) => void;
  /** Called whenever a dial has failed, or a connection has ended. */
  readonly onLost?: (() => void) | undefined;
  /** Pauses stay short for this long at first, because peers often start together. @default 0 */
  readonly eagerMs?: number;
  /** Each attempt may cost a TLS handshake with a proxy, so attempts get rare in a long outage. @default false */
  readonly isMetered?: boolean;
}

/** Handle on a kept connection. */
export interface Dialer {
  /** Ends the connection, if there is one, and dials no more. */
  stop(): void;
}

/** The longest pause during `eagerMs`. */
const EAGER_PAUSE_MS = 2 * LIMITS.reconnectMinMs;

/** Keeps a connection to `address` until it is stopped. Never throws: `reportingDials` logs the failures. */
export function keepConnected(init: DialerInit): Dialer {
  const dialer = new ConnectionKeeper(init);
  dialer.dial();
  return dialer;
}

class ConnectionKeeper implements Dialer {
  readonly #init: DialerInit;
  readonly #backoff = new Backoff(LIMITS.reconnectMinMs, LIMITS.reconnectMaxMs);
  readonly #eagerUntilMs: number;
  #pause: TimerHandle | null = null;
  /** When the last lasting connection ended, or the first attempt began. */
  #failingSinceMs: number;
  #connection: Connection | null = null;
  #isStopped = false;

  constructor(init: DialerInit) {
    this.#init = init;
    this.#failingSinceMs = init.scheduler.monotonicMs();
    this.#eagerUntilMs = this.#failingSinceMs + (init.eagerMs ?? 0);
  }

  dial(): void {
    this.#init.transport.dial(this.#init.address).then(
      (connection) => this.#onConnection(connection),
      () => this.#dialLater(),
    );
  }

  stop(): void {
    this.#isStopped = true;
    this.#pause?.cancel();
    this.#connection?.close({ kind: 'going-away', message: 'no longer needed' });
  }

  #onConnection(connection: Connection): void {
    if (this.#isStopped) {
      connection.close({ kind: 'going-away', message: 'no longer needed' });
      return;
    }
    const { scheduler } = this.#init;
    const sinceMs = scheduler.monotonicMs();
    this.#connection = connection;
    const onEnd = () => {
      this.#connection = null;
      // A peer that accepts and closes at once must not reset the backoff.
      if (scheduler.monotonicMs() - sinceMs >= LIMITS.reconnectMaxMs) {
        this.#backoff.reset();
        this.#failingSinceMs = scheduler.monotonicMs();
      }
      this.#dialLater();
    };
    this.#init.onConnection(new ObservedConnection(connection, onEnd));
  }

  #dialLater(): void {
    if (this.#isStopped) return;
    const { random, scheduler, onLost } = this.#init;
    onLost?.();
    const isEager = scheduler.monotonicMs() < this.#eagerUntilMs;
    const longestMs = isEager ? EAGER_PAUSE_MS : LIMITS.reconnectMaxMs;
    const extraMs =
      this.#init.isMetered === true
        ? meteredPauseMs(scheduler.monotonicMs() - this.#failingSinceMs)
        : 0;
    this.#pause = scheduler.after(this.#backoff.nextRandom(random, longestMs) + extraMs, () =>
      this.dial(),
    );
  }
}
