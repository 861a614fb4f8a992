/** Prepares a backup so that the branches of its cluster can refill the restored cluster (rule L6). */

import {
  compareNames,
  isName,
  markOfCluster,
  marksIn,
  memberOf,
  type Name,
  nameOf,
} from '../../base/ids.js';
import { orderedIn } from '../../log/forced-log.js';
import { membershipAfter } from '../../log/refill.js';
import type { DecodedSnapshot } from '../../server/replica/disk/snapshot.js';
import type { BackupHeader } from '../../server/storage/backup-file.js';
import type { Restored } from '../../server/storage/initial-state.js';
import { pastOf } from '../../server/replica/disk/restored-past.js';

type SnapshotState = DecodedSnapshot['state'];

/** Keeps a cluster's id within the 64 characters of a `Hearsay-Timestamp`. */
const MARKS_MOST = 3;

/** Lists the branches of a backup's cluster. A backup of 0.3.0 shows only those that have made an update. */
export function branchesOfBackup(header: BackupHeader, state: SnapshotState): Name[] {
  const { membership, valueTimestamp } = state;
  if (membership === null) return [];
  const { branches = [], clusterId } = header;
  const others = new Set([
    ...membership.configuration.members.map(({ id }) => id),
    ...membership.retired.map(([id]) => id),
  ]);
  // The dropped origins of a refilled cluster include those of its predecessor's members.
  const dropped =
    marksIn(clusterId).length > 0 ? [] : membership.dropped.map(({ origin }) => origin);
  const creators = [...dropped, ...[...valueTimestamp].map(([origin]) => origin)].flatMap(
    (origin) => {
      const id = memberOf(origin);
      return id === null || others.has(id) ? [] : [nameOf(id)];
    },
  );
  return [...new Set([...branches.filter(isName), ...creators])].sort(compareNames);
}

export function restoredFrom(
  header: BackupHeader,
  state: SnapshotState,
  refills: boolean,
): Restored {
  const { clusterId, takenAt, isRefilling = false } = header;
  const { membership, valueTimestamp } = state;
  if (!refills || membership === null) return { clusterId, takenAt, past: pastOf(state) };
  const awaited = (header.awaited ?? []).filter(isName);
  const members = new Set(membership.configuration.members.map(({ name }) => name));
  const names = new Set([...branchesOfBackup(header, state), ...awaited]);
  const after = membershipAfter({
    ...{ clusterId, valueTimestamp, membership, awaited },
    ordered: orderedIn(valueTimestamp),
    branches: [...names].filter((name) => !members.has(name)),
  });
  // The branches of an earlier cluster can still return, if the horizon has waited for them until the backup.
  const marks = [markOfCluster(clusterId), ...(isRefilling ? marksIn(clusterId) : [])];
  return { clusterId, takenAt, past: pastOf(state, after), refills: marks.slice(0, MARKS_MOST) };
}
