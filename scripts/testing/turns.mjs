/** Decides when a worker starts its next file. Many files mostly wait, so idle cores admit some more of them. */

import { cpus } from 'node:os';

const SAMPLE_MS = 1000;
/** With this much of a core idle, one more file may start. */
const IDLE_CORES = 0.5;

const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0);

/** Calls `onIdle` after each second in which the machine had CPU time to spare. */
export function watchIdleCores(onIdle) {
  let before = idleMs();
  setInterval(() => {
    const now = idleMs();
    if (now - before >= IDLE_CORES * SAMPLE_MS) onIdle();
    before = now;
  }, SAMPLE_MS).unref();
}

export class Turns {
  #free;
  #waiting = [];

  /** `usual` files run at once, also on a busy machine. */
  constructor(usual) {
    this.#free = usual;
  }

  /** Runs `work` in its turn. The job with the most seconds left goes first, so that all jobs end together. */
  async take(secondsLeft, work) {
    await new Promise((start) => {
      this.#waiting.push({ secondsLeft, start });
      this.#fill();
    });
    try {
      return await work();
    } finally {
      this.#free++;
      // The job's next file must be waiting before the choice is made.
      setImmediate(() => this.#fill());
    }
  }

  /** Starts a waiting file, even if the usual number is running. */
  admitOne() {
    const next = this.#waiting.sort((a, b) => a.secondsLeft - b.secondsLeft).pop();
    if (next === undefined) return;
    this.#free--;
    next.start();
  }

  #fill() {
    while (this.#free > 0 && this.#waiting.length > 0) this.admitOne();
  }
}
