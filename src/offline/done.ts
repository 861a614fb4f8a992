/** Remembers acknowledged updates: for their results, for answers that lack them, and for a restore (rule A29). */

import { bytesOf } from '../base/bytes.js';
import { countBelow } from '../base/count-below.js';
import { LIMITS } from '../base/limits.js';
import type { Failure } from './api.js';
import { list, removeWithDependants } from './failures.js';
import {
  type Done,
  type EntryOf,
  frozen,
  MEMORY_MS,
  type Pending,
  settledOf,
  sizeOf,
  type StoreState,
} from './state.js';

/** So many updates stay however old they are, for `outcome` and `dependsOn`. */
const LATEST_UPDATES = 256;

export const serialOf = ({ serial, n }: Done): number => serial ?? n;

/** Returns the updates that were acknowledged after `settledOf` had this value. */
export const doneAfter = ({ done }: StoreState, settled: number): Done[] =>
  done.slice(countBelow(done, settled + 1, serialOf));

/** Moves an acknowledged update from the queue to `done`. */
export function remember(
  state: StoreState,
  pending: Pending,
  { result, copies }: Pick<Done, 'result' | 'copies'>,
): Done {
  const { update, n, dependsOn, body, isOvertaken } = pending;
  const serial = Math.max(settledOf(state) + 1, n);
  const stampMs = body?.stamp.physicalMs ?? 0;
  const done: Done = frozen({
    ...{ update, n, result, copies, stampMs },
    ...(serial === n ? {} : { serial }),
    ...(dependsOn === null ? {} : { dependsOn }),
    ...(body?.args === undefined ? {} : { completed: body.args }),
    ...(isOvertaken === true ? { isOvertaken } : {}),
  });
  const at = state.pending.indexOf(pending);
  // Live queries have applied the updates in the order of the queue.
  if (at > 0) state.rollbacks++;
  state.pending.splice(at, 1);
  state.waiting.delete(n);
  state.settled = serial;
  state.bytes -= sizeOf(update);
  state.changes++;
  state.done.push(done);
  state.doneBytes += bytesOf(done);
  while (isOverfull(state, stampMs)) {
    const oldest = state.done.shift() as Done;
    state.doneBytes -= bytesOf(oldest);
    state.forgotten = serialOf(oldest);
  }
  return done;
}

const isOverfull = ({ done, doneBytes }: StoreState, nowMs: number): boolean =>
  done.length > LIMITS.doneUpdates ||
  doneBytes > LIMITS.doneBytes ||
  (done.length > LATEST_UPDATES && (done[0]?.stampMs ?? 0) < nowMs - MEMORY_MS);

export function forgetDone(state: StoreState): void {
  const last = state.done.at(-1);
  if (last !== undefined) state.forgotten = serialOf(last);
  state.done = [];
  state.doneBytes = 0;
}

const LOST: Failure = {
  outcome: 'refused',
  code: 'UNAVAILABLE',
  message: 'the cluster was restored from a backup that lacks this update: retry the update',
  isLost: true,
};

const PERHAPS_LOST: Failure = {
  outcome: 'unknown',
  code: 'EXPIRED',
  message:
    'the cluster was restored from a backup, and cannot report whether that has this update: check the data before you retry',
  isLost: true,
};

/** Lists the updates that a restored cluster lacks as failed. Only the first entry after a restore counts. */
export function listLost(state: StoreState, { era, lost, doubtful }: EntryOf<'lost'>): void {
  if (era !== state.era || !state.isRestored) return;
  state.isRestored = false;
  const [certain, all] = [new Set(lost), new Set([...lost, ...doubtful])];
  const removed = state.done.filter(({ n }) => all.has(n));
  state.done = state.done.filter(({ n }) => !all.has(n));
  for (const done of removed) {
    const { update, n, dependsOn = null, completed } = done;
    const keepsId = certain.has(n);
    state.doneBytes -= bytesOf(done);
    state.bytes += sizeOf(update);
    list(state, update, keepsId ? LOST : PERHAPS_LOST, { dependsOn, completed, keepsId });
  }
  removeWithDependants(
    state,
    removed.map(({ update }) => update),
  );
}
