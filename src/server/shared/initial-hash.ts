/**
 * Decides whether an `--import` is the import with which a cluster began. A later release may read the same files
 * differently, so a founder records their digest beside the state's hash: `STATE+FILES`.
 */

import { isRestoredCluster } from '../../base/ids.js';
import { OTHER_INITIAL_STATE } from '../../compat/wording.js';

/** Stands for the files of a cluster that was founded without an import. */
const NO_FILES = 'none';

/** What this release makes of an `--import`. */
export interface Import {
  /** Null if this release cannot read the files. */
  readonly stateHash: string | null;
  /** Null if the state was not built from files, such as a backup. */
  readonly filesHash: string | null;
}

export interface Beginning {
  readonly initialHash: string;
  readonly clusterId: string | null;
}

export const foundersHash = (stateHash: string, filesHash: string | null): string =>
  `${stateHash}+${filesHash ?? NO_FILES}`;

export const stateHashIn = (initialHash: string): string => initialHash.replace(/\+.*/, '');

/** `unknown` if the states differ and no digest shows why. Some older data have no digest. */
export function compareImport(
  { stateHash, filesHash }: Import,
  { initialHash, clusterId }: Beginning,
): 'same state' | 'same files' | 'unknown' | 'other' {
  const [firstState, firstFiles] = initialHash.split('+');
  if (stateHash === firstState) return 'same state';
  if (filesHash === firstFiles) return 'same files';
  if (firstFiles === NO_FILES || isRestoredCluster(clusterId ?? '')) return 'other';
  // A failed import may not have opened all its files.
  if (stateHash === null) return 'unknown';
  return filesHash !== null && firstFiles === undefined ? 'unknown' : 'other';
}

/** Explains why a replica ignores its `--import`. */
export const IGNORED_IMPORT = {
  'same files':
    "keeps the cluster's data: the cluster began with the files of --import, which were read differently then",
  unknown:
    "keeps the cluster's data and ignores --import: the cluster began with other files, or an earlier release " +
    'read these files differently. To begin with these files, found a new cluster',
} as const;

export const describeOtherImport = (name: string, given: string | null, first: string): string =>
  `${name} ${OTHER_INITIAL_STATE} ${stateHashIn(given ?? 'of unreadable files')}, the cluster began with ` +
  `${stateHashIn(first)}: leave --import out, because a joining replica copies the state of the cluster`;
