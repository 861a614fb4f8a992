/** The answer that a watch holds, from which the front end's next difference starts (rule A23). */

import { applyDifference, type Difference } from '../base/json/difference.js';
import { reusing } from '../base/json/find-difference.js';
import { isContainer, isSameJson } from '../base/json/same-values.js';
import type { Answered } from '../wire/messages.js';

export interface HeldAnswer {
  /** The name that a request gives as its base. Empty if the front end has not named the value. */
  readonly digest: string;
  /** No code may change this value. */
  readonly value: unknown;
}

export const NOTHING_HELD: HeldAnswer = { digest: '', value: undefined };

export type WatchReply = Pick<Answered, 'value' | 'digest' | 'difference'>;

/** Applies the reply to a request that has named `base`. Unchanged parts keep their identity, also in a whole answer. */
export function heldAfter(base: HeldAnswer, { value, digest, difference }: WatchReply): HeldAnswer {
  return {
    digest: digest ?? '',
    value:
      difference === undefined
        ? reusing(base.value, value)
        : applyDifference(base.value, JSON.parse(difference) as Difference),
  };
}

/** Copies held values for a program that may change them. A part keeps its copy until either changes, or the copy is frozen. */
export class AnswerCopies {
  readonly #copies = new WeakMap<object, unknown>();

  readonly of = (held: unknown): unknown => {
    if (!isContainer(held)) return held;
    const earlier = this.#copies.get(held);
    if (isSameJson(held, earlier) && isChangeable(earlier)) return earlier;
    const copy = Array.isArray(held) ? held.map(this.of) : this.#ofMap(held);
    this.#copies.set(held, copy);
    return copy;
  };

  #ofMap(held: Readonly<Record<string, unknown>>): unknown {
    const copy = { ...held };
    for (const key of Object.keys(copy)) copy[key] = this.of(copy[key]);
    return copy;
  }
}

function isChangeable(value: unknown): boolean {
  if (!isContainer(value)) return true;
  return Object.isExtensible(value) && Object.values(value).every(isChangeable);
}
