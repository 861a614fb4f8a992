/** Tries a new version of a service in a thread, because its import may crash or never end. */

import { Worker } from 'node:worker_threads';
import { thrownText } from '../../base/errors.js';
import type { Service } from '../../engine/service/define.js';
import { LOAD_LIMIT_MS, STILL_LOADING } from '../service-file/own-service.js';
import { LoadError } from '../service-file/load-error.js';
import { afterRunning } from '../cli/running-time.js';
import type { CompiledService, Libraries } from '../service-file/compiled.js';
import type { Examination } from '../service-file/examine.js';

/** After this time the user hears why a save has had no effect yet. */
const SLOW_MS = 2000;

export interface TrialInput {
  readonly compiled: CompiledService;
  /** The existing data that the service must open, or null after a reset. */
  readonly earlier: { readonly data: string; readonly tables: Uint8Array } | null;
  readonly importFrom: string | null;
}

/** A version of the service that has passed its trial. */
export interface Version extends Examination, Pick<Service, 'name' | 'version' | 'settings'> {
  readonly compiled: CompiledService;
  readonly jobNames: readonly string[];
}

export type Verdict =
  | { readonly kind: 'passed'; readonly version: Version }
  /** `misfit`: the service works, but not with the existing data. */
  | { readonly kind: 'broken' | 'misfit'; readonly problem: string };

/** A thread for one trial. It loads the libraries and SQLite while it waits. */
export class VersionTrial {
  readonly #worker: Worker;
  /** Resolves with the verdict, or with the reason why the thread has ended without one. */
  readonly #ended: Promise<Verdict | string>;

  constructor(libraries: Libraries) {
    const worker = new Worker(new URL('./trial-main.js', import.meta.url), {
      workerData: libraries,
    });
    this.#worker = worker;
    this.#ended = new Promise((resolve) => {
      worker.once('message', resolve);
      worker.on('error', (error) => resolve(thrownText(error)));
      worker.once('exit', (status) => resolve(`it exits with status ${status}`));
    });
  }

  /** Resolves with null if `signal` aborts the trial. */
  async run(input: TrialInput, signal: AbortSignal, onSlow: () => void): Promise<Verdict | null> {
    const timers = [afterRunning(SLOW_MS, onSlow)];
    const cutShort = new Promise<string | null>((resolve) => {
      timers.push(afterRunning(LOAD_LIMIT_MS, () => resolve(STILL_LOADING)));
      signal.addEventListener('abort', () => resolve(null), { once: true });
    });
    this.#worker.postMessage(input, []);
    const end = await Promise.race([this.#ended, cutShort]);
    for (const cancel of timers) cancel();
    void this.#worker.terminate();
    if (typeof end !== 'string') return end;
    return { kind: 'broken', problem: new LoadError(input.compiled.file, end).message };
  }
}
