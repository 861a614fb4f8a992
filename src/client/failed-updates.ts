/** Lists, retries and discards the failed updates of a whole cluster (rule A19). */

import { HearsayError } from '../base/errors.js';
import { NOW } from '../base/operation-description.js';
import { DISCARD, type FailedUpdate, RETRY } from '../wire/failed-updates.js';
import type { BackupClient } from './api.js';
import { operableIn } from './member-notes.js';

type Operator = Pick<BackupClient, 'status' | 'query' | 'update' | 'failedUpdatesAt'>;

export interface ListedUpdate extends FailedUpdate {
  /** The replicas at which the update failed. */
  readonly replicas: string[];
}

export interface FailedListing {
  /** Oldest first. */
  readonly updates: readonly ListedUpdate[];
  /** Members that could not be asked. */
  readonly unreachable: readonly string[];
}

/** Asks every member, since an update may fail at one replica only. */
export async function listFailed(client: Operator): Promise<FailedListing> {
  const replicas = operableIn(await client.status());
  const byId = new Map<string, ListedUpdate>();
  const unreachable: string[] = [];
  for (const { name, status, failedUpdates } of replicas) {
    if (status.value === 'UNREACHABLE') unreachable.push(name);
    if ((failedUpdates ?? 0) === 0) continue;
    for await (const update of failedAt(client, name)) {
      const listed = byId.get(update.id) ?? { ...update, replicas: [] };
      listed.replicas.push(name);
      byId.set(update.id, listed);
    }
  }
  if (unreachable.length === replicas.length) {
    throw new HearsayError('UNAVAILABLE', 'no replica can be reached; see hearsay status');
  }
  return {
    updates: [...byId.values()].sort((one, other) => one.timeMs - other.timeMs),
    unreachable,
  };
}

async function* failedAt(client: Operator, replica: string): AsyncGenerator<FailedUpdate> {
  for (let after: string | null = ''; after !== null; ) {
    const page = await client.failedUpdatesAt(replica, after);
    yield* page.updates;
    after = page.next;
  }
}

const POLL_MS = 50;
const POLLS_MAX = 200;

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
    const { members } = await client.status();
    if (members.every(({ valueTS }) => valueTS === null || forcedPosition(valueTS) >= position)) {
      return listFailed(client);
    }
    await pause(POLL_MS);
  }
  throw new HearsayError(
    'TIMEOUT',
    `the ${action} is committed, but a replica has not executed it yet; list the failed updates again later`,
  );
}

/** How far a timestamp reaches in the forced log. */
const forcedPosition = (timestamp: Readonly<Record<string, number>>): number =>
  Math.max(
    0,
    ...Object.entries(timestamp).map(([origin, count]) => (origin.startsWith('!') ? count : 0)),
  );
