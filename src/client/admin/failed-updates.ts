/** Lists, retries and discards the failed updates of a whole cluster (rule A19). */

import { HearsayError } from '../../base/errors.js';
import { NOW } from '../../base/operation-description.js';
import type { BranchStatus } from '../../base/peer-lag.js';
import { DISCARD, type FailedUpdate, RETRY } from '../../wire/failed-updates.js';
import type { BackupClient } from '../api.js';
import { listHeld, type Listing } from './held-updates.js';

type Operator = Pick<BackupClient, 'status' | 'query' | 'update' | 'failedUpdatesAt'>;

export interface ListedUpdate extends FailedUpdate {
  /** The replicas at which the update failed. */
  readonly replicas: string[];
}

export type FailedListing = Listing<FailedUpdate>;

/** Asks every replica, since an update may fail at one replica only. */
export const listFailed = async (client: Operator): Promise<FailedListing> =>
  listHeld(await client.status(), 'failedUpdates', (name, after: string = '') =>
    client.failedUpdatesAt(name, after),
  );

const POLL_MS = 50;
const POLLS_MAX = 200;

/** A branch confirms its position only every few seconds. */
const BRANCH_POLLS = 100;

/** Retries or discards updates in the given order. Returns the updates that are failed afterwards. */
export async function resolveFailed(
  client: Operator,
  action: 'retry' | 'discard',
  ids: readonly string[],
  pause: (ms: number) => Promise<void>,
): Promise<FailedListing> {
  // Puts the failed updates into this session's dependencies, so that no replica resolves one before it has it.
  await client.query(NOW.name);
  const { name } = action === 'retry' ? RETRY : DISCARD;
  let position = 0;
  for (const id of ids) position = forcedPosition((await client.update(name, { id })).timestamp);
  for (let polls = 0; polls < POLLS_MAX; polls++) {
    const { members, branches = [] } = await client.status();
    const isDone = members.every(
      ({ valueTS }) => valueTS === null || forcedPosition(valueTS) >= position,
    );
    if (isDone && (polls >= BRANCH_POLLS || !branches.some(mayLackResolution)))
      return listFailed(client);
    await pause(POLL_MS);
  }
  throw new HearsayError(
    'TIMEOUT',
    `the ${action} is committed, but a replica has not executed it yet; list the failed updates again later`,
  );
}

const mayLackResolution = ({ absentSinceMs, records, health }: BranchStatus): boolean =>
  absentSinceMs === null && records > 0 && (health?.failedUpdates ?? 0) > 0;

/** How far a timestamp reaches in the forced log. */
const forcedPosition = (timestamp: Readonly<Record<string, number>>): number =>
  Math.max(
    0,
    ...Object.entries(timestamp).map(([origin, count]) => (origin.startsWith('!') ? count : 0)),
  );
