/** Faults of branches (rules K). A plan with branches draws some of these on top of its other faults. */

import type { Origin } from '../../../src/base/ids.js';
import { CLUSTER_VERSIONS } from '../../../src/compat/release.js';
import type { BranchReport } from '../../../src/base/peer-lag.js';
import { between } from '../../faults/partitions.js';
import { drawMs } from '../../faults/scene.js';
import { converge } from '../checks/liveness.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import type { SimulatedScene } from '../scene.js';
import type { FaultKind } from './fault.js';

/** A fault waits this long for a change of the branches. The change may complete later. */
const CHANGE_PATIENCE_MS = 15_000;
/** Long enough for the members to seal and drop an origin. */
const NIGHT_MS = 14_000;
const BRANCHES_MOST = 5;
const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;

const branchFault = (
  name: string,
  strike: (scene: SimulatedScene, branch: ReplicaHost) => Promise<boolean>,
): FaultKind => ({
  name,
  replicasAtLeast: 1,
  async strike(scene) {
    if (scene.world.branches.length === 0) await open(scene);
    const ready = scene.world.branches.filter(({ isMember, isFrozen }) => isMember && !isFrozen);
    return ready.length > 0 && strike(scene, scene.random.pick(ready));
  },
});

const cutOff = (scene: SimulatedScene, { name }: ReplicaHost, forMs: number): Promise<void> =>
  scene.cut(between([name], scene.replicaNames), forMs);

async function restart(scene: SimulatedScene, host: ReplicaHost): Promise<void> {
  const { world, random } = scene;
  scene.note(`${host.name} is restarted`);
  if (random.chance(1, 2)) await host.shutDown();
  else {
    host.crashAfter(1 + random.below(30));
    await scene.waitFor(() => !host.isUp, 300, 10);
    await host.crash();
  }
  await world.pause(drawMs(random, 0, 300));
  await scene.bringUp(host);
}

const restarts = branchFault('restarts of a branch', async (scene, branch) => {
  const { world, random } = scene;
  const cutting = random.chance(1, 2) && cutOff(scene, branch, drawMs(random, 1000, 5000));
  for (let left = 1 + random.below(4); left > 0; left--) {
    await restart(scene, branch);
    await world.pause(drawMs(random, 100, 1500));
  }
  await cutting;
  return true;
});

/** Another site restarts meanwhile, so the members drop an origin whose records the branch lacks (rule K6). */
const absence = branchFault('absence of a branch', async (scene, branch) => {
  const { world, random } = scene;
  const isClosed = random.chance(1, 2);
  scene.note(`${branch.name} is ${isClosed ? 'closed' : 'cut off'} for the night`);
  const night = cutOff(scene, branch, drawMs(random, 3000, NIGHT_MS));
  if (isClosed) await branch.shutDown();
  await world.pause(drawMs(random, 200, 1500));
  const other = random.pick(world.sites);
  if (other !== branch && other.driver !== null && !other.isFrozen) await restart(scene, other);
  await night;
  await scene.bringUp(branch);
  return true;
});

const lostRelay = branchFault('branch loses some members', async (scene, { name }) => {
  const { random, replicaNames } = scene;
  const lost = replicaNames.filter((_, index) => index === 0 || random.chance(1, 3));
  scene.note(`${name} cannot reach ${lost.join(' ')}`);
  await scene.cut(between([name], lost), drawMs(random, 1000, 8000));
  return true;
});

/** The branch stores updates, but neither its answers nor its gossip arrive. The clients retry at other sites. */
const mutedBranch = branchFault('retries at another site', async (scene, branch) => {
  const { world, random, players } = scene;
  scene.note(`the answers and the gossip of ${branch.name} are lost`);
  const away = cutOff(scene, branch, drawMs(random, 2000, NIGHT_MS));
  await world.pause(drawMs(random, 100, 800));
  await scene.cut(
    players.map(({ host }) => [branch.name, host.name]),
    drawMs(random, 500, 3000),
  );
  await away;
  return true;
});

/** No peer notices that an old disk lacks a whole origin, so the operator follows the advice of the sessions' errors. */
async function retireIfForgetful(
  scene: SimulatedScene,
  branch: ReplicaHost,
  origins: readonly Origin[],
): Promise<string[]> {
  const { world } = scene;
  const held = Object.keys(branch.driver?.report(false)['valueTS'] ?? {});
  const isLost = (origin: Origin): boolean =>
    !held.includes(origin) && world.book.membership?.finalOf(origin) === null;
  if (!origins.some(isLost)) return [];
  scene.note(`${branch.name} is retired for its old disk, and joins again`);
  if (!(await scene.retire(branch, false))) return [`${branch.name} cannot be retired at rest`];
  await scene.waitFor(() => !world.isWanted(branch), CHANGE_PATIENCE_MS);
  world.readmit(branch);
  await scene.bringUp(branch);
  const { problem } = await converge(world, world.replicas, { isWhole: true });
  return problem === null ? [] : [`after the return of ${branch.name}: ${problem}`];
}

