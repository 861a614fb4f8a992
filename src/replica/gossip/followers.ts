/** Orders a follower, an update that was sent while its predecessor was open, after that predecessor (rule A27). */

import type { SessionId } from '../../base/ids.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Objection } from '../interface/events.js';
import type { GossipState } from './state.js';

/**
 * Returns dependencies under which a new record executes after the update `follows` of its session. Returns null if
 * this replica lacks that update.
 */
export function afterPredecessor(
  { log, self, executed, value }: GossipState,
  session: SessionId,
  follows: number,
  prev: VectorTimestamp,
): VectorTimestamp | null {
  // The records of one origin execute in order. A local record is always the first of its update.
  const position = log.withNumber(session, follows)[0]?.positions[0];
  if (position !== undefined && log.at(position).origin === self.origin) return prev;
  return executed.has(session, follows) ? prev.merge(value.value()) : null;
}

export const lacksPredecessor = ({ self }: GossipState): Objection => ({
  code: 'UNAVAILABLE',
  message: `${self.name} lacks the update's predecessor; retry the update after the predecessor`,
});
