/**
 * Stores an answer as its difference from the query's previous value in the log (rule A29). Digests name the values, so
 * a tab ignores a difference whose base it lacks.
 */

import { applyDifference } from '../../base/json/difference.js';
import { digestOf } from '../../base/digest.js';
import { findDifference, reusing } from '../../base/json/find-difference.js';
import type { HeldAnswer } from '../../client/held-answer.js';
import {
  type CachedAnswer,
  frozen,
  type LoggedValue,
  type StoreState,
  type WrittenValue,
} from './state.js';

/** Returns the shorter form of a value. `text` is the value as JSON. */
export function writtenForm(
  { digest, value }: HeldAnswer,
  text: string,
  cached: CachedAnswer | undefined,
): WrittenValue {
  const base = cached?.logged;
  const difference = base && findDifference(base.value, value);
  if (!base || !difference || JSON.stringify(difference).length >= text.length)
    return { digest, text };
  return { digest, base: base.digest, difference, length: text.length };
}

/** Returns null if the base is missing. The value shares its unchanged parts with the cached answer. */
export function readValue(
  written: WrittenValue,
  cached: CachedAnswer | undefined,
): LoggedValue | null {
  if ('text' in written) {
    const { text, digest = digestOf(text) } = written;
    const earlier = cached?.isOptimistic === true ? cached.logged : cached;
    return { digest, value: frozen(reusing(earlier?.value, JSON.parse(text))), isReadByAll: true };
  }
  const { digest, difference } = written;
  const base = cached?.logged;
  // Tabs that watch the same query write the same difference.
  if (base?.digest === digest) return base;
  if (base?.digest !== written.base) return null;
  return { digest, value: frozen(applyDifference(base.value, difference)), isReadByAll: false };
}

/** A tab of an earlier release skips differences, so its summary would lack their results. They cannot serve as bases. */
export function onOlderTabWrote({ answers }: StoreState): void {
  for (const [key, answer] of answers)
    if (answer.logged?.isReadByAll === false) answers.set(key, { ...answer, logged: null });
}

/** An answer in a summary. An earlier release omits `digest` and `logged`, or copies them and changes only `text`. */
export interface SummarizedAnswer
  extends Omit<CachedAnswer, 'value' | 'length' | 'digest' | 'logged'> {
  readonly text: string;
  readonly digest?: string;
  /** Has no `text` if the answer shows this value. */
  readonly logged?: (Omit<LoggedValue, 'value'> & { readonly text?: string }) | null;
}

/** `text` is the answer's value as JSON. */
export function summarized(cached: CachedAnswer, text: string): SummarizedAnswer {
  const { value: _, length: __, logged, ...answer } = cached;
  if (logged === null) return { ...answer, text, logged };
  const { value, ...named } = logged;
  const isShown = !answer.isOptimistic && logged.digest === answer.digest;
  return { ...answer, text, logged: isShown ? named : { ...named, text: JSON.stringify(value) } };
}

export function restored(summary: SummarizedAnswer): CachedAnswer {
  const {
    text,
    digest = digestOf(text),
    logged = { digest, isReadByAll: true },
    ...rest
  } = summary;
  const value: unknown = JSON.parse(text);
  const answer = { ...rest, digest, length: text.length, value };
  if (logged === null || (logged.text === undefined && answer.isOptimistic))
    return frozen({ ...answer, logged: null });
  const { text: loggedText, ...named } = logged;
  const loggedValue = loggedText === undefined ? value : reusing(value, JSON.parse(loggedText));
  return frozen({ ...answer, logged: { ...named, value: loggedValue } });
}
