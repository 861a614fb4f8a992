/** Parses the source given to `--discover` or `connect`: a list of addresses, a DNS name, or etcd. */

import type { TlsFiles } from '../access/tls-files.js';
import { HearsayError } from '../../base/errors.js';
import { withoutSecrets } from '../../base/text/secrets.js';
import { formatAddress, type HostAndPort, parseAddress } from '../transport/address.js';

export type DiscoveryPlace =
  | { readonly kind: 'seeds'; readonly addresses: readonly string[] }
  | { readonly kind: 'dns'; readonly name: HostAndPort }
  | {
      readonly kind: 'etcd';
      /** `HOST:PORT` of etcd's client side, tried in turn. */
      readonly hosts: readonly string[];
      /** The beginning of all keys of this cluster; no slash at either end. */
      readonly prefix: string;
      /** The login, if etcd requires one. */
      readonly account?: EtcdAccount;
      /** Set if etcd uses TLS. */
      readonly tls?: TlsFiles;
    };

export interface EtcdAccount {
  readonly user: string;
  /** The password, or a file that keeps it out of the process list. */
  readonly password: string | { readonly file: string };
}

/** The accepted forms, for error messages. */
export const DISCOVERY_FORM =
  'HOST:PORT,… or dns://NAME:PORT or etcd://HOST:2379,…/PREFIX, such as etcd://127.0.0.1:2379/hearsay';

const SCHEME = /^([a-z][a-z0-9+.-]*):\/\/(.*)$/i;

/** Path segments of what etcd tools print without quoting. */
const PREFIX = /^[A-Za-z0-9_.-]+(?:\/[A-Za-z0-9_.-]+)*$/;

/** Matches `USER:PASSWORD@`, hosts, prefix and query. */
const ETCD = /^(?:([^/]*)@)?([^/?]*)(?:\/([^?]*?)\/?)?(?:\?(.*))?$/;

/** Throws INVALID for a malformed source. `what` names the flag or argument in the message. */
export function readPlace(what: string, text: string): DiscoveryPlace {
  const [, scheme, rest = ''] = SCHEME.exec(text) ?? [];
  switch (scheme?.toLowerCase()) {
    case undefined:
    case 'ws':
    case 'wss':
      return { kind: 'seeds', addresses: addressesIn(what, text) };
    case 'dns': {
      const name = parseAddress(rest);
      if (name === null) throw wrong(what, text, 'dns:// takes NAME:PORT');
      return { kind: 'dns', name };
    }
    case 'etcd': {
      const [, account, hosts = '', prefix = '', query] = ETCD.exec(rest) ?? [];
      const said = parseQuery(what, text, query ?? '');
      const tls = tlsOf(said);
      if (!PREFIX.test(prefix)) {
        throw wrong(
          what,
          text,
          'etcd:// takes a prefix of its own for each cluster after the hosts',
        );
      }
      return {
        ...{ kind: 'etcd', hosts: addressesIn(what, hosts), prefix },
        ...(account === undefined ? {} : { account: accountIn(what, account, said) }),
        ...(tls === undefined ? {} : { tls }),
      };
    }
    default:
      throw wrong(what, text, `${scheme}:// is not known`);
  }
}

/** Returns NAME of `dns://NAME:PORT`, or undefined for any other source. */
export function dnsNameIn(source: string): string | undefined {
  const [, scheme, rest = ''] = SCHEME.exec(source) ?? [];
  return scheme?.toLowerCase() === 'dns' ? parseAddress(rest)?.host : undefined;
}

function addressesIn(what: string, text: string): string[] {
  if (text.includes('@')) throw wrong(what, text, 'only etcd:// takes USER:PASSWORD@');
  const addresses = text.split(',').map((part) => {
    const parsed = parseAddress(part);
    if (parsed === null) throw wrong(what, text, `${JSON.stringify(part)} is not HOST:PORT`);
    return formatAddress(parsed);
  });
  return [...new Set(addresses)];
}

type Said = Readonly<Partial<Record<string, string>>>;

const NAMES: readonly string[] = ['tls', 'ca', 'cert', 'key', 'password'];

/** Parses the query string. */
function parseQuery(what: string, text: string, query: string): Said {
  const said = [...new URLSearchParams(query)];
  const stranger = said.find(
    ([name, file]) => !NAMES.includes(name) || (file === '') !== (name === 'tls'),
  );
  if (stranger === undefined) return Object.fromEntries(said);
  const words = `the options after ? are tls, ca=FILE, cert=FILE, key=FILE and password=FILE, with & between them`;
  throw wrong(what, text, words);
}

/** Returns the TLS files, or undefined if the query does not ask for TLS. */
function tlsOf({ tls, ca, cert, key }: Said): TlsFiles | undefined {
  if ((tls ?? ca ?? cert ?? key) === undefined) return undefined;
  return {
    ...(ca === undefined ? {} : { ca }),
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
  };
}

function accountIn(what: string, text: string, { password: file }: Said): EtcdAccount {
  const [user = '', ...secret] = text.split(':');
  const isWhole = user !== '' && secret.length > 0 !== (file !== undefined);
  try {
    const password = file === undefined ? decodeURIComponent(secret.join(':')) : { file };
    if (isWhole) return { user: decodeURIComponent(user), password };
  } catch {
    // Reported below.
  }
  const words =
    `${what}: before the @ write USER:PASSWORD, with %40 for @ and %25 for %; or USER, and at the end ` +
    '?password=FILE';
  throw new HearsayError('INVALID', words);
}

/** The text, without a password in it. */
const shown = (text: string): string =>
  JSON.stringify(withoutSecrets(text.replace(/:(?!\/\/).*@/, ':…@')));

const wrong = (what: string, text: string, why: string): HearsayError =>
  new HearsayError('INVALID', `${what} must be ${DISCOVERY_FORM}, not ${shown(text)}: ${why}`);
