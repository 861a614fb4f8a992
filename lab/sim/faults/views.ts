/** Faults that target the primary, elections and majorities. */

import { cutOffPrimary, drawCutMs, star } from '../../faults/partitions.js';
import { pauseOfPrimary } from '../../faults/processes.js';
import { drawMs } from '../../faults/scene.js';
import type { DiskSpeed } from '../hosts/replica-host.js';
import type { FaultKind } from './fault.js';

/** Ordering one update takes about this many frames and writes. */
const ACTIONS_MOST = 12;

/** An idle primary is killed after this time instead. */
const ACTION_PATIENCE_MS = 1000;

/** Disks differ in speed, so a message can be durable at its receiver and lost at its sender. */
const POWER_CUT_DISKS: readonly DiskSpeed[] = [
  { leastMs: 1, spreadMs: 4 },
  { leastMs: 20, spreadMs: 60 },
  { leastMs: 60, spreadMs: 200 },
];

const crashOfPrimary: FaultKind = {
  name: 'crash of the primary',
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.primaryHost;
    if (host === undefined) return false;
    host.crashAfter(1 + random.below(ACTIONS_MOST));
    await scene.waitFor(() => !host.isUp, ACTION_PATIENCE_MS, 5);
    if (host.isUp) await host.crash();
    scene.note(`${host.name}, the primary, died between two effects`);
    await world.pause(drawMs(random, 0, random.pick([200, 2000, 6000])));
    await scene.bringUp(host);
    return true;
  },
};

/** Kills the primary while it tries, replicates or answers several forced updates (rule N6). */
export const crashWithinGroup: FaultKind = {
  name: 'crash within a group',
  replicasAtLeast: 2,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.primaryHost;
    if (host === undefined) return false;
    world.takeGroupHolder();
    const hasGroup = () => world.takeGroupHolder() === host.memberId;
    // Another fault may keep the groups away.
    if (!(await scene.waitFor(hasGroup, ACTION_PATIENCE_MS, 1)) || !host.isUp)
      return crashOfPrimary.strike(scene);
    if (random.chance(2, 3)) {
      host.crashAfter(1 + random.below(ACTIONS_MOST / 3));
      await scene.waitFor(() => !host.isUp, ACTION_PATIENCE_MS, 1);
    }
    if (host.isUp) await host.crash();
    world.features.add('crashes within a group');
    scene.note(`${host.name}, the primary, died in the middle of a group`);
    await world.pause(drawMs(random, 0, random.pick([200, 2000])));
    await scene.bringUp(host);
    return true;
  },
};

const primaryCutOff: FaultKind = {
  name: 'primary cut off',
  replicasAtLeast: 2,
  strike: (scene) => cutOffPrimary(scene, scene.replicaNames, drawCutMs),
};

/** Replicas die soon after they have promised or begun a view. */
const crashesInElection: FaultKind = {
  name: 'crashes in an election',
  replicasAtLeast: 2,
  async strike(scene) {
    const { world, random } = scene;
    const primary = scene.primaryHost;
    if (primary === undefined) return false;
    scene.note(`${primary.name}, the primary, is killed, and others while they vote`);
    await primary.crash();
    const victims = world.replicas.filter(({ driver, isFrozen }) => driver !== null && !isFrozen);
    for (const host of victims.slice(0, 1 + random.below(victims.length + 1))) {
      host.crashAfter(1 + random.below(2 * ACTIONS_MOST));
    }
    await world.pause(drawMs(random, 100, random.pick([400, 1500, 5000])));
    for (const host of victims) host.crashAfter(Number.POSITIVE_INFINITY);
    for (const host of [primary, ...victims]) if (!host.isUp) await scene.bringUp(host);
    return true;
  },
};

/**
 * Kills all replicas during slow writes. The primary restarts last, so the backups must hold every entry
 * that it answered.
 */
const powerCut: FaultKind = {
  name: 'power cut',
  replicasAtLeast: 2,
  async strike(scene) {
    const { world, random } = scene;
    const primary = scene.primaryHost;
    if (primary === undefined) return false;
    const running = world.replicas.filter(({ isUp }) => isUp);
    for (const host of running) host.diskSpeed = random.pick(POWER_CUT_DISKS);
    await world.pause(drawMs(random, 100, 800));
    scene.note('all replicas lose their power, disks were writing');
    for (const host of running) {
      host.setNormalSpeed();
      if (host.isUp) await host.crash();
    }
    const others = running.filter((host) => host !== primary);
    for (const host of others) if (!host.isUp) await scene.bringUp(host);
    await world.pause(drawMs(random, 0, random.pick([500, 3000])));
    if (!primary.isUp) await scene.bringUp(primary);
    return true;
  },
};

export const viewFaults: readonly FaultKind[] = [
  crashOfPrimary,
  pauseOfPrimary,
  primaryCutOff,
  star,
  crashesInElection,
  powerCut,
];
