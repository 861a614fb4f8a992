/** Runs a service's writing code at the time of its update (rule A24). */

import { during } from '../contract/apply-context.js';
import type { Service } from '../service/define.js';
import { atTime, timeOfStamp } from '../environment/update-time.js';

export const atWriteTime = (service: Service): Service => ({
  ...service,
  apply: (db, operation, args, context) =>
    during(context, () => service.apply(db, operation, args, context)),
  applyForced: (db, operation, args, context) =>
    during(context, () => service.applyForced(db, operation, args, context)),
  forget: (db, before) => atTime(timeOfStamp(before), before, () => service.forget(db, before)),
});
