/** Ends connections and requests when the token, key or authority that admitted them stops being valid. */

import type { Scheduler, TimerHandle } from '../ports/scheduler.js';
import type { Connection } from '../ports/transport.js';
import { WatchedConnection } from '../transport/watched-connection.js';

/** The longest time for which anything outlives its credential. */
const CHECK_MS = 1000;

export class CredentialWatch<Credentials> {
  readonly #scheduler: Scheduler;
  readonly #read: () => Credentials;
  readonly #checks = new Set<(current: Credentials) => void>();
  #timer: TimerHandle | null = null;

  constructor(scheduler: Scheduler, read: () => Credentials) {
    this.#scheduler = scheduler;
    this.#read = read;
  }

  /** Calls `end` once, when `reasonToEnd` returns a reason. Returns a function that stops watching. */
  add<Reason>(
    reasonToEnd: (current: Credentials) => Reason | null,
    end: (reason: Reason) => void,
  ): () => void {
    const check = (current: Credentials): void => {
      const reason = reasonToEnd(current);
      if (reason === null) return;
      stop();
      end(reason);
    };
    const stop = (): void => {
      this.#checks.delete(check);
      if (this.#checks.size > 0) return;
      this.#timer?.cancel();
      this.#timer = null;
    };
    this.#checks.add(check);
    this.#timer ??= this.#schedule();
    return stop;
  }

  /** Wraps a connection so that it closes when there is a reason. The peer may reconnect with another credential. */
  bind(inner: Connection, reasonToEnd: (current: Credentials) => string | null): Connection {
    const stop = this.add(reasonToEnd, (message) => inner.close({ kind: 'going-away', message }));
    return new WatchedConnection(inner, stop);
  }

  #schedule(): TimerHandle {
    return this.#scheduler.after(CHECK_MS, () => {
      this.#timer = this.#schedule();
      const current = this.#read();
      for (const check of this.#checks) check(current);
    });
  }
}