const oldDisk = branchFault('old disk of a branch', async (scene, branch) => {
  const { world, random } = scene;
  const copy = branch.copyDisk();
  if (copy === null) return false;
  scene.takeBranchLoss(branch);
  await world.pause(drawMs(random, 100, 3000));
  if (random.chance(1, 2)) await restart(scene, branch);
  await world.pause(drawMs(random, 100, 3000));
  scene.note(`the disk of ${branch.name} is put back as it was`);
  scene.takeBranchLoss(branch);
  await branch.stop();
  const origins = world.book.originsOf(branch.memberId);
  scene.checksAtRest.add(() => retireIfForgetful(scene, branch, origins));
  branch.putBack(copy);
  const cutting = random.chance(1, 2) && cutOff(scene, branch, drawMs(random, 500, 3000));
  await scene.bringUp(branch);
  await cutting;
  return true;
});

const lostDisk = branchFault('lost disk of a branch', async (scene, branch) => {
  const { world, random } = scene;
  // After a cut, the disk has the only copy of some updates, which the stores must send again (rule K13).
  const cutMs = random.pick([0, 1500]);
  const cutting = cutMs > 0 && cutOff(scene, branch, cutMs + 100);
  await world.pause(cutMs);
  scene.note(`${branch.name} loses its disk`);
  scene.takeBranchLoss(branch, { goesOn: false });
  await branch.stop();
  branch.loseDisk();
  await cutting;
  await scene.bringUp(branch);
  await scene.waitFor(() => branch.isMember, CHANGE_PATIENCE_MS);
  return true;
});

/** The branch may hold the only copy of its last records (rule L3). */
const damagedDisk = branchFault('damaged disk of a branch', async (scene, branch) => {
  const { world, random } = scene;
  const cutting = random.chance(2, 3) && cutOff(scene, branch, drawMs(random, 1000, 6000));
  await world.pause(drawMs(random, 100, 3000));
  await branch.stop();
  const { groups = [], trimmed = 0 } = branch.disk ?? {};
  if (groups.length === 0 || random.chance(1, 3)) {
    scene.note(`the snapshots of ${branch.name} are damaged`);
    branch.damageSnapshots();
  } else {
    const group = trimmed + 1 + random.below(groups.length);
    scene.note(`group ${group} in the journal of ${branch.name} is damaged`);
    scene.takeBranchLoss(branch);
    branch.damageGroup(group);
  }
  await scene.bringUp(branch);
  await cutting;
  return true;
});

async function open(scene: SimulatedScene): Promise<boolean> {
  const { world } = scene;
  if (world.branches.length >= BRANCHES_MOST) return false;
  const host = world.addBranch();
  scene.note(`${host.name} joins as a branch`);
  await scene.bringUp(host);
  await scene.waitFor(() => host.isMember, CHANGE_PATIENCE_MS);
  return true;
}

const leaves = branchFault('branch leaves', async (scene, branch) => {
  scene.note(`${branch.name} is to leave`);
  if (!(await scene.retire(branch, false))) return false;
  await scene.waitFor(() => !branch.isUp, CHANGE_PATIENCE_MS);
  return true;
});

/** The branch serves its clients meanwhile, and must hand in their updates when it returns (rule K7). */
const retiredWhileAway = branchFault('branch retired while away', async (scene, branch) => {
  const { world, random } = scene;
  const cutting = cutOff(scene, branch, drawMs(random, 5000, 9000));
  await world.pause(drawMs(random, 3000, 4000));
  scene.note(`${branch.name} is retired while it is cut off`);
  const isRetired = await scene.retire(branch, false);
  await cutting;
  return isRetired;
});

const withWrongClock = new WeakSet<ReplicaHost>();

/** The branch starts with a clock that is years off, with or without its link (rule K10). */
const deadBattery = branchFault('wrong clock of a branch', async (scene, branch) => {
  const { world, random } = scene;
  if (withWrongClock.has(branch)) return false;
  withWrongClock.add(branch);
  const { memberId } = branch;
  const byMs = random.pick([-8, -8, 1]) * YEAR_MS;
  scene.note(`the clock of ${branch.name} jumps by ${byMs / YEAR_MS} years`);
  const lasting = random.chance(1, 2)
    ? cutOff(scene, branch, drawMs(random, 1000, 5000))
    : world.pause(drawMs(random, 1000, 3000));
  branch.stepClock(byMs);
  await restart(scene, branch);
  await lasting;
  await world.pause(drawMs(random, 0, 2000));
  const { clockAheadMs = 0, clockDoubtedMs = byMs } = branch.driver?.figures ?? {};
  const errorMs = byMs - (clockDoubtedMs || clockAheadMs);
  // A new identity may have no data from which to continue. Other faults move clocks by hours.
  if (branch.memberId === memberId && Math.abs(errorMs) > DAY_MS)
    throw new Error(`K10: ${branch.name} dates updates ${errorMs} ms after the true time`);
  branch.stepClock(-byMs);
  withWrongClock.delete(branch);
  return true;
});

