/** Reports what happens to a restored backup at a start, so that no restore is dropped silently (rule C1). */

import { HearsayError } from '../../../base/errors.js';
import { isOtherInitialState } from '../../../compat/wording.js';
import type { ReplicaHello } from '../../../wire/messages.js';
import type { FirstCluster } from '../../shared/which-cluster.js';
import type { RestoredBackup } from './components.js';

export const describeRestored = ({ takenAt }: RestoredBackup): string =>
  `the backup that was restored as of ${takenAt}`;

export const describeJoinWithBackup = (restored: RestoredBackup): string =>
  `joins only a cluster that began with ${describeRestored(restored)}, and copies its current state; ` +
  'to return to that backup, stop all other replicas and start this replica with --init';

export const describeOldCluster = ({ clusterId, teller }: FirstCluster): string =>
  `keeps the restored backup, but cluster ${clusterId} still runs at ${teller}: ` +
  'stop its replicas, empty their data folders, and start them with --join, which gives up the updates that the backup lacks';

/** Explains a joiner's error if the cluster did not begin with the restored backup. Returns other errors unchanged. */
export function withRestoreRemedy(error: unknown, restored: RestoredBackup | null): unknown {
  if (restored === null || !(error instanceof HearsayError)) return error;
  if (!isOtherInitialState(error.message)) return error;
  const message =
    `another cluster still runs, and joining it would drop ${describeRestored(restored)}. ` +
    'To use the backup, stop all replicas of that cluster, and start this replica with --init. ' +
    `To join that cluster instead, delete ${restored.file}`;
  return new HearsayError('INVALID', message, { cause: error });
}

export const describeRefill = ({ name, cluster }: ReplicaHello): string =>
  `${name} was restored as cluster ${cluster.clusterId}; this branch keeps serving, rejoins, and resubmits the updates that the backup lacks`;

export const describeNoRefill = ({ name, cluster }: ReplicaHello): string =>
  `${name} was restored as cluster ${cluster.clusterId}, which does not ask for the updates of this branch; ` +
  'they stay here until "hearsay restore --refill" restores a backup of this branch\'s cluster, or the backup that this cluster began with';
