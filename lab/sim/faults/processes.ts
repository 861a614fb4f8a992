/** Process faults of the simulator: the shared ones, precisely timed crashes, and status changes. */

import {
  clientMoves,
  clientVanishes,
  crashOfAll,
  killAndStart,
  pause,
  shutDownAndStart,
} from '../../faults/processes.js';
import { drawMs } from '../../faults/scene.js';
import type { FaultKind } from './fault.js';

/** A replica dies after at most this many frames and writes. */
const ACTIONS_MOST = 30;

/** An idle replica is killed after this time instead. */
const ACTION_PATIENCE_MS = 1000;

const crash: FaultKind = {
  name: 'crash',
  replicasAtLeast: 1,
  async strike(scene) {
    const name = scene.pickReplica();
    return name !== undefined && killAndStart(scene, name, 1200);
  },
};

const crashBetweenEffects: FaultKind = {
  name: 'crash between effects',
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.pickReplicaHost();
    if (host === undefined) return false;
    host.crashAfter(1 + random.below(ACTIONS_MOST));
    await scene.waitFor(() => !host.isUp, ACTION_PATIENCE_MS, 10);
    if (host.isUp) await host.crash();
    scene.note(`${host.name} died between two effects`);
    await world.pause(drawMs(random, 0, 500));
    await scene.bringUp(host);
    return true;
  },
};

/** Kills one or both replicas of a pair, while they hold unsent records and an unexecuted update (rule A48). */
export const crashWithinBatch: FaultKind = {
  name: 'crash within a batch',
  replicasAtLeast: 2,
  inOneSeedOf: 4,
  async strike(scene) {
    const { world, random } = scene;
    let pair: readonly string[] = [];
    world.takeDeferredPair();
    const isDeferred = () => (pair = world.takeDeferredPair() ?? []).length > 0;
    // Some clusters never defer, such as those with branches.
    if (!(await scene.waitFor(isDeferred, ACTION_PATIENCE_MS, 1))) return crash.strike(scene);
    const victims = random
      .pick([pair.slice(0, 1), pair.slice(1), pair])
      .filter((name) => world.replicas.some((host) => host.name === name && host.isUp));
    world.features.add('crashes within a batch');
    await Promise.all(victims.map((name) => killAndStart(scene, name, 1200)));
    return victims.length > 0;
  },
};

const crashWhileStarting: FaultKind = {
  name: 'crash while starting',
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const host = scene.pickReplicaHost();
    if (host === undefined) return false;
    for (let starts = 1 + random.below(4); starts > 0; starts--) {
      scene.note(`${host.name} is killed soon after its start`);
      await host.crash();
      await world.pause(drawMs(random, 0, 100));
      void scene.bringUp(host);
      await world.pause(drawMs(random, 0, 300));
    }
    return true;
  },
};

const rollingRestart: FaultKind = {
  name: 'rolling restart',
  replicasAtLeast: 2,
  async strike(scene) {
    scene.note('all replicas are restarted, one after the other');
    for (const { name, driver, isFrozen } of scene.world.replicas) {
      if (driver !== null && !isFrozen) await shutDownAndStart(scene, name, 200);
    }
    return true;
  },
};

const crashOfFrontend: FaultKind = {
  name: 'crash of a front end',
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const host = random.pick(world.frontends);
    // A single front end must live long enough to serve some requests.
    await world.pause(drawMs(random, 200, 1500));
    return host.isUp && killAndStart(scene, host.name, 800);
  },
};

/** A frozen client misses its own timeouts, so the judge does not check them. */
const clientPause: FaultKind = {
  name: 'pause of a client',
  replicasAtLeast: 1,
  async strike({ world, random, players }) {
    const { host } = random.pick(players);
    host.freeze();
    await world.pause(drawMs(random, 100, 3000));
    host.thaw();
    return true;
  },
};

const status: FaultKind = {
  name: 'status by hand',
  replicasAtLeast: 2,
  async strike(scene) {
    const { world, random } = scene;
    const { name } = random.pick(world.replicas);
    const value = random.pick(['OVERLOADED', 'OFFLINE'] as const);
    scene.note(`${name} is set to ${value}`);
    const hasStruck = await scene.setStatus(name, value);
    await world.pause(drawMs(random, 100, 1500));
    if (!(await scene.setStatus(name, 'auto'))) scene.stuckStatuses.push(name);
    return hasStruck;
  },
};

export const processFaults: readonly FaultKind[] = [
  crash,
  crashBetweenEffects,
  crashWhileStarting,
  crashOfAll,
  rollingRestart,
  crashOfFrontend,
  pause,
  clientPause,
  clientMoves,
  clientVanishes,
  status,
];
