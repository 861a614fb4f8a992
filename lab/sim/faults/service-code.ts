/** Service code that is slow or never ends (rules A25 and A26), and a rolling upgrade of the service (rules I). */

import type { HearsayError } from '../../../src/base/errors.js';
import { LIMITS } from '../../../src/base/limits.js';
import { drawMs } from '../../faults/scene.js';
import { type Mark, type MarkedService, markProblems } from '../clients/marks.js';
import type { SimulatedScene } from '../scene.js';
import { failureOf } from './failing-apply.js';
import type { FaultKind } from './fault.js';

/** Sends one of the operations of marks.ts. Returns its error, or null. */
async function send(
  scene: SimulatedScene,
  operation: string,
  cost: Omit<Mark, 'key'>,
): Promise<HearsayError | null> {
  const mark = { key: scene.random.nonce(8), ...cost };
  scene.note(`${operation} is sent with ${JSON.stringify(mark)}`);
  const error = await failureOf(scene, (client) =>
    operation === 'work' ? client.query(operation, mark) : client.update(operation, mark),
  );
  scene.checksAtRest.add((world) => markProblems(world, mark.key, error?.definite === true));
  return error;
}

/** The code stays within its limit, exceeds it on one machine, or never ends. */
const slowCode = (name: string, operations: readonly string[], limitMs: number): FaultKind => ({
  name,
  inOneSeedOf: 8,
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const operation = random.pick(operations);
    const hosts = [...world.sites, ...world.frontends];
    const { name: at } = random.pick(hosts);
    const cost = random.pick<Omit<Mark, 'key'>>([
      { ms: drawMs(random, LIMITS.slowMs, limitMs / 4) },
      { ms: drawMs(random, limitMs / 2, limitMs), at },
      { ms: 1.25 * limitMs, at },
      { ms: null },
    ]);
    for (const host of hosts) host.codeTakesTime = true;
    const error = await send(scene, operation, cost);
    if (cost.ms === null && error === null)
      throw new Error(`${operation} never ends, and its client saw success`);
    const isStopped = error?.code === 'TOO_LARGE' || error?.code === 'REFUSED';
    const isWithinLimit = cost.ms !== null && cost.ms <= limitMs;
    // Probation lowers the limit.
    if (isStopped && isWithinLimit && !error.message.includes('recent overrun'))
      throw new Error(`${operation} takes ${cost.ms} ms, and failed: ${error.message}`);
    return world.features.has('slow code');
  },
});

const NEW_UPDATES = ['newMark', 'newForcedMark'];

/** Restarts one process after the other with the next version, and sends old and new updates in between. */
const serviceUpgrade: FaultKind = {
  name: 'service upgrade',
  inOneSeedOf: 6,
  replicasAtLeast: 1,
  async strike(scene) {
    const { world, random } = scene;
    const { next }: MarkedService = world.service;
    if (next === undefined) return false;
    world.service = next;
    const left = [...world.sites, ...world.frontends];
    while (left.length > 0) {
      await send(scene, random.pick(['mark', 'forcedMark']), { ms: 0 });
      await send(scene, random.pick(NEW_UPDATES), { ms: 0 });
      const host = random.pick(left);
      left.splice(left.indexOf(host), 1);
      scene.note(`${host.name} is upgraded`);
      host.service = next;
      await (random.chance(1, 4) ? host.crash() : host.shutDown());
      await scene.start(host.name);
      await world.pause(drawMs(random, 0, 500));
    }
    scene.checksAtRest.add(async () => {
      const error = await send(scene, random.pick(NEW_UPDATES), { ms: 0 });
      return error === null ? [] : [`after the upgrade, a new update failed: ${error.message}`];
    });
    world.features.add('service upgrade');
    return true;
  },
};

export const serviceFaults: readonly FaultKind[] = [
  slowCode('overrunning apply', ['mark', 'forcedMark'], LIMITS.recordingMs),
  slowCode('slow query or check', ['work', 'checkedMark'], LIMITS.queryMs),
  serviceUpgrade,
];
