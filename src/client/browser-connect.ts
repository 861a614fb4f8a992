/** `connect` for browsers, over the browser's own WebSocket. */

import { HearsayError } from '../base/errors.js';
import { RealScheduler, SystemRandom } from '../platform/runtime/system.js';
import type { Service } from '../engine/service/define.js';
import { schemeOf, webSocketUrl } from '../platform/transport/address.js';
import { BrowserTransport, type BrowserWebSocket } from '../platform/transport/browser.js';
import type { ClientOf, ConnectInput, PageClient } from './api.js';
import { openClient } from './client.js';
import type { ClientComponents } from './frontend-connection.js';
import { withPings } from './pinged-connection.js';

/** Every browser has this, though not every Node.js. */
declare const WebSocket: new (url: string) => BrowserWebSocket;
declare const location: { readonly protocol: string; readonly href: string } | undefined;

const absolute = (url: string): string =>
  /^\.{0,2}\//.test(url) && typeof location !== 'undefined'
    ? new URL(url, location.href).href
    : url;

/** Returns the browser's components and the front ends' addresses. */
export function networkFor(where: string | URL | readonly (string | URL)[]): {
  readonly components: ClientComponents;
  readonly addresses: readonly string[];
} {
  const urls = [where].flat().map(String).map(absolute).map(webSocketUrl);
  if (urls.length === 0) throw new HearsayError('INVALID', 'no front end was named');
  const tls = {
    always: typeof location !== 'undefined' && location.protocol === 'https:',
    byDefault: urls.some((url) => url.startsWith('wss://')),
  };
  const scheduler = new RealScheduler();
  const components = {
    scheduler,
    random: new SystemRandom(),
    transport: withPings(new BrowserTransport((url) => new WebSocket(url), tls), scheduler),
    usesTls: (address: string) => tls.always || schemeOf(address, tls.byDefault) === 'wss',
  };
  return { components, addresses: urls };
}

/**
 * Connects to the first front end that answers and starts a session; see `connect` of the main entry. Browsers have
 * no discovery, so `where` must list URLs, such as `https://api.example.com` or `/db` on the page's own site.
 */
export async function connect<Known extends Service = Service>(
  where: string | URL | readonly (string | URL)[],
  options: ConnectInput = {},
): Promise<ClientOf<Known, PageClient>> {
  const { components, addresses } = networkFor(where);
  const client: PageClient = await openClient(components, addresses, options, { mayBeGuest: true });
  return client as ClientOf<Known, PageClient>;
}
