/** Faults that duplicate an identity: disks that are rolled back or cloned. */

import type { MemoryDisk } from '../../../src/platform/journal/memory-journal.js';
import { drawMs } from '../../faults/scene.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import type { SimulatedScene } from '../scene.js';
import type { FaultKind } from './fault.js';

/** Connections that were lost are there again after this long, ms. */
const CALM_MS = 3000;

/** Until a replica is a member again under another identity, ms. */
const RENEWAL_PATIENCE_MS = 15_000;

/** The cluster stops a clone or its original within this time. */
const CLONE_PATIENCE_MS = 15_000;

/** Picks a member whose disk may be lost. */
function victimOf(scene: SimulatedScene): ReplicaHost | null {
  const host = scene.pickReplicaHost();
  if (host === undefined || !host.isMember) return null;
  return scene.takeDiskLoss(host) ? host : null;
}

/** Even the slowest clients cause a write within this time. */
const WRITTEN_PATIENCE_MS = 5000;

const groupsOf = ({ groups, trimmed }: MemoryDisk): number => trimmed + groups.length;

/** Whether the replica's own log names no other member. */
const isAloneAt = ({ driver }: ReplicaHost): boolean =>
  driver === null || (driver.report(false).members ?? []).length < 2;

/** Only peers can detect a rollback, so they stay up and get time to store what they know (rules E). */
const diskPutBack: FaultKind = {
  name: 'disk put back',
  replicasAtLeast: 3,
  needsDynamicMembers: true,
  changesMembers: true,
  losesDisk: true,
  isAlone: true,
  async strike(scene) {
    const { world, random } = scene;
    const host = victimOf(scene);
    if (host === null) return false;
    // A copy of a lone founder is a whole cluster, and cannot be detected (rules E).
    const copy = isAloneAt(host) ? null : host.copyDisk();
    if (copy === null) return false;
    await world.pause(drawMs(random, 100, random.pick([500, 4000])));
    // The copy is outdated only after another write.
    const isOlder = (): boolean => host.disk !== null && groupsOf(copy.disk) < groupsOf(host.disk);
    if (!(await scene.waitFor(isOlder, WRITTEN_PATIENCE_MS)) || !host.isMember) return false;
    scene.note(`${host.name} is killed, and its disk put back as it was`);
    const { memberId } = host;
    await host.stop();
    host.putBack(copy);
    await world.pause(drawMs(random, 1000, 2000));
    await scene.bringUp(host);
    await scene.waitFor(() => host.isMember && host.memberId !== memberId, RENEWAL_PATIENCE_MS);
    // The replica keeps its identity if no peer saw the lost writes.
    return host.memberId !== memberId;
  },
};

/** Starts a clone while the original runs or restarts. */
const clonedDisk: FaultKind = {
  name: 'cloned disk',
  replicasAtLeast: 3,
  needsDynamicMembers: true,
  losesDisk: true,
  isAlone: true,
  async strike(scene) {
    const { world, random } = scene;
    // If no peer reaches the original, only an operator can recognise the clone (rules E).
    if (!world.replicas.every(({ isMember }) => isMember)) return false;
    await world.pause(CALM_MS);
    const host = victimOf(scene);
    const copy = host === null || isAloneAt(host) ? null : host.copyDisk();
    if (host === null || copy === null) return false;
    scene.note(`a copy of the disk of ${host.name} is started on another machine`);
    const clone = world.clone(host, copy);
    const isRestarted = random.chance(1, 2);
    if (isRestarted) await host.crash();
    const starting = scene.bringUp(clone);
    await world.pause(drawMs(random, 0, 2000));
    if (isRestarted && !host.isUp) await scene.bringUp(host);
    await world.pause(drawMs(random, 1000, CLONE_PATIENCE_MS));
    const isReplaced = clone.memberId !== host.memberId && clone.isMember;
    await clone.crash();
    await starting;
    world.forget(clone);
    // A replaced original leaves the cluster, and then joins again.
    if (isReplaced) await scene.waitFor(() => !world.isWanted(host), CLONE_PATIENCE_MS);
    world.readmit(host);
    await scene.bringUp(host);
    return true;
  },
};

export const identityFaults: readonly FaultKind[] = [diskPutBack, clonedDisk];
