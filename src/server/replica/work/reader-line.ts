/**
 * Holds the long queries that find no free reader (rule A49). A query then passes the core again, because it reads a
 * later state. If no reader is free soon, the front end asks another replica.
 */

import { HearsayError } from '../../../base/errors.js';
import { LIMITS } from '../../../base/limits.js';
import type { TimerHandle } from '../../../platform/ports/scheduler.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import type { Query } from '../../../wire/messages.js';
import type { ReplicaContext } from '../components.js';
import { declined } from '../state/service-state.js';

const PATIENCE_MS = 500;

interface Waiting {
  readonly link: LinkId;
  readonly query: Query;
  readonly sinceMs: number;
  readonly timer: TimerHandle;
}

export class ReaderLine {
  readonly #context: Pick<ReplicaContext, 'scheduler' | 'loop' | 'links' | 'init'>;
  readonly #waiting = new Set<Waiting>();
  /** How long each repeated query has already waited. */
  readonly #waitedMs = new WeakMap<Query, number>();

  constructor(context: ReplicaContext) {
    this.#context = context;
  }

  /** `obstacle` completes the error if the query waits in vain. */
  add(link: LinkId, query: Query, obstacle: string): void {
    const { links, init, scheduler } = this.#context;
    const decline = (): void => {
      const error = new HearsayError('OVERLOADED', `${init.name} ${obstacle}; try again in 1 s`);
      links.send(link, declined(query.requestId, error));
    };
    if (this.#waiting.size >= LIMITS.waitingLongQueries) return decline();
    const timer = scheduler.after(
      Math.max(0, PATIENCE_MS - (this.#waitedMs.get(query) ?? 0)),
      () => {
        this.#waiting.delete(waiting);
        decline();
      },
    );
    const waiting: Waiting = { link, query, sinceMs: scheduler.monotonicMs(), timer };
    this.#waiting.add(waiting);
  }

  onReaderFree(): void {
    if (this.#waiting.size === 0) return;
    const { scheduler } = this.#context;
    scheduler.soon(() => {
      for (const waiting of [...this.#waiting]) {
        this.#remove(waiting);
        this.repeat(waiting.link, waiting.query, scheduler.monotonicMs() - waiting.sinceMs);
      }
    });
  }

  /** Passes a query to the core, with the rest of its time. */
  repeat(link: LinkId, query: Query, waitedMs: number): void {
    const { loop } = this.#context;
    const message = { ...query, timeoutMs: Math.max(1, Math.floor(query.timeoutMs - waitedMs)) };
    this.#waitedMs.set(message, (this.#waitedMs.get(query) ?? 0) + waitedMs);
    loop.handle({ kind: 'message', link, message, nowMs: loop.nowMs() });
  }

  cancel(link: LinkId, requestIds?: readonly number[]): void {
    for (const waiting of this.#waiting) {
      if (waiting.link === link && requestIds?.includes(waiting.query.requestId) !== false)
        this.#remove(waiting);
    }
  }

  stop(): void {
    for (const waiting of this.#waiting) this.#remove(waiting);
  }

  #remove(waiting: Waiting): void {
    waiting.timer.cancel();
    this.#waiting.delete(waiting);
  }
}
