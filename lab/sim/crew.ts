/** Threads that play seeds side by side. Seeds are handed out in order, to whoever is free. */

import { Worker } from 'node:worker_threads';
import type { SeedResult } from './summary.js';

export interface CrewInit {
  /** Returns the next seed to play. */
  readonly nextSeed: () => number;
  readonly seeds: number;
  readonly hasKey: boolean;
  readonly jobs: number;
  /** Called with each result as it comes; false hands out no more seeds. */
  readonly onResult: (result: SeedResult) => boolean;
}

/** Resolves when all seeds that were handed out have been played. Rejects when a thread breaks down. */
export async function playAll({
  nextSeed,
  seeds,
  hasKey,
  jobs,
  onResult,
}: CrewInit): Promise<void> {
  let left = seeds;
  let goesOn = true;
  const work = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const worker = new Worker(new URL('./worker-main.js', import.meta.url), {
        workerData: { hasKey },
      });
      let playing = 0;
      const handOut = (): void => {
        if (!goesOn || left === 0) {
          void worker.terminate().then(() => resolve());
          return;
        }
        left--;
        playing = nextSeed();
        worker.postMessage(playing);
      };
      worker.on('message', (result: SeedResult) => {
        if (!onResult(result)) goesOn = false;
        handOut();
      });
      worker.on('error', (cause: Error) => {
        goesOn = false;
        reject(new Error(`the thread that played seed ${playing} broke down`, { cause }));
      });
      handOut();
    });
  await Promise.all(Array.from({ length: Math.min(jobs, seeds) }, work));
}
