/**
 * Changes of the members, under load and among other faults: replicas that join and leave, that are
 * retired while they are away or cut off, and primaries that die in the middle of it.
 */

import { between, drawCutMs, split } from '../../faults/partitions.js';
import { drawMs, processNames } from '../../faults/scene.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import type { SimulatedScene } from '../scene.js';
import type { FaultKind } from './fault.js';

/** The largest clusters that plain joins and disturbed joins create. */
const MEMBERS_MOST = 9;
const MEMBERS_MANY = 7;

/** A fault waits this long for its change. The change may complete later. */
const CHANGE_PATIENCE_MS = 12_000;

/** Frames and writes after which a primary dies in the middle of a change. */
const ACTIONS_MOST = 60;

/** Starts a new replica, without waiting until it is a member. */
async function add(scene: SimulatedScene): Promise<ReplicaHost | null> {
  const { world } = scene;
  if (world.replicas.length >= MEMBERS_MOST) return null;
  const host = world.addReplica();
  scene.note(`${host.name} joins`);
  await scene.bringUp(host);
  return host;
}

const join: FaultKind = {
  name: 'replica joins',
  replicasAtLeast: 1,
  needsDynamicMembers: true,
  changesMembers: true,
  async strike(scene) {
    const host = await add(scene);
    if (host === null) return false;
    await scene.waitFor(() => host.isMember, CHANGE_PATIENCE_MS);
    return true;
  },
};

const leave: FaultKind = {
  name: 'replica leaves',
  replicasAtLeast: 2,
  needsDynamicMembers: true,
  changesMembers: true,
  async strike(scene) {
    const { world } = scene;
    const host = scene.pickReplicaHost();
    if (host === undefined || !host.isMember) return false;
    if (world.replicas.length <= scene.leastReplicas) {
      const newcomer = await add(scene);
      if (newcomer === null) return false;
      await scene.waitFor(() => newcomer.isMember, CHANGE_PATIENCE_MS);
      if (!newcomer.isMember || !host.isMember) return false;
    }
    scene.note(`${host.name} is to leave`);
    if (!(await scene.retire(host, false))) return false;
    await scene.waitFor(() => !host.isUp, CHANGE_PATIENCE_MS);
    return true;
  },
};

/** The operator retires a dead replica, which then restarts. */
const retiredWhileAway: FaultKind = {
  name: 'retired while away',
  replicasAtLeast: 3,
  needsDynamicMembers: true,
  changesMembers: true,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.pickReplicaHost();
    if (host === undefined || !host.isMember || !scene.mayRetire) return false;
    scene.note(`${host.name} is killed, and retired`);
    await host.crash();
    await world.pause(drawMs(random, 0, 1000));
    const isRetired = await scene.retire(host, false);
    await world.pause(drawMs(random, 0, random.pick([200, 4000])));
    await scene.bringUp(host);
    return isRetired;
  },
};

/** Front ends still reach the retired replica. Its acknowledgement counts as one copy at most. */
const retiredWhileCutOff: FaultKind = {
  name: 'retired while cut off',
  replicasAtLeast: 3,
  needsDynamicMembers: true,
  changesMembers: true,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.pickReplicaHost();
    if (host === undefined || !host.isMember || !scene.mayRetire) return false;
    const others = world.replicas.filter((other) => other !== host).map(({ name }) => name);
    scene.note(`${host.name} sees front ends only, and is retired`);
    const cutting = scene.cut(between([host.name], others), drawMs(random, 2000, 9000));
    await world.pause(drawMs(random, 0, 2500));
    const isRetired = await scene.retire(host, false);
    await cutting;
    return isRetired;
  },
};

/** Starts a join or a retirement. Returns null if neither is possible. Resolves to false if the request was lost. */
function beginChange(scene: SimulatedScene): Promise<boolean> | null {
  const { world, random } = scene;
  const leaver = scene.pickReplicaHost();
  const joins = world.replicas.length <= scene.leastReplicas || random.chance(1, 2);
  if (leaver === undefined || (joins && world.replicas.length >= MEMBERS_MANY)) return null;
  if (joins) return add(scene).then(() => true);
  const before = world.membershipCounts.configurations;
  return scene.retire(leaver, false).then(() => world.membershipCounts.configurations > before);
}

/** The primary dies at some point of a change. */
const primaryDiesInChange: FaultKind = {
  name: 'primary dies in a change',
  replicasAtLeast: 2,
  needsDynamicMembers: true,
  changesMembers: true,
  async strike(scene) {
    const { world, random } = scene;
    const primary = scene.primaryHost;
    const change = primary === undefined ? null : beginChange(scene);
    if (primary === undefined || change === null) return false;
    await world.pause(drawMs(random, 0, random.pick([50, 500])));
    primary.crashAfter(1 + random.below(ACTIONS_MOST));
    await scene.waitFor(() => !primary.isUp, 1500);
    if (primary.isUp) await primary.crash();
    // If another fault killed the primary first, the countdown must not hit its next start.
    primary.crashAfter(Number.POSITIVE_INFINITY);
    scene.note(`${primary.name}, the primary, died between two effects of a change`);
    await world.pause(drawMs(random, 0, random.pick([200, 4000])));
    await scene.bringUp(primary);
    return change;
  },
};

/** The joining or leaving replica may be on either side. */
const partitionInChange: FaultKind = {
  name: 'partition in a change',
  replicasAtLeast: 2,
  needsDynamicMembers: true,
  changesMembers: true,
  async strike(scene) {
    const { world, random } = scene;
    const change = beginChange(scene);
    if (change === null) return false;
    await world.pause(drawMs(random, 0, random.pick([50, 600])));
    const [left, right] = split(random, processNames(scene));
    scene.note(`partition in a change: ${left.join(' ')} | ${right.join(' ')}`);
    await scene.cut(between(left, right), drawCutMs(scene));
    return change;
  },
};

/** Each start opens an origin and closes those of earlier starts. */
const manyRestarts: FaultKind = {
  name: 'many restarts',
  replicasAtLeast: 1,
  needsDynamicMembers: true,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.pickReplicaHost();
    if (host === undefined) return false;
    const starts = 2 + random.below(5);
    scene.note(`${host.name} is restarted ${starts} times`);
    for (let left = starts; left > 0; left--) {
      if (random.chance(1, 2)) await host.crash();
      else await host.shutDown();
      await scene.bringUp(host);
      await world.pause(drawMs(random, 100, 1500));
    }
    return true;
  },
};

/** A replica stays down while the logs of its peers grow past their limit. */
const longAbsence: FaultKind = {
  name: 'long absence',
  replicasAtLeast: 3,
  needsDynamicMembers: true,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.pickReplicaHost();
    if (host === undefined || world.replicas.length < 3 || !host.isMember) return false;
    scene.note(`${host.name} is away for long`);
    await host.crash();
    await world.pause(drawMs(random, 4000, CHANGE_PATIENCE_MS));
    await scene.bringUp(host);
    return true;
  },
};

export const memberFaults: readonly FaultKind[] = [
  join,
  leave,
  retiredWhileAway,
  retiredWhileCutOff,
  primaryDiesInChange,
  partitionInChange,
  manyRestarts,
  longAbsence,
];
