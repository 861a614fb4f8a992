/** Finds the forced updates of a branch's history that a restored cluster lacks. Only those with a home can return (rule L6). */

import { type MemberId, type Name, nameOf, type Origin } from '../../../base/ids.js';
import type { DeclaredHomes } from '../../../engine/recorded/index.js';
import { keyOf, type UpdateBody } from '../../../log/record.js';
import { forcedOriginOf, hasWaitedFor, suppliesHomes } from '../../../log/refill.js';
import { hasExecuted, type InheritedUpdate } from '../../../replica/questions.js';
import type { ReplicaState } from '../../../replica/state.js';
import { OfficeDecisions } from './office-decisions.js';

interface EarlierIdentity {
  readonly memberId: MemberId;
  readonly clusterId: string;
}

export class LostForced {
  /** Counts the updates that an older office may have replaced, and whose ids the backup would not know. */
  unchecked = 0;
  readonly #lost = new Map<string, UpdateBody>();
  readonly #state: ReplicaState;
  readonly #name: Name;
  readonly #origin: Origin;
  readonly #decisions: OfficeDecisions;
  /** The backup has no entry of the earlier log behind this position. */
  readonly #end: number;
  /** An older office rejects the branch (rule L5), so its horizon stays below each update that it lacks. */
  readonly #hasHorizonWaited: boolean;

  constructor(state: ReplicaState, { memberId, clusterId }: EarlierIdentity, homes: DeclaredHomes) {
    this.#state = state;
    this.#name = nameOf(memberId);
    this.#origin = forcedOriginOf(clusterId);
    this.#decisions = new OfficeDecisions(homes);
    this.#end = state.membership.dropped.get(this.#origin) ?? 0;
    this.#hasHorizonWaited = hasWaitedFor(state.membership, this.#name);
  }

  /** Another branch may have brought some of these updates back. */
  get updates(): UpdateBody[] {
    return [...this.#lost.values().filter((body) => !hasExecuted(this.#state, body))];
  }

  /** Returns the causal update that brings a lost decision of a home back. Notes any other lost update, and returns null. */
  take(seq: number, body: UpdateBody): InheritedUpdate | null {
    if (!this.#isLost(seq, body)) return null;
    this.#lost.set(keyOf(body), body);
    const recorded = this.#decisions.asRecorded(body);
    // The position must lie behind the backup's end, also if an older office has given it to another entry.
    return recorded && { origin: this.#origin, seq: this.#end + seq, body: recorded };
  }

  /** Returns null unless `take` has made this update. Otherwise returns whether the office's homes still wait for it. */
  mayLog({ origin }: InheritedUpdate): boolean | null {
    return origin === this.#origin ? suppliesHomes(this.#state.membership, this.#name) : null;
  }

  #isLost(seq: number, body: UpdateBody): boolean {
    const { ids, forced } = this.#state;
    if (forced.results.has(body) || ids.hasExpired(body)) return false;
    const { stamp } = body;
    if (seq > this.#end || ids.isComplete(stamp) || !forced.results.isExpired(stamp)) return true;
    if (!(this.#hasHorizonWaited && ids.isBelowHorizon(stamp))) this.unchecked++;
    return false;
  }
}
