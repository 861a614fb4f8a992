/**
 * The times of a store's calls, which may become keys (rule N8). They ascend, unless the device's clock is set back.
 * They then follow that clock, and skip the times that earlier calls had.
 */

import { countBelow } from '../../base/collections/count-below.js';
import { LIMITS } from '../../base/limits.js';
import type { CallTimes, EntryOf, StoreState, TimeSpan } from './state.js';

/** After a smaller step of the clock, the times keep ascending. */
const SET_BACK_MS = 60_000;

const indexAt = (spans: readonly TimeSpan[], timeMs: number): number =>
  countBelow(spans, timeMs, ([, lastMs]) => lastMs);

function freeFrom(spans: readonly TimeSpan[], timeMs: number): number {
  const span = spans[indexAt(spans, timeMs)];
  return span !== undefined && span[0] <= timeMs ? freeFrom(spans, span[1] + 1) : timeMs;
}

export function nextCallTime({ calledAtMs, usedTimes }: CallTimes, wallMs: number): number {
  const byClock = freeFrom(usedTimes, wallMs);
  return byClock < calledAtMs - SET_BACK_MS
    ? byClock
    : freeFrom(usedTimes, Math.max(wallMs, calledAtMs + 1));
}

/** Returns the time of a new call. Another tab may have taken the time in the entry. */
export function takeCallTime(state: StoreState, { timeMs, rewinds }: EntryOf<'queue'>): number {
  // A tab that began with a summary of 0.6.0 knows other spans, so the entry's spans count.
  if (rewinds?.calledAtMs === state.calledAtMs)
    Object.assign(state, { calledAtMs: 0, usedTimes: rewinds.usedTimes });
  Object.assign(
    state,
    afterCall(state, freeFrom(state.usedTimes, Math.max(timeMs, state.calledAtMs + 1))),
  );
  return state.calledAtMs;
}

function afterCall({ usedTimes }: CallTimes, timeMs: number): CallTimes {
  const at = indexAt(usedTimes, timeMs);
  const spans = usedTimes.toSpliced(at, 0, [timeMs, timeMs]);
  if (spans[at - 1]?.[1] === timeMs - 1) closeGap(spans, at - 1);
  else if (spans.length > LIMITS.callTimeSpans) closeGap(spans, leastNeededGap(spans, at));
  return { calledAtMs: timeMs, usedTimes: spans };
}

function closeGap(spans: TimeSpan[], at: number): void {
  spans.splice(at, 2, [(spans[at] as TimeSpan)[0], (spans[at + 1] as TimeSpan)[1]]);
}

/** A corrected clock returns to a recent gap or a long gap. So this is the shortest gap in the earlier half. */
function leastNeededGap(spans: readonly TimeSpan[], current: number): number {
  const lengths = spans
    .slice(0, spans.length / 2)
    .map(([, lastMs], at) => (at === current ? Infinity : (spans[at + 1] as TimeSpan)[0] - lastMs));
  return lengths.indexOf(Math.min(...lengths));
}

/** Release 0.6.0 keeps only the latest time. While that time was ahead, each call has added a millisecond. */
export function withTimesOfOlderTabs({
  calledAtMs,
  usedTimes,
  n,
}: StoreState): readonly TimeSpan[] {
  const knownMs = usedTimes.at(-1)?.[1] ?? 0;
  return calledAtMs > knownMs
    ? [...usedTimes, [Math.max(knownMs + 1, calledAtMs - n), calledAtMs]]
    : usedTimes;
}
