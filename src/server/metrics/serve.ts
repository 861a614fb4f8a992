/** What the two kinds of processes answer at /metrics. */

import { statfs } from 'node:fs/promises';
import type { HttpAnswer } from '../../ports/transport.js';
import type { FrontendDriver } from '../frontend/frontend-driver.js';
import type { ReplicaDriver } from '../replica/replica-driver.js';
import { FRONTEND_METRICS } from './frontend-metrics.js';
import { RealScheduler } from '../../runtime/system.js';
import type { Metric } from './metric.js';
import type { OperationMeter } from './operation-meter.js';
import type { ReplicaMeter } from './replica-meter.js';
import { REPLICA_METRICS, type ReplicaReading } from './replica-metrics.js';

type Answer = () => Promise<HttpAnswer>;

/** `driver` answers null while nothing is served, `data` is the folder that its files are in, or null. */
export function replicaMetrics(
  name: string,
  data: string | null,
  meter: ReplicaMeter,
  driver: () => Pick<ReplicaDriver, 'figures'> | null,
): Answer {
  return onceAsked(name, REPLICA_METRICS, async () => {
    const disk = data === null ? null : await spaceIn(data);
    const figures = driver()?.figures ?? null;
    return figures === null ? null : { figures, meter, disk };
  });
}

export function frontendMetrics(
  name: string,
  meter: OperationMeter,
  driver: () => Pick<FrontendDriver, 'figures'>,
): Answer {
  return onceAsked(name, FRONTEND_METRICS, async () => ({ figures: driver().figures, meter }));
}

/** Node looks at its event loop every 10 ms; before the second look there is nothing to tell. */
const FIRST_LOOKS_MS = 25;

/**
 * Most processes are never asked, and Node's metrics cost an idle one more than all else it does: they begin with
 * the first question.
 */
function onceAsked<Source>(
  name: string,
  metrics: readonly Metric<Source>[],
  gather: () => Promise<Source | null>,
): Answer {
  let answering: Promise<Answer> | null = null;
  return async () => {
    answering ??= import('./registry.js').then(async ({ metricsAnswer }) => {
      const answer = metricsAnswer(name, metrics, gather);
      await new Promise<void>((resolve) => new RealScheduler().after(FIRST_LOOKS_MS, resolve));
      return answer;
    });
    return (await answering)();
  };
}

/** Null where the folder cannot be looked at: all else is told still. */
async function spaceIn(folder: string): Promise<ReplicaReading['disk']> {
  try {
    const { bsize, bavail, blocks } = await statfs(folder);
    return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
  } catch {
    return null;
  }
}
