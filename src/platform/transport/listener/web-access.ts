/** Reads what browsers and reverse proxies add to a request: the origin of the page, and the address of the client. */

import type { IncomingMessage } from 'node:http';
import { BlockList, isIP } from 'node:net';
import type { WebPolicy } from '../../ports/transport.js';
import { isLoopbackHost, parseUrl } from '../address.js';
import type { RejectedConnection } from './rejected-connections.js';
import { closeMessage } from '../../runtime/network-errors.js';

const PROXY_HEADERS = [
  'forwarded',
  'via',
  'x-forwarded-for',
  'x-forwarded-host',
  'x-forwarded-proto',
  'x-real-ip',
];

const UNPROTECTED = {
  tokens:
    'this front end requires no tokens, so every client of the proxy could act as the administrator: ' +
    'start it with --token-key FILE, or with --insecure if the proxy authenticates clients',
  key:
    'this replica has no cluster key, so every client of the proxy could read and change all data: ' +
    'start it with --cluster-key FILE, or with --insecure if the proxy authenticates clients',
};

export class WebAccess {
  readonly #policy: WebPolicy;
  readonly #report: (kind: RejectedConnection, what: string) => void;
  readonly #proxies: BlockList | null;

  constructor(policy: WebPolicy, report: (kind: RejectedConnection, what: string) => void) {
    const { trustedProxies = [] } = policy;
    this.#policy = policy;
    this.#report = report;
    this.#proxies = trustedProxies.length === 0 ? null : networksOf(trustedProxies);
  }

  /** Returns the reason to refuse a request, or null. Logs the reason too, because browsers hide it from the page. */
  objectionTo(request: IncomingMessage): string | null {
    const { allowOrigins, lacks } = this.#policy;
    const origin =
      foreignPage(request, allowOrigins) ??
      (lacks === undefined ? null : reboundPage(request, allowOrigins));
    if (origin === null)
      return lacks === undefined ? null : this.#objectionToProxy(request, UNPROTECTED[lacks]);
    const objection = `pages of other hosts may not connect unless --allow-origin lists them: ${closeMessage(origin)}`;
    this.#report('foreign-page', objection);
    return objection;
  }

