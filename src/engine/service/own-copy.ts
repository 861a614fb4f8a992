/** Tells this copy of the package from others. The engine keeps state in its modules, so no copy runs another copy's service. */

import { HearsayError } from '../../base/errors.js';
import type { Service } from './service.js';

/** `defineService` puts this value into each service. */
export const THIS_COPY = Symbol('this copy of hearsay');

/** Throws HearsayError INVALID if another copy has built the service. */
export function expectOwnCopy({ name, builtBy }: Service): void {
  if (builtBy === THIS_COPY) return;
  throw new HearsayError(
    'INVALID',
    `${name} imports a second copy of hearsay: install hearsay once, import it as 'hearsay', and keep it out of a bundle of the service`,
  );
}
