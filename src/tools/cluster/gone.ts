/** Finds the replicas that a recovery has left behind. The page and the terminal list them as gone. */

import type { Disturbed } from '../../client/api.js';

/** Returns the launcher's stopped replicas that are no members. A retired replica has left the launcher's list. */
export function goneReplicas(members: readonly string[], disturbed: Disturbed | null): string[] {
  if (disturbed === null || members.length === 0) return [];
  const { held } = disturbed;
  return Object.keys(held).filter((name) => name.startsWith('rm-') && !members.includes(name));
}

export const GONE_MEANING = 'lost for good: the cluster has continued without it';
