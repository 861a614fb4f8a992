/** Turns a URL in psql's form into settings for `pg`, which knows neither lists of hosts nor optional TLS. */

import type pg from 'pg';
import { parseIntoClientConfig } from 'pg-connection-string';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface ServerSettings {
  readonly config: pg.ClientConfig;
  /** The user did not choose, so a server that refuses TLS gets a plain connection. */
  readonly isTlsOptional: boolean;
}

/** Matches scheme and login, hosts, database, and query. */
const FORM = /^(\w+:\/\/(?:[^/?]*@)?)([^/?]*)([^?]*)\??(.*)$/s;

/** psql does not verify the server in all of these modes. Existing installations rely on verification in each. */
const VERIFYING_MODES = ['allow', 'prefer', 'require', 'verify-ca', 'verify-full'];

const TLS_FILES = ['sslrootcert', 'sslcert', 'sslkey'];

/** Returns the settings for each host. Reads the certificate files, and throws if a file is unreadable. */
export function serversOf(url: string, environment: Environment): ServerSettings[] {
  const [, login = '', hosts = '', database = '', query = ''] = FORM.exec(url) ?? [];
  const parameters = new URLSearchParams(query);
  const isTlsOptional = chooseTls(parameters, environment);
  return hosts.split(',').map((host) => {
    const config = parseIntoClientConfig(
      `${login}${host}${database || '/'}?${parameters.toString()}`,
    );
    const isUnixSocket = (config.host || environment['PGHOST'] || '').startsWith('/');
    if (isUnixSocket) return { config: { ...config, ssl: false }, isTlsOptional: false };
    return { config, isTlsOptional };
  });
}

/** Completes the parameters for TLS. Returns true if TLS is optional. */
function chooseTls(parameters: URLSearchParams, environment: Environment): boolean {
  const isInUrl = ['ssl', 'sslmode', 'sslnegotiation', ...TLS_FILES].some((name) =>
    parameters.has(name),
  );
  const usualMode = environment['PGSSLMODE'] || 'allow';
  const isOptional = !isInUrl && usualMode === 'allow';
  if (!isInUrl) parameters.set('sslmode', isOptional ? 'no-verify' : usualMode);
  if (!isInUrl) parameters.delete('uselibpqcompat');
  const mode = parameters.get('sslmode');
  if (mode !== null && mode !== 'disable') {
    for (const name of TLS_FILES) {
      const file = environment[`PG${name.toUpperCase()}`];
      if (file && !parameters.has(name)) parameters.set(name, file);
    }
  }
  const trustsSystem = parameters.get('sslrootcert') === 'system';
  if (trustsSystem) parameters.delete('sslrootcert');
  const verifies =
    VERIFYING_MODES.includes(mode ?? '') && parameters.get('uselibpqcompat') !== 'true';
  if (verifies || trustsSystem) parameters.set('sslmode', 'verify-full');
  return isOptional && !trustsSystem;
}

/** Names the server and the database, without the password. */
export function describeUrl(url: string): string {
  const [, , hosts = '', database = '', query] = FORM.exec(url) ?? [];
  return `PostgreSQL at ${new URLSearchParams(query).get('host') ?? hosts}${database}`;
}
