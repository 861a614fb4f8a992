/** Faults that could found a second cluster: a founder without its disk, a power cut, and a DNS outage. */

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

/**
 * All members lose their power, and the founder its disk. It starts first, and lists its peers. Only their silence
 * keeps it from founding a second cluster, whose id the world would report (rule C1).
 */
export const emptyFounderFirst: FaultKind = {
  name: 'empty founder first',
  replicasAtLeast: 3,
  losesDisk: true,
  isAlone: true,
  inOneSeedOf: 4,
  // No seed that a test names draws this fault from this stream.
  stream: 'power-cut-28631',
  async strike(scene) {
    const { world, random } = scene;
    if (!(await scene.waitFor(() => isWhole(scene), RETURN_PATIENCE_MS))) return false;
    const [founder, ...others] = world.replicas;
    if (founder === undefined || !scene.takeDiskLoss(founder)) return false;
    scene.note(`the power fails, and ${founder.name} starts first, without its disk`);
    await Promise.all(world.replicas.map((host) => host.stop()));
    founder.loseDisk();
    founder.foundsNext = 'told';
    const starts = [scene.bringUp(founder)];
    // A founder listens for 3 s.
    await world.pause(drawMs(random, 2500, 6000));
    if (founder.readiness?.waitsFor?.includes('whether a cluster exists') === true)
      world.features.add('empty founder waits');
    while (others.length > 0) {
      starts.push(
        ...others.splice(random.below(others.length), 1).map((host) => scene.bringUp(host)),
      );
      await world.pause(drawMs(random, 0, 1000));
    }
    await Promise.all(starts);
    await scene.waitFor(() => founder.isMember, RETURN_PATIENCE_MS);
    return true;
  },
};

export const founderFaults: readonly FaultKind[] = [founderWithoutDisk, resolverAway];
