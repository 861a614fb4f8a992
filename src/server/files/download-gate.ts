/**
 * Admits HTTP downloads in turn (rule P9). A download counts only while it waits for the cluster, so a slow reader keeps
 * no other download out. A download that has begun never waits here.
 */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { RequestSignal } from '../../base/request-signal.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';

/** The longest time for which arrivals hold the waiting downloads back. */
const BURST_MS = 1000;

export class DownloadGate {
  /** The downloads that have begun, and have not ended. */
  open = 0;
  readonly #scheduler: Scheduler;
  /** Oldest first. Each has a connection, so the listener bounds their number. */
  readonly #waiting = new Set<() => void>();
  #reading = 0;
  #hasArrival = false;
  #isInBurst = false;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /**
   * Runs the first read of a download in its turn. Rejects with HearsayError after `downloadStartMs`: OVERLOADED if that
   * turn has not come, and TIMEOUT otherwise. `signal` ends the download.
   */
  begin<Result>(signal: RequestSignal, read: () => Promise<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      const start = (): void => {
        this.#waiting.delete(start);
        this.open++;
        signal.addEventListener('abort', () => this.open--);
        this.reading(read)
          .finally(() => timer.cancel())
          .then(resolve, reject);
      };
      const timer = this.#scheduler.after(LIMITS.downloadStartMs, () =>
        reject(this.#waiting.delete(start) ? overloaded() : timedOut()),
      );
      signal.addEventListener('abort', () => {
        timer.cancel();
        this.#waiting.delete(start);
        // The reason is an error if the request's token has ended.
        const { reason } = signal;
        reject(
          reason instanceof HearsayError
            ? reason
            : new HearsayError('UNAVAILABLE', 'the client has gone'),
        );
      });
      this.#waiting.add(start);
      this.#hasArrival = true;
      this.#admit();
      if (this.#waiting.size > 0 && !this.#isInBurst)
        this.#outlastBurst(this.#scheduler.monotonicMs() + BURST_MS);
    });
  }

  /** Runs a read of a download that has begun. */
  async reading<Result>(read: () => Promise<Result>): Promise<Result> {
    this.#reading++;
    try {
      return await read();
    } finally {
      this.#reading--;
      this.#admit();
    }
  }

  /**
   * Admits nothing until a turn of the event loop brings no download. Node.js accepts one connection in each turn, and downloads
   * make turns long. So a health check would otherwise wait for half a minute behind a thousand new connections.
   */
  #outlastBurst(untilMs: number): void {
    this.#isInBurst = true;
    this.#scheduler.soon(() => {
      const isLasting = this.#hasArrival && this.#scheduler.monotonicMs() < untilMs;
      this.#hasArrival = this.#isInBurst = false;
      if (isLasting) this.#outlastBurst(untilMs);
      else this.#admit();
    });
  }

  #admit(): void {
    if (this.#isInBurst) return;
    for (const start of this.#waiting) {
      if (this.#reading >= LIMITS.readingDownloads) return;
      start();
    }
  }
}

const overloaded = (): HearsayError =>
  new HearsayError('OVERLOADED', 'too many downloads are waiting: try again in 1 s', {
    definite: true,
  });

const timedOut = (): HearsayError =>
  new HearsayError('TIMEOUT', "the file's first bytes did not arrive in time: see hearsay status");
