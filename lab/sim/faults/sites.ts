/** Faults that hit all processes of a site at once. */

import { between } from '../../faults/partitions.js';
import { drawMs, processNames } from '../../faults/scene.js';
import type { SimulatedScene } from '../scene.js';
import type { FaultKind } from './fault.js';

/** Long enough for the primary to retire a member at the log's limit (rule A13). */
const LONG_CUT_MS = 25_000;

function pickSite(scene: SimulatedScene): readonly string[] {
  const { world, random, replicaNames } = scene;
  const zone = world.zoneOf(random.pick(replicaNames));
  return processNames(scene).filter((name) => world.zoneOf(name) === zone);
}

const siteCutOff: FaultKind = {
  name: 'site cut off',
  replicasAtLeast: 1,
  needsSites: true,
  inOneSeedOf: 1,
  async strike(scene) {
    const { random } = scene;
    const site = pickSite(scene);
    const others = processNames(scene).filter((name) => !site.includes(name));
    scene.note(`the site of ${site.join(' ')} is cut off`);
    const forMs = random.chance(1, 3) ? LONG_CUT_MS : drawMs(random, 500, 5000);
    await scene.cut(between(site, others), forMs);
    return true;
  },
};

const sitePowerCut: FaultKind = {
  name: 'power cut at a site',
  replicasAtLeast: 1,
  needsSites: true,
  inOneSeedOf: 2,
  async strike(scene) {
    const site = pickSite(scene);
    scene.note(`the site of ${site.join(' ')} loses power`);
    await scene.kill(...site);
    await scene.pause(drawMs(scene.random, 0, 4000));
    for (const name of site) await scene.start(name);
    return true;
  },
};

export const siteFaults: readonly FaultKind[] = [siteCutOff, sitePowerCut];
