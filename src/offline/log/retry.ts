/** Returns a failed update to the queue. The first entry takes the update off the list, so further entries do nothing. */

import { countBelow } from '../../base/collections/count-below.js';
import { isSame } from '../../base/json/same-values.js';
import { LIMITS } from '../../base/limits.js';
import { storeOf } from '../../base/session-owner.js';
import type { QueuedUpdate } from '../api.js';
import { isInRun } from './done.js';
import { describeIfFailed, dismiss } from './failures.js';
import { queueAtItsTime, UNSENT } from './outbox.js';
import { resultNotesOf } from './second-results.js';
import {
  callIn,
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
import { CreatedRows } from '../sending/created-rows.js';
import type { UpdateJudge } from '../sending/update-judge.js';

/** An earlier release has listed the update, and has not recorded whether its id is unused. */
const UNRECORDED: Repeat = { dependsOn: null, keepsId: false };

/**
 * Whether a listed update depends on an update that is gone without success. After an erasure, the log takes such an
 * update as done, and a stored log must replay as it ran.
 */
export function hasLostItsBasis(state: StoreState, id: string): boolean {
  const { repeats, done, doneRuns } = state;
  const basis = repeats.get(id)?.dependsOn ?? null;
  if (basis === null || repeats.has(basis) || pendingWithId(state, basis) !== undefined)
    return false;
  if (storeOf(sessionIn(basis)) === null || doneRuns.length >= LIMITS.doneRuns) return false;
  return (
    !done.some(({ update }) => update.id === basis) && !doneRuns.some((run) => isInRun(run, basis))
  );
}

/** Whether a listed update needs a new row that a later update of the queue creates (rule A47). */
export function followsLaterUpdate(
  { repeats, pending, failed }: StoreState,
  id: string,
  judge: UpdateJudge,
): boolean {
  const listed = failed.find((update) => update.id === id);
  const later = new CreatedRows(judge);
  for (const { update, n } of pending) if (n > numberIn(id)) later.add(update);
  if (listed !== undefined && later.areNeededBy(listed)) return !hasKeyFromId(listed, judge);
  const { newKeys = [] } = repeats.get(id) ?? {};
  return newKeys.some(({ creator }) =>
    pending.some(({ update, n }) => update.id === creator && n > numberIn(id)),
  );
}

/** A retry at the end of the queue gets a new id, and must not change a key that the device has shown (rule N8). */
function hasKeyFromId(update: QueuedUpdate, judge: UpdateJudge): boolean {
  const id = `${sessionIn(update.id)}:${numberIn(update.id) + 1}`;
  return !isSame(judge.rowUseOf(update).created, judge.rowUseOf({ ...update, id }).created);
}

/** Returns the update's id, or false if no retry can queue the update. The dependant of a listed update stays listed. */
export function retry(
  state: StoreState,
  { id, mayOvertake, goesLast, replacedBy }: EntryOf<'retry'>,
): string | false {
  const failed = state.failed.find((update) => update.id === id);
  if (failed === undefined) return false;
  if (replacedBy !== undefined) {
    dismiss(state, id);
    redirectDependants(state, id, replacedBy);
    return replacedBy;
  }
  const repeat = state.repeats.get(id) ?? UNRECORDED;
  const { dependsOn, completed, edits, newKeys, revision, rank, keepsId } = repeat;
  if (describeIfFailed(state, dependsOn) !== null)
    return state.failed.some((update) => update.id === dependsOn) && id;
  const n = numberIn(id);
  dismiss(state, id);
  // The queue is ordered by numbers, and an update must stay behind the update that it depends on.
  if (
    keepsId &&
    goesLast !== true &&
    (dependsOn === null || (pendingWithId(state, dependsOn)?.n ?? 0) < n)
  ) {
    const update = frozen({ id, ...callIn(failed) });
    const pending = { update, session: sessionIn(id), n, dependsOn, mayOvertake, completed };
    state.settled = settledOf(state);
    const at = countBelow(state.pending, n, (each) => each.n);
    state.pending.splice(at, 0, {
      ...pending,
      ...UNSENT,
      ...resultNotesOf(repeat),
      edits,
      newKeys,
      revision,
      rank,
      ...(rank === undefined && { calledAfter: state.n }),
      renewedAt: state.claims,
      isOvertaken: true,
    });
    state.bytes += sizeOf(update);
    state.rollbacks++;
    return id;
  }
  const call = { ...callIn(failed), dependsOn, mayOvertake, edits, newKeys };
  const newId = queueAtItsTime(state, { kind: 'queue', reads: state.format, ...call });
  const queued = pendingWithId(state, newId);
  if (queued !== undefined && rank?.most !== undefined)
    Object.assign(queued, { rank, isOvertaken: true });
  if (queued !== undefined) Object.assign(queued, { revision }, resultNotesOf(repeat));
  redirectDependants(state, id, newId);
  for (const open of [...state.repeats.values(), ...state.pending])
    if (open.newKeys !== undefined)
      open.newKeys = open.newKeys.map((key) =>
        key.creator === id ? { calledAs: id, ...key, creator: newId } : key,
      );
  return newId;
}

function redirectDependants({ repeats }: StoreState, from: string, to: string): void {
  for (const [dependant, repeat] of repeats)
    if (repeat.dependsOn === from) repeats.set(dependant, { ...repeat, dependsOn: to });
}
