/** Decides what a running identity does when it meets a replica of another cluster (rules C1, L6). */

import { isContinued, isRefilledFrom, marksIn } from '../../../base/ids.js';
import type { Identity } from '../../../platform/ports/replica-storage.js';
import type { Hello, ReplicaHello } from '../../../wire/messages.js';
import {
  clusterMissing,
  type FirstCluster,
  isMissed,
  isRestoredBeside,
} from '../../shared/which-cluster.js';
import type { ReplicaDriver } from '../driver.js';
import type { Written } from '../rejoin/second-cluster.js';
import type { LifecycleContext } from './context.js';
import { describeNoRefill, describeOldCluster, describeRefill } from './restored-start.js';

export type ClusterName = Pick<Identity, 'initialHash'> & { readonly clusterId: string };

/** This identity has founded a second cluster, although the first still lists its name. */
export interface SecondCluster {
  readonly first: FirstCluster;
  readonly written: Written;
}

/** Whether the branches of `own` are to resubmit their updates to the sender's cluster. */
export function asksForRefill(
  { cluster: { clusterId }, initialHash }: ReplicaHello,
  own: ClusterName,
): boolean {
  if (clusterId === own.clusterId) return false;
  // A second restore of one backup replaces the first.
  const isSecondTry = initialHash === own.initialHash && isContinued(clusterId, own.clusterId);
  return isRefilledFrom(clusterId, own.clusterId) || (isSecondTry && marksIn(clusterId).length > 0);
}

export class OtherClusters {
  readonly #context: LifecycleContext;
  readonly #identity: Identity;
  readonly #onSecondCluster: (found: SecondCluster) => void;
  #isChecking = false;
  #hasReported = false;

  constructor(
    context: LifecycleContext,
    identity: Identity,
    onSecondCluster: (found: SecondCluster) => void,
  ) {
    this.#context = context;
    this.#identity = identity;
    this.#onSecondCluster = onSecondCluster;
  }

  onHello(driver: ReplicaDriver, hello: Hello): void {
    const { isSuccessor, isBranch, isStopped } = this.#context;
    if (hello.role !== 'replica' || isSuccessor || isStopped) return;
    if (isBranch) this.#onOtherOffice(driver, hello);
    else void this.#onOtherMember(driver, hello);
  }

  #onOtherOffice(driver: ReplicaDriver, hello: ReplicaHello): void {
    const own = { ...this.#identity, clusterId: this.#context.clusterIdOf(this.#identity) };
    if (driver.hearsPrimary || !isContinued(own.clusterId, hello.cluster.clusterId)) return;
    if (asksForRefill(hello, own))
      driver.mustRejoin({ reason: 'restored', message: describeRefill(hello) });
    else this.#reportOnce(describeNoRefill(hello));
  }

  /** If the other cluster lists this replica, that cluster is the older one. */
  async #onOtherMember(driver: ReplicaDriver, hello: ReplicaHello): Promise<void> {
    const { components, init } = this.#context;
    // The launcher that drew the id of this cluster knows that it is the right one.
    if (init.cluster.clusterId !== null) return;
    const first = clusterMissing(init.name, components.service.name, hello);
    if (first === null || driver.written === null || this.#isChecking) return;
    if (isRestoredBeside(this.#identity, hello)) return this.#reportOnce(describeOldCluster(first));
    this.#isChecking = true;
    const isStillMissed = await isMissed(components, init.name, first, [hello]);
    this.#isChecking = false;
    const { written } = driver;
    if (isStillMissed && written !== null) this.#onSecondCluster({ first, written });
  }

  #reportOnce(line: string): void {
    if (!this.#hasReported) this.#context.components.sink.say('error', line);
    this.#hasReported = true;
  }
}
