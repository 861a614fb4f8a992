/**
 * Dials under Bun. Bun replaces the `ws` package with a partial copy, and the real package cannot upgrade a connection
 * there. Bun's own WebSocket works like a browser's, and also takes CA certificates.
 */

import { isIP } from 'node:net';
import { HearsayError } from '../../base/errors.js';
import { BrowserTransport, type BrowserWebSocket } from './browser.js';
import type { TlsAccess } from './tls.js';

declare const WebSocket: new (url: string, options: { readonly tls?: object }) => BrowserWebSocket;

export const IS_BUN = 'bun' in process.versions;

export function bunTransport(tls: TlsAccess | null): BrowserTransport {
  const open = (url: string): BrowserWebSocket => {
    expectVerifiable(new URL(url));
    return new WebSocket(url, tls === null ? {} : { tls: tls.identity() });
  };
  return new BrowserTransport(open, { always: false, byDefault: tls !== null });
}

/** At an IP address, Bun 1.3 accepts a certificate for any name. Its holder would receive the client's token. */
function expectVerifiable({ protocol, hostname }: URL): void {
  if (protocol !== 'wss:' || isIP(hostname.replace(/^\[|\]$/g, '')) === 0) return;
  throw new Error(
    `Bun does not check a certificate against an IP address: give a host name instead of ${hostname}`,
  );
}

/** Throws HearsayError INVALID under Bun, which lacks the inspector that stops runaway service code. */
export function expectNodeForServers(): void {
  if (!IS_BUN) return;
  const message =
    'replicas and front ends do not run under Bun: start them with Node.js, as `npx hearsay up` does, and connect from Bun';
  throw new HearsayError('INVALID', message);
}
