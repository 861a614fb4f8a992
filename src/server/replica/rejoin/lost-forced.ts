/** Finds the forced updates of a branch's history that a restored cluster lacks. They cannot run again (rule L6). */

import { type MemberId, nameOf } from '../../../base/ids.js';
import { keyOf, type UpdateBody } from '../../../log/record.js';
import { forcedOriginOf, hasWaitedFor } from '../../../log/refill.js';
import type { ReplicaState } from '../../../replica/state.js';

interface EarlierIdentity {
  readonly memberId: MemberId;
  readonly clusterId: string;
}

export class LostForced {
  /** Counts the updates that an older office may have replaced, and whose ids the backup would not know. */
  unchecked = 0;
  readonly #lost = new Map<string, UpdateBody>();
  readonly #state: ReplicaState;
  /** The backup has no entry of the earlier log behind this position. */
  readonly #end: number;
  /** An older office rejects the branch (rule L5), so its horizon stays below each update that it lacks. */
  readonly #hasHorizonWaited: boolean;

  constructor(state: ReplicaState, { memberId, clusterId }: EarlierIdentity) {
    this.#state = state;
    this.#end = state.membership.dropped.get(forcedOriginOf(clusterId)) ?? 0;
    this.#hasHorizonWaited = hasWaitedFor(state.membership, nameOf(memberId));
  }

  get updates(): UpdateBody[] {
    return [...this.#lost.values()];
  }

  check(seq: number, body: UpdateBody): void {
    const { ids, forced } = this.#state;
    if (forced.results.has(body) || ids.hasExpired(body)) return;
    const { stamp } = body;
    if (seq > this.#end || ids.isComplete(stamp) || !forced.results.isExpired(stamp))
      this.#lost.set(keyOf(body), body);
    else if (!(this.#hasHorizonWaited && ids.isBelowHorizon(stamp))) this.unchecked++;
  }
}
