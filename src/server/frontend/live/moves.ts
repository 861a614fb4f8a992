/**
 * Announces that any table may have changed, at most once in each period. Only older clients and the answers of older
 * replicas need this. Without a follower it does no work.
 */

import type { ReplicaMessage } from '../../../frontend/events.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { LinkId, Links } from '../../../platform/runtime/links.js';
import type { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';

const PERIOD_MS = 50;

export interface MovesInit {
  readonly scheduler: Scheduler;
  readonly links: Links;
}

export class Moves {
  readonly #init: MovesInit;
  readonly #followers = new Set<() => void>();
  readonly #links = new Map<LinkId, () => void>();
  /** The position that each replica reported last. */
  readonly #positions = new Map<LinkId, { timestamp: VectorTimestamp; commit: number }>();
  #timer: TimerHandle | null = null;

  constructor(init: MovesInit) {
    this.#init = init;
  }

  /** Calls back at each move, until the result is called. */
  readonly follow = (onMove: () => void): (() => void) => {
    this.#followers.add(onMove);
    return () => {
      this.#followers.delete(onMove);
      if (this.#followers.size === 0) this.#positions.clear();
    };
  };

  /** Subscribes or unsubscribes a client. */
  set(link: LinkId, on: boolean): void {
    if (on === this.#links.has(link)) return;
    this.#links.get(link)?.();
    this.#links.delete(link);
    if (on)
      this.#links.set(
        link,
        this.follow(() => this.#init.links.send(link, { kind: 'moved' })),
      );
  }

  /** Checks a replica's message for a sign of change. */
  onReplicaMessage(replica: LinkId, message: ReplicaMessage): void {
    if (this.#followers.size === 0 || !this.#isNews(replica, message)) return;
    this.#timer ??= this.#init.scheduler.after(PERIOD_MS, () => {
      this.#timer = null;
      for (const onMove of this.#followers) onMove();
    });
  }

  close(): void {
    this.#timer?.cancel();
    this.#followers.clear();
  }

  #isNews(replica: LinkId, message: ReplicaMessage): boolean {
    if (message.kind === 'acknowledged' || message.kind === 'forced-answered') return true;
    if (message.kind !== 'heartbeat') return false;
    const { replicaTimestamp: timestamp, standing } = message;
    const before = this.#positions.get(replica);
    this.#positions.set(replica, { timestamp, commit: standing.commit });
    return before?.commit !== standing.commit || !before.timestamp.equals(timestamp);
  }
}
