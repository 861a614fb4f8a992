/** Faults that could found a second cluster: a founder without its disk, and a DNS outage. */

import { drawMs } from '../../faults/scene.js';
import type { SimulatedScene } from '../scene.js';
import type { FaultKind } from './fault.js';

/** A replica is a member again within this long, ms. */
const RETURN_PATIENCE_MS = 15_000;

/** A replica that was cut off may not know that it is retired. No member would connect to it. */
const isWhole = ({ world }: SimulatedScene): boolean =>
  world.replicas.length >= 3 &&
  world.replicas.every(
    ({ isMember, memberId }) => isMember && memberId !== null && world.isMember(memberId),
  );

/**
 * A supervisor restarts the founder with `--init`, perhaps without other addresses or DNS. The members
 * still connect to the founder; otherwise it could not learn of its cluster (rule C1).
 */
const founderWithoutDisk: FaultKind = {
  name: 'founder without its disk',
  replicasAtLeast: 3,
  needsDynamicMembers: true,
  losesDisk: true,
  isAlone: true,
  async strike(scene) {
    const { world, random } = scene;
    if (!(await scene.waitFor(() => isWhole(scene), RETURN_PATIENCE_MS))) return false;
    const host = scene.pickReplicaHost();
    if (host === undefined || !scene.takeDiskLoss(host)) return false;
    const isTold = random.chance(1, 2);
    world.dns.isAway = random.chance(2, 3);
    const dns = world.dns.isAway ? ', while the DNS is away' : '';
    scene.note(`${host.name} loses its disk and is started with --init${dns}`);
    await host.stop();
    host.loseDisk();
    host.foundsNext = isTold ? 'told' : 'untold';
    await world.pause(drawMs(random, 0, random.pick([300, 4000])));
    const start = scene.bringUp(host);
    const frontend = random.pick(world.frontends);
    frontend.crash();
    await frontend.start();
    await world.pause(drawMs(random, 0, 6000));
    world.dns.isAway = false;
    await start;
    await scene.waitFor(() => host.isMember, RETURN_PATIENCE_MS);
    return true;
  },
};

const resolverAway: FaultKind = {
  name: 'DNS away',
  replicasAtLeast: 1,
  needsDynamicMembers: true,
  async strike(scene) {
    const { world, random } = scene;
    scene.note('the DNS gives no answer');
    world.dns.isAway = true;
    await world.pause(drawMs(random, 500, 8000));
    world.dns.isAway = false;
    return true;
  },
};

export const founderFaults: readonly FaultKind[] = [founderWithoutDisk, resolverAway];
