/**
 * Asks from another thread whether a run has exhausted the main thread's heap, which would end the process.
 * The growth of the process cannot show that: a run reuses the memory of garbage, and other data may fill the heap.
 *
 * If a debugger is attached, V8 raises the heap's limit and pauses instead of ending the process. A debugger slows
 * SQLite down, so the probe attaches only to a run that has nearly filled the heap.
 */

import { Session } from 'node:inspector';
import { getHeapStatistics } from 'node:v8';
import { resourceLimits } from 'node:worker_threads';
import { residentOrPeakBytes } from './memory-growth.js';
import { HEAP_MEBIBYTES, YOUNG_MEBIBYTES } from '../environment/signals.js';

const MEBIBYTE = 2 ** 20;
/** Covers what greedy code allocates between a sample and the debugger's start. In a small heap it is a quarter. */
const MARGIN_BYTES = 128 * MEBIBYTE;

/** Stores the main thread's heap sizes in `words`. The young generation's size is 0 if it is the default. */
export function shareHeapSizes(words: Int32Array): void {
  // oxlint-disable-next-line node/no-process-env -- V8 does not report this size.
  const options = [process.env.NODE_OPTIONS, ...process.execArgv].join(' ');
  const [, semiSpace = 0] = /.*--max[-_]semi[-_]space[-_]size[= ](\d+)/s.exec(options) ?? [];
  words[HEAP_MEBIBYTES] = getHeapStatistics().heap_size_limit / MEBIBYTE;
  words[YOUNG_MEBIBYTES] = 3 * Number(semiSpace);
}

interface HeapUsage {
  readonly usedSize: number;
  readonly totalSize: number;
}

export class HeapProbe {
  /** V8 has run out of heap during the run. */
  isFilled = false;
  /** The probe is a debugger, so the main thread may pause until `resume`. */
  isAttached = false;
  readonly #limitBytes: number;
  readonly #semiSpaceBytes: number;
  readonly #fullBytes: number;
  /** The least growth that is blamed on a run, and the least room that a collection must make. */
  readonly #stepBytes: number;
  #leastBytes = Number.POSITIVE_INFINITY;
  /** The session of the open question or the debugger. A session that stayed open would delay the exit of the process. */
  #session: Session | null = null;
  #endWatch = (): void => {};

  constructor(words: Int32Array) {
    const young = words[YOUNG_MEBIBYTES] || (resourceLimits.maxYoungGenerationSizeMb ?? 0);
    this.#semiSpaceBytes = (young * MEBIBYTE) / 3;
    // V8's limit includes the young generation, which cannot keep data.
    const limitBytes = (Atomics.load(words, HEAP_MEBIBYTES) - young) * MEBIBYTE;
    const marginBytes = Math.max(limitBytes / 8, Math.min(limitBytes / 4, MARGIN_BYTES));
    this.#limitBytes = limitBytes;
    this.#fullBytes = limitBytes - marginBytes;
    this.#stepBytes = marginBytes / 4;
  }

  /** A question interrupts the main thread, so a process that is too small for a full heap is not asked. */
  isNeeded(): boolean {
    return this.#session !== null || residentOrPeakBytes() > this.#fullBytes;
  }

  /** Samples the heap. Resolves after `ms`, or as soon as `isFilled` holds. */
  watch(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#endWatch = resolve;
      setTimeout(resolve, ms);
      if (this.#session === null) void this.#sample();
    });
  }

  /** Ends a pause of the main thread, if there is one. */
  resume(): void {
    if (this.isAttached) this.#session?.post('Debugger.resume');
  }

  close(): void {
    // When the debugger leaves, V8 lowers a raised limit, but only to a quarter above the heap's contents.
    if (this.isAttached) this.#collectGarbage();
    this.#session?.disconnect();
    this.#session = null;
  }

  async #sample(): Promise<void> {
    this.#session = new Session();
    this.#session.connectToMainThread();
    if (await this.#hasGrownBeyond(this.#fullBytes)) {
      this.#collectGarbage();
      const isNearlyFull = await this.#hasGrownBeyond(this.#fullBytes - this.#stepBytes);
      // Data that stopped runs leave behind must not raise the limit again and again.
      if (isNearlyFull && this.#leastBytes < this.#limitBytes) return this.#attach();
    }
    this.close();
  }

  #attach(): void {
    this.isAttached = true;
    this.#session?.on('Debugger.paused', ({ params }) => {
      if (params.reason !== 'OOM') return;
      this.isFilled = true;
      // Node.js is still delivering this event through the session.
      setImmediate(() => this.#endWatch());
    });
    // This skips `debugger` statements, but not the pause at a full heap.
    this.#session?.post('Debugger.setSkipAllPauses', { skip: true });
    this.#session?.post('Debugger.enable');
  }

  /** The end of a profile collects garbage at once. `HeapProfiler.collectGarbage` would wait for the event loop. */
  #collectGarbage(): void {
    this.#session?.post('HeapProfiler.startSampling');
    this.#session?.post('HeapProfiler.stopSampling');
  }

  async #hasGrownBeyond(bytes: number): Promise<boolean> {
    const usage = await this.#askUsage();
    if (usage === null) return false;
    const { usedSize, totalSize } = usage;
    // The limit counts whole pages, and objects near 100 kB leave up to a third of a page empty.
    const pageBytes = Math.min(totalSize - 2 * this.#semiSpaceBytes, 1.5 * usedSize);
    const takenBytes = Math.max(usedSize, pageBytes);
    this.#leastBytes = Math.min(this.#leastBytes, takenBytes);
    return takenBytes > Math.max(bytes, this.#leastBytes + this.#stepBytes);
  }

  /** Resolves with null if the probe is closed. */
  #askUsage(): Promise<HeapUsage | null> {
    return new Promise((resolve) => {
      if (this.#session === null) return resolve(null);
      this.#session.post('Runtime.getHeapUsage', (error, usage) => {
        // Node.js is still delivering this answer through the session.
        setImmediate(resolve, error === null ? (usage as HeapUsage) : null);
      });
    });
  }
}
