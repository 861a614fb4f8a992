/**
 * Tells those who watch queries that the state has moved on: a replica has told what it had not told before. Told are
 * connected clients that asked for it, and requests over HTTP; a few times a second at most. While nobody asks,
 * nothing is looked at.
 */

import type { ReplicaMessage } from '../../frontend/events.js';
import type { Scheduler, TimerHandle } from '../../ports/scheduler.js';
import type { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { LinkId } from '../../runtime/links.js';

const PERIOD_MS = 50;

export interface MovesInit {
  readonly scheduler: Scheduler;
  readonly tell: (link: LinkId) => void;
}

export class Moves {
  readonly #init: MovesInit;
  readonly #followers = new Set<() => void>();
  readonly #links = new Map<LinkId, () => void>();
  /** What each replica has told of its log. */
  readonly #told = new Map<LinkId, { timestamp: VectorTimestamp; commit: number }>();
  #timer: TimerHandle | null = null;

  constructor(init: MovesInit) {
    this.#init = init;
  }

  /** Calls back at each move, until the result is called. */
  readonly follow = (onMove: () => void): (() => void) => {
    this.#followers.add(onMove);
    return () => {
      this.#followers.delete(onMove);
      if (this.#followers.size === 0) this.#told.clear();
    };
  };

  /** A client wants to be told, or no more. */
  set(link: LinkId, on: boolean): void {
    if (on === this.#links.has(link)) return;
    this.#links.get(link)?.();
    this.#links.delete(link);
    if (on)
      this.#links.set(
        link,
        this.follow(() => this.#init.tell(link)),
      );
  }

  /** A replica says something. */
  hear(replica: LinkId, message: ReplicaMessage): void {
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
    const before = this.#told.get(replica);
    this.#told.set(replica, { timestamp, commit: standing.commit });
    return before?.commit !== standing.commit || !before.timestamp.equals(timestamp);
  }
}
