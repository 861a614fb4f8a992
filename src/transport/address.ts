/**
 * Parses `HOST:PORT`, `ws://HOST:PORT` and `wss://HOST:PORT`, with IPv6 hosts in brackets. Malformed addresses are
 * rejected before any system call.
 */

import { withoutSecrets } from '../base/secrets.js';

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

/** True for names and numbers by which only this machine is reached. */
export const isLoopbackHost = (host: string): boolean =>
  /^(?:localhost|127\.[\d.]+|::1)$/i.test(host);

/** The scheme to dial: the one that the address names, or else the default. */
export const schemeOf = (address: string, tlsByDefault: boolean): 'ws' | 'wss' =>
  address.startsWith('wss://') || (tlsByDefault && !address.startsWith('ws://')) ? 'wss' : 'ws';

export const undialable = (address: string): Error =>
  new Error(`"${withoutSecrets(address)}" is not an address to dial: give ${ADDRESS_FORM}`);
