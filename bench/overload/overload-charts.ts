/** Overload as a plot. Pure. */

import type { Chart, Line } from '../plots/chart.js';
import type { ProcessResult, RunResult } from '../result.js';
import type { Overload, OverloadPoint } from './overload.js';

/** Told so by the cluster, as against what was not answered in time. */
export const refused = ({ errorCodes }: RunResult): number => errorCodes['OVERLOADED'] ?? 0;

export function chartOf({ capacity, points }: Overload, source: string): Chart {
  const line = (name: string, value: (point: OverloadPoint) => number): Line => ({
    name,
    points: points.map((point) => ({ x: point.factor, y: value(point) })),
  });
  return {
    name: 'overload',
    title: 'Overload: more updates than the cluster can do',
    xTitle: 'updates sent, as a multiple of capacity',
    xScale: 'linear',
    panels: [
      {
        title: 'updates a second',
        lines: [
          line('answered in time', ({ run }) => run.operationsPerSecond),
          line('refused', ({ run }) => refused(run) / run.seconds),
          line('too late', ({ run }) => (run.errors - refused(run)) / run.seconds),
        ],
      },
      {
        title: 'latency of answers, ms',
        lines: [
          line('median', ({ run }) => run.p50Ms),
          line('99 % are faster than', ({ run }) => run.p99Ms),
        ],
      },
      {
        title: 'most memory, MiB',
        lines: [
          line('one replica', (point) => peakMemory(point, 'replica')),
          line('front end', (point) => peakMemory(point, 'frontend')),
          line('client', (point) => peakMemory(point, 'client')),
        ],
      },
    ],
    source: `capacity: ${capacity.toFixed(0)} updates a second; ${source}`,
  };
}

/** Of the processes with this role, the one that had most. */
export const peakMemory = ({ run, memory }: OverloadPoint, role: ProcessResult['role']): number =>
  Math.max(0, ...memory.filter((_, index) => run.processes[index]?.role === role));