/** The office gets a release with a higher cluster version. One branch keeps its release to the end, and must not stop (rule K8). */
const newRelease = branchFault('new release', async (scene, older) => {
  const { world, random } = scene;
  const [oldest, newest] = world.versions;
  const id = older.memberId;
  if (newest > CLUSTER_VERSIONS[1] || id === null) return false;
  world.versions = [oldest, newest + 1];
  const others = [...world.machines.values()].filter((host) => host !== older);
  for (const host of others) host.versions = world.versions;
  const night = random.chance(1, 2) && cutOff(scene, older, drawMs(random, 1000, 5000));
  scene.note(`all sites but ${older.name} get a new release`);
  for (const host of others) if (world.sites.includes(host)) await restart(scene, host);
  await night;
  await restart(scene, older);
  scene.checksAtRest.add(() => upgradeLast(scene, older));
  return true;
});

async function upgradeLast(scene: SimulatedScene, older: ReplicaHost): Promise<string[]> {
  const { world } = scene;
  const [, wanted] = world.versions;
  const hasRisen = (): boolean => world.book.membership?.configuration.version === wanted;
  if (world.isWanted(older) && older.versions[1] < wanted) {
    if (hasRisen()) return [`K8: the cluster version has risen without ${older.name}`];
    older.versions = world.versions;
    await older.shutDown();
    await scene.bringUp(older);
  }
  const isDone = (): boolean => hasRisen() || world.book.membership?.absent !== undefined;
  if (!(await scene.waitFor(isDone, CHANGE_PATIENCE_MS)))
    return ['K8: all sites run the new release, but the cluster version stays'];
  const { problem } = await converge(world, world.replicas, { isWhole: true });
  return problem === null ? [] : [`after the upgrade of ${older.name}: ${problem}`];
}

/** An overlapping fault would enrol the branch again, while the other fault checks its revocation. */
const beingRevoked = new WeakSet<ReplicaHost>();

/** The branch serves its clients meanwhile, and hands in their updates under its next credential (rule M6). */
const revoked = branchFault('branch revoked', async (scene, branch) => {
  const { world, random } = scene;
  const { name, replica } = branch;
  if (world.keys === null || beingRevoked.has(branch)) return false;
  beingRevoked.add(branch);
  scene.note(`the credential of ${name} is revoked`);
  world.keys.revoke(replica);
  const informed = () =>
    world.replicas.filter(({ driver }) => driver?.credentials.get(replica) === null);
  await scene.waitFor(() => informed().length > 0, CHANGE_PATIENCE_MS);
  const members = informed().map((host) => ({
    host,
    driver: host.driver,
    frozenMs: host.frozenMs,
  }));
  await world.pause(drawMs(random, 1500, 4000));
  for (const { host, driver, frozenMs } of members) {
    if (host.driver !== driver || host.isFrozen || host.frozenMs !== frozenMs) continue;
    const { branches = [] } = (driver?.report(false) ?? {}) as {
      branches?: readonly BranchReport[];
    };
    if (branches.some((each) => each.name === replica && each.absentSinceMs === null))
      throw new Error(`M6: ${host.name} keeps its link to the revoked ${name}`);
  }
  scene.note(`${name} is enrolled again`);
  world.keys.issue(replica);
  beingRevoked.delete(branch);
  return true;
});

const keyRotated = branchFault('cluster key rotated', async (scene, branch) => {
  const { world, random } = scene;
  if (world.keys === null) return false;
  const cutting = cutOff(scene, branch, drawMs(random, 2000, 4000));
  scene.note(`the cluster key is replaced while ${branch.name} is cut off`);
  world.keys.rotate();
  await cutting;
  return true;
});

const cutBranch = branchFault('cut of a branch', async (scene, branch) => {
  scene.note(`${branch.name} is cut off`);
  await cutOff(scene, branch, drawMs(scene.random, 300, 2000));
  return true;
});

/** These lose nothing, so they cannot break a home's order. */
export const MILD_BRANCH_FAULTS: readonly FaultKind[] = [cutBranch, restarts];

export const BRANCH_FAULTS: readonly FaultKind[] = [
  restarts,
  absence,
  lostRelay,
  mutedBranch,
  oldDisk,
  damagedDisk,
  lostDisk,
  { name: 'branch joins', replicasAtLeast: 1, strike: open },
  leaves,
  retiredWhileAway,
  newRelease,
  deadBattery,
  revoked,
  keyRotated,
];
