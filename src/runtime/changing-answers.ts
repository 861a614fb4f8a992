/**
 * The answers of one query, each time they change: asked again when an update may have changed them, as often as
 * somebody takes them, and compared. Nothing is kept for a slow reader, who gets the newest answer next. That none
 * is older than the one before is up to the session that asks.
 */

import { HearsayError } from '../base/errors.js';
import type { Scheduler, TimerHandle } from '../ports/scheduler.js';

/** A query is asked again no sooner than this, or than four times as long as it took. */
const LEAST_MS = 100;
const SHARE = 4;

/** It is asked again after this long in any case: not every change can be told. */
const MOST_MS = 5000;

/** While nobody can answer, it is tried again after this long. */
const TROUBLE_MS = 500;

export interface ChangingInit<Answer> {
  readonly scheduler: Scheduler;
  readonly ask: () => Promise<Answer>;
  /** Has a function called whenever updates may have changed the answer, until the result is called. */
  readonly follow: (onMove: () => void) => () => void;
}

export class ChangingAnswers<Answer extends { readonly value: unknown }>
  implements AsyncIterableIterator<Answer>
{
  readonly #init: ChangingInit<Answer>;
  readonly #unfollow: () => void;
  #hasMoved = true;
  #notBeforeMs = 0;
  #last: string | null = null;
  #isOver = false;
  #turn: Promise<unknown> = Promise.resolve();
  #timer: TimerHandle | null = null;
  /** Ends the pause that is under way. */
  #wake: () => void = () => {};
  /** Gives whoever waits for the next answer the end instead. */
  #finish: () => void = () => {};

  constructor(init: ChangingInit<Answer>) {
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
   * The first answer, then the next one that differs from the last. Rejects with what the query does; after
   * the first answer only with errors that do not pass.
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

  /** Null: nobody wants to know any more. */
  async #change(): Promise<Answer | null> {
    const { scheduler, ask } = this.#init;
    for (;;) {
      await this.#pause();
      if (this.#isOver) return null;
      this.#hasMoved = false;
      const beganMs = scheduler.monotonicMs();
      try {
        const answer = await ask();
        const nowMs = scheduler.monotonicMs();
        this.#notBeforeMs = nowMs + Math.max(LEAST_MS, SHARE * (nowMs - beganMs));
        const text = JSON.stringify(answer.value) ?? '';
        if (text === this.#last) continue;
        this.#last = text;
        return answer;
      } catch (error) {
        const mayPass = this.#last !== null && error instanceof HearsayError && error.retriable;
        if (!mayPass && !this.#isOver) {
          this.#end();
          throw error;
        }
        this.#hasMoved = true;
        this.#notBeforeMs = scheduler.monotonicMs() + TROUBLE_MS;
      }
    }
  }

  /** Until it is worth while to ask again, and not too soon. */
  async #pause(): Promise<void> {
    const { scheduler } = this.#init;
    const askMs = this.#notBeforeMs + MOST_MS;
    for (;;) {
      const nowMs = scheduler.monotonicMs();
      const untilMs = this.#hasMoved ? this.#notBeforeMs : askMs;
      if (this.#isOver || nowMs >= untilMs) return;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        this.#timer = scheduler.after(untilMs - nowMs, resolve);
      });
      this.#timer?.cancel();
    }
  }
}
