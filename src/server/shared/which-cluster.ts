/**
 * Answers "which cluster is there?" (rule C1). A founder that lost its disk may have founded a second cluster beside
 * the first, so no process trusts the first replica that answers.
 *
 * - `surveyClusters`: a joiner asks every address, and joins only if all answers agree.
 * - `ClusterChoice`: a front end repeats that survey until they agree.
 * - `clusterMissing`, `isMissed`: a founder finds out that an older cluster lists it as a member.
 */

import { isRestoredCluster, type Name } from '../../base/ids.js';
import type { EventSink } from '../../platform/ports/event-sink.js';
import type { AddressSource } from '../../platform/runtime/address-book.js';
import { pause } from '../../platform/runtime/retry.js';
import type { Hello, ReplicaHello } from '../../wire/messages.js';
import { anonymous, askAll, type Network } from './ask.js';

/** After the first answer, the other replicas get this long. Healthy replicas take milliseconds. */
const SURVEY_PATIENCE_MS = 1000;
const SURVEY_PAUSE_MS = 1000;

export interface Survey {
  /** The only cluster; null if no replica answered, or if there is a conflict. */
  readonly clusterId: string | null;
  /** If several clusters answered: their ids and addresses, with the remedy. */
  readonly conflict: string | null;
}

export async function surveyClusters(
  network: Network,
  addresses: readonly string[],
): Promise<Survey> {
  const { hellos } = await askAll(anonymous(network, null), addresses, SURVEY_PATIENCE_MS);
  const replicasOf = (id: string): ReplicaHello[] =>
    hellos.filter(({ cluster }) => cluster.clusterId === id);
  const answered = new Set(hellos.map(({ cluster }) => cluster.clusterId));
  const ids = [...answered].filter((id) => !isSecondCluster(replicasOf(id), hellos));
  if (ids.length < 2) return { clusterId: ids[0] ?? null, conflict: null };
  const clusters = ids.map((id) => {
    const replicas = replicasOf(id).map(({ name, address }) => `${name} (${address})`);
    return `${id} at ${replicas.sort().join(', ')}`;
  });
  const conflict =
    `there are two clusters at the addresses given, ${clusters.sort().join(' and ')}: ` +
    'stop one of them, or name the right one with --cluster-id';
  return { clusterId: null, conflict };
}

/** True for a lone founder that another cluster lists as a member. It gives up as soon as it learns that. */
function isSecondCluster(
  [founder, ...others]: readonly ReplicaHello[],
  all: readonly ReplicaHello[],
): boolean {
  if (founder === undefined || others.length > 0 || founder.members.length > 1) return false;
  const own = { clusterId: founder.cluster.clusterId, initialHash: founder.initialHash };
  return all.some(
    (hello) => listsAmongOthers(hello, founder.name) && !isRestoredBeside(own, hello),
  );
}

/** Whether a cluster began with a backup, and the sender's cluster did not begin with that backup. */
export const isRestoredBeside = (
  { clusterId, initialHash }: { readonly clusterId: string | null; readonly initialHash: string },
  hello: ReplicaHello,
): boolean => isRestoredCluster(clusterId ?? '') && initialHash !== hello.initialHash;

/** True if the sender's cluster has several members, and `name` is one of them. */
export const listsAmongOthers = ({ members }: ReplicaHello, name: Name): boolean =>
  members.length > 1 && members.some((member) => member.name === name);

interface ClusterChoiceInit {
  readonly network: Network;
  readonly seeds: AddressSource;
  readonly sink: EventSink;
  /** Receives the only cluster, or null if no replica answered. */
  readonly onChosen: (clusterId: string | null) => void;
}

/** Chooses the cluster of a front end. While there are two clusters, the front end serves neither. */
export class ClusterChoice {
  readonly #init: ClusterChoiceInit;
  #isLooking = false;
  #isStopped = false;
  conflict: string | null = null;

  constructor(init: ClusterChoiceInit) {
    this.#init = init;
  }

  /** True if several addresses are known, which may belong to different clusters. */
  get isOpen(): boolean {
    return this.#init.seeds.addresses().length > 1;
  }

  /** Surveys until there is no conflict. Does nothing if a survey is running. */
  async look(): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    const { network, seeds, sink, onChosen } = this.#init;
    while (!this.#isStopped) {
      const { clusterId, conflict } = await surveyClusters(network, seeds.addresses());
      if (this.#isStopped) return;
      const isNew = conflict !== this.conflict;
      this.conflict = conflict;
      if (conflict === null) {
        this.#isLooking = false;
        return onChosen(clusterId);
      }
      if (isNew) sink.say('error', `serves no clients: ${conflict}`);
      await pause(network.scheduler, SURVEY_PAUSE_MS);
    }
  }

  stop(): void {
    this.#isStopped = true;
  }
}

/** An older cluster that lists this replica as a member. The journal stores it under these field names. */
export interface FirstCluster {
  readonly clusterId: string;
  /** Name and address of the member that reported the cluster. */
  readonly teller: string;
  /** The addresses of the other members. */
  readonly addresses: readonly string[];
}

/** Returns the sender's cluster if it lists `name` as a member and can be joined. */
export function clusterMissing(name: Name, service: string, hello: Hello): FirstCluster | null {
  if (hello.role !== 'replica' || hello.cluster.service !== service) return null;
  const { members, cluster, address } = hello;
  const names = members.map((member) => member.name);
  if (hello.name === name || !names.includes(name)) return null;
  const others = members.filter((member) => member.name !== name).map((each) => each.address);
  return {
    clusterId: cluster.clusterId,
    teller: `${hello.name} (${address})`,
    // No process dials a branch.
    addresses: [...new Set([hello.branch === undefined ? address : '', ...others])].filter(
      (each) => each !== '',
    ),
  };
}

/**
 * Asks the first cluster whether it still lists `name`. The hello with the newest epoch decides, because a member
 * that was offline may not know that `name` was retired.
 */
export async function isMissed(
  network: Network,
  name: Name,
  { clusterId, addresses }: FirstCluster,
  received: readonly Hello[] = [],
): Promise<boolean> {
  const { hellos } = await askAll(anonymous(network, clusterId), addresses);
  const [newest] = [...received, ...hellos]
    .filter((hello) => hello.role === 'replica')
    .sort((one, other) => other.cluster.epoch - one.cluster.epoch);
  return newest !== undefined && clusterMissing(name, network.service.name, newest) !== null;
}
