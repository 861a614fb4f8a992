/** Lets one query check an update and the followers that wait behind it (rule A27). */

import { LIMITS } from '../../base/limits.js';
import type { Answer, Query } from '../../wire/messages.js';
import { fieldsOf } from '../../log/update-form.js';
import {
  type Chain,
  type CheckCall,
  type ClientUpdateEvent,
  formOf,
  type WaitingFollower,
} from '../state.js';
import type { Turn } from '../turn.js';

/** A check with followers joins no group, which one follower would not repay. */
const FEWEST = 2;

export const NO_FOLLOWERS: readonly WaitingFollower[] = [];

/** Returns the followers that can share the check of the update that their chain is starting. */
export function followersForDryRun(
  { waiting }: Chain,
  first: ClientUpdateEvent,
): readonly WaitingFollower[] {
  if (waiting.length < FEWEST || first.ordering !== 'causal' || first.isDoubted === true)
    return NO_FOLLOWERS;
  let [count, bytes] = [0, 0];
  for (const { call, event } of waiting) {
    bytes += call.bytes + call.request.user.length;
    const needsFresherState =
      first.checkConsistency === 'causal' && event.checkConsistency !== 'causal';
    if (needsFresherState || event.isDoubted === true || bytes > LIMITS.groupBytes) break;
    if (++count === LIMITS.groupUpdates - 1) break;
  }
  return count < FEWEST ? NO_FOLLOWERS : waiting.slice(0, count);
}

export const burstOf = ({ request, followers }: CheckCall): NonNullable<Query['burst']> => ({
  stamp: request.stamp,
  followers: followers.map(({ event }) => {
    const { n, stamp, operation, args, user, caller } = event.request;
    return {
      n,
      stamp,
      operation,
      args,
      user,
      ...(caller === undefined ? null : { caller }),
      ...fieldsOf(formOf(event.request), 'check'),
    };
  }),
});

/** Marks the followers whose checks the answer has passed. They leave with their first update, in this step. */
export function clearFollowers(
  { state }: Turn,
  call: CheckCall,
  { cleared = 0, valueTimestamp }: Answer,
): void {
  const chain = state.chains.get(call.client);
  if (cleared === 0 || chain?.started.requestId !== call.request.requestId) return;
  for (const follower of call.followers.slice(0, cleared)) {
    const { prev, alternative = prev } = follower.event.request;
    // The replica has waited only for the dependencies of the first update.
    if (!prev.leq(valueTimestamp) && !alternative.leq(valueTimestamp)) break;
    follower.event = { ...follower.event, hasPrecondition: false };
  }
  chain.started.hasCheck = false;
  state.clearedChains.push(chain);
}
