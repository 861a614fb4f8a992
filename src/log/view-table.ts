/**
 * The last views of the forced log (rule L6). An office that starts on an older copy begins a new view. So two logs
 * that share a view are equal until one of them begins its next view. A ballot cannot name a view here, because the
 * copy repeats the ballots of the original. The view's first update names it instead.
 */

import { digestOf } from '../base/digest.js';
import { LIMITS } from '../base/limits.js';
import { keyOf, type UpdateId } from './record.js';

/** The position of a view's no-op or recovery, and the view's mark. The mark is null until the view has executed an update. */
export type KeptView = readonly [seq: number, mark: string | null];

export type ViewEnd = readonly [mark: string, seq: number];

/** An origin's start has this many characters at most. */
const MARK_LENGTH = 16;

export class ViewTable {
  readonly #views: KeptView[];

  constructor(kept: readonly KeptView[] = []) {
    this.#views = [...kept];
  }

  /** Views without an update share the row of the next view, so failed elections push no mark out. */
  addView(seq: number): void {
    if (this.#views.at(-1)?.[1] === null) return;
    this.#views.push([seq, null]);
    if (this.#views.length > LIMITS.markedViews) this.#views.shift();
  }

  addUpdate(seq: number, id: UpdateId): void {
    const last = this.#views.at(-1);
    if (last?.[1] !== null) return;
    const mark = digestOf(`${seq} ${keyOf(id)}`).slice(0, MARK_LENGTH);
    this.#views[this.#views.length - 1] = [last[0], mark];
  }

  /** Returns each mark with the position at which its view ends. `ordered` is the end of the log. */
  ends(ordered: number): ViewEnd[] {
    return this.#views.flatMap(([, mark], index) => {
      const [nextSeq = Infinity] = this.#views[index + 1] ?? [];
      return mark === null ? [] : [[mark, Math.min(ordered, nextSeq - 1)]];
    });
  }

  kept(): KeptView[] {
    return [...this.#views];
  }
}
