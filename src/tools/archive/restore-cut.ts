/**
 * Chooses a causally closed part of the change feed, in one pass. An update is kept if its write time is before the
 * limit, and all that it may depend on is kept.
 */

import { countBelow } from '../../base/collections/count-below.js';
import { isReservedOrigin, type Origin } from '../../base/ids.js';
import type { FeedRecord, FeedUpdate } from '../../wire/history/batch.js';

/** `later`: written at or after the time. `dependent`: written earlier, but may depend on an update that is left out. */
export type Reason = 'later' | 'dependent';

export interface Choice {
  readonly update: FeedUpdate;
  readonly isForced: boolean;
  /** Why the update is left out; null if it is kept. */
  readonly reason: Reason | null;
}

export class RestoreCut {
  readonly #untilMs: number;
  /**
   * The write times of the dependent updates that are left out, ascending. A second record does not name its update, so
   * only the time keeps that record, and what depends on that record, out of the cut.
   */
  readonly #dependentMs: number[] = [];
  /** The first record of each origin that is not kept in full. */
  readonly #firstLeftOut = new Map<Origin, number>();
  /** The forced log changes its origin in a recovery, and still has one order. */
  #isForcedLogCut = false;

  constructor(untilMs: number) {
    this.#untilMs = untilMs;
  }

  /** Decides on the updates of the feed's next record. */
  choose(record: FeedRecord): Choice[] {
    const { origin, seq, latestMs, updates } = record;
    const isForced = isReservedOrigin(origin);
    const isBlocked = (isForced && this.#isForcedLogCut) || this.#followsLeftOut(record);
    const limitMs = this.#limitFor(record);
    const choices = updates.map((update): Choice => {
      const timeMs = update.body.stamp.physicalMs;
      if (!isBlocked && timeMs < limitMs) return { update, isForced, reason: null };
      if (timeMs >= this.#untilMs) return { update, isForced, reason: 'later' };
      const at = countBelow(this.#dependentMs, timeMs);
      if (this.#dependentMs[at] !== timeMs) this.#dependentMs.splice(at, 0, timeMs);
      return { update, isForced, reason: 'dependent' };
    });
    if (isBlocked || latestMs >= limitMs) {
      if (!this.#firstLeftOut.has(origin)) this.#firstLeftOut.set(origin, seq);
      this.#isForcedLogCut ||= isForced;
    }
    return choices;
  }

  /** Returns the write time from which a record's updates may repeat or follow an update that is left out. */
  #limitFor({ repeatsFromMs }: FeedRecord): number {
    if (repeatsFromMs === null) return this.#untilMs;
    return this.#dependentMs[countBelow(this.#dependentMs, repeatsFromMs)] ?? this.#untilMs;
  }

  #followsLeftOut({ origin, prev }: FeedRecord): boolean {
    if (this.#firstLeftOut.has(origin)) return true;
    for (const [other, first] of this.#firstLeftOut) if (prev.get(other) >= first) return true;
    return false;
  }
}
