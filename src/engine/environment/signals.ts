/**
 * The memory that the main thread shares with the watchdog's thread. One word holds the number of the current run of
 * limited work, and its phase. Both threads change it atomically, so the watchdog can stop only the run that it timed.
 */

/** Positions in the shared words. */
export const [STATE, MS, KIBIBYTES, COUNTS_STORAGE, EXCESS, IS_PARKED] = [0, 1, 2, 3, 4, 5];
/** Set while the inspector's port is open, so that a debugger may pause the run. */
export const IS_INSPECTED = 6;
/** The latest run that has called `offerStop`. */
export const OFFERING_RUN = 7;
/** Set if the run is stopped when it fills the heap. */
export const GUARDS_HEAP = 8;
/** The limits of the main thread's heap and of its young generation. */
export const [HEAP_MEBIBYTES, YOUNG_MEBIBYTES] = [9, 10];
/** Set when the process exits. */
export const IS_ENDING = 11;
/** Set if the run's time is CPU time. */
export const IS_SLICE = 12;
/** The operation of a run that may be long, one character in each word. */
export const [NAME_LENGTH, NAME] = [13, 14];
export const NAME_LENGTH_MAX = 32;
const WORDS = NAME + NAME_LENGTH_MAX;

/** The run has ended. */
export const IDLE = 0;
export const RUNNING = 1;
/** The run is in a section that must not be cut. */
export const SHIELDED = 2;
/** Like SHIELDED, but the section waits for storage. */
export const IN_STORAGE = 3;
/** The run has exceeded its allowance in such a section, and is stopped at the section's end. */
export const DUE = 4;
export const STOPPING = 5;

/** Runs are numbered in these steps, which leaves the low bits for the phase. */
export const RUN_STEP = 8;
export const phaseOf = (state: number): number => state & (RUN_STEP - 1);
export const runOf = (state: number): number => state & -RUN_STEP;

export const [TIME, MEMORY, HEAP] = [1, 2, 3];

export const signals = new Int32Array(new SharedArrayBuffer(4 * WORDS));

/** Changes the phase of a run. Returns false if the run or its phase is another. */
export const changePhase = (words: Int32Array, run: number, from: number, to: number): boolean =>
  Atomics.compareExchange(words, STATE, run | from, run | to) === (run | from);

/** Never returns. The watchdog has decided to stop the run, and its order is on the way. */
export function awaitStop(run: number): never {
  Atomics.store(signals, STATE, run | STOPPING);
  for (;;) {
    Atomics.notify(signals, STATE);
    Atomics.wait(signals, STATE, run | STOPPING, 1);
  }
}

/**
 * Lets an overdue run be stopped here. The watchdog waits a moment for that, because a stop while V8 reports a rejected
 * promise is lost or aborts the process.
 */
export function offerStop(): void {
  const state = Atomics.load(signals, STATE);
  Atomics.store(signals, OFFERING_RUN, runOf(state));
  if (phaseOf(state) === STOPPING) awaitStop(runOf(state));
}

/** Lets the current run take more memory, because the process has just taken that much for another purpose. */
export function allowMoreMemory(bytes: number): void {
  Atomics.add(signals, KIBIBYTES, Math.ceil(bytes / 1024));
}

/** Runs `section` to its end, even if the limited work around it is overdue. It must call no service code. */
export const shielded = <Result>(section: () => Result): Result => inPhase(SHIELDED, section);

/** Like `shielded`, but the time counts only for an allowance with `countsStorage`. */
export const awaitingStorage = <Result>(section: () => Result): Result =>
  inPhase(IN_STORAGE, section);

function inPhase<Result>(phase: number, section: () => Result): Result {
  const state = Atomics.load(signals, STATE);
  // Either no limited work is running, or an outer section shields this one.
  if (phaseOf(state) !== RUNNING && phaseOf(state) !== STOPPING) return section();
  const run = runOf(state);
  if (!changePhase(signals, run, RUNNING, phase)) awaitStop(run);
  try {
    return section();
  } finally {
    if (!changePhase(signals, run, phase, RUNNING)) awaitStop(run);
  }
}
