/** Keeps the watchdog's thread running. Its failure must not end the process, which can serve without limits. */

import { Worker } from 'node:worker_threads';
import { thrownText } from '../../base/errors.js';
import { IS_ENDING, IS_PARKED, signals } from '../environment/signals.js';

/** The pause before a new thread doubles from the first value to the second. */
const [RETRY_MIN_MS, RETRY_MAX_MS] = [250, 60_000];

/** An exiting process terminates its threads and waits for them. A busy thread can miss that order, so it also gets this one. */
function endThread(): void {
  // A test may emit `exit` to check its clean-up. Only this undocumented field shows that the process goes on.
  if (Reflect.get(process, '_exiting') === false) return;
  Atomics.store(signals, IS_ENDING, 1);
  Atomics.store(signals, IS_PARKED, 0);
  Atomics.notify(signals, IS_PARKED);
}

/** Calls `onChange` with the reason when a thread fails, and with null when a thread has started. */
export function keepThreadRunning(
  onChange: (failure: string | null) => void,
  retryMs = RETRY_MIN_MS,
): void {
  const onFailure = (error: unknown): void => {
    process.off('exit', endThread);
    onChange(`the watchdog's thread has failed (${thrownText(error)})`);
    const nextRetryMs = Math.min(2 * retryMs, RETRY_MAX_MS);
    setTimeout(() => keepThreadRunning(onChange, nextRetryMs), retryMs).unref();
  };
  Atomics.store(signals, IS_ENDING, 0);
  // A listener that calls `process.exit` skips all later ones.
  process.prependListener('exit', endThread);
  try {
    // The program's options may be invalid for a thread, and so may the modules that NODE_OPTIONS preloads.
    // But under Yarn's Plug'n'Play, only such a module can find the thread's file.
    const env = 'pnp' in process.versions ? undefined : {};
    const options = { workerData: signals, execArgv: [], env };
    let cause: unknown = 'it was ended';
    new Worker(new URL('./watchdog-main.js', import.meta.url), options)
      .on('message', () => onChange(null))
      .on('error', (error) => (cause = error))
      .on('exit', () => onFailure(cause))
      .unref();
  } catch (error) {
    onFailure(error);
  }
}
