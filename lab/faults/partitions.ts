/** Faults that cut links between replicas and front ends, in any cluster. */

import type { Random } from '../../src/base/random.js';
import { drawScaledMs, type Fault, type Link, processNames, type Scene, without } from './scene.js';

/** Connections survive a short cut, and time out in a long one. */
export const drawCutMs = (scene: Scene): number =>
  drawScaledMs(scene, 100, scene.random.pick([600, 2500, 6000]));

export const bothWays = (one: string, other: string): Link[] => [
  [one, other],
  [other, one],
];

/** Lists the links between two groups, in both directions. */
export const between = (ones: readonly string[], others: readonly string[]): Link[] =>
  ones.flatMap((one) => others.flatMap((other) => bothWays(one, other)));

/** Splits `names` at random. A side may be empty. */
export function split(random: Random, names: readonly string[]): [string[], string[]] {
  const sides: [string[], string[]] = [[], []];
  for (const name of names) sides[random.chance(1, 2) ? 0 : 1].push(name);
  return sides;
}

export function pickPair(scene: Scene): [replica: string, other: string] {
  const replica = scene.random.pick(scene.replicaNames);
  return [replica, scene.random.pick(without(processNames(scene), replica))];
}

export function pickLink(scene: Scene): Link {
  const [replica, other] = pickPair(scene);
  return scene.random.chance(1, 2) ? [other, replica] : [replica, other];
}

export const oneWayCut: Fault = {
  name: 'one-way cut',
  replicasAtLeast: 1,
  async strike(scene) {
    const [from, to] = pickLink(scene);
    scene.note(`nothing gets from ${from} to ${to}`);
    await scene.cut([[from, to]], drawCutMs(scene));
    return true;
  },
};

export const partition: Fault = {
  name: 'partition',
  replicasAtLeast: 2,
  async strike(scene) {
    const [left, right] = split(scene.random, processNames(scene));
    if (left.length === 0 || right.length === 0) return false;
    scene.note(`partition: ${left.join(' ')} | ${right.join(' ')}`);
    await scene.cut(between(left, right), drawCutMs(scene));
    return true;
  },
};

export const partialPartition: Fault = {
  name: 'partial partition',
  replicasAtLeast: 3,
  async strike(scene) {
    const { random, replicaNames } = scene;
    const bridge = random.pick(replicaNames);
    const [left, right] = split(random, without(replicaNames, bridge));
    if (left.length === 0 || right.length === 0) return false;
    scene.note(`${left.join(' ')} and ${right.join(' ')} see ${bridge}, not each other`);
    await scene.cut(between(left, right), drawCutMs(scene));
    return true;
  },
};

export const ring: Fault = {
  name: 'ring',
  replicasAtLeast: 4,
  async strike(scene) {
    const names = scene.replicaNames;
    // The first and the last replica are neighbours too.
    const links = names.flatMap((one, index) =>
      between([one], names.slice(index + 2, index === 0 ? -1 : undefined)),
    );
    scene.note('replicas see only their two neighbours in a ring');
    await scene.cut(links, drawCutMs(scene));
    return true;
  },
};

/** Only the centre reaches a majority. In half of the strikes its log falls behind first. */
export const star: Fault = {
  name: 'star',
  replicasAtLeast: 3,
  async strike(scene) {
    const { random, replicaNames } = scene;
    const centre = random.pick(replicaNames);
    const others = without(replicaNames, centre);
    if (random.chance(1, 2)) {
      scene.note(`${centre} is cut off, then it is the centre of a star`);
      await scene.cut(between([centre], others), drawScaledMs(scene, 200, 3000));
    } else scene.note(`all replicas see only ${centre}`);
    const links = others.flatMap((one, index) => between([one], others.slice(index + 1)));
    await scene.cut(links, drawScaledMs(scene, 500, random.pick([2500, 9000])));
    return true;
  },
};

export const flappingLink: Fault = {
  name: 'flapping link',
  replicasAtLeast: 2,
  async strike(scene) {
    const [one, other] = pickPair(scene);
    scene.note(`the link between ${one} and ${other} comes and goes`);
    for (let times = 2 + scene.random.below(8); times > 0; times--) {
      await scene.cut(bothWays(one, other), drawScaledMs(scene, 10, 400));
      await scene.pause(drawScaledMs(scene, 10, 300));
    }
    return true;
  },
};

/** Front ends still reach the replica, which must not answer with less than a client has seen. */
export const isolatedReplica: Fault = {
  name: 'isolated replica',
  replicasAtLeast: 2,
  async strike(scene) {
    const name = scene.random.pick(scene.replicaNames);
    scene.note(`${name} sees front ends, but no other replica`);
    await scene.cut(between([name], without(scene.replicaNames, name)), drawCutMs(scene));
    return true;
  },
};

/** Cuts the primary off from `peers`, in one direction or both. */
export async function cutOffPrimary(
  scene: Scene,
  peers: readonly string[],
  drawDurationMs: (scene: Scene) => number,
): Promise<boolean> {
  const name = await scene.findPrimary();
  if (name === undefined) return false;
  const others = without(peers, name);
  const inward = others.map((other): Link => [other, name]);
  const outward = others.map((other): Link => [name, other]);
  const [words, links] = scene.random.pick<[string, Link[]]>([
    ['hears nothing from', inward],
    ['is not heard by', outward],
    ['is cut off from', [...inward, ...outward]],
  ]);
  scene.note(`${name}, the primary, ${words} ${others.join(' ')}`);
  await scene.cut(links, drawDurationMs(scene));
  return true;
}
