/**
 * Yields a query's answer each time it changes. Repeats the query when an update may have changed the answer, at
 * the reader's pace. Nothing is buffered, so a slow reader gets the newest answer next. The session guarantees
 * monotonic reads.
 */

import { HearsayError, mayRetryRequest } from '../../base/errors.js';
import type { Scheduler, TimerHandle } from '../ports/scheduler.js';
import { QueryPace } from './query-pace.js';
import { makeProxySafe } from '../../base/proxy-safe.js';

export interface ChangingInit<Answer> {
  readonly scheduler: Scheduler;
  /** `waitedMs` is how long the reader has waited. An answer computed within that time is fresh enough. */
  readonly ask: (waitedMs: number) => Promise<Answer>;
  /** Returns a result that is identical for equal answers. By default, that is the value as JSON. */
  readonly versionOf?: (answer: Answer) => unknown;
  /** Calls `onMove` whenever updates may have changed the answer. Returns a function that unsubscribes. */
  readonly follow: (onMove: () => void) => () => void;
}

export class ChangingAnswers<Answer extends { readonly value: unknown }>
  implements AsyncIterableIterator<Answer>
{
  readonly #init: ChangingInit<Answer>;
  readonly #unfollow: () => void;
  #hasMoved = true;
  readonly #pace = new QueryPace();
  #last: { readonly version: unknown } | null = null;
  #isOver = false;
  #turn: Promise<unknown> = Promise.resolve();
  #timer: TimerHandle | null = null;
  /** Ends the pause that is under way. */
  #wake: () => void = () => {};
  /** Ends the iteration for a reader that waits for the next answer. */
  #finish: () => void = () => {};

  constructor(init: ChangingInit<Answer>) {
    makeProxySafe(this);
    this.#init = init;
    this.#unfollow = init.follow(() => {
      this.#hasMoved = true;
      this.#wake();
    });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /**
   * Returns the first answer, and then each changed answer. Rejects with the query's error. After the first answer,
   * retriable errors are retried instead.
   */
  next(): Promise<IteratorResult<Answer, undefined>> {
    const taken = this.#turn.then(() => this.#take());
    this.#turn = taken.catch(() => {});
    return taken;
  }

  return(): Promise<IteratorResult<Answer, undefined>> {
    this.#end();
    this.#finish();
    this.#wake();
    return Promise.resolve({ done: true, value: undefined });
  }

  #end(): void {
    this.#isOver = true;
    this.#unfollow();
  }

  #take(): Promise<IteratorResult<Answer, undefined>> {
    return new Promise((resolve, reject) => {
      this.#finish = () => resolve({ done: true, value: undefined });
      if (this.#isOver) return this.#finish();
      this.#change().then((value) => {
        if (value === null) this.#finish();
        else resolve({ done: false, value });
      }, reject);
    });
  }

  /** Waits for a changed answer. Returns null if the reader has stopped. */
  async #change(): Promise<Answer | null> {
    const { scheduler, ask, versionOf = ({ value }) => JSON.stringify(value) } = this.#init;
    const sinceMs = scheduler.monotonicMs();
    for (;;) {
      await this.#pause();
      if (this.#isOver) return null;
      this.#hasMoved = false;
      const beganMs = scheduler.monotonicMs();
      try {
        const answer = await ask(Math.floor(beganMs - sinceMs));
        this.#pace.onRun(beganMs, scheduler.monotonicMs());
        const version = versionOf(answer);
        if (this.#last !== null && version === this.#last.version) continue;
        this.#last = { version };
        return answer;
      } catch (error) {
        const mayPass =
          this.#last !== null && error instanceof HearsayError && mayRetryRequest(error.code);
        if (!mayPass && !this.#isOver) {
          this.#end();
          throw error;
        }
        this.#hasMoved = true;
        this.#pace.onFailure(scheduler.monotonicMs());
      }
    }
  }

  /** Waits until the answer may have changed and the least pause is over. */
  async #pause(): Promise<void> {
    const { scheduler } = this.#init;
    const { notBeforeMs } = this.#pace;
    for (;;) {
      const nowMs = scheduler.monotonicMs();
      const untilMs = this.#hasMoved ? notBeforeMs : Infinity;
      if (this.#isOver || nowMs >= untilMs) return;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        if (untilMs < Infinity) this.#timer = scheduler.after(untilMs - nowMs, resolve);
      });
      this.#timer?.cancel();
    }
  }
}
