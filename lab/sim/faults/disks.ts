/** Disks that are full, slow, unreadable, damaged, or gone. */

import { lostDisk } from '../../faults/processes.js';
import { drawMs } from '../../faults/scene.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import type { FaultKind } from './fault.js';

/** A replica that writes nothing for this long never notices its full disk. */
const WRITE_PATIENCE_MS = 2000;

const diskFull: FaultKind = {
  name: 'disk full',
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.pickReplicaHost();
    if (host === undefined) return false;
    scene.note(`the disk of ${host.name} is full`);
    host.writeFault = 'ENOSPC: no space left on device';
    const hasStruck = await scene.waitFor(() => !host.isUp, WRITE_PATIENCE_MS, 20);
    await world.pause(drawMs(random, 0, 800));
    host.writeFault = null;
    await scene.bringUp(host);
    return hasStruck;
  },
};

const slowDisk: FaultKind = {
  name: 'slow disk',
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const host = random.pick(world.replicas);
    const leastMs = random.pick([20, 100, 500]);
    scene.note(`the disk of ${host.name} takes ${leastMs} ms and more`);
    host.diskSpeed = { leastMs, spreadMs: leastMs };
    await world.pause(drawMs(random, 200, 3000));
    host.setNormalSpeed();
    return true;
  },
};

const readErrors: FaultKind = {
  name: 'disk read errors',
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.pickReplicaHost();
    if (host === undefined) return false;
    scene.note(`the disk of ${host.name} cannot be read when it starts`);
    await host.crash();
    host.readFault = 'EIO: i/o error, read';
    await scene.bringUp(host);
    await world.pause(drawMs(random, 0, 800));
    host.readFault = null;
    await scene.bringUp(host);
    return true;
  },
};

/**
 * A replica restarts with an empty disk, and reaches only a peer that has fallen behind. Both lack an
 * update, which must not count as proof that the update does not exist (rule A10).
 */
const diskLossBesideLaggard: FaultKind = {
  name: 'lost disk beside a laggard',
  replicasAtLeast: 3,
  losesDisk: true,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.pickReplicaHost();
    // Cuts in a row would keep a retired replica from rejoining, and so postpone the loss for ever.
    if (host === undefined || !world.survivesLoss) return false;
    const laggard = random.pick(world.replicas.filter((other) => other !== host));
    const others = world.replicas.filter((other) => other !== host && other !== laggard);
    const cut = (one: ReplicaHost, other: ReplicaHost): void => {
      const breakAfterMs = drawMs(random, 50, 500);
      world.network.cut(one.name, other.name, { breakAfterMs });
      world.network.cut(other.name, one.name, { breakAfterMs });
    };
    const mend = (one: ReplicaHost, other: ReplicaHost): void => {
      world.network.mend(one.name, other.name);
      world.network.mend(other.name, one.name);
    };
    scene.note(
      `${laggard.name} falls behind; ${host.name} loses its disk and sees only ${laggard.name}`,
    );
    for (const other of [host, ...others]) cut(laggard, other);
    await world.pause(drawMs(random, 50, 1000));
    const isStruck = host.driver !== null && scene.takeDiskLoss(host);
    if (isStruck) {
      await host.stop();
      host.loseDisk();
      for (const other of others) cut(host, other);
    }
    mend(host, laggard);
    if (isStruck) await scene.bringUp(host);
    await world.pause(drawMs(random, 200, 2500));
    for (const other of others) {
      mend(host, other);
      mend(laggard, other);
    }
    return isStruck;
  },
};

const damagedJournal: FaultKind = {
  name: 'damaged journal',
  replicasAtLeast: 2,
  losesDisk: true,
  async strike(scene) {
    const host = scene.pickReplicaHost();
    if (host === undefined || !scene.takeDiskLoss(host)) return false;
    await host.stop();
    const { groups = [], trimmed = 0, lastGroup = 0 } = host.disk ?? {};
    if (groups.length > 0) {
      const group = trimmed + 1 + scene.random.below(groups.length);
      scene.note(`group ${group} of ${lastGroup} in the journal of ${host.name} is damaged`);
      host.damageGroup(group);
    }
    await scene.bringUp(host);
    return groups.length > 0;
  },
};

export const diskFaults: readonly FaultKind[] = [
  diskFull,
  slowDisk,
  readErrors,
  { ...lostDisk, losesDisk: true },
  diskLossBesideLaggard,
  damagedJournal,
];
