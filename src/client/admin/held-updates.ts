/** Collects the unsettled or failed updates that the replicas of a cluster hold, including its branches (rule K12). */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { ClusterStatus } from '../api.js';
import { operableIn } from '../status/member-notes.js';

interface Listed {
  readonly id: string;
  readonly operation: string;
  readonly args: unknown;
  readonly timeMs: number;
}

interface Page<Update, Cursor> {
  readonly updates: readonly Update[];
  readonly next: Cursor | null;
}

export interface Listing<Update> {
  /** Oldest first, each with the replicas that hold it. */
  readonly updates: readonly (Update & { readonly replicas: string[] })[];
  /** Members that could not be asked, and branches that have not listed all that they have reported. */
  readonly unreachable: readonly string[];
}

export async function listHeld<Update extends Listed, Cursor>(
  status: ClusterStatus,
  counted: 'unsettledUpdates' | 'failedUpdates',
  pageAt: (replica: string, cursor: Cursor | undefined) => Promise<Page<Update, Cursor>>,
): Promise<Listing<Update>> {
  const held = new Map<string, Update & { readonly replicas: string[] }>();
  /** Returns whether the replica has listed all its updates. */
  const collect = async (name: string, pages: number): Promise<boolean> => {
    let cursor: Cursor | undefined;
    for (let left = pages; left > 0; left--) {
      const { updates, next } = await pageAt(name, cursor);
      for (const update of updates) {
        // An id alone would let a branch pass its own update off as another replica's.
        const key = JSON.stringify([update.id, update.operation, update.args]);
        const listed = held.get(key) ?? { ...update, replicas: [] };
        if (!listed.replicas.includes(name)) listed.replicas.push(name);
        held.set(key, listed);
      }
      if (next === null) return true;
      cursor = next;
    }
    return false;
  };
  const replicas = operableIn(status);
  const unreachable = replicas.flatMap((each) =>
    each.status.value === 'UNREACHABLE' ? [each.name] : [],
  );
  if (unreachable.length === replicas.length)
    throw new HearsayError('UNAVAILABLE', 'no replica can be reached; see hearsay status');
  for (const replica of replicas) {
    if ((replica[counted] ?? 0) > 0) await collect(replica.name, Number.POSITIVE_INFINITY);
  }
  // Only the office may ask other branches.
  const branches = status.branch === undefined ? (status.branches ?? []) : [];
  for (const { name, health, absentSinceMs } of branches) {
    if ((health?.[counted] ?? 0) === 0) continue;
    const isListed =
      absentSinceMs === null && (await collect(name, LIMITS.branchPages).catch(asFalse));
    if (!isListed) unreachable.push(name);
  }
  return {
    updates: [...held.values()].sort((one, other) => one.timeMs - other.timeMs),
    unreachable,
  };
}

/** One branch must not hide the updates of the others. */
function asFalse(error: unknown): false {
  if (error instanceof HearsayError) return false;
  throw error;
}
