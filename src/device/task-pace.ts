/** Divides long work into tasks, so that the page keeps handling its events. */

import type { Scheduler } from '../platform/ports/scheduler.js';

const TASK_MS = 12;

/** Work that yields wherever a task may end. */
export type Slices<Result = void> = Generator<void, Result>;

export function atOnce<Result>(work: Slices<Result>): Result {
  for (;;) {
    const { done, value } = work.next();
    if (done === true) return value;
  }
}

export class TaskPace {
  readonly #scheduler: Scheduler;
  #beganAtMs = 0;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  async #restIfDue(): Promise<void> {
    const scheduler = this.#scheduler;
    if (scheduler.monotonicMs() < this.#beganAtMs + TASK_MS) return;
    await new Promise<void>((resolve) => scheduler.soon(resolve));
    this.#beganAtMs = scheduler.monotonicMs();
  }

  async run<Result>(work: Slices<Result>): Promise<Result> {
    for (;;) {
      const { done, value } = work.next();
      await this.#restIfDue();
      if (done === true) return value;
    }
  }
}
