/** Keeps a service from founding a cluster if it is certain to store wrong values. An existing cluster only warns. */

import { HearsayError } from '../../base/errors.js';
import { runAs } from '../environment/service-calls.js';
import type { Service } from './define.js';

/** Returns HearsayError INVALID, which names each fault with its remedy, or null. */
export function objectionToFounding(service: Service): HearsayError | null {
  // The search runs `apply` on samples, so an error that it leaves behind concerns no update.
  const call = { part: 'apply', operation: null, onUncaught() {}, created: null };
  const faults = runAs(call, () => service.foundingFaults());
  if (faults.length === 0) return null;
  return new HearsayError(
    'INVALID',
    `${service.name} cannot found a cluster: ${faults.join('\n')}`,
  );
}

export function expectFoundable(service: Service): void {
  const objection = objectionToFounding(service);
  if (objection !== null) throw objection;
}
