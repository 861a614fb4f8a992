/** Keeps a service from founding a cluster if it is certain to store wrong values. An existing cluster only warns. */

import { HearsayError } from '../../base/errors.js';
import { runAs } from '../environment/service-calls.js';
import type { Service } from './define.js';

/** Throws HearsayError INVALID, which names each fault with its remedy. */
export function expectFoundable(service: Service): void {
  // The search runs `apply` on samples, so an error that it leaves behind concerns no update.
  const call = { part: 'apply', operation: null, onUncaught() {}, created: null };
  const faults = runAs(call, () => service.foundingFaults());
  if (faults.length === 0) return;
  throw new HearsayError('INVALID', `${service.name} cannot found a cluster: ${faults.join('\n')}`);
}
