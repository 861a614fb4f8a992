/**
 * Keeps a session with its cluster. A known address may serve another cluster, after an ephemeral cluster restarts
 * or if the list mixes two clusters. The session's timestamps mean nothing there, so the client prefers its own
 * cluster while that can be found. A cluster restored from a backup knows the session's updates up to that backup.
 */

import { isContinued, isRefilledFrom } from '../base/ids.js';
import { UNKNOWN_CLUSTER } from '../wire/messages/hello.js';
import type { ClusterIdentity } from '../wire/messages.js';

/** A cluster that was not found for this long is given up for another one that answers. */
const PATIENCE_MS = 5000;

/** A front end that says hello. */
export interface Greeting {
  readonly address: string;
  readonly cluster: Pick<ClusterIdentity, 'clusterId'>;
  /** The normalized addresses of all known front ends. */
  readonly known: readonly string[];
  /** The session has seen something, or may have written it. */
  readonly hasPast: boolean;
  readonly nowMs: number;
}

export class OwnCluster {
  #id: string | null = null;
  #lostAtMs = 0;
  /** The addresses at which another cluster has answered since the connection was lost. */
  readonly #strangers = new Set<string>();
  readonly #onChanged: (why: string, isRestored: boolean, isRefilled: boolean) => void;
  #changes = 0;

  /** `onChanged` is called when another cluster, or a restored one, replaces the session's cluster. */
  constructor(
    onChanged: (why: string, isRestored: boolean, isRefilled: boolean) => void = () => {},
  ) {
    this.#onChanged = onChanged;
  }

  /** How often the session's cluster was replaced, also before the session had seen anything. */
  get changes(): number {
    return this.#changes;
  }

  /** Sets the cluster that the session has used before. */
  expect(clusterId: string | null): void {
    this.#id = clusterId;
  }

  /** Records when the connection was lost. */
  lost(nowMs: number): void {
    this.#lostAtMs = nowMs;
  }

  /** Explains why this front end is skipped for now; null if the client may use it. */
  objectionTo(greeting: Greeting): string | null {
    const { address, known, hasPast, nowMs } = greeting;
    const { clusterId } = greeting.cluster;
    const own = this.#id;
    if (clusterId === UNKNOWN_CLUSTER) {
      // A request sent now might reach another cluster.
      return hasPast && own !== null ? `${address} has not found its replicas yet` : null;
    }
    this.#strangers.add(address);
    const isOwn = own === null || clusterId === own;
    const isGone =
      known.every((each) => this.#strangers.has(each)) || nowMs - this.#lostAtMs >= PATIENCE_MS;
    const words = `${address} serves cluster ${clusterId}; cluster ${own}, which this client has seen, is not there`;
    if (!isOwn && hasPast && !isGone) return words;
    this.#strangers.clear();
    this.#id = clusterId;
    if (isOwn) return null;
    this.#changes++;
    if (!hasPast) return null;
    const isRestored = isContinued(own, clusterId);
    const isRefilled = isRefilledFrom(clusterId, own);
    const fate = isRefilled ? 'its branches refill it' : 'later updates are lost';
    const whatFollows = isRestored
      ? `the new cluster was restored from a backup, and ${fate}`
      : 'the client starts a new session, without that data';
    this.#onChanged(`${words} any more: ${whatFollows}`, isRestored, isRefilled);
    return null;
  }
}
