/** Publishes the service function that is running. Its `db` cannot show that, because a service may wrap it. */

import { stoppedCalls } from '../environment/stopped-calls.js';
import type { Caller } from './statement.js';

interface Running<Value> {
  current?: { readonly caller: Value; readonly stopsBefore: number } | undefined;
}

/** The guard and the typed statements may come from different bundles, so the bundles share each record by its name. */
function published<Value>(name: string) {
  const shared = globalThis as Record<symbol, Running<Value>>;
  const running = (shared[Symbol.for(`hearsay.${name}`)] ??= {});

  function runAs<Result>(caller: Value, run: () => Result): Result {
    const outer = running.current;
    running.current = { caller, stopsBefore: stoppedCalls() };
    try {
      return run();
    } finally {
      running.current = outer;
    }
  }

  /** Terminating service code skips `finally`, so every stop ends all calls. */
  const current = (): Value | undefined =>
    running.current?.stopsBefore === stoppedCalls() ? running.current.caller : undefined;

  return [runAs, current] as const;
}

/** An `apply` or `seed`. */
export const [runAsWriter, runningWriter] = published<Caller>('runningWriter');

/** A rule, a `check` or a scope's `allow`. */
export const [runAsDecider, runningDecider] = published<Caller>('runningDecider');
