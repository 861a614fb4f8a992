/** Gathers the causal updates of one turn, and sends them in groups (rule A22). */

import { groupsOf } from './groups.js';
import { advanceUpdate } from './on-update.js';
import { openUpdate } from './pending-update.js';
import { hasCandidate, UNTRIED } from '../routing.js';
import { judge } from './send-update.js';
import type { CheckedUpdate, LinkId } from '../state.js';
import { openCall, type Turn } from '../turn.js';

/** Keeps an update until the end of the turn, when its frame would leave anyway. */
export function startUpdate(
  turn: Turn,
  client: LinkId,
  request: CheckedUpdate,
  startedAtMs: number,
): void {
  const call = { isJudged: false, ...openCall(turn, 'update', client, request, startedAtMs) };
  // Groups may leave in another order, but a session's updates must be judged in the order of their arrival.
  if (hasCandidate(turn.state, UNTRIED)) judge(turn, call);
  turn.state.gathered.push(call);
}

/** Sends the updates of this turn. */
export function sendGathered(turn: Turn): void {
  const calls = turn.state.gathered.filter((call) => !call.isOver);
  turn.state.gathered = [];
  for (const group of groupsOf(turn, calls)) advanceUpdate(turn, openUpdate(turn, group));
}
