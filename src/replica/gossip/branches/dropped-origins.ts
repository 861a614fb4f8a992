/** Derives what a branch lacks of the dropped origins (rule K6). */

import { orderedIn } from '../../../log/forced-log.js';
import type { Holding } from '../../../log/update-log.js';
import { isReservedOrigin } from '../../../base/ids.js';
import { type MissingRange, VectorTimestamp } from '../../../timestamp/vector-timestamp.js';
import type { Fetch } from '../../../wire/messages.js';
import type { GossipState } from '../state.js';

/** Interprets a report. It omits a dropped origin either because the peer holds all its records, or none (rule K6). */
export function holdingOf({ membership }: GossipState, report: VectorTimestamp): Holding {
  if (membership.configuration.branches === undefined) return report;
  const ordered = orderedIn(report);
  return {
    get: (origin) => report.get(origin),
    mayLack: (origin) => membership.mayLack(origin, ordered),
  };
}

/** Whether a report covers a timestamp, some of whose origins may have been dropped since. */
export function covers(
  { membership }: GossipState,
  report: VectorTimestamp,
  wanted: VectorTimestamp,
): boolean {
  const ordered = orderedIn(report);
  return wanted
    .missingFrom(report)
    .every(({ origin }) => membership.dropped.has(origin) && !membership.mayLack(origin, ordered));
}

/** Returns the records of the origins that were dropped after `ordered`, up to `last`, which `held` lacks. */
export const lackingOfDropped = (
  { membership }: GossipState,
  held: VectorTimestamp,
  ordered = orderedIn(held),
  last?: number,
): MissingRange[] =>
  VectorTimestamp.of(
    membership.droppedAfter(ordered, last).map(({ origin, final }) => [origin, final]),
  ).missingFrom(held);

/** Completes the pull of a branch. No offer names the origins that were dropped while the branch was away. */
export function withDroppedOrigins(state: GossipState, fetch: Fetch): Fetch {
  const { held, ranges } = fetch;
  const entries = held && ranges.find(({ origin }) => isReservedOrigin(origin));
  if (held === undefined || entries === undefined) return fetch;
  const dropped = lackingOfDropped(state, held, entries.from - 1, entries.to);
  const origins = new Set(dropped.map(({ origin }) => origin));
  return { ...fetch, ranges: [...ranges.filter(({ origin }) => !origins.has(origin)), ...dropped] };
}
