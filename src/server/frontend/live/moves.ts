/** Announces that any table may have changed, for the answers whose tables are unknown. Without a follower it does no work. */

import type { ReplicaMessage } from '../../../frontend/events.js';
import type { Scheduler, TimerHandle } from '../../../platform/ports/scheduler.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import type { VectorTimestamp } from '../../../timestamp/vector-timestamp.js';

const PERIOD_MS = 50;

export class Moves {
  readonly #scheduler: Scheduler;
  readonly #followers = new Set<() => void>();
  /** The position that each replica reported last. */
  readonly #positions = new Map<LinkId, { timestamp: VectorTimestamp; commit: number }>();
  #timer: TimerHandle | null = null;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Calls back at each move, until the result is called. */
  readonly follow = (onMove: () => void): (() => void) => {
    this.#followers.add(onMove);
    return () => {
      this.#followers.delete(onMove);
      if (this.#followers.size === 0) this.#positions.clear();
    };
  };

  /** Checks a replica's message for a sign of change. */
  onReplicaMessage(replica: LinkId, message: ReplicaMessage): void {
    if (this.#followers.size === 0 || !this.#isNews(replica, message)) return;
    this.#timer ??= this.#scheduler.after(PERIOD_MS, () => {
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
