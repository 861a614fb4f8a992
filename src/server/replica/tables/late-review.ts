/** Repeats the review of the rows once the forced entries of the journal have run. A start cannot know whether they are committed. */

import type { ReplicaContext } from '../components.js';
import type { DriverPart } from '../parts.js';

export function lateRowReview(
  { state, service }: Pick<ReplicaContext, 'state' | 'service'>,
  review: () => void,
): DriverPart {
  const lastAtStart = state.forced.log.op;
  let isDue = lastAtStart > state.forced.executed;
  return {
    eachSecond() {
      // A later view may discard some of those entries.
      if (!isDue || state.forced.executed < Math.min(lastAtStart, state.forced.log.op)) return;
      if (!service.engine.supervisor.isReady || !service.settle()) return;
      isDue = false;
      review();
    },
  };
}
