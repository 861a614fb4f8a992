/** Growth as plots. Pure. */

import type { Chart, Line, Panel } from '../plots/chart.js';
import type { ProcessResult } from '../result.js';
import type { AxisName } from './axes.js';
import type { Growth, GrowthPoint } from './growth.js';

interface Axis extends Pick<Chart, 'title' | 'xTitle' | 'xScale'> {}

const AXES: Readonly<Record<AxisName, Axis>> = {
  updates: {
    title: 'Growing: updates that were made',
    xTitle: 'updates so far',
    xScale: 'linear',
  },
  sessions: {
    title: 'Growing: sessions that are connected',
    xTitle: 'sessions',
    xScale: 'log',
  },
  keys: { title: 'Growing: keys in the state', xTitle: 'keys', xScale: 'log' },
  members: { title: 'Growing: members of the cluster', xTitle: 'replicas', xScale: 'linear' },
};

type Role = ProcessResult['role'];

export function chartOf({ axis, points, restarts }: Growth, source: string): Chart {
  const line = (name: string, value: (point: GrowthPoint) => number): Line => ({
    name,
    points: points.map((point) => ({ x: point.at, y: value(point) })),
  });
  const start: Panel = {
    title: 'start of the cluster, s',
    lines: [
      {
        name: 'after a stop',
        points: restarts.map(({ at, afterStop }) => ({ x: at, y: afterStop })),
      },
      {
        name: 'after kill -9',
        points: restarts.map(({ at, afterKill }) => ({ x: at, y: afterKill })),
      },
    ],
  };
  return {
    name: `growth-${axis}`,
    ...AXES[axis],
    panels: [
      {
        title: 'processor time an update, µs',
        lines: [
          line('all processes', ({ run }) => microseconds(run.cpuSecondsPer10000)),
          line('one replica', (point) => costOf(point, 'replica')),
          line('front end', (point) => costOf(point, 'frontend')),
        ],
      },
      {
        title: 'latency, ms',
        lines: [
          line('median', ({ run }) => run.p50Ms),
          line('99 % are faster than', ({ run }) => run.p99Ms),
        ],
      },
      {
        title: 'memory, MiB',
        lines: [
          line('one replica', (point) => meanMemory(point, 'replica')),
          line('front end', (point) => meanMemory(point, 'frontend')),
        ],
      },
      ...(restarts.length > 0 ? [start] : []),
    ],
    source,
  };
}

const microseconds = (secondsPer10000: number): number => secondsPer10000 * 100;

/** The mean of the processes with this role. */
const costOf = ({ run }: GrowthPoint, role: Role): number =>
  mean(
    run.processes
      .filter((each) => each.role === role)
      .map(({ cpuSecondsPer10000 }) => microseconds(cpuSecondsPer10000)),
  );

export const meanMemory = ({ run, memory }: GrowthPoint, role: Role): number =>
  mean(memory.filter((_, index) => run.processes[index]?.role === role));

const mean = (values: readonly number[]): number =>
  values.reduce((sum, each) => sum + each, 0) / Math.max(1, values.length);
