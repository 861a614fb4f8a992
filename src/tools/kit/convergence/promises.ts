/** Checks the invariants that a service's author promises. */

import { NO_CLAIMS } from '../../../base/claims.js';
import { HearsayError } from '../../../base/errors.js';
import type { Database } from '../../../platform/ports/database.js';
import type { Service } from '../../../engine/service/define.js';

/** Invariants that tests check after every update, keyed by description. `ask` runs a query on the current state. */
export type Promises = Readonly<Record<string, (ask: never) => boolean>>;

/** Returns the description of the first broken invariant, or null. */
export function brokenPromise(service: Service, db: Database, promises: Promises): string | null {
  const ask = (operation: string, args: unknown = {}, user = '', claims = NO_CLAIMS): unknown => {
    const parsed = service.parse('query', operation, args, user);
    return service.query(db, operation, parsed, user, claims);
  };
  const broken = Object.entries(promises).find(([words, holds]) => {
    try {
      return !holds(ask as never);
    } catch (cause) {
      if (!(cause instanceof HearsayError)) throw cause;
      const why = `cannot check whether "${words}" holds: ${cause.message}`;
      throw new HearsayError('INVALID', why, { cause });
    }
  });
  return broken?.[0] ?? null;
}
