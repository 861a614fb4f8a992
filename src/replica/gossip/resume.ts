/** Handles parked requests again. Each is served, or waits for its next missing dependency. */

import { onQuery } from './queries.js';
import type { WaitingRequest } from './state.js';
import type { Turn } from './turn.js';
import { onUpdates } from './updates.js';
import { unlist } from './waiting.js';

export function resumeRequest(turn: Turn, waiting: WaitingRequest): void {
  if (!unlist(turn, waiting)) return;
  if (waiting.kind === 'update') onUpdates(turn, waiting);
  else onQuery(turn, waiting.link, waiting.request, waiting.deadlineMs);
}
