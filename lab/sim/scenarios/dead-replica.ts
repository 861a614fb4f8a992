/** One replica dies under load and is not retired. Every session must still be served (rule A16). */

import { HearsayError } from '../../../src/base/errors.js';
import { NOW } from '../../../src/base/operation-description.js';
import type { Random } from '../../../src/base/random.js';
import type { SimulatedPlayer } from '../clients/players.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import type { Step } from '../workloads/workload.js';
import type { World } from '../world.js';

/** The victim's gossip is lost for up to this long before it dies, which widens the dangerous moment. */
const MUTE_MS = 400;
const STEPS_MOST = 8;
const TIMEOUT_MS = 10_000;

/** Kills `victim` while all players work. Returns a problem for each session that is blocked afterwards. */
export async function killUnderLoad(
  world: World,
  victim: ReplicaHost,
  players: readonly SimulatedPlayer[],
  steps: readonly Step[],
  random: Random,
): Promise<string[]> {
  const mute = (hosts: readonly { readonly name: string }[]): void => {
    for (const { name } of hosts) world.network.cut(victim.name, name, { breakAfterMs: 3000 });
  };
  const alive = players.filter(({ host }) => host.isUp);
  world.note(`the gossip of ${victim.name} is lost, and it is about to die`);
  mute(world.replicas.filter((host) => host !== victim));
  const load = alive.map(async (player) => {
    for (let left = STEPS_MOST; left > 0 && victim.isUp; left--) {
      await player.takeStep(random.pick(steps), TIMEOUT_MS);
    }
  });
  await world.pause(random.below(MUTE_MS));
  // A machine that loses power closes no connection.
  if (random.chance(1, 2)) mute(world.frontends);
  await victim.crash();
  await Promise.all(load);
  const problems = alive.map(async ({ host }) => {
    try {
      await host.client.query(NOW.name, {}, { consistency: 'causal', timeoutMs: TIMEOUT_MS });
      return [];
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      return [`${host.name} is blocked by the dead ${victim.name}: ${error.message}`];
    }
  });
  return (await Promise.all(problems)).flat();
}
