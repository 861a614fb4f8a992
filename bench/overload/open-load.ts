/**
 * Sends requests at a fixed rate, as many users do who know nothing of each other: whether earlier ones were
 * answered changes nothing. Latency counts from the moment at which a request was due, so that a client that is
 * late itself does not make the service look faster.
 */

import type { Random } from '../../src/base/random.js';
import type { Scheduler, TimerHandle } from '../../src/platform/ports/scheduler.js';
import { type Measured, Tally } from '../tally.js';
import type { Request, Requester } from '../workloads.js';

/** Between two looks at what is due. */
const LOOK_MS = 2;

export interface OpenLoadInit {
  readonly request: Request;
  /** Requests are dealt out to these in turn. */
  readonly clients: readonly Requester[];
  readonly perSecond: number;
  /** A later answer counts as an error. */
  readonly timeoutMs?: number;
  /** @default 10,000 */
  readonly keys?: number | undefined;
}

export class OpenLoad {
  readonly #init: OpenLoadInit;
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #startedMs: number;
  #ended = 0;
  #onIdle = (): void => {};
  #sent = 0;
  #tally: Tally;
  #next: TimerHandle;

  /** Begins to send at once. */
  constructor(init: OpenLoadInit, scheduler: Scheduler, random: Random) {
    this.#init = init;
    this.#scheduler = scheduler;
    this.#random = random;
    this.#startedMs = scheduler.monotonicMs();
    this.#tally = new Tally(this.#startedMs);
    this.#next = scheduler.after(LOOK_MS, () => this.#sendDue());
  }

  /** Forgets what was counted so far: the measurement begins now. */
  measure(): void {
    this.#tally = new Tally(this.#scheduler.monotonicMs());
  }

  /** Ends the measurement now; resolves once the requests under way are over, which do not count. */
  async stop(): Promise<Measured> {
    const measured = this.#tally.sumUp(this.#scheduler.monotonicMs());
    this.#next.cancel();
    if (this.#ended < this.#sent)
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve;
      });
    return measured;
  }

  #sendDue(): void {
    const { perSecond } = this.#init;
    const passedMs = this.#scheduler.monotonicMs() - this.#startedMs;
    for (const due = Math.floor((passedMs / 1000) * perSecond); this.#sent < due; this.#sent++) {
      void this.#send(this.#sent);
    }
    this.#next = this.#scheduler.after(LOOK_MS, () => this.#sendDue());
  }

  async #send(number: number): Promise<void> {
    const { request, clients, keys, perSecond, timeoutMs = Number.POSITIVE_INFINITY } = this.#init;
    const dueMs = this.#startedMs + (number / perSecond) * 1000;
    try {
      const client = clients[number % clients.length] as Requester;
      const outcome = await request(client, this.#random, keys);
      const latencyMs = this.#scheduler.monotonicMs() - dueMs;
      if (latencyMs > timeoutMs) this.#tally.noteError('the answer came too late');
      else this.#tally.noteAnswer(latencyMs, outcome);
    } catch (error) {
      this.#tally.noteError(error);
    }
    if (++this.#ended === this.#sent) this.#onIdle();
  }
}
