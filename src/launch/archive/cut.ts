/**
 * Chooses a causally closed part of the change feed, in one pass. An update is kept if its write time is before the
 * limit, and all that it may depend on is kept.
 */

import { isReservedOrigin, type Origin } from '../../base/ids.js';
import type { FeedRecord, FeedUpdate } from '../../history/page.js';

/** `later`: written at or after the time. `dependent`: written earlier, but may depend on an update that is left out. */
export type Reason = 'later' | 'dependent';

export interface Choice {
  readonly update: FeedUpdate;
  readonly isForced: boolean;
  /** Why the update is left out; null if it is kept. */
  readonly reason: Reason | null;
}

export class Cut {
  readonly #untilMs: number;
  /**
   * Falls to the write time of each update that is left out. A second record of that update does not name the
   * update, so only its time keeps that record, and what depends on that record, out of the cut.
   */
  #limitMs: number;
  /** The first record of each origin that is not kept in full. */
  readonly #firstLeftOut = new Map<Origin, number>();
  /** The forced log changes its origin in a recovery, and still has one order. */
  #isForcedLogCut = false;

  constructor(untilMs: number) {
    this.#untilMs = untilMs;
    this.#limitMs = untilMs;
  }

  /** Decides on the updates of the feed's next record. */
  choose(record: FeedRecord): Choice[] {
    const { origin, seq, latestMs, updates } = record;
    const isForced = isReservedOrigin(origin);
    const isBlocked = (isForced && this.#isForcedLogCut) || this.#followsLeftOut(record);
    const choices = updates.map((update): Choice => {
      const timeMs = update.body.stamp.physicalMs;
      if (!isBlocked && timeMs < this.#limitMs) return { update, isForced, reason: null };
      this.#limitMs = Math.min(this.#limitMs, timeMs);
      return { update, isForced, reason: timeMs < this.#untilMs ? 'dependent' : 'later' };
    });
    if (isBlocked || latestMs >= this.#limitMs) {
      if (!this.#firstLeftOut.has(origin)) this.#firstLeftOut.set(origin, seq);
      this.#isForcedLogCut ||= isForced;
    }
    return choices;
  }

  #followsLeftOut({ origin, prev }: FeedRecord): boolean {
    if (this.#firstLeftOut.has(origin)) return true;
    for (const [other, first] of this.#firstLeftOut) if (prev.get(other) >= first) return true;
    return false;
  }
}
