/** Faults that kill, restart or freeze processes, in any cluster. */

import { drawScaledMs, type Fault, processNames, type Scene } from './scene.js';

/** Kills a process, and starts it within `downMs` on the scene's time scale. */
export function killAndStart(scene: Scene, name: string, downMs: number): Promise<boolean> {
  return scene.withProcesses([name], 1, async () => {
    scene.note(`${name} is killed`);
    await scene.kill(name);
    await startWithin(scene, name, downMs);
    return true;
  });
}

export function shutDownAndStart(scene: Scene, name: string, downMs: number): Promise<boolean> {
  return scene.withProcesses([name], 1, async () => {
    await scene.shutDown(name);
    await startWithin(scene, name, downMs);
    return true;
  });
}

export async function startWithin(scene: Scene, name: string, mostMs: number): Promise<void> {
  await scene.pause(drawScaledMs(scene, 0, mostMs));
  await scene.start(name);
}

function freezeFor(scene: Scene, name: string, forMs: number, title = name): Promise<boolean> {
  return scene.withProcesses([name], 0, async () => {
    scene.note(`${title} is frozen for ${forMs} ms`);
    scene.freeze(name);
    await scene.pause(forMs);
    scene.thaw(name);
    return true;
  });
}

export const crashOfAll: Fault = {
  name: 'crash of all',
  replicasAtLeast: 1,
  async strike(scene) {
    const running = scene.replicaNames.filter((name) => scene.isUp(name));
    if (running.length === 0) return false;
    return scene.withProcesses(scene.replicaNames, running.length, async () => {
      scene.note('all replicas are killed at once');
      await scene.kill(...running);
      for (const name of running) await startWithin(scene, name, 300);
      return true;
    });
  },
};

export const lostDisk: Fault = {
  name: 'lost disk',
  replicasAtLeast: 2,
  async strike(scene) {
    const name = scene.pickReplica();
    if (name === undefined) return false;
    return scene.withProcesses([name], 1, async () => {
      if (!(await scene.loseDisk(name))) return false;
      scene.note(`${name} loses its disk and comes back under its name`);
      await startWithin(scene, name, 1000);
      return true;
    });
  },
};

export const pause: Fault = {
  name: 'pause',
  replicasAtLeast: 1,
  async strike(scene) {
    const { random } = scene;
    const name = random.pick(processNames(scene));
    if (!scene.isUp(name) || scene.isFrozen(name)) return false;
    return freezeFor(scene, name, drawScaledMs(scene, 200, random.pick([1000, 4000, 12_000])));
  },
};

export const pauseOfPrimary: Fault = {
  name: 'pause of the primary',
  replicasAtLeast: 1,
  async strike(scene) {
    const name = await scene.findPrimary();
    if (name === undefined) return false;
    const forMs = drawScaledMs(scene, 500, scene.random.pick([3000, 9000]));
    return freezeFor(scene, name, forMs, `${name}, the primary,`);
  },
};

export const clientMoves: Fault = {
  name: 'client moves',
  replicasAtLeast: 1,
  async strike(scene) {
    let hasStruck = false;
    for (let times = 1 + scene.random.below(8); times > 0; times--) {
      if (scene.disconnectClient()) hasStruck = true;
      await scene.pause(drawScaledMs(scene, 1, 150));
    }
    return hasStruck;
  },
};

export const clientVanishes: Fault = {
  name: 'client vanishes',
  replicasAtLeast: 1,
  async strike(scene) {
    // Sessions that all die young would test nothing.
    await scene.pause(drawScaledMs(scene, 500, 2000));
    scene.killClient();
    return true;
  },
};
