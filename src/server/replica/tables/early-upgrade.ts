/** Refuses a branch's upgrade to a build whose rows the office cannot store yet. That build could accept no such update (rule K8). */

import { FatalError } from '../../../base/errors.js';
import { type Name, nameOf } from '../../../base/ids.js';
import { listed } from '../../../base/text/phrases.js';
import { unstorableRowsOf } from '../../../engine/recorded/index.js';
import type { ReplicaHello } from '../../../wire/messages.js';
import type { ReplicaComponents, ReplicaInit } from '../components.js';
import type { PeerVersions } from '../peer-versions.js';
import { askMembersUntil, type AskedMember } from './ask-members.js';

/** Names the members that cannot store every row of this build, by their latest known starts. */
function obstaclesIn({ own, members }: PeerVersions): { name: Name; what: string }[] {
  return members.flatMap(({ name, signature: { version, layout } }) => {
    const what =
      version < own.version && layout && own.layout && unstorableRowsOf(own.layout, layout);
    return what ? { name, what } : [];
  });
}

function isUpgradedOrGone(member: Name, hello: ReplicaHello, version: number): boolean {
  if (hello.name === member) return hello.cluster.serviceVersion[1] >= version;
  const { members, known } = hello;
  if (!members.some(({ name }) => name === member)) return true;
  return (
    known?.replicas.some((each) => nameOf(each.id) === member && each.version >= version) === true
  );
}

/** Rejects with FatalError. Call it before the journal has this build's signature. */
export async function expectOfficeUpgraded(
  components: ReplicaComponents,
  init: ReplicaInit,
  peers: PeerVersions,
  members: readonly AskedMember[],
): Promise<void> {
  const { own, previous } = peers;
  // A build that has run here may have converted the data, so a refusal would strand the branch.
  if (init.branch !== true || previous === null || previous.version >= own.version) return;
  let obstacles = obstaclesIn(peers);
  if (obstacles.length === 0) return;
  // A restored office is another cluster, which this branch can join only with the office's version.
  await askMembersUntil(components, { ...init.cluster, clusterId: null }, members, (hellos) => {
    for (const hello of hellos) {
      if (hello.cluster.clusterId === init.cluster.clusterId) peers.learnFrom(hello);
      obstacles = obstacles.filter(({ name }) => !isUpgradedOrGone(name, hello, own.version));
    }
    return obstacles.length === 0;
  });
  const [first] = obstacles;
  if (first === undefined) return;
  throw new FatalError(
    `version ${own.version} of the service writes ${first.what}, which ${listed(obstacles.map(({ name }) => name))} could not store when this branch last heard of the office; ` +
      `the data are unchanged: start version ${previous.version} again, and upgrade this branch after the office, while its link is up`,
  );
}
