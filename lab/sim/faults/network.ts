/** Network faults of the simulator: the shared partitions, and slow, lost, duplicated or reordered frames. */

import type { Random } from '../../../src/base/random.js';
import {
  between,
  drawCutMs,
  flappingLink,
  isolatedReplica,
  oneWayCut,
  partialPartition,
  partition,
  ring,
} from '../../faults/partitions.js';
import { drawMs } from '../../faults/scene.js';
import type { NetworkConditions } from '../../network/memory-transport.js';
import { ThinLine } from '../../network/thin-line.js';
import type { FaultKind } from './fault.js';

/** Changes how all links behave for a while. */
const weather = (
  name: string,
  draw: (random: Random, normal: NetworkConditions) => Partial<NetworkConditions>,
): FaultKind => ({
  name,
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const { conditions } = world.network;
    const change = draw(random, world.normalConditions);
    scene.note(`${name}: ${JSON.stringify(change)}`);
    Object.assign(conditions, change);
    await world.pause(drawMs(random, 200, 2500));
    // Restore only these conditions: another fault may have changed the rest.
    for (const key of Object.keys(change) as (keyof NetworkConditions)[]) {
      conditions[key] = world.normalConditions[key];
    }
    return true;
  },
});

/** Leaves a chain, or any other graph, so that replicas can be several hops apart. */
const sparseLinks: FaultKind = {
  name: 'sparse links',
  replicasAtLeast: 3,
  inOneSeedOf: 10,
  async strike(scene) {
    const { random, replicaNames } = scene;
    const first = random.below(replicaNames.length);
    const names = [...replicaNames.slice(first), ...replicaNames.slice(0, first)];
    const isChain = random.chance(1, 2);
    const links = names.flatMap((one, index) => {
      const later = names.slice(index + 1);
      return between([one], isChain ? later.slice(1) : later.filter(() => random.chance(1, 3)));
    });
    scene.note(`cut links: ${links.map((link) => link.join('>')).join(' ')}`);
    await scene.cut(links, drawCutMs(scene));
    return links.length > 0;
  },
};

/** Unlike a cut, a reset loses the frames in flight and lets both ends reconnect at once. */
const resetConnections: FaultKind = {
  name: 'reset connections',
  replicasAtLeast: 1,
  inOneSeedOf: 10,
  async strike(scene) {
    const { world, random } = scene;
    for (let resets = 1 + random.below(4); resets > 0; resets--) {
      const name = random.pick(scene.replicaNames);
      scene.note(`the connections of ${name} are reset`);
      world.network.breakConnectionsOf(name);
      await world.pause(drawMs(random, 1, 400));
    }
    return true;
  },
};

/** Puts one replica behind a distant link with little bandwidth. A cut first gives the link a backlog. */
const thinLink: FaultKind = {
  name: 'thin link',
  replicasAtLeast: 2,
  inOneSeedOf: 6,
  async strike(scene) {
    const { world, random, replicaNames } = scene;
    const { network, scheduler } = world;
    const { lineOf, distanceMs } = network;
    if (thinned.has(network)) return false;
    thinned.add(network);
    const name = random.pick(replicaNames);
    const others = replicaNames.filter((other) => other !== name);
    const init = { bitsPerSecond: random.pick([64_000, 256_000, 2_000_000]), queueBytes: 32_768 };
    const delayMs = random.pick([0, 20, 300]);
    const [up, down] = [new ThinLine(scheduler, init), new ThinLine(scheduler, init)];
    scene.note(`${name} has a link of ${init.bitsPerSecond / 1000} kbit/s and ${2 * delayMs} ms`);
    const crosses = (from: string, to: string): boolean =>
      others.some((other) => (from === name && to === other) || (from === other && to === name));
    network.lineOf = (from, to) => (crosses(from, to) ? (from === name ? up : down) : null);
    network.distanceMs = (from, to) => distanceMs(from, to) + (crosses(from, to) ? delayMs : 0);
    await scene.cut(between([name], others), drawCutMs(scene));
    await world.pause(drawMs(random, 2000, 8000));
    Object.assign(network, { lineOf, distanceMs });
    up.bitsPerSecond = down.bitsPerSecond = Number.POSITIVE_INFINITY;
    thinned.delete(network);
    return true;
  },
};

/** Overlapping thin links would restore each other's distances. */
const thinned = new WeakSet<object>();

/** As behind a NAT, a replica can dial its peers, but they cannot dial it. */
const oneSidedDialling: FaultKind = {
  name: 'one-sided dialling',
  replicasAtLeast: 2,
  inOneSeedOf: 10,
  async strike(scene) {
    const { world, random } = scene;
    const name = random.pick(scene.replicaNames);
    scene.note(`no other replica can dial ${name}`);
    world.network.mayDial = (from, to) => to !== name || from === name || !world.machines.has(from);
    world.network.breakConnectionsOf(name);
    await world.pause(drawMs(random, 2000, 8000));
    world.network.mayDial = () => true;
    return true;
  },
};

export const networkFaults: readonly FaultKind[] = [
  oneWayCut,
  partition,
  partialPartition,
  ring,
  flappingLink,
  isolatedReplica,
  weather('slow network', (random, { minDelayMs }) => ({
    maxDelayMs: minDelayMs + random.pick([30, 150, 600]),
  })),
  weather('lost frames', (random) => ({ lossPerMille: random.pick([5, 30, 120]) })),
  weather('duplicated frames', (random) => ({ duplicatePerMille: random.pick([20, 100, 300]) })),
  weather('reordered frames', (random) => ({ reorderPerMille: random.pick([20, 100, 300]) })),
  sparseLinks,
  resetConnections,
  thinLink,
  oneSidedDialling,
];
