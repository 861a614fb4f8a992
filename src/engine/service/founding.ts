/** Keeps a service from founding a cluster if it is certain to store wrong values. An existing cluster may need it for its logged calls. */

import { HearsayError } from '../../base/errors.js';
import { runAs } from '../environment/service-calls.js';
import type { Service } from './service.js';

/** Runs a search that calls `apply` on samples. An error that `apply` leaves behind concerns no update. */
export const onSamples = (search: () => readonly string[]): readonly string[] =>
  runAs({ part: 'apply', operation: null, onUncaught() {}, created: null }, search);

/** Throws HearsayError INVALID, which names each fault with its remedy. */
export function expectFoundable(service: Service): void {
  const faults = onSamples(() => service.foundingFaults());
  if (faults.length === 0) return;
  throw new HearsayError('INVALID', `${service.name} cannot found a cluster: ${faults.join('\n')}`);
}
