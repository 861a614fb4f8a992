/** What an update costs while one thing grows and the rest stays as it is. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { thrownText } from '../../src/base/errors.js';
import { Bed, type BedInit } from '../bed.js';
import type { BenchInit } from '../measure.js';
import { memoryOf } from '../memory.js';
import type { Run } from '../plan.js';
import type { RunResult } from '../result.js';
import { KEYS } from '../workloads.js';
import { type AxisName, valuesOf } from './axes.js';

export interface GrowthPoint {
  /** How much there was of what grows. */
  readonly at: number;
  readonly run: RunResult;
  /** MiB in memory at the end, in the order of `run.processes`. */
  readonly memory: readonly number[];
}

/** Seconds until all parts of the cluster were ready again. */
export interface Restart {
  readonly at: number;
  readonly afterStop: number;
  readonly afterKill: number;
}

export interface Growth {
  readonly axis: AxisName;
  readonly points: readonly GrowthPoint[];
  /** At both ends of the way, where it has to do with the data. */
  readonly restarts: readonly Restart[];
}

export interface GrowthInit extends BenchInit {
  readonly axes: readonly AxisName[];
  /** One is done, and others may take long. */
  readonly onGrown: (growth: Growth) => void;
}

const LOAD: Run = { workload: 'updates', shape: 'pipelined', inFlight: 64 };

/** The sessions are spread over front ends, as in a deployment. */
const SESSIONS_A_FRONTEND = 1800;
const SESSIONS_PATIENCE_MS = 30_000;

/** One that fails is told and left out. Leaves no process behind, however it ends. */
export async function measureGrowth(init: GrowthInit): Promise<Growth[]> {
  const all: Growth[] = [];
  for (const axis of init.axes) {
    const points: GrowthPoint[] = [];
    const restarts: Restart[] = [];
    const note = (at: number, run: RunResult, bed: Bed): void => {
      points.push({ at, run, memory: memoryOf(bed.processes, 'now') });
      const cost = `${(run.cpuSecondsPer10000 * 100).toFixed(0)} µs of processor time an update`;
      init.say(`${at} ${axis}: ${cost}, ${run.operationsPerSecond.toFixed(0)} a second`);
    };
    const restart = async (at: number, bed: Bed): Promise<void> => {
      const afterStop = await bed.restart('stop');
      restarts.push({ at, afterStop, afterKill: await bed.restart('kill') });
    };
    try {
      await GROW[axis]({ ...init, note, restart });
      all.push({ axis, points, restarts });
      init.onGrown({ axis, points, restarts });
    } catch (error) {
      init.signal.throwIfAborted();
      init.say(`${axis} could not be measured: ${thrownText(error)}`);
    }
  }
  return all;
}

interface AxisInit extends GrowthInit {
  /** What was measured with so much of it. */
  readonly note: (at: number, run: RunResult, bed: Bed) => void;
  readonly restart: (at: number, bed: Bed) => Promise<void>;
}

const GROW: Readonly<Record<AxisName, (init: AxisInit) => Promise<void>>> = {
  updates: (init) =>
    withBed(init, 'updates', async (bed) => {
      await bed.fill(KEYS);
      await init.restart(KEYS, bed);
      await bed.warmUp(LOAD);
      const before = await bed.updates();
      const values = valuesOf('updates', init.options.most);
      for (const at of values) {
        const run = await bed.measure(LOAD, `${at}-updates`, {
          warmUp: async () => {},
          enough: () => bed.untilUpdates(before + at),
        });
        init.note(at, run, bed);
      }
      await init.restart(values.at(-1) ?? 0, bed);
    }),

  sessions: (init) => {
    const values = valuesOf('sessions', init.options.most);
    const frontends = Math.ceil(Math.max(...values) / SESSIONS_A_FRONTEND);
    return withBed({ ...init, frontends }, 'sessions', async (bed) => {
      await bed.fill(KEYS);
      await bed.warmUp(LOAD);
      for (const at of values) {
        // Each has written something before it counts, on a machine that is quick enough.
        const written = async (): Promise<void> =>
          bed.untilUpdates((await bed.updates()) + at, SESSIONS_PATIENCE_MS);
        const run = await bed.measure({ ...LOAD, sessions: at }, `${at}-sessions`, {
          warmUp: written,
        });
        init.note(at, run, bed);
      }
    });
  },

  keys: (init) =>
    withBed(init, 'keys', async (bed) => {
      const values = valuesOf('keys', init.options.most);
      let written = 0;
      for (const at of values) {
        await bed.fill(at, written);
        written = at;
        const run = { ...LOAD, keys: at };
        await bed.warmUp(run);
        init.note(at, await bed.measure(run, `${at}-keys`), bed);
        if (at === values[0] || at === values.at(-1)) await init.restart(at, bed);
      }
    }),

  members: async (init) => {
    for (const at of valuesOf('members', init.options.most)) {
      await withBed({ ...init, replicas: at }, `members-${at}`, async (bed) => {
        await bed.fill(KEYS);
        await bed.warmUp(LOAD);
        init.note(at, await bed.measure(LOAD, `${at}-members`), bed);
      });
    }
  },
};

async function withBed(
  init: BedInit,
  folder: string,
  use: (bed: Bed) => Promise<void>,
): Promise<void> {
  const data = join(init.data, folder);
  mkdirSync(data);
  const bed = await Bed.open({ ...init, data });
  try {
    await use(bed);
  } finally {
    await bed.close();
  }
}
