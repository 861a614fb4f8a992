/**
 * Prepares the stored updates that have no fixed time: those of a page of edition 2, or without `device` (rule A47).
 * Such a page has shown keys at a time of its own, and has noted the provisional keys that each update uses.
 */

import { isSame } from '../../base/json/same-values.js';
import type { QueuedUpdate } from '../../offline/api.js';
import { asSent } from '../../offline/log/done.js';
import type { Pending, StoreState } from '../../offline/log/state.js';
import type { Sent } from '../../offline/sending/update-judge.js';
import { creates, type Prediction } from '../prediction/prediction.js';

/** A page of edition 2 has shown a key that is a time this much before the call. */
const BEFORE_CALL_MS = 1013;

/** The key values that such a page has taken for a time. */
const isTime = (value: unknown): boolean =>
  typeof value === 'string'
    ? /^(?:\d{13}|(?=.{16})\d{4}-[\d-]+[T ][\d:.]+Z?)$/.test(value)
    : typeof value === 'number' && value >= 1e12;

const keysIn = (writes: Prediction): unknown => writes.map(({ key }) => key);

/** Returns the time with which the page has shown an update. `writesAt` runs the update at a time. */
export function shownTimeOf(
  update: QueuedUpdate,
  writesAt: (timeMs: number) => Prediction,
): number {
  const timeMs = Math.floor(update.timeMs);
  const writes = writesAt(timeMs);
  if (!writes.some((write) => creates(write) && write.key.some(isTime))) return timeMs;
  const earlierMs = timeMs - BEFORE_CALL_MS;
  return isSame(keysIn(writes), keysIn(writesAt(earlierMs))) ? timeMs : earlierMs;
}

/**
 * Whether an update uses a provisional key that no earlier update creates. The cluster would refuse an edit of that row,
 * but would accept its removal, or a link to it.
 */
export function usesLostKey(
  { n, newKeys = [] }: Pending,
  { done, pending }: StoreState,
  writesOf: (sent: Sent) => Prediction,
): boolean {
  const used = newKeys.filter(({ creator, isProvisional }) => isProvisional || !creator);
  if (used.length === 0) return false;
  const earlier: Sent[] = [
    ...done.map(asSent),
    ...pending.filter((each) => each.n < n).map(({ update, body }) => ({ update, ...body })),
  ];
  const isCreated = (key: readonly (string | number)[]): boolean =>
    earlier.findLast((sent) =>
      writesOf(sent).some(
        (write) => creates(write) && key.every((value) => write.key.includes(value)),
      ),
    ) !== undefined;
  return !used.every(({ key }) => isCreated(key));
}
