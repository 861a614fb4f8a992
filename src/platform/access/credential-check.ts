/** Ends connections and requests when the token, key or authority that admitted them stops being valid. */

import type { SecureContextOptions } from 'node:tls';
import type { Scheduler, TimerHandle } from '../ports/scheduler.js';
import type { Connection, Transport } from '../ports/transport.js';
import { ObservedConnection } from '../transport/observed-connection.js';

/** The longest time for which anything outlives its credential. */
const CHECK_MS = 1000;

export class CredentialCheck<Credentials> {
  readonly #scheduler: Scheduler;
  readonly #read: () => Credentials;
  readonly #checks = new Set<(current: Credentials) => void>();
  #timer: TimerHandle | null = null;

  constructor(scheduler: Scheduler, read: () => Credentials) {
    this.#scheduler = scheduler;
    this.#read = read;
  }

  /** Calls `end` once, when `reasonToEnd` returns a reason. Returns a function that ends the checks. */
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
    return new ObservedConnection(inner, stop);
  }

  #schedule(): TimerHandle {
    return this.#scheduler.after(CHECK_MS, () => {
      this.#timer = this.#schedule();
      const current = this.#read();
      for (const check of this.#checks) check(current);
    });
  }
}

const CERTIFICATE = /-----BEGIN[^-]+-----[^-]+-----END/g;

interface Trust {
  readonly identity: () => Pick<SecureContextOptions, 'ca'>;
  /** Peers that connect are checked against the authorities too. */
  readonly isMutual: boolean;
}

/**
 * Closes TLS connections when a certificate authority is removed from the CA file. TLS checks a peer during the
 * handshake only, so every connection that the removed authority could have admitted has to repeat the handshake.
 */
export function checkingAuthorities(
  inner: Transport,
  { identity, isMutual }: Trust,
  scheduler: Scheduler,
): Transport {
  const authorities = (): readonly string[] => String(identity().ca ?? '').match(CERTIFICATE) ?? [];
  const check = new CredentialCheck(scheduler, () => new Set(authorities()));
  const bind = (connection: Connection, trusted: readonly string[]): Connection =>
    check.bind(connection, (current) =>
      // A file is empty for a moment while it is overwritten.
      current.size === 0 || trusted.every((authority) => current.has(authority))
        ? null
        : 'a certificate authority was removed',
    );
  return {
    dial: async (address) => {
      const trusted = authorities();
      return bind(await inner.dial(address), trusted);
    },
    listen: (init) =>
      inner.listen({
        ...init,
        onConnection: (connection) =>
          init.onConnection(isMutual ? bind(connection, authorities()) : connection),
      }),
  };
}
