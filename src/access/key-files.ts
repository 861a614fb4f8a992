/** Decides whether a process needs keys, and opens the key files. */

import { networkInterfaces } from 'node:os';
import { HearsayError, thrownText } from '../base/errors.js';
import { withoutSecretPaths } from '../base/secrets.js';
import { formatAddress, isLoopbackHost, parseAddress } from '../transport/address.js';
import { freshFiles } from './fresh-files.js';
import { readKeys, type SharedKey } from './shared-keys.js';
import { readTokenKeys, type TokenKeys } from './tokens.js';

export interface Exposure {
  /** `HOST:PORT`. */
  readonly listen: string;
  readonly clusterKey: string | null;
  /** The operator allows every peer full access. */
  readonly insecure: boolean;
}

/** All addresses of this machine, as its own. */
const ANY_HOST = '0.0.0.0';

/**
 * Returns the address to listen on. Throws INVALID if other machines could connect without authentication. A machine
 * without a network listens on 127.0.0.1, also after it gets a network.
 */
export function placeToListen(
  { listen, clusterKey, insecure }: Exposure,
  interfaces = networkInterfaces(),
): string {
  const { host, port } = parseAddress(listen) ?? {};
  if (host === undefined || port === undefined) return listen;
  if (isLoopbackHost(host) || clusterKey !== null || insecure) return listen;
  const isAlone = Object.values(interfaces).every((each) =>
    each?.every(({ internal }) => internal),
  );
  if (host === ANY_HOST && isAlone) return formatAddress({ host: '127.0.0.1', port });
  const message =
    `at ${listen} other machines can reach this process, and it has no cluster key: give it ` +
    '--cluster-key FILE ("hearsay key make FILE" makes one), or --insecure to accept any connection';
  throw new HearsayError('INVALID', message);
}

/** Returns the key file for tokens, or null if clients need no token. */
export function tokenKeyOf({
  listen,
  clusterKey = null,
  tokenKey = null,
  insecure = false,
}: Partial<Exposure> & Pick<Exposure, 'listen'> & { readonly tokenKey?: string | null }):
  | string
  | null {
  const isReached = !isLoopbackHost(parseAddress(listen)?.host ?? '');
  return tokenKey ?? (isReached && !insecure ? clusterKey : null);
}

type OnTrouble = (words: string) => void;

/** Returns a getter for the file's current cluster keys. Throws INVALID if the file has no key. */
export const openKeys = (path: string, onTrouble: OnTrouble): (() => readonly SharedKey[]) =>
  open(path, onTrouble, readKeys);

/** The same for tokens. */
export const openTokenKeys = (path: string, onTrouble: OnTrouble): (() => TokenKeys) =>
  open(path, onTrouble, readTokenKeys);

function open<Keys>(
  path: string,
  onTrouble: OnTrouble,
  readText: (text: string, place: string) => Keys,
): () => Keys {
  try {
    return freshFiles({ paths: [path], read: (text = '') => readText(text, path), onTrouble });
  } catch (cause) {
    if (cause instanceof HearsayError) throw cause;
    const words = `the key file ${path} cannot be read (${thrownText(cause)})`;
    throw new HearsayError(
      'INVALID',
      `${withoutSecretPaths(words, [path])}: "hearsay key make FILE" makes one`,
    );
  }
}
