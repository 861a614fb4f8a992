/** Sends the updates of a burst again, in their order, after a refusal, a restamp or a lost connection (rule A27). */

import { beginWaiting, planNext, send, type Turn } from './requests.js';
import { keepStampOrder } from './stamps.js';
import type { OpenRequest } from './state.js';

/** Sends a request again: at once, or in its turn if it belongs to a burst. */
export function resend(turn: Turn, open: OpenRequest): void {
  if (!open.isInBurst) return send(turn, open);
  open.sentAtMs = null;
  open.retryAtMs = 0;
  turn.state.burst.isStalled = true;
}

/** Sends the updates whose turn has come. Once all are in flight, waiting calls may follow them. */
export function advanceBurst(turn: Turn): void {
  const { burst, backlogs, connected } = turn.state;
  if (burst.isStalled && connected) burst.isStalled = !sendInOrder(turn);
  if (burst.updates.length > 0 && backlogs.update.waiting.length > 0) beginWaiting(turn, 'update');
}

/** Returns true if the whole burst is in flight. */
function sendInOrder(turn: Turn): boolean {
  const { state, nowMs } = turn;
  const { updates, window } = state.burst;
  let room = Math.min(window, state.backlogs.update.window);
  let predecessor: OpenRequest | undefined;
  for (const open of updates) {
    if (open.sentAtMs === null) {
      if (room < 1 || nowMs < open.retryAtMs || nowMs >= open.deadlineMs) return false;
      sendAfter(turn, open, predecessor);
    } else if (open.isRecalled) return false;
    predecessor = open;
    room--;
  }
  return true;
}

function sendAfter(turn: Turn, open: OpenRequest, predecessor: OpenRequest | undefined): void {
  const { state } = turn;
  // A front end tells an attempt from a late copy by its id, and a late reply to that copy must not count here.
  state.open.delete(open.requestId);
  state.agenda.remove(open.requestId);
  open.requestId = state.nextRequestId++;
  state.open.set(open.requestId, open);
  if (open.isRecalled) keepStampOrder(turn, open, predecessor);
  open.isRecalled = false;
  open.follows = predecessor?.identity?.n;
  // The update must also execute after the earlier updates that have ended meanwhile.
  open.prev = state.prev;
  open.alternative = state.alternative;
  send(turn, open);
  planNext(turn, open);
}
