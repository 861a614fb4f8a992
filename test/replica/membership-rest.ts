/** Waits until the replicas of a cluster agree and have no work left. */

import type { FoundedCluster } from '../../lab/cores/founded-cluster.js';
import type { Node } from '../../lab/cores/node.js';
import { assert } from '../../src/base/assert.js';
import { isReservedOrigin } from '../../src/base/ids.js';
import type { ReplicaState } from '../../src/replica/state.js';

export function atRest(cluster: FoundedCluster, withinMs = 40_000): void {
  const endMs = cluster.time.nowMs + withinMs;
  for (let why = unrest(cluster); why !== null; why = unrest(cluster)) {
    assert(cluster.time.nowMs < endMs, `no rest: ${why}`);
    cluster.run(50);
  }
}

/** Describes why the cluster is not at rest, or returns null. */
function unrest(cluster: FoundedCluster): string | null {
  const { running, primary } = cluster;
  const first = primary?.state;
  if (primary === null || first == null) return 'there is no primary';
  const waiting = cluster.nodes.find(({ wants }) => wants !== null);
  if (waiting !== undefined) return `${waiting.place} waits for a snapshot`;
  for (const node of running) {
    const problem = problemAt(cluster, node, first);
    if (problem !== null) return `${node.place} ${problem}`;
    if (node.service.done.join() !== primary.service.done.join())
      return `${node.place} ordered otherwise`;
    const applied = [...node.service.applied].toSorted().join();
    if (applied !== [...primary.service.applied].toSorted().join())
      return `${node.place} applied otherwise`;
  }
  const { members } = first.membership.configuration;
  const missing = members.find(({ id }) =>
    running.every(({ state }) => state?.self.memberId !== id),
  );
  if (missing !== undefined) return `${missing.id} is a member and does not run`;
  const origins = new Set(running.map(({ state }) => state?.self.origin));
  const long = [...first.value.value()].find(
    ([origin]) => !isReservedOrigin(origin) && !origins.has(origin),
  );
  return long === undefined ? null : `timestamps still name ${long[0]}`;
}

function problemAt(cluster: FoundedCluster, node: Node, first: ReplicaState): string | null {
  const { state } = node;
  if (state === null) return null;
  const { membership, label, forced } = state;
  if (!cluster.isMember(node)) return 'is no member';
  if (!membership.isActivated) return `waits for epoch ${membership.configuration.epoch}`;
  if (!label.isStartGranted) return 'is not claimed';
  if (!state.counted) return 'is not counted';
  if (forced.log.commit !== first.forced.log.commit) return `knows ${forced.log.commit} entries`;
  if (keptWords(state) !== keptWords(first))
    return `knows other members: ${keptWords(state)} ${keptWords(first)}`;
  if (!state.value.value().equals(first.value.value())) {
    return `has another value: ${words(state)} and ${words(first)}`;
  }
  if (!state.durable.value().equals(first.durable.value())) return 'holds something else';
  if (state.waitingById.size + forced.pending.size > 0) return 'has requests waiting';
  if (node.takenOver.length > 0) return 'has updates to give back';
  return null;
}

const words = ({ value }: ReplicaState): string =>
  [...value.value()]
    .map((part) => part.join(':'))
    .toSorted()
    .join(' ');

/** Describes the membership with sorted lists, because their order differs between replicas. */
function keptWords({ membership }: ReplicaState): string {
  const { configuration, settled, dropped, retired, cut } = membership.kept();
  const sorted = (of: readonly string[]): string => of.toSorted().join(' ');
  const cutWords = sorted([...cut].map((part) => part.join(':')));
  return JSON.stringify([
    configuration,
    cutWords,
    sorted(settled.map(([origin, { final }]) => `${origin}:${final}`)),
    sorted(dropped.map(({ origin, final }) => `${origin}:${final}`)),
    sorted(retired.map(([id]) => id)),
  ]);
}
