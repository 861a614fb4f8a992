/** An operator rebuilds a replica from a peer under load, and often a process crashes meanwhile (rule C6). */

import { HearsayError } from '../../../src/base/errors.js';
import { drawMs } from '../../faults/scene.js';
import type { FaultKind } from './fault.js';

/** An accepted rebuild that takes longer is stuck. */
const REBUILD_MS = 60_000;
/** By then the replica has accepted the request, or never will. */
const REQUEST_MS = 3000;

export const rebuild: FaultKind = {
  name: 'replica is rebuilt',
  replicasAtLeast: 2,
  needsDynamicMembers: true,
  // Another fault could retire the donor, and then the rebuild needs its operator.
  isAlone: true,
  inOneSeedOf: 8,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.pickReplicaHost();
    const others = world.replicas.filter((other) => other !== host);
    if (host === undefined || others.length === 0) return false;
    if (!world.replicas.every(({ isMember, driver }) => isMember && driver?.isCounted === true))
      return false;
    const donor = random.pick(others);
    const { memberId } = host;
    const { client } = world.newClient(world.officeFrontends);
    const saidBefore = world.said.length;
    const isAccepted = (): boolean =>
      world.said.slice(saidBefore).some((line) => line.includes('to be rebuilt from'));
    scene.note(`${host.name} is rebuilt from ${donor.name}`);
    client
      .ready()
      .then(() => client.rebuild(host.replica, { from: donor.replica }))
      .catch((error: unknown) => {
        if (!(error instanceof HearsayError)) throw error;
      });
    const hasBegun = await scene.waitFor(isAccepted, REQUEST_MS);
    await client.close();
    if (!hasBegun) return false;
    await world.pause(drawMs(random, 0, random.pick([30, 800])));
    const victim = random.pick([host, donor, random.pick(others), null]);
    if (victim !== null) {
      scene.note(`${victim.name} is killed during the rebuild`);
      await victim.crash();
      await world.pause(drawMs(random, 0, 1000));
      await scene.bringUp(victim);
    }
    // A donor that was away can be retired for holding back the log, which cancels the rebuild.
    const isOver = (): boolean =>
      host.isMember &&
      (host.memberId !== memberId || host.driver?.report(false)['rebuildsFrom'] === null);
    if (await scene.waitFor(isOver, REBUILD_MS)) return true;
    throw new Error(`the rebuild of ${host.name} from ${donor.name} never ended`);
  },
};
