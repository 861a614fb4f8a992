/** Network faults of the simulator: the shared partitions, and slow, lost, duplicated or reordered frames. */

import type { Random } from '../../../src/base/random.js';
import {
  flappingLink,
  isolatedReplica,
  oneWayCut,
  partialPartition,
  partition,
  ring,
} from '../../faults/partitions.js';
import { drawMs } from '../../faults/scene.js';
import type { NetworkConditions } from '../../network/memory-transport.js';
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
];
