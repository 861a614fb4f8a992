/** The watchdog's thread. It samples the main thread's limited work, and stops work that exceeds its allowance. */

import { Session } from 'node:inspector';
import { performance } from 'node:perf_hooks';
import { parentPort, workerData } from 'node:worker_threads';
import { HeapProbe } from './heap-probe.js';
import { NOTICE_AFTER_MS, writeNotice } from './long-run-notice.js';
import { MemoryGrowth } from './memory-growth.js';
import { PauseProbe } from './pause-probe.js';
import {
  changePhase,
  COUNTS_STORAGE,
  DUE,
  EXCESS,
  GUARDS_HEAP,
  HEAP,
  IDLE,
  IN_STORAGE,
  IS_ENDING,
  IS_INSPECTED,
  IS_PARKED,
  IS_SLICE,
  KIBIBYTES,
  MEMORY,
  MS,
  OFFERING_RUN,
  phaseOf,
  RUNNING,
  runOf,
  SHIELDED,
  STATE,
  STOPPING,
  TIME,
} from '../environment/signals.js';

const SAMPLE_MS = 20;
/** A wait ends up to 16 ms late on Windows. A longer delay is a pause of the process, and does not count. */
const SAMPLE_MAX_MS = 36;
/** After this many samples without new work, the thread sleeps until the main thread wakes it. */
const SAMPLES_BEFORE_PARKING = 5;
/** How long a run that creates promises may take to offer its stop. A garbage collection can delay that. */
const OFFER_MS = 250;

/** A slice counts at least this share of the elapsed time, so that a slice which waits for storage ends too. */
const SLICE_SHARE_MIN = 0.25;

const signals = workerData as Int32Array;
const read = (word: number): number => Atomics.load(signals, word);
const isEnding = (): boolean => read(IS_ENDING) === 1;
const sleep = (): void => void Atomics.wait(signals, IS_PARKED, 0, SAMPLE_MS);

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Follows one run of limited work to its end. */
async function follow(run: number): Promise<void> {
  const probe = read(IS_INSPECTED) === 1 ? new PauseProbe() : null;
  const heap = read(GUARDS_HEAP) === 1 ? new HeapProbe(signals) : null;
  let usedMs = 0;
  let isNoticed = false;
  let growth = new MemoryGrowth();
  while (!isEnding()) {
    const beganMs = performance.now();
    const beganCpuMs = read(IS_SLICE) === 1 ? cpuMs() : null;
    // Most runs end within the first sample, and need no question about the heap.
    if (usedMs > 0 && heap?.isNeeded()) await heap.watch(SAMPLE_MS);
    else sleep();
    const elapsedMs = Math.min(performance.now() - beganMs, SAMPLE_MAX_MS);
    const busyMs = beganCpuMs === null ? elapsedMs : cpuMs() - beganCpuMs;
    const sampleMs = Math.min(elapsedMs, Math.max(busyMs, SLICE_SHARE_MIN * elapsedMs));
    const thread = probe === null ? 'running' : await probe.sample();
    const state = read(STATE);
    if (runOf(state) !== run || phaseOf(state) === IDLE) break;
    if (heap?.isFilled) {
      stop(run, HEAP, heap);
      continue;
    }
    if (thread === 'paused') {
      // A debugger uses time and memory of its own, so the allowance begins again after each pause.
      usedMs = 0;
      growth = new MemoryGrowth();
      continue;
    }
    if (phaseOf(state) !== IN_STORAGE || read(COUNTS_STORAGE) === 1) usedMs += sampleMs;
    if (thread === 'unknown') continue;
    if (growth.sampleBytes() > read(KIBIBYTES) * 1024) stop(run, MEMORY, heap);
    else if (usedMs >= read(MS)) stop(run, TIME, heap);
    else if (usedMs >= NOTICE_AFTER_MS && !isNoticed) {
      isNoticed = true;
      writeNotice(signals);
    }
  }
  probe?.close();
  heap?.close();
}

function stop(run: number, excess: number, heap: HeapProbe | null): void {
  // Connect first: once the phase has changed, the main thread may wait for the order, so nothing may fail.
  const session = new Session();
  session.connectToMainThread();
  Atomics.store(signals, EXCESS, excess);
  if ([SHIELDED, IN_STORAGE].some((phase) => changePhase(signals, run, phase, DUE)))
    waitWhile(run | DUE, heap);
  else changePhase(signals, run, RUNNING, STOPPING);
  if (read(OFFERING_RUN) === run) {
    heap?.resume();
    Atomics.wait(signals, STATE, run | STOPPING, OFFER_MS);
  }
  if (read(STATE) === (run | STOPPING)) session.post('Runtime.terminateExecution');
  waitWhile(run | STOPPING, heap);
  // A session that stayed open would delay the exit of the process.
  session.disconnect();
}

/** The main thread may pause at a full heap at any moment, and this thread receives no event while it waits. */
function waitWhile(state: number, heap: HeapProbe | null): void {
  while (read(STATE) === state) {
    heap?.resume();
    Atomics.wait(signals, STATE, state, heap?.isAttached ? SAMPLE_MS : undefined);
  }
}

function park(state: number): void {
  Atomics.store(signals, IS_PARKED, 1);
  if (read(STATE) === state && !isEnding()) Atomics.wait(signals, IS_PARKED, 1);
  Atomics.store(signals, IS_PARKED, 0);
}

parentPort?.postMessage('started', []);
for (let [lastRun, quietSamples] = [0, 0]; !isEnding(); sleep()) {
  const state = read(STATE);
  quietSamples = runOf(state) === lastRun ? quietSamples + 1 : 0;
  lastRun = runOf(state);
  if (phaseOf(state) !== IDLE) await follow(lastRun);
  else if (quietSamples >= SAMPLES_BEFORE_PARKING) park(state);
}
