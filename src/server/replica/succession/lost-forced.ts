/** Finds the forced updates of a branch's history that a restored cluster lacks. They cannot run again (rule L6). */

import { keyOf, type UpdateBody } from '../../../log/record.js';
import { forcedOriginOf, viewOriginOf } from '../../../log/refill.js';
import type { ViewEnd } from '../../../log/view-table.js';
import type { ReplicaState } from '../../../replica/state.js';

interface EarlierLog {
  readonly clusterId: string;
  readonly views: readonly ViewEnd[];
}

export class LostForced {
  /** Counts the updates that an older office may have replaced, and whose results have expired. */
  unchecked = 0;
  readonly #lost = new Map<string, UpdateBody>();
  readonly #state: ReplicaState;
  /** The backup has no entry of the earlier log behind this position. */
  readonly #end: number;
  /** Whether the backup has all entries up to that position. */
  readonly #isProven: boolean;

  constructor(state: ReplicaState, { clusterId, views }: EarlierLog) {
    const { dropped } = state.membership;
    const ends = views.flatMap(([mark, own]) => {
      const backedUp = dropped.get(viewOriginOf(mark));
      return backedUp === undefined ? [] : Math.min(own, backedUp);
    });
    this.#state = state;
    this.#end = ends.at(-1) ?? dropped.get(forcedOriginOf(clusterId)) ?? 0;
    this.#isProven = ends.length > 0;
  }

  get updates(): UpdateBody[] {
    return [...this.#lost.values()];
  }

  check(seq: number, body: UpdateBody): void {
    const { results } = this.#state.forced;
    if (results.find(body) !== undefined) return;
    if (seq > this.#end || !results.isExpired(body.stamp)) this.#lost.set(keyOf(body), body);
    else if (!this.#isProven) this.unchecked++;
  }
}