  /** Returns the origin of a page that may read the answer, or null. */
  allowedOriginOf(request: IncomingMessage): string | null {
    const isForeign = foreignPage(request, this.#policy.allowOrigins) !== null;
    return isForeign ? null : (request.headers.origin ?? null);
  }

  /** Returns the client's IP address. Each proxy appends its peer to the header, and a client can forge the rest. */
  clientOf({ headers }: IncomingMessage, peer: string): string {
    const forwarded = headers['x-forwarded-for'];
    if (forwarded === undefined) return peer;
    if (!isLoopbackIp(peer) && !this.#isTrusted(peer)) return peer;
    const hops = String(forwarded).split(',').map(ipOfHop);
    const client = hops.findLast((hop) => !this.#isTrusted(hop)) ?? hops[0] ?? '';
    return isIP(client) === 0 ? peer : client;
  }

  #isTrusted(address: string): boolean {
    return this.#proxies?.check(address, familyOf(address)) ?? false;
  }

  #objectionToProxy(request: IncomingMessage, risk: string): string | null {
    const sign = signOfProxy(request);
    if (sign === null) return null;
    const objection = `${sign} shows a proxy, and ${risk}`;
    this.#report('unprotected', `a request was refused: ${objection}`);
    return objection;
  }
}

function signOfProxy(request: IncomingMessage): string | null {
  const { headers, httpVersion, socket } = request;
  const header = PROXY_HEADERS.find((name) => name in headers);
  if (header !== undefined) return `the header ${header}`;
  // A bare `proxy_pass` of nginx adds no header. Before 1.29.7 it speaks HTTP/1.0, and later ones leave no sign.
  if (httpVersion === '1.0') return 'HTTP/1.0';
  // A local program may know this machine under any name, but it dials this port.
  const isDirect = !hasForeignName(request) || portOf(headers.host) === socket.localPort;
  return isDirect ? null : 'another name and port in the header Host';
}

/** Returns the host that the client dialled if the request shows signs of a proxy, else null. */
export function proxyHostOf(request: IncomingMessage): string | null {
  const { headers } = request;
  const isProxied = PROXY_HEADERS.some((name) => name in headers) || hasForeignName(request);
  return isProxied ? (hostOf(headers.host) ?? '') : null;
}

/** Whether a request comes from a web page on another host or port, even one that may connect. */
export const isCrossOrigin = ({ headers: { origin, host = '' } }: IncomingMessage): boolean =>
  origin !== undefined && origin.replace(/^https?:\/\//, '') !== host.toLowerCase();

/**
 * Returns the origin of a web page that may not connect, else null. Browsers let any page open a WebSocket to this
 * machine, so only listed origins and pages of this host are admitted.
 */
export function foreignPage(
  request: IncomingMessage,
  allowOrigins: readonly string[] = [],
): string | null {
  const { origin, host } = request.headers;
  if (origin === undefined || allowOrigins.includes(origin)) return null;
  const from = parseUrl(origin)?.host;
  const here = hostOf(host);
  // Any site can make its own name resolve to 127.0.0.1.
  if (from === undefined || here === undefined || hasForeignName(request)) return origin;
  return from === here || (isLoopbackHost(here) && isLoopbackHost(from)) ? null : origin;
}

/** Returns the origin of an unlisted page whose own name resolves to loopback (DNS rebinding), else null. */
function reboundPage(
  request: IncomingMessage,
  allowOrigins: readonly string[] = [],
): string | null {
  if (!isPlainPageGet(request) || !hasForeignName(request)) return null;
  const host = hostOf(request.headers.host) ?? '';
  const isListed = allowOrigins.some((origin) => parseUrl(origin)?.host === host);
  return isListed || isIP(host) !== 0 ? null : `http://${request.headers.host}`;
}

/**
 * Recognizes the GET of an `http://` page to its own origin, so that programs may keep using any name. A page can
 * neither remove Accept-Language nor add Sec-Fetch-Mode. Node's fetch sends both.
 */
const isPlainPageGet = ({ method, headers }: IncomingMessage): boolean =>
  method !== 'POST' &&
  'accept-language' in headers &&
  !['origin', 'upgrade', 'sec-fetch-mode'].some((name) => name in headers);

const LOOPBACK_HOST_HEADER = /^(?:localhost|127\.[\d.]+|\[::1\])(?::\d+)?$/i;

/** Whether a request reached a loopback address under another name. */
const hasForeignName = ({ headers, socket }: IncomingMessage): boolean =>
  !LOOPBACK_HOST_HEADER.test(headers.host ?? '') && isLoopbackIp(socket.localAddress ?? '');

/** Removes the brackets and the port, which some proxies add, such as Azure's Application Gateway. */
function ipOfHop(hop: string): string {
  const text = hop.trim();
  const [, ipv6, ipv4] = /^(?:\[(.+)\]|([\d.]+))(?::\d+)?$/.exec(text) ?? [];
  return ipv6 ?? ipv4 ?? text;
}

const hostOf = (header = ''): string | undefined => parseUrl(`http://${header}`)?.host;

const portOf = (header = ''): number => Number(/:(\d+)$/.exec(header)?.[1] ?? 80);

const isLoopbackIp = (address: string): boolean => isLoopbackHost(address.replace('::ffff:', ''));

const familyOf = (address: string): 'ipv4' | 'ipv6' => (address.includes(':') ? 'ipv6' : 'ipv4');

function networksOf(texts: readonly string[]): BlockList {
  const networks = new BlockList();
  for (const text of texts) {
    const [address = '', bits] = text.split('/');
    if (bits === undefined) networks.addAddress(address, familyOf(address));
    else networks.addSubnet(address, Number(bits), familyOf(address));
  }
  return networks;
}
