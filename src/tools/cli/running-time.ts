/** A time limit that ignores pauses of the process, such as a suspended machine or SIGSTOP. */

const STEPS = 20;

/** Calls `onOver` after the process has run for `limitMs`. A pause counts as one step. Returns a function that cancels. */
export function afterRunning(limitMs: number, onOver: () => void): () => void {
  let steps = 0;
  const timer = setInterval(() => {
    if (++steps < STEPS) return;
    clearInterval(timer);
    onOver();
  }, limitMs / STEPS);
  return () => clearInterval(timer);
}
