/** Clients of kv that do not await their updates (rule A27). `BurstAudit` checks the order of execution. */

import { type Play, queryOptions, type Step, updateOptions } from './workload.js';

export const BURST_PREFIX = 'burst/';

const UPDATES_MOST = 12;
const KEYS = 3;

const fire: Step = async (player) => {
  const { caller, random } = player;
  const calls: Promise<unknown>[] = [];
  const shared = updateOptions(player);
  for (let left = 2 + random.below(UPDATES_MOST - 1); left > 0; left--) {
    const key = `${BURST_PREFIX}${random.below(KEYS)}`;
    const args = { key, value: player.newValue() };
    const options = random.chance(1, 6) ? updateOptions(player) : shared;
    // An unknown argument makes the update invalid, which must not stop the later updates.
    calls.push(caller.update('set', random.chance(1, 15) ? { ...args, odd: 1 } : args, options));
    // A query changes the dependencies, and a wait lets the next updates join a burst that is under way.
    const reads = random.chance(1, 12);
    if (reads) await caller.query('get', { key }, queryOptions(player));
    else if (random.chance(1, 12)) await random.pick(calls);
  }
  await Promise.all(calls);
};

export const BURSTS: Play = {
  steps: [fire],
  readAll: async ({ caller, timeoutMs }) => {
    await caller.query('scan', { prefix: BURST_PREFIX }, { consistency: 'fresh', timeoutMs });
  },
};
