/**
 * The pace of a background load. The load is fast while a test waits for its progress, so the next fault meets
 * requests in flight. Otherwise it is slow, and leaves the cores to restarting processes and to other tests.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../lab/processes/until.js';

const FAST_PAUSE_MS = 4;
const SLOW_PAUSE_MS = 250;

export class Pace {
  #waiters = 0;

  /** The pause between two requests of one client. */
  pause(): Promise<void> {
    return sleep(this.#waiters > 0 ? FAST_PAUSE_MS : SLOW_PAUSE_MS);
  }

  async hurryUntil(what: string, isDone: () => boolean): Promise<void> {
    this.#waiters++;
    await until(what, async () => isDone()).finally(() => this.#waiters--);
  }
}
