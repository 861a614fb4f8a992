/** Keeps a service from founding a cluster if it is certain to store wrong values. An existing cluster may need it for its logged calls. */

import { HearsayError } from '../../base/errors.js';
import { runAs } from '../environment/service-calls.js';
import type { Service } from './service.js';

/** Runs a search that calls `apply` on samples. An error that `apply` leaves behind concerns no update. */
export const onSamples = (search: () => readonly string[]): readonly string[] =>
  runAs({ part: 'apply', operation: null, onUncaught() {}, created: null }, search);

/** Returns HearsayError INVALID, which names each fault with its remedy, or null. */
export function objectionToFounding(service: Service): HearsayError | null {
  const faults = onSamples(() => service.foundingFaults());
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
