/**
 * Keeps a number of requests under way and counts what comes back. Sending goes on the same before,
 * during and after the measurement, so that neither a cold start nor the last answers are in it.
 */

import type { Random } from '../src/base/random.js';
import type { Scheduler } from '../src/platform/ports/scheduler.js';
import { type Measured, Tally } from './tally.js';
import type { Request, Requester } from './workloads.js';

/** A front end that is gone must not be asked in a busy loop. */
const PAUSE_AFTER_ERROR_MS = 20;

export interface LoadInit {
  readonly request: Request;
  /** Requests are dealt out to these in turn. */
  readonly clients: readonly Requester[];
  readonly inFlight: number;
  /** @default 10,000 */
  readonly keys?: number | undefined;
}

export class Load {
  readonly #init: LoadInit;
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #loops: readonly Promise<void>[];
  #isStopped = false;
  #tally: Tally;

  /** Begins to send at once. */
  constructor(init: LoadInit, scheduler: Scheduler, random: Random) {
    this.#init = init;
    this.#scheduler = scheduler;
    this.#random = random;
    this.#tally = new Tally(scheduler.monotonicMs());
    this.#loops = Array.from({ length: init.inFlight }, (_, index) => this.#repeat(index));
  }

  /** Forgets what was counted so far: the measurement begins now. */
  measure(): void {
    this.#tally = new Tally(this.#scheduler.monotonicMs());
  }

  /** Ends the measurement now; resolves once the requests under way are over, which do not count. */
  async stop(): Promise<Measured> {
    const measured = this.#tally.sumUp(this.#scheduler.monotonicMs());
    this.#isStopped = true;
    await Promise.all(this.#loops);
    return measured;
  }

  async #repeat(first: number): Promise<void> {
    const { request, clients, inFlight, keys } = this.#init;
    // Where there are more clients than requests in flight, each loop has clients of its own.
    for (let next = first; !this.#isStopped; next += inFlight) {
      const client = clients[next % clients.length] as Requester;
      const sentMs = this.#scheduler.monotonicMs();
      try {
        const outcome = await request(client, this.#random, keys);
        this.#tally.noteAnswer(this.#scheduler.monotonicMs() - sentMs, outcome);
      } catch (error) {
        this.#tally.noteError(error);
        await new Promise<void>((resolve) => {
          this.#scheduler.after(PAUSE_AFTER_ERROR_MS, resolve);
        });
      }
    }
  }
}
