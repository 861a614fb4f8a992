/**
 * The service kv: four separate key spaces, two causal (values, counters) and two
 * forced (values, stocks). It looks at no user.
 *
 * It keeps the hand-written tables of its first release. For a new service, copy examples/last-ticket.ts instead.
 */

import { STANDARD_LIMITS } from '../../base/service-limits.js';
import { defineService } from '../../engine/service/define.js';
import * as causal from './causal.js';
import * as forced from './forced.js';

export const kv = defineService({
  name: 'kv',
  version: 1,
  // Released clusters hold data of this edition.
  edition: 1,
  limits: STANDARD_LIMITS,
  schema: { causal: causal.CAUSAL_SCHEMA, forced: forced.FORCED_SCHEMA },
  visibleState: [...causal.CAUSAL_STATE, ...forced.FORCED_STATE],
  forget: causal.forget,
  queries: {
    get: causal.get,
    scan: causal.scan,
    count: causal.count,
    forced: forced.forced,
    left: forced.left,
  },
  updates: {
    set: causal.set,
    delete: causal.remove,
    add: causal.add,
    put: forced.put,
    cas: forced.cas,
    stock: forced.stock,
    take: forced.take,
  },
});
