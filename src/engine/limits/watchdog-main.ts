/** The watchdog's thread. It samples the main thread's limited work, and stops work that exceeds its allowance. */

import { Session } from 'node:inspector';
import { workerData } from 'node:worker_threads';
import {
  changePhase,
  COUNTS_STORAGE,
  DUE,
  EXCESS,
  IDLE,
  IS_PARKED,
  KIBIBYTES,
  MEMORY,
  MS,
  phaseOf,
  RUNNING,
  runOf,
  SHIELDED,
  STATE,
  STOPPING,
  TIME,
} from './signals.js';

/** Time is counted in samples, so a paused process uses none. */
const SAMPLE_MS = 20;
/** After this many samples without new work, the thread sleeps until the main thread wakes it. */
const SAMPLES_BEFORE_PARKING = 5;

const signals = workerData as Int32Array;
const read = (word: number): number => Atomics.load(signals, word);
const sleep = (): void => void Atomics.wait(signals, IS_PARKED, 0, SAMPLE_MS);

/** Follows one run of limited work to its end. */
function follow(run: number): void {
  let usedMs = 0;
  // A collection of older garbage must not hide the growth, so it counts from the lowest point.
  let leastBytes = process.memoryUsage.rss();
  for (;;) {
    sleep();
    const state = read(STATE);
    if (runOf(state) !== run || phaseOf(state) === IDLE) return;
    if (phaseOf(state) === RUNNING || read(COUNTS_STORAGE) === 1) usedMs += SAMPLE_MS;
    const bytes = process.memoryUsage.rss();
    leastBytes = Math.min(leastBytes, bytes);
    if (bytes - leastBytes > read(KIBIBYTES) * 1024) stop(run, MEMORY);
    else if (usedMs >= read(MS)) stop(run, TIME);
  }
}

function stop(run: number, excess: number): void {
  Atomics.store(signals, EXCESS, excess);
  if (changePhase(signals, run, SHIELDED, DUE)) Atomics.wait(signals, STATE, run | DUE);
  else if (!changePhase(signals, run, RUNNING, STOPPING)) return;
  // A session that stayed open would delay the exit of the process.
  const session = new Session();
  session.connectToMainThread();
  session.post('Runtime.terminateExecution');
  while (read(STATE) === (run | STOPPING)) Atomics.wait(signals, STATE, run | STOPPING);
  session.disconnect();
}

function park(state: number): void {
  Atomics.store(signals, IS_PARKED, 1);
  if (read(STATE) === state) Atomics.wait(signals, IS_PARKED, 1);
  Atomics.store(signals, IS_PARKED, 0);
}

for (let [lastRun, quietSamples] = [0, 0]; ; sleep()) {
  const state = read(STATE);
  quietSamples = runOf(state) === lastRun ? quietSamples + 1 : 0;
  lastRun = runOf(state);
  if (phaseOf(state) !== IDLE) follow(lastRun);
  else if (quietSamples >= SAMPLES_BEFORE_PARKING) park(state);
}
