/** Returns a failed update to the queue. The first entry takes the update off the list, so further entries do nothing. */

import { countBelow } from '../base/count-below.js';
import { describeIfFailed, dismiss } from './failures.js';
import { queue, UNSENT } from './outbox.js';
import {
  type EntryOf,
  frozen,
  numberIn,
  pendingWithId,
  type Repeat,
  sessionIn,
  settledOf,
  sizeOf,
  type StoreState,
} from './state.js';

/** An earlier release has listed the update, and has not recorded whether its id is unused. */
const UNRECORDED: Repeat = { dependsOn: null, keepsId: false };

/** Returns the update's id in the queue, or false if the update is not listed. */
export function retry(state: StoreState, { id, mayOvertake }: EntryOf<'retry'>): string | false {
  const failed = state.failed.find((update) => update.id === id);
  if (failed === undefined) return false;
  const { dependsOn, completed, keepsId } = state.repeats.get(id) ?? UNRECORDED;
  if (describeIfFailed(state, dependsOn) !== null) return id;
  const { operation, args, timeMs } = failed;
  const n = numberIn(id);
  dismiss(state, id);
  // The queue is ordered by numbers, and an update must stay behind the update that it depends on.
  if (keepsId && (dependsOn === null || (pendingWithId(state, dependsOn)?.n ?? 0) < n)) {
    const update = frozen({ id, operation, args, timeMs });
    const pending = { update, session: sessionIn(id), n, dependsOn, mayOvertake, completed };
    state.settled = settledOf(state);
    const at = countBelow(state.pending, n, (each) => each.n);
    state.pending.splice(at, 0, { ...pending, ...UNSENT, isOvertaken: true });
    state.bytes += sizeOf(update);
    state.rollbacks++;
    return id;
  }
  const newId = queue(state, { kind: 'queue', operation, args, timeMs, dependsOn, mayOvertake });
  for (const [dependant, repeat] of state.repeats)
    if (repeat.dependsOn === id) state.repeats.set(dependant, { ...repeat, dependsOn: newId });
  return newId;
}
