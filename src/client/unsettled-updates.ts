/** Lists, resubmits and discards the unsettled updates of a whole cluster (rule D13). */

import { HearsayError } from '../base/errors.js';
import { LIMITS } from '../base/limits.js';
import type { UnsettledPage, UnsettledUpdate } from '../wire/membership-messages.js';
import type { BackupClient } from './api.js';
import { operableIn } from './member-notes.js';

type Operator = Pick<BackupClient, 'status' | 'unsettledAt'>;

export interface HeldUpdate extends UnsettledUpdate {
  /** The replicas that keep the update. */
  readonly replicas: string[];
}

export interface UnsettledListing {
  /** Oldest first. */
  readonly updates: readonly HeldUpdate[];
  /** Members that could not be asked. */
  readonly unreachable: readonly string[];
}

export async function listUnsettled(client: Operator): Promise<UnsettledListing> {
  const replicas = operableIn(await client.status());
  const byId = new Map<string, HeldUpdate>();
  const unreachable: string[] = [];
  for (const { name, status, unsettledUpdates = 0 } of replicas) {
    if (status.value === 'UNREACHABLE') unreachable.push(name);
    for (let from = unsettledUpdates > 0 ? 0 : null; from !== null; ) {
      const page: UnsettledPage = await client.unsettledAt(name, { action: 'list', ids: [], from });
      for (const update of page.updates) {
        const holders = [...(byId.get(update.id)?.replicas ?? []), name];
        byId.set(update.id, { ...update, replicas: holders });
      }
      from = page.next;
    }
  }
  if (unreachable.length === replicas.length)
    throw new HearsayError('UNAVAILABLE', 'no replica can be reached; see hearsay status');
  const updates = [...byId.values()].sort((one, other) => one.timeMs - other.timeMs);
  return { updates, unreachable };
}

/** Further holders discard an update before its first holder acts, so that an interrupted run doubles nothing. */
export async function settleUpdates(
  client: Operator,
  action: 'resubmit' | 'discard',
  updates: readonly HeldUpdate[],
): Promise<void> {
  for (const batch of batchesOf(updates)) {
    const ids = batch.map(({ id }) => id);
    const [first = '', ...further] = new Set(batch.flatMap(({ replicas }) => replicas));
    for (const name of further) await client.unsettledAt(name, { action: 'discard', ids, from: 0 });
    await client.unsettledAt(first, { action, ids, from: 0 });
  }
}

/** Splits the updates into runs that have the same first holder. */
function batchesOf(updates: readonly HeldUpdate[]): HeldUpdate[][] {
  const batches: HeldUpdate[][] = [];
  for (const update of updates) {
    const last = batches.at(-1) ?? [];
    const fits = last.length < LIMITS.unsettledBatch && last[0]?.replicas[0] === update.replicas[0];
    if (fits) last.push(update);
    else batches.push([update]);
  }
  return batches;
}
