/** Checks that both ends of a connection agree on protocol, service and cluster (rule I). */

import { HearsayError } from '../../base/errors.js';
import type { Service } from '../../engine/service/define.js';
import { UNKNOWN_CLUSTER } from '../../wire/messages/hello.js';
import type { ClusterIdentity } from '../../wire/messages.js';

/** The identity of a cluster. The sender of a hello fills in the epoch. */
export function foundedCluster(
  service: Service,
  clusterId: string,
  generation: number,
): ClusterIdentity {
  return { clusterId, generation, epoch: 0, ...serviceIdentity(service) };
}

/** The identity of a service in a hello: both ends must run the same one. */
export const serviceIdentity = (service: Service) => ({
  service: service.name,
  serviceVersion: [service.oldestVersion, service.version] as const,
  schemaHash: service.schemaHash,
});

export { UNKNOWN_CLUSTER };

export type ServiceIdentity = Pick<ClusterIdentity, 'service' | 'serviceVersion' | 'schemaHash'>;

/** Why two ends cannot run one service together, or null. */
export function serviceMismatch(own: ServiceIdentity, other: ServiceIdentity): HearsayError | null {
  if (own.service !== other.service) {
    return new HearsayError(
      'INVALID',
      `the peer runs service ${other.service}, this process ${own.service}; give all processes the same --service`,
    );
  }
  const [low, high] = other.serviceVersion;
  const [ownLow, ownHigh] = own.serviceVersion;
  if (low > ownHigh || high < ownLow) {
    return new HearsayError(
      'VERSION',
      `the peer supports version ${low} to ${high} of service ${own.service} (schema ${other.schemaHash}), ` +
        `this process ${ownLow} to ${ownHigh} (schema ${own.schemaHash}); upgrade the older side`,
    );
  }
  if (high === ownHigh && other.schemaHash !== own.schemaHash) {
    return new HearsayError(
      'VERSION',
      `version ${high} of service ${own.service} has different tables at the peer (schema ${other.schemaHash}) than ` +
        `in this process (schema ${own.schemaHash}); run the same code everywhere: changed tables need a new version`,
    );
  }
  return null;
}

/** Returns the reason why the peer does not belong to this cluster, or null. */
export function clusterMismatch(own: ClusterIdentity, other: ClusterIdentity): HearsayError | null {
  const mismatch = serviceMismatch(own, other);
  if (mismatch !== null) return mismatch;
  if (other.clusterId === UNKNOWN_CLUSTER) return null;
  // Generations may differ: an outdated replica must learn that it is retired, and a front end adopts the latest.
  if (own.clusterId !== other.clusterId) {
    return new HearsayError(
      'INVALID',
      `the peer belongs to cluster ${other.clusterId}, this process to ${own.clusterId}; correct --join or --members`,
    );
  }
  return null;
}
