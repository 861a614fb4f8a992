/** Serves /metrics. */

import type { HttpAnswer } from '../../platform/ports/transport.js';
import { pause } from '../../platform/runtime/retry.js';
import { RealScheduler } from '../../platform/runtime/system.js';
import type { Metric } from '../metrics/metric.js';
import { metricsAnswer } from './metrics-registry.js';

type Answer = () => Promise<HttpAnswer>;

/** Node samples its event loop every 10 ms, and has no value before the second sample. */
const FIRST_LOOKS_MS = 25;

/**
 * Loads the registry's package at the first request. Most processes are never scraped, and Node's metrics would be the main
 * cost of an idle process.
 */
export function serveMetrics<Source>(
  name: string,
  metrics: readonly Metric<Source>[],
  gather: () => Promise<Source | null>,
): Answer {
  const begin = async (): Promise<Answer> => {
    const answer = await metricsAnswer(name, metrics, gather);
    await pause(new RealScheduler(), FIRST_LOOKS_MS);
    return answer;
  };
  let answering: Promise<Answer> | null = null;
  return async () => (await (answering ??= begin()))();
}
