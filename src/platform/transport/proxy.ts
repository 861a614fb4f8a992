/** Dials through an HTTP proxy with `CONNECT`. TLS stays between the two ends, and no message shows the proxy's login. */

import { unescape } from 'node:querystring';
import { checkServerIdentity } from 'node:tls';
import { describeDialError, describeTimeout, errorCodeOf } from '../runtime/network-errors.js';
import { formatAddress } from './address.js';
import type { OpenTunnel } from './ws-transport.js';

/** `url` is an `http:` or `https:` URL, and may have a user and a password. */
export async function tunnelsThrough(url: string): Promise<OpenTunnel> {
  // The package takes 20 MB, and few servers have a proxy.
  const { HttpsProxyAgent } = await import('https-proxy-agent');
  // The origin has no login. The library would print it under `DEBUG=*`.
  const { origin, username, password } = new URL(url);
  const login = Buffer.from(`${unescape(username)}:${unescape(password)}`).toString('base64');
  const hasLogin = username + password !== '';
  const headers = hasLogin ? { 'Proxy-Authorization': `Basic ${login}` } : {};
  return (target, socketOptions) => {
    const remote = formatAddress(target);
    const failure = new AbortController();
    const agent = new HttpsProxyAgent(origin, {
      ...socketOptions,
      headers,
      signal: failure.signal,
    });
    let status: number | undefined;
    agent.once('proxyConnect', (answer: { statusCode: number }) => (status = answer.statusCode));
    return {
      options: {
        agent,
        // For an IP address the library passes no name, and Node.js would check the certificate against the proxy's.
        checkServerIdentity: (_, certificate) => checkServerIdentity(target.host, certificate),
      },
      fail(cause) {
        if (status === 200) return null;
        failure.abort();
        if (status !== undefined) return describeStatus(origin, remote, status, hasLogin);
        if (cause === null)
          return `${describeTimeout(`the proxy ${origin}`)}, or ${remote} did not`;
        return `cannot use the proxy: ${describeDialError(origin, errorCodeOf(cause))}`;
      },
    };
  };
}

function describeStatus(origin: string, remote: string, status: number, hasLogin: boolean): string {
  const proxy = `the proxy ${origin}`;
  if (status === 403) return `${proxy} forbids ${remote} (status 403): allow CONNECT to it there`;
  if (status !== 407) return `${proxy} does not connect to ${remote} (status ${status})`;
  return hasLogin
    ? `${proxy} rejects the login (status 407): check it, and allow Basic authentication there`
    : `${proxy} needs a login (status 407): put USER:PASSWORD@ before its host`;
}
