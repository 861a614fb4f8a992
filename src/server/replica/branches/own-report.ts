/** Sends a branch's health to each member when their link opens, and when the health changes (rule K11). */

import type { BranchHealth } from '../../../base/peer-lag.js';
import { isSame } from '../../../base/json/same-values.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import { CLOCK_WRONG_MS, clockAheadMs } from '../../../replica/questions.js';
import type { ReplicaContext } from '../components.js';
import type { DiskReserve } from '../disk/disk-reserve.js';
import type { DriverPart } from '../parts.js';
import type { Losses } from '../rejoin/loss-note.js';
import type { UnsettledUpdates } from '../rejoin/unsettled.js';

/** The least pause between two reports on one link. */
const PAUSE_MS = 5000;

interface HealthSources {
  readonly reserve: Pick<DiskReserve, 'reading'>;
  readonly unsettled: Pick<UnsettledUpdates, 'count'>;
  readonly losses: Pick<Losses, 'recent'>;
}

export class OwnReport implements DriverPart {
  readonly #context: ReplicaContext;
  readonly #sources: HealthSources;
  readonly #sent = new Map<LinkId, { readonly health: BranchHealth; readonly atMs: number }>();
  #clockAheadMs = 0;

  constructor(context: ReplicaContext, sources: HealthSources) {
    this.#context = context;
    this.#sources = sources;
  }

  eachSecond(): void {
    const { state, links, loop } = this.#context;
    if (state.self.branch === undefined || state.peerByLink.size === 0) return;
    this.#followClock();
    const [health, atMs] = [this.#health, loop.nowMs()];
    for (const link of state.peerByLink.keys()) {
      const last = this.#sent.get(link);
      if (last !== undefined && (atMs - last.atMs < PAUSE_MS || isSame(last.health, health)))
        continue;
      this.#sent.set(link, { health, atMs });
      links.send(link, { kind: 'branch-report', health });
    }
  }

  onLinkDown(link: LinkId): void {
    this.#sent.delete(link);
  }

  get #health(): BranchHealth {
    const { service } = this.#context;
    const { reserve, unsettled, losses } = this.#sources;
    const { lost = 0, historyFromMs = null, mayRepeat } = losses.recent ?? {};
    return {
      disk: reserve.reading?.level ?? 'ok',
      clockAheadMs: this.#clockAheadMs,
      lostUpdates: lost,
      ...(historyFromMs !== null && { historyFromMs }),
      ...(mayRepeat && { mayRepeat }),
      unsettledUpdates: unsettled.count,
      failedUpdates: service.failedCount,
    };
  }

  /** Each reading differs a little from the last one, which is no news. */
  #followClock(): void {
    const aheadMs = clockAheadMs(this.#context.state) ?? this.#clockAheadMs;
    if (Math.abs(aheadMs) <= CLOCK_WRONG_MS) this.#clockAheadMs = 0;
    else if (Math.abs(aheadMs - this.#clockAheadMs) > CLOCK_WRONG_MS) this.#clockAheadMs = aheadMs;
  }
}
