/** Lets a new update take the place of the queue's last update, with the option `replaces` (rule A29). */

import { countBelow } from '../../base/collections/count-below.js';
import { LIMITS } from '../../base/limits.js';
import {
  type Done,
  numberIn,
  type Pending,
  pendingWithId,
  type Revision,
  sizeOf,
  type StoreState,
} from './state.js';

/** Returns the id of the update that has replaced an update, or else the same id. */
export function successorOf({ replaced }: StoreState, id: string): string {
  const n = numberIn(id);
  const run = replaced[countBelow(replaced, n + 1, ({ first }) => first) - 1];
  return run !== undefined && n < numberIn(run.by) ? run.by : id;
}

/** Removes the queue's last update if `next` replaces it. No update has a number between the two, so none depends on it. */
export function dropIfReplaced(state: StoreState, next: Pending): void {
  const last = state.pending.at(-1);
  if (next.replaces === undefined || last?.replaces !== next.replaces || last.n !== next.n - 1)
    return;
  const isAlike = last.dependsOn === next.dependsOn && last.edits === next.edits;
  if (!isAlike || last.body !== null || next.isOrphan === true) return;
  state.pending.pop();
  state.waiting.delete(last.n);
  state.bytes -= sizeOf(last.update);
  const run = state.replaced.at(-1);
  if (run?.by === last.update.id) run.by = next.update.id;
  else state.replaced.push({ first: last.n, by: next.update.id });
  forgetOldRuns(state);
}

/** Keeps each run that leaves a gap in `doneRuns`, because such a gap otherwise means a failure. */
function forgetOldRuns(state: StoreState): void {
  const { replaced, forgotten, repeats, doneRuns } = state;
  const lastUnneeded = Math.min(forgotten, doneRuns[0]?.first ?? Infinity);
  const isOver = (id: string): boolean =>
    replaced.length > LIMITS.outboxUpdates + LIMITS.doneUpdates ||
    (numberIn(id) <= lastUnneeded && !repeats.has(id) && pendingWithId(state, id) === undefined);
  while (replaced[0] !== undefined && isOver(replaced[0].by)) replaced.shift();
}

const overwrites = (later: Revision | undefined, earlier: Revision | undefined): boolean =>
  later !== undefined && later.of === earlier?.of && later.n > earlier.n;

/** Marks the open updates whose text a done update has overwritten. They may be retried after the store has forgotten that update. */
export function supersedeEarlier(state: StoreState, { update, n, revision }: Pending): void {
  if (revision === undefined) return;
  for (const earlier of state.pending) {
    if (earlier.n >= n) break;
    if (overwrites(revision, earlier.revision)) earlier.supersededBy = update.id;
  }
  for (const repeat of state.repeats.values())
    if (overwrites(revision, repeat.revision)) repeat.supersededBy = update.id;
}

/** Returns the id of a later call that overwrites all that a listed update would write. */
export function replacementOfFailed(state: StoreState, id: string): string | undefined {
  const { revision, supersededBy } = state.repeats.get(id) ?? {};
  if (revision === undefined) return undefined;
  const isLater = (each: Pending | Done): boolean => overwrites(each.revision, revision);
  return (
    (state.pending.findLast(isLater) ?? state.done.findLast(isLater))?.update.id ?? supersededBy
  );
}
