/** Decides whether a process needs keys, and opens the key files. */

import { networkInterfaces } from 'node:os';
import { HearsayError, thrownText } from '../../base/errors.js';
import { withoutSecretPaths } from '../../base/text/secrets.js';
import { formatAddress, isLoopbackHost, parseAddress } from '../transport/address.js';
import { type BranchCredential, readCredential } from './branch/credential.js';
import { freshFiles } from './fresh-files.js';
import { type OfficeIdentity, readOfficeIdentity } from './branch/office-keys.js';
import { isCredential, readKeys, type SharedKey } from './shared-keys.js';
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
  listInterfaces = networkInterfaces,
): string {
  const { host, port } = parseAddress(listen) ?? {};
  if (host === undefined || port === undefined) return listen;
  if (isLoopbackHost(host) || clusterKey !== null || insecure) return listen;
  if (host === ANY_HOST && hasNoNetwork(listInterfaces))
    return formatAddress({ host: '127.0.0.1', port });
  const message =
    `at ${listen} other machines can reach this process, and it has no cluster key: give it ` +
    '--cluster-key FILE ("hearsay key make FILE" makes one), or --insecure to accept any connection';
  throw new HearsayError('INVALID', message);
}

function hasNoNetwork(listInterfaces: typeof networkInterfaces): boolean {
  try {
    return Object.values(listInterfaces()).every((each) => each?.every(({ internal }) => internal));
  } catch {
    // Linux lists interfaces through a netlink socket, which a sandbox may forbid.
    return false;
  }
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

type OnProblem = (words: string) => void;

/** Returns a getter for the file's current cluster keys. Throws INVALID if the file has no key. */
export const openKeys = (path: string, onProblem: OnProblem): (() => readonly SharedKey[]) =>
  open(path, onProblem, readKeys);

/** The same for tokens. */
export const openTokenKeys = (path: string, onProblem: OnProblem): (() => TokenKeys) =>
  open(path, onProblem, readTokenKeys);

export type ClusterKeyFile =
  | { readonly credential: () => BranchCredential }
  | { readonly shared: () => TokenKeys & OfficeIdentity };

/** Opens a `--cluster-key` once, because it may be a pipe. The file keeps the kind that it has now. */
export function openClusterKey(path: string, onProblem: OnProblem): ClusterKeyFile {
  let isOfBranch: boolean | undefined;
  const read = open(path, onProblem, (text) => {
    isOfBranch ??= isCredential(text);
    if (isCredential(text) && !isOfBranch) throw new Error('restart to use a credential');
    if (isOfBranch) return readCredential(text, path);
    return { ...readTokenKeys(text, path), ...readOfficeIdentity(text, path) };
  });
  return 'branch' in read()
    ? { credential: read as () => BranchCredential }
    : { shared: read as () => TokenKeys & OfficeIdentity };
}

/**
 * Whether `text` stops inside a line of the previous text. The first 32 characters of a key would pass as a new key,
 * and every connection that uses the whole key would end.
 */
function isCutShort(text: string, previous: string): boolean {
  const last = text.slice(text.lastIndexOf('\n') + 1).trim();
  const lines = previous.split('\n').map((line) => line.trim());
  return last !== '' && !lines.includes(last) && lines.some((line) => line.startsWith(last));
}

function open<Keys>(
  path: string,
  onProblem: OnProblem,
  readText: (text: string, place: string) => Keys,
): () => Keys {
  let previous = '';
  const read = (text = ''): Keys => {
    if (isCutShort(text, previous)) throw new Error('the file ends in the middle of a line');
    const keys = readText(text, path);
    previous = text;
    return keys;
  };
  try {
    return freshFiles({ paths: [path], read, onProblem });
  } catch (cause) {
    if (cause instanceof HearsayError) throw cause;
    const words = `the key file ${path} cannot be read (${thrownText(cause)})`;
    throw new HearsayError(
      'INVALID',
      `${withoutSecretPaths(words, [path])}: "hearsay key make FILE" makes one, and "hearsay enrol" makes the credential of a branch`,
    );
  }
}
