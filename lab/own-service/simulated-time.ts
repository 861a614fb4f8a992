/** Gives rules, checks and queries the simulated clock, from which `apply` gets its time too. */

import { atTime } from '../../src/engine/environment/update-time.js';
import type { Service } from '../../src/engine/service/define.js';

export function inSimulatedTime(service: Service, wallMs: () => number): Service {
  let calls = 0;
  const now = <Result>(work: () => Result): Result => atTime(wallMs(), `read ${calls++}`, work);
  return {
    ...service,
    check: (...call) => now(() => service.check(...call)),
    query: (...call) => now(() => service.query(...call)),
    authorizeLookup: (...call) => now(() => service.authorizeLookup(...call)),
  };
}
