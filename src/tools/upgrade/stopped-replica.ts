/** Reads and converts the directory of a replica that does not run. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { HearsayError } from '../../base/errors.js';
import { type MemberId, memberIdOf, type Name } from '../../base/ids.js';
import { markConverted } from '../../engine/releases/index.js';
import { openStateIn } from '../../engine/sqlite/pages/state-places.js';
import { SnapshotFiles } from '../../platform/journal/level-journal.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { Journal } from '../../platform/ports/journal.js';
import { type RecoveredReplica, recoverReplica } from '../../server/replica/disk/recovery.js';
import { encodeSnapshot, NO_DATABASE, packSnapshot } from '../../server/replica/disk/snapshot.js';
import { ReplicaDirectory } from '../../server/storage/replica-directory.js';
import { correctionsIn } from './advice.js';
import type { OldService } from './old-service.js';
import { openOldState } from './old-state.js';

export interface ReplicaPlace {
  readonly old: OldService;
  readonly data: string;
  readonly name: Name;
  readonly isBranch: boolean;
  /** The value of `--state`. Only a URL counts, because the directory shows the other places. */
  readonly state: string | undefined;
}

/** Returns where the state is now. A move would change what edition 1 computes. */
export function stateOf({ data, name, state = 'memory' }: ReplicaPlace): string {
  if (existsSync(join(data, name, 'state'))) return 'disk';
  return state === 'disk' ? 'memory' : state;
}

export function openStateOf(place: ReplicaPlace, member: MemberId): Promise<StateDatabase> {
  const [state, folder] = [stateOf(place), join(place.data, place.name, 'state')];
  const openPages = (): Promise<StateDatabase> => openStateIn(state, { folder, member });
  return openOldState(place.old.edition, state === 'memory' ? null : openPages);
}

export interface StoppedReplica {
  readonly journal: Journal;
  /** Holds the newest snapshot. */
  readonly database: StateDatabase;
  readonly recovered: RecoveredReplica;
}

export async function inStoppedReplica<Result>(
  place: ReplicaPlace,
  use: (replica: StoppedReplica) => Promise<Result>,
): Promise<Result> {
  const { old, name, isBranch } = place;
  const path = join(place.data, name);
  const directory = new ReplicaDirectory({ path, service: old.service.name, name });
  let database: StateDatabase | undefined;
  try {
    const opened = existsSync(path) ? await directory.open() : null;
    if (opened === null)
      throw new HearsayError('INVALID', `${path} holds no replica: check --data and --name`);
    const { journal, identity } = opened;
    database = await openStateOf(place, memberIdOf(name, identity.nonce));
    const recovered = await recoverReplica(journal, database, undefined, isBranch);
    return await use({ journal, database, recovered });
  } finally {
    database?.close();
    await directory.release();
  }
}

/** Archives the directory of an unfinished rejoin. The present identity has all its updates, and begins again (rule D12). */
export async function putAwaySuccessor({ old, data, name }: ReplicaPlace): Promise<void> {
  const path = join(data, name);
  const successor = new ReplicaDirectory({ path, service: old.service.name, name }).successor();
  if (existsSync(successor.where)) await successor.putAway();
}

/**
 * Marks the newest snapshot, and drops all others, so that no start replays a call that has run. Returns the statements that
 * correct the rows. A repeat is harmless.
 */
export async function convertSnapshot(
  { old, data, name }: ReplicaPlace,
  { journal, database, recovered }: StoppedReplica,
): Promise<string[]> {
  const { snapshot, place, lastGroup } = recovered;
  const { kept } = database;
  old.service.bringForward(database, true, true);
  markConverted(database, old.service.version - (old.hasAdopted ? 1 : 0));
  if (kept === undefined) {
    const bytes = packSnapshot(snapshot, database.fileView(), place.transitions);
    await journal.saveSnapshot({ throughGroup: lastGroup, bytes });
  } else await kept.freeze()(encodeSnapshot(snapshot, NO_DATABASE, place.transitions));
  const files = new SnapshotFiles(join(data, name, 'journal', 'snapshots'));
  await files.removeBefore(kept === undefined ? lastGroup : Number.POSITIVE_INFINITY);
  return old.edition === 1 ? correctionsIn(database) : [];
}
