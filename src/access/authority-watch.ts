/**
 * Closes TLS connections when a certificate authority is removed from the CA file. TLS checks a peer during the
 * handshake only, so every connection that the removed authority could have admitted has to repeat the handshake.
 */

import type { SecureContextOptions } from 'node:tls';
import type { Scheduler } from '../ports/scheduler.js';
import type { Connection, Transport } from '../ports/transport.js';
import { CredentialWatch } from './credential-watch.js';

const CERTIFICATE = /-----BEGIN[^-]+-----[^-]+-----END/g;

interface Trust {
  readonly identity: () => Pick<SecureContextOptions, 'ca'>;
  /** Peers that connect are checked against the authorities too. */
  readonly isMutual: boolean;
}

export function watchingAuthorities(
  inner: Transport,
  { identity, isMutual }: Trust,
  scheduler: Scheduler,
): Transport {
  const authorities = (): readonly string[] => String(identity().ca ?? '').match(CERTIFICATE) ?? [];
  const watch = new CredentialWatch(scheduler, () => new Set(authorities()));
  const bind = (connection: Connection, trusted: readonly string[]): Connection =>
    watch.bind(connection, (current) =>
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
