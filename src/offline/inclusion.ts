/** Determines which of a store's own updates an answer includes, so that each update shows once (rules A28, A29). */

import type { SessionId } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import type { Answered } from '../wire/messages.js';
import { doneAfter } from './log/done.js';
import { fateIn, isOld } from './sending/fates.js';
import {
  type EntryOf,
  inDoubt,
  MEMORY_MS,
  type Pending,
  sessionIn,
  type StoreState,
} from './log/state.js';

export interface Question {
  readonly tracks: SessionId;
  readonly seeks: readonly Pending[];
  readonly clockMs: number;
}

/** A query tracks the session that is being sent. It seeks the updates about which that session's number says nothing. */
export function questionOf(state: StoreState, clockMs: number): Question {
  const next = state.pending.find(({ n }) => !state.waiting.has(n));
  const tracks = (next?.session ?? state.session) as SessionId;
  const seeks = inDoubt(state)
    .filter((pending) => {
      const { session, n, isOvertaken } = pending;
      return (
        session !== tracks ||
        isOvertaken === true ||
        state.waiting.has(n) ||
        isOld(pending, clockMs)
      );
    })
    .slice(0, LIMITS.soughtUpdates)
    .map((pending) => ({ ...pending }));
  return { tracks, seeks, clockMs };
}

/**
 * Whether the replica has forgotten a sought update. Its prediction could then show the update twice, and its omission could
 * hide an update that the store is about to send again. So the answer is useless until the sender has settled that update.
 */
export const forgetsSought = (reply: Answered, { seeks, clockMs }: Question): boolean =>
  seeks.some(({ body }, at) => {
    const stampMs = body?.stamp.physicalMs ?? clockMs;
    const isKnown = reply.found?.[at] === true || fateIn(reply, at, stampMs) !== 'unknown';
    return !isKnown && stampMs < clockMs - MEMORY_MS;
  });

/** Returns whether the answer includes each sought update. */
export function foundIn(reply: Answered, { seeks, clockMs }: Question): Record<number, boolean> {
  const found: Record<number, boolean> = {};
  for (const [at, { n, body }] of seeks.entries()) {
    const fate = fateIn(reply, at, body?.stamp.physicalMs ?? clockMs);
    const isFound = fate === 'executed' || reply.found?.[at];
    if (isFound !== undefined) found[n] = isFound;
  }
  return found;
}

/**
 * Returns the numbers of the updates that the answer includes, although they were not acknowledged before the query.
 * Returns null if that is unknown for some update.
 */
export function aheadIn(
  state: StoreState,
  { settled, tracked, found = {} }: EntryOf<'answer'>,
): number[] | null {
  if (settled < state.forgotten) return null;
  const ahead: number[] = [];
  for (const { update, n, isOvertaken } of [...doneAfter(state, settled), ...inDoubt(state)]) {
    const isTracked =
      tracked?.session === sessionIn(update.id) && (n >= tracked.n || isOvertaken !== true);
    const isIncluded = found[n] ?? (isTracked ? n <= tracked.n : null);
    if (isIncluded === null) return null;
    if (isIncluded) ahead.push(n);
  }
  return ahead;
}
