/** Completes a service that an older copy of the package has defined. Call it wherever a user's service enters. */

import { HearsayError } from '../../base/errors.js';
import { differingArgument } from '../../base/json/same-values.js';
import { defaultLimitsOf } from '../../base/service-limits.js';
import type { Service } from '../contract/define.js';

/** The members that a released `defineService` may omit. */
const ADDED = {
  // Since 4342f3c.
  schemaOf: () => undefined,
  // Since 14286d9.
  visibleStatements: [],
  warnings: [],
  // Since 3ff2e899.
  edition: 1,
  completeSchemaOf: () => undefined,
  parsesPlainly: () => false,
  authorizeLookup: () => {},
  generatedArgument(operation, _, parse) {
    const name = parse && differingArgument(parse(), parse());
    if (name === undefined) return undefined;
    const cause = `the args schema of ${operation} generates another value for ${name} at each replica`;
    const remedy = 'let the caller give the value, or upgrade the hearsay that the service imports';
    throw new HearsayError('INVALID', `${cause}; ${remedy}`);
  },
  // Since 0.2.0.
  foundingFaults: () => [],
  // After 0.2.0, whose services cannot say which runs are safe to share.
  sharing: { allowed: [], declared: [], isOwn: () => true },
} satisfies Partial<Service>;

export type ReleasedService = Omit<Service, keyof typeof ADDED | 'limitsOf'>;

/** Returns a service that has every member. A complete service is returned as it is. */
export function upgradeService(service: ReleasedService): Service {
  const isComplete = [...Object.keys(ADDED), 'limitsOf'].every((member) => member in service);
  if (isComplete) return withSafeSharing(service as Service);
  const upgraded = { ...ADDED, ...service };
  return withSafeSharing({ limitsOf: () => defaultLimitsOf(upgraded.edition), ...upgraded });
}

/** A service that a program has wrapped shares only its declared queries (rule A23). */
function withSafeSharing(service: Service): Service {
  const { sharing = ADDED.sharing } = service;
  if (sharing.isOwn(service)) return service;
  return { ...service, sharing: { ...sharing, allowed: sharing.declared } };
}
