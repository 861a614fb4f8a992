/** Wall clocks that jump and drift, at clients, front ends and replicas. */

import { between } from '../../faults/partitions.js';
import { drawMs } from '../../faults/scene.js';
import type { Host } from '../hosts/host.js';
import type { SimulatedScene } from '../scene.js';
import type { FaultKind } from './fault.js';

const SECOND_MS = 1000;
const HOUR_MS = 3600 * SECOND_MS;
const DAY_MS = 24 * HOUR_MS;

/** A clock that was set right before has been read, and heard in heartbeats, after this long. */
const HEARD_MS = 2 * SECOND_MS;

/** Picks the machine of a replica, front end or client. */
const someClock = ({ world, random, players }: SimulatedScene): Host =>
  random.pick([...world.sites, ...world.frontends, ...players.map(({ host }) => host)]);

const jump: FaultKind = {
  name: 'clock jump',
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const clock = someClock(scene);
    const farMs = random.pick([SECOND_MS, 30 * SECOND_MS, HOUR_MS]);
    const byMs = random.chance(1, 2) ? farMs : -farMs;
    scene.note(`a clock jumps by ${byMs / SECOND_MS} s`);
    clock.stepClock(byMs);
    await world.pause(drawMs(random, 100, 3000));
    clock.stepClock(-byMs);
    return true;
  },
};

/**
 * Sets the clock of one machine days or years off, and right again. The machine has a replica and perhaps a front
 * end. Meanwhile it may be cut off, and its replica may restart.
 */
export const farClockJump: FaultKind = {
  name: 'far clock jump',
  replicasAtLeast: 2,
  // Two wrong clocks can be a majority.
  isAlone: true,
  inOneSeedOf: 11,
  async strike(scene) {
    const { world, random } = scene;
    const replica = scene.pickReplicaHost();
    // A replica without data or peers has nothing to check its clock against.
    if (replica?.driver?.isCounted !== true || replica.driver.figures.members.length === 0)
      return false;
    await world.pause(HEARD_MS);
    const machine: Host[] = random.chance(1, 2)
      ? [replica, random.pick(world.frontends)]
      : [replica];
    const inside = machine.map(({ name }) => name);
    const outside = [...world.sites, ...world.frontends]
      .map(({ name }) => name)
      .filter((name) => !inside.includes(name));
    // A replica that is cut off takes a shorter jump ahead for downtime (rule A31).
    const days = random.pick([40, 365, 365, -3, -365]);
    const isCutOff = random.chance(1, 2);
    scene.note(
      `the clock of ${inside.join(' and ')} jumps by ${days} days${isCutOff ? ', cut off' : ''}`,
    );
    for (const host of machine) host.stepClock(days * DAY_MS);
    const lasting = scene.cut(isCutOff ? between(inside, outside) : [], drawMs(random, 1500, 4000));
    if (random.chance(1, 2)) {
      await replica.crash();
      await scene.bringUp(replica);
    }
    await lasting;
    for (const host of machine) host.stepClock(-days * DAY_MS);
    return true;
  },
};

const drift: FaultKind = {
  name: 'clock drift',
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const clock = someClock(scene);
    const ppm = random.pick([-500_000, -10_000, 10_000, 500_000]);
    scene.note(`a clock drifts by ${ppm / 10_000} %`);
    clock.setDrift(ppm);
    await world.pause(drawMs(random, 500, 3000));
    clock.setDrift(0);
    return true;
  },
};

/** A client's machine sleeps, and its connection dies unnoticed. In a suspended VM the wall clock stands still too. */
export const clientSleep: FaultKind = {
  name: 'sleep of a client',
  replicasAtLeast: 1,
  inOneSeedOf: 6,
  async strike(scene) {
    const { world, random, players } = scene;
    const { host } = random.pick(players);
    if (!host.isUp || host.isFrozen) return false;
    const sleepMs = drawMs(random, 200, 5000);
    scene.note(`${host.name} sleeps for ${sleepMs} ms`);
    host.freeze({ isAsleep: true });
    const cutting = scene.cut(between([host.name], scene.frontendNames), sleepMs + 200);
    await world.pause(sleepMs);
    if (random.chance(1, 3)) host.stepClock(-sleepMs);
    host.thaw();
    await cutting;
    host.breakConnection();
    return true;
  },
};

export const clockFaults: readonly FaultKind[] = [jump, drift];
