/**
 * A session's dependencies, in two forms (rule A7). Both forms name the same updates, by different records. A
 * replica needs to cover only one form.
 */

import type { Origin } from '../base/ids.js';
import { VectorTimestamp } from './vector-timestamp.js';

export interface Past {
  prev: VectorTimestamp;
  /** The same dependencies by the updates' second records. The same object as `prev` if there are none. */
  alternative: VectorTimestamp;
}

/** Merges a reply into both forms. `other` is the timestamp of the update's second record. */
export function learn(state: Past, timestamp: VectorTimestamp, other?: VectorTimestamp): void {
  const isOneForm = other === undefined && state.alternative === state.prev;
  state.prev = state.prev.merge(timestamp);
  state.alternative = isOneForm ? state.prev : state.alternative.merge(other ?? timestamp);
  if (state.alternative.equals(state.prev)) state.alternative = state.prev;
}

/**
 * Removes dropped origins from the dependencies. An origin leaves the timestamps once every replica holds all its
 * valid records (rule D9). An answer covers one form of its request's dependencies, so an origin that both forms
 * name and the answer omits was dropped. An origin in only one form stays, because the answer may cover the other
 * form.
 */
export function forgetClosed(
  state: Past,
  { prev, alternative }: Readonly<Past>,
  answered: VectorTimestamp,
): void {
  if (prev.leq(answered)) return;
  const hasLeft = (origin: Origin): boolean =>
    answered.get(origin) === 0 && prev.get(origin) > 0 && alternative.get(origin) > 0;
  const isOneForm = state.alternative === state.prev;
  state.prev = without(state.prev, prev, hasLeft);
  state.alternative = isOneForm ? state.prev : without(state.alternative, alternative, hasLeft);
  if (state.alternative.equals(state.prev)) state.alternative = state.prev;
}

/** Replies to stored updates remove no origins (rule A28), so a session with this many entries asks a query. */
export const needsTrimming = ({ prev }: Readonly<Past>): boolean => prev.size > 64;

/** An entry that a later answer has raised stays: the next request asks for it. */
function without(
  past: VectorTimestamp,
  asked: VectorTimestamp,
  hasLeft: (origin: Origin) => boolean,
): VectorTimestamp {
  const isKept = ([origin, count]: readonly [Origin, number]): boolean =>
    count !== asked.get(origin) || !hasLeft(origin);
  for (const entry of past) {
    if (!isKept(entry)) return VectorTimestamp.of([...past].filter(isKept));
  }
  return past;
}
