/**
 * Closes TLS connections when a certificate authority is removed from the CA file. TLS checks a peer during the
 * handshake only, so every connection that the removed authority could have admitted has to repeat the handshake.
 */

import type { Scheduler } from '../ports/scheduler.js';
import type { Connection, Transport } from '../ports/transport.js';
import type { TlsAccess } from '../transport/secure-door.js';
import { CredentialWatch } from './credential-watch.js';

const CERTIFICATE = /-----BEGIN[^-]+-----[^-]+-----END/g;

export function watchingAuthorities(
  inner: Transport,
  { identity, isMutual }: TlsAccess,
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
