/**
 * Keeps the logs for a replica that downloads and loads a large snapshot (rule A13). The joiner needs every later
 * record, but it counts as a holder only while it is a connected learner. The core compacts only what a saved snapshot
 * reflects, so the hold simply reports snapshots late. When the logs get too long, it spools them before it reports.
 */

import { MemorySpool } from '../../../base/byte-source.js';
import { thrownText } from '../../../base/errors.js';
import type { Name } from '../../../base/ids.js';
import { LIMITS } from '../../../base/limits.js';
import type { LinkId } from '../../../replica/interface/events.js';
import { isBehindLog, isLogNearlyFull, isMemberIn, toldEpoch } from '../../../replica/questions.js';
import type { Reflected } from '../../../replica/snapshots.js';
import type { Fetch } from '../../../wire/messages.js';
import type { ReplicaContext } from '../components.js';
import { JoinerSpool } from './joiner-spool.js';

/** Catching up may outlast the first hold. A learner that then loses its connection has this long to return. */
const RETURN_MS = 30_000;

export class LogHold {
  readonly #context: ReplicaContext;
  /** When the hold for each joiner expires. */
  readonly #untilMs = new Map<Name, number>();
  #unreported: Reflected | null = null;
  #spool: JoinerSpool | null = null;
  #willGrow = false;

  constructor(context: ReplicaContext) {
    this.#context = context;
  }

  extend(joiner: Name, forMs: number): void {
    this.#untilMs.set(joiner, this.#context.scheduler.monotonicMs() + forMs);
  }

  /** Whether the logs or the spool have all that follows a snapshot. */
  reaches({ length, forced }: Reflected): boolean {
    const { log, forced: order } = this.#context.state;
    const start = this.#spool?.start ?? { length: log.base, forced: order.log.base };
    return start.length <= length && start.forced <= forced;
  }

  onSaved(reflected: Reflected): void {
    this.#unreported = reflected;
    this.releaseIfDue();
  }

  releaseIfDue(): void {
    const { scheduler, state, loop } = this.#context;
    const { configuration } = state.membership;
    const nowMs = scheduler.monotonicMs();
    for (const [joiner, untilMs] of this.#untilMs) {
      const peer = state.peers.get(joiner);
      const isConnected = peer?.link != null;
      if (isConnected && isBehindLog(state, peer))
        this.#untilMs.set(joiner, Math.max(untilMs, nowMs + RETURN_MS));
      else if (nowMs >= untilMs || (isConnected && isMemberIn(state, configuration, joiner)))
        this.#untilMs.delete(joiner);
    }
    if (this.#untilMs.size === 0) this.stop();
    const reflected = this.#unreported;
    if (reflected === null || this.#willGrow) return;
    if (this.#untilMs.size > 0) {
      if (this.#spool === null && !isLogNearlyFull(state)) return;
      if (this.#grow(reflected)) return this.#goOnSoon();
    }
    this.#unreported = null;
    loop.handle({ kind: 'snapshot-saved', ...reflected, nowMs: loop.nowMs() });
  }

  /** Answers the compacted part of a learner's fetch. The core answers the rest. */
  onFetch(link: LinkId, { serial, ranges }: Fetch): void {
    const { state, links } = this.#context;
    const peer = state.peerByLink.get(link);
    if (this.#spool === null || peer === undefined || !isBehindLog(state, peer)) return;
    const contents = this.#guarded(() => this.#spool?.read(ranges));
    if (contents == null) return;
    const own = { serial, replicaTimestamp: state.durable.value(), epoch: toldEpoch(state) };
    links.send(link, { kind: 'fetched', ...contents, ...own });
  }

  /** Ends the hold for all joiners. */
  stop(): void {
    this.#untilMs.clear();
    this.#spool?.close();
    this.#spool = null;
  }

  /** Spools one more piece. Returns false if compaction need not wait for further pieces. */
  #grow(reflected: Reflected): boolean {
    const { state, service, newSpool } = this.#context;
    const hasGrown = this.#guarded(() => {
      this.#spool ??= new JoinerSpool(state, newSpool?.() ?? new MemorySpool());
      if (this.#spool.bytes > Math.max(LIMITS.archiveBytes, service.usedBytes))
        throw new Error('the updates since its snapshot are too many; reduce their rate');
      return this.#spool.grow(reflected);
    });
    return hasGrown === true;
  }

  /** Lets requests run between two pieces. */
  #goOnSoon(): void {
    const { scheduler, loop } = this.#context;
    this.#willGrow = true;
    scheduler.soon(() => {
      this.#willGrow = false;
      if (!loop.isStopped) this.releaseIfDue();
    });
  }

  /** Gives the joiners up if the spool fails, because clients come first. */
  #guarded<Result>(use: () => Result): Result | null {
    try {
      return use();
    } catch (error) {
      const joiners = [...this.#untilMs.keys()].join(', ');
      this.#context.sink.say('warn', `cannot keep the log for ${joiners}: ${thrownText(error)}`);
      this.stop();
      return null;
    }
  }
}
