/**
 * Parses `HOST:PORT`, `ws://HOST:PORT` and `wss://HOST:PORT`, with IPv6 hosts in brackets. Malformed addresses are
 * rejected before any system call. Clients also accept the ordinary URL of a proxy, such as `https://example.com/db`.
 */

import { HearsayError } from '../../base/errors.js';
import { withoutSecrets } from '../../base/text/secrets.js';

export interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

/** The accepted form, for error messages. */
export const ADDRESS_FORM = 'HOST:PORT, such as 127.0.0.1:7100 or [::1]:7100';

const FORM = /^(?:wss?:\/\/)?(?:\[([0-9A-Fa-f:.]+)\]|([A-Za-z0-9_.-]+)):([0-9]{1,5})\/?$/;

/** Reads an address; null when it has another form or a port above 65535. */
export function parseAddress(text: string): HostAndPort | null {
  const match = FORM.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  return host === undefined || port > 65_535 ? null : { host, port };
}

/** The address as text, the way {@link parseAddress} reads it. */
export function formatAddress({ host, port }: HostAndPort): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

interface Endpoint extends HostAndPort {
  /** Empty, or a sub-path with a slash at both ends: nginx redirects `/db` to `/db/`, and WebSockets do not follow. */
  readonly path: string;
}

export const URL_FORM = `${ADDRESS_FORM}, or a URL without login and query, such as https://example.com/db`;

/** Reads an address, or a URL of HTTP or WebSocket. Returns null for any other text. */
export function parseUrl(text: string): Endpoint | null {
  const address = parseAddress(text);
  if (address !== null) return { ...address, path: '' };
  if (!/^(?:http|ws)s?:\/\/[^\s/,?#@]+(?:\/[^\s,?#]*)?$/i.test(text)) return null;
  try {
    const { protocol, hostname, port, pathname } = new URL(text);
    const defaultPort = protocol === 'https:' || protocol === 'wss:' ? 443 : 80;
    return {
      host: hostname.replace(/^\[|\]$/g, ''),
      port: port === '' ? defaultPort : Number(port),
      path: pathname === '/' ? '' : pathname.replace(/\/?$/, '/'),
    };
  } catch {
    return null;
  }
}

/** Turns `http:` into `ws:` and `https:` into `wss:`, and leaves other texts alone. Throws INVALID for a bad URL. */
export function webSocketUrl(text: string): string {
  if (!/^https?:\/\//i.test(text)) return text;
  if (parseUrl(text) !== null) return text.replace(/^http:/i, 'ws:').replace(/^https:/i, 'wss:');
  const message = `a front end must be ${URL_FORM}, not "${withoutSecrets(text)}"`;
  throw new HearsayError('INVALID', message);
}

/** Reads what a transport can dial: an address, or a URL of WebSocket. */
export const parseDialled = (text: string): Endpoint | null =>
  /^(?!wss?:)\w+:\/\//.test(text) ? null : parseUrl(text);

/** True for names and numbers by which only this machine is reached. */
export const isLoopbackHost = (host: string): boolean =>
  /^(?:localhost|127\.[\d.]+|::1)$/i.test(host);

/** The scheme to dial: the one that the address names, or else the default. */
export const schemeOf = (address: string, tlsByDefault: boolean): 'ws' | 'wss' =>
  address.startsWith('wss://') || (tlsByDefault && !address.startsWith('ws://')) ? 'wss' : 'ws';

export const undialable = (address: string): Error =>
  new Error(`"${withoutSecrets(address)}" is not an address to dial: give ${ADDRESS_FORM}`);
