/** Decides whether a front end leaves its cluster for another. The driver then reports `cluster-left`. */

import type { Name } from '../base/ids.js';
import type { FrontendState } from './state.js';

/** What a front end knows of a replica of another cluster. */
interface Stranger {
  readonly name: Name;
  /** Whether the other cluster lists this member beside further members. */
  readonly lists: (member: Name) => boolean;
}

/**
 * Whether a lone founder has given up the front end's cluster for the stranger's (rule C1). That is certain if the
 * stranger is that founder. Otherwise the front end only leaves a cluster whose data no session has seen.
 */
export function isGivenUpFor(state: FrontendState, stranger: Stranger, isSeen: boolean): boolean {
  const [only, ...others] = state.known?.configuration.members ?? [];
  if (others.length > 0) return false;
  return (
    only === undefined || only.name === stranger.name || (stranger.lists(only.name) && !isSeen)
  );
}
