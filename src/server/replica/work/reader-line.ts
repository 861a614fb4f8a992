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

const callerOf = ({ operation, user }: Query): string => `${operation} ${user}`;

export class ReaderLine {
  readonly #context: Pick<ReplicaContext, 'scheduler' | 'loop' | 'links' | 'init'>;
  readonly #waiting = new Set<Waiting>();
  /** How long each repeated query has already waited. */
  readonly #waitedMs = new WeakMap<Query, number>();
  /** The deadlines of the calls that have found no reader. A declined call returns as a new request, with the rest of its time. */
  readonly #delayed = new Map<string, number>();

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
    this.#noteDelayed(query);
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

  #noteDelayed(query: Query): void {
    const delayed = this.#delayed;
    delayed.delete(callerOf(query));
    delayed.set(callerOf(query), this.#context.scheduler.monotonicMs() + query.timeoutMs);
    const [oldest] = delayed.keys();
    if (oldest !== undefined && delayed.size > LIMITS.longCalls) delayed.delete(oldest);
  }

  /** Call this when a query gets its reader. Returns whether the query has spent some of its time on waiting. */
  leave(query: Query): boolean {
    const deadlineMs = this.#delayed.get(callerOf(query)) ?? 0;
    this.#delayed.delete(callerOf(query));
    return this.#context.scheduler.monotonicMs() < deadlineMs;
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
