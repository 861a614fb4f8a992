/** Keeps something that the page reads from the cluster current, without loading the replicas. */

import { useEffect, useState } from 'preact/hooks';
import { HearsayError } from '../../../browser.js';
import type { Cluster } from './cluster.js';
import { problemOf } from './problems.js';

const CHECK_MS = 1000;

/** A read blocks a replica, so the pause after it is this many times as long. */
const PAUSE_FACTOR = 10;

export interface Reading<Value> {
  /** The latest value. While `isLoading`, it belongs to earlier inputs. */
  readonly value: Value | null;
  readonly problem: string | null;
  readonly isLoading: boolean;
}

type Outcome<Value> = Omit<Reading<Value>, 'isLoading'>;

/** Reads at once, and again after the cluster's data have changed. Returns a function that stops. */
export function keepReading<Value>(
  cluster: Cluster,
  read: (signal: AbortSignal) => Promise<Value>,
  onOutcome?: (outcome: Outcome<Value>) => void,
): () => void {
  const stopper = new AbortController();
  const { signal } = stopper;
  let timer = 0;
  let readRevision: string | null = null;
  const refresh = async (): Promise<void> => {
    const beganMs = performance.now();
    let pauseMs = CHECK_MS;
    if (cluster.revision !== readRevision && !document.hidden) {
      readRevision = cluster.revision;
      try {
        const value = await read(signal);
        if (!signal.aborted) onOutcome?.({ value, problem: null });
        pauseMs = Math.max(CHECK_MS, PAUSE_FACTOR * (performance.now() - beganMs));
      } catch (error) {
        if (!signal.aborted) onOutcome?.({ value: null, problem: problemOf(error) });
        // Only the user repeats a read that has exceeded its limit.
        if (error instanceof HearsayError && error.code === 'TOO_LARGE') return;
      }
    }
    if (!signal.aborted) timer = window.setTimeout(() => void refresh(), pauseMs);
  };
  void refresh();
  return () => {
    stopper.abort();
    clearTimeout(timer);
  };
}

/** Keeps reading, and begins anew when the inputs change. */
export function useReading<Value>(
  cluster: Cluster,
  read: (signal: AbortSignal) => Promise<Value>,
  inputs: readonly unknown[],
): Reading<Value> {
  const key = JSON.stringify(inputs);
  const [last, setLast] = useState<Outcome<Value> & { key?: string }>({
    value: null,
    problem: null,
  });
  useEffect(
    () => keepReading(cluster, read, (outcome) => setLast({ key, ...outcome })),
    [cluster, key],
  );
  return { ...last, isLoading: last.key !== key };
}
