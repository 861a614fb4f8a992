/** Publishes the `apply` or `seed` that is running. Its `db` cannot show that, because a service may wrap it. */

import { stoppedCalls } from '../environment/stopped-calls.js';
import type { Caller } from './statement.js';

interface Running {
  current?: { readonly caller: Caller; readonly stopsBefore: number } | undefined;
}

/** The guard and the typed statements may come from different bundles, so the bundles share this record by its name. */
const running = ((globalThis as Record<symbol, Running>)[Symbol.for('hearsay.runningWriter')] ??=
  {});

export function runAsWriter<Result>(caller: Caller, run: () => Result): Result {
  const outer = running.current;
  running.current = { caller, stopsBefore: stoppedCalls() };
  try {
    return run();
  } finally {
    running.current = outer;
  }
}

/** Terminating service code skips `finally`, so every stop ends all calls. */
export const runningWriter = (): Caller | undefined =>
  running.current?.stopsBefore === stoppedCalls() ? running.current.caller : undefined;
