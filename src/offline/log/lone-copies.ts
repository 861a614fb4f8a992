/** Keeps the done updates that only one disk is known to have, however old they are (rule K13). */

import { LIMITS } from '../../base/limits.js';
import { resultDigestOf } from './second-results.js';
import { type Done, serialOf, sizeOf, type StoreState } from './state.js';

/** Without its whole stamp, an update could not be sent again with the same body. */
const isLone = ({ sharedUpTo }: StoreState, done: Done): boolean =>
  done.copies < 2 && done.logical !== undefined && serialOf(done) > sharedUpTo;

/** Returns those updates in the order of their serials. */
export const loneCopiesOf = (state: StoreState): Done[] => [
  ...state.olderLone,
  ...state.done.filter((done) => isLone(state, done)),
];

export const hasLoneCopies = ({ lastLone, sharedUpTo }: StoreState): boolean =>
  lastLone > sharedUpTo;

export function noteAcknowledged(state: StoreState, done: Done): void {
  if (isLone(state, done)) state.lastLone = serialOf(done);
}

/** Takes over an update that leaves `done`. */
export function keepIfLone(state: StoreState, done: Done): void {
  if (!isLone(state, done)) return;
  const { olderLone } = state;
  olderLone.push({
    ...done,
    result: null,
    ...(done.result !== null && { resultDigest: resultDigestOf(done) }),
  });
  state.olderLoneBytes += sizeOf(done.update);
  while (olderLone.length > LIMITS.outboxUpdates || state.olderLoneBytes > LIMITS.outboxBytes)
    state.olderLoneBytes -= sizeOf((olderLone.shift() as Done).update);
}

export function setOlderLone(state: StoreState, updates: Done[]): void {
  state.olderLone = updates;
  state.olderLoneBytes = updates.reduce((sum, { update }) => sum + sizeOf(update), 0);
}

export function noteShared(state: StoreState, serial: number): void {
  state.sharedUpTo = Math.max(state.sharedUpTo, serial);
  setOlderLone(
    state,
    state.olderLone.filter((done) => isLone(state, done)),
  );
}
