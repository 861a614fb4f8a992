/** Takes updates out of the queue without success: into the list `failed`, or for good (rule A29). */

import type { Failure, QueuedUpdate } from '../api.js';
import { resultNotesOf } from './second-results.js';
import {
  type Done,
  frozen,
  isHarmless,
  numberIn,
  type Pending,
  pendingWithId,
  type Repeat,
  sizeOf,
  type StoreState,
} from './state.js';

/** `outcome` knows of so many withdrawn updates. */
const WITHDRAWN_UPDATES = 256;

type Cause = Pick<QueuedUpdate, 'id' | 'operation'>;

const describe = ({ operation, id }: Cause): string => `${operation} (${id})`;

/** An update that is neither pending nor done has failed, even if it was dismissed since. */
export function describeIfFailed(
  state: StoreState,
  id: string | null,
  hasFailed = false,
): string | null {
  const isNamed = ({ update }: Done): boolean => update.id === id;
  if (id === null || (pendingWithId(state, id) ?? state.done.findLast(isNamed))) return null;
  const listed = state.failed.find((update) => update.id === id);
  if (listed !== undefined) return describe(listed);
  return hasFailed || numberIn(id) > state.forgotten || state.withdrawn.includes(id) ? id : null;
}

export const failureOfDependant = (cause: string): Failure => ({
  outcome: 'refused',
  code: 'REFUSED',
  message: `the update was not sent, because it depends on the failed update ${cause}`,
});

/** Adds an update to the list `failed`. */
export function list(
  state: StoreState,
  update: QueuedUpdate,
  failure: Failure,
  repeat: Repeat,
): void {
  state.failed.push(frozen({ ...update, ...failure }));
  state.repeats.set(update.id, repeat);
}

/** Moves a pending update to the failed updates, with all updates that depend on it. */
export function fail(state: StoreState, failed: Pending, failure: Failure, keepsId: boolean): void {
  const { update, dependsOn, completed, edits, newKeys, revision, supersededBy } = failed;
  list(state, update, failure, {
    dependsOn,
    completed,
    edits,
    newKeys,
    revision,
    supersededBy,
    keepsId,
    ...resultNotesOf(failed),
  });
  removeWithDependants(state, [update]);
}

/** Removes these updates from the queue, and lists the updates that depend on them as failed. */
export function removeWithDependants(state: StoreState, removed: readonly Cause[]): void {
  const causes = new Map<string | null, Cause>(removed.map((each) => [each.id, each]));
  state.pending = state.pending.filter((pending) => {
    const { update, n, dependsOn, completed, edits, newKeys, rank = {} } = pending;
    const cause = causes.get(dependsOn);
    if (cause === undefined && !causes.has(update.id)) return true;
    state.waiting.delete(n);
    if (cause === undefined) return false;
    causes.set(update.id, update);
    const failure = isHarmless(pending) ? failureOfDependant(describe(cause)) : sentBefore(cause);
    // The dependants of a lost update keep their order too.
    const kept = state.repeats.get(cause.id)?.rank && rank;
    list(state, update, failure, {
      dependsOn,
      completed,
      edits,
      newKeys,
      revision: pending.revision,
      supersededBy: pending.supersededBy,
      rank: kept,
      keepsId: isHarmless(pending),
      ...resultNotesOf(pending),
    });
    return false;
  });
  state.changes++;
  state.rollbacks++;
}

/** Only a restore or a lost disk can fail an update after its dependant was sent. */
const sentBefore = (cause: Cause): Failure => ({
  outcome: 'unknown',
  code: 'UNAVAILABLE',
  message: `the update was sent before a restore or the loss of a disk, and depends on the failed update ${describe(cause)}`,
});

/** Lists all pending updates as failed. They depend on a state that the new cluster never had. */
export function failAll(state: StoreState, message: string): void {
  for (const pending of state.pending.splice(0)) {
    const { update, dependsOn, newKeys, revision } = pending;
    const outcome = isHarmless(pending) ? 'refused' : 'unknown';
    const failure = { outcome, code: 'UNAVAILABLE', message } as const;
    list(state, update, failure, {
      dependsOn,
      newKeys,
      revision,
      keepsId: isHarmless(pending),
      ...resultNotesOf(pending),
    });
  }
  state.waiting.clear();
  state.changes++;
  state.rollbacks++;
}

export function dismiss(state: StoreState, id: string): void {
  const at = state.failed.findIndex((update) => update.id === id);
  if (state.lost.some((each) => each.id === id)) {
    state.lost = state.lost.filter((each) => each.id !== id);
    state.changes++;
  }
  if (at === -1) return;
  for (const update of state.failed.splice(at, 1)) state.bytes -= sizeOf(update);
  state.repeats.delete(id);
  state.changes++;
}

/** Returns whether the update is withdrawn. A claim adds a doubt, so the log decides a race with a tab that sends. */
export function withdraw(state: StoreState, id: string): boolean {
  const pending = pendingWithId(state, id);
  if (pending === undefined || !isHarmless(pending)) return state.withdrawn.includes(id);
  state.bytes -= sizeOf(pending.update);
  state.withdrawn = [...state.withdrawn, id].slice(-WITHDRAWN_UPDATES);
  removeWithDependants(state, [pending.update]);
  return true;
}
