/** Lists, resubmits and discards the unsettled updates of a whole cluster (rule D13). */

import { LIMITS } from '../../base/limits.js';
import type { UnsettledUpdate } from '../../wire/messages/membership.js';
import type { BackupClient } from '../api.js';
import { listHeld, type Listing } from './held-updates.js';

type Operator = Pick<BackupClient, 'status' | 'unsettledAt'>;

export interface HeldUpdate extends UnsettledUpdate {
  /** The replicas that keep the update. */
  readonly replicas: string[];
}

export const listUnsettled = async (client: Operator): Promise<Listing<UnsettledUpdate>> =>
  listHeld(await client.status(), 'unsettledUpdates', (name, from: number = 0) =>
    client.unsettledAt(name, { action: 'list', ids: [], from }),
  );

/** Further holders discard an update before its first holder acts, so that an interrupted run doubles nothing. */
export async function settleUpdates(
  client: Operator,
  action: 'resubmit' | 'discard',
  updates: readonly HeldUpdate[],
): Promise<void> {
  for (const batch of batchesOf(updates)) {
    const idsAt = (name: string): string[] =>
      batch.flatMap(({ id, replicas }) => (replicas.includes(name) ? [id] : []));
    const [first = '', ...further] = new Set(batch.flatMap(({ replicas }) => replicas));
    for (const name of further)
      await client.unsettledAt(name, { action: 'discard', ids: idsAt(name), from: 0 });
    await client.unsettledAt(first, { action, ids: idsAt(first), from: 0 });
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
