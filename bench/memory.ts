/** Memory of the processes under test, from Linux's /proc. */

import { readFileSync, writeFileSync } from 'node:fs';
import type { BenchProcess } from './figures.js';

/** `now`: what a process has in memory; `most`: the most that it ever had there, or since `forgetMost`. */
export type MemoryFigure = 'now' | 'most';

const FIELDS: Readonly<Record<MemoryFigure, string>> = { now: 'VmRSS', most: 'VmHWM' };

/** What makes Linux take the present size for the greatest so far, written into clear_refs. */
const RESET_MOST = '5';

/** Of each process, in MiB. */
export function memoryOf(
  processes: readonly Pick<BenchProcess, 'pid'>[],
  figure: MemoryFigure,
): number[] {
  return processes.map(({ pid }) =>
    mebibytesIn(readFileSync(`/proc/${pid}/status`, 'utf8'), figure),
  );
}

export function forgetMost(processes: readonly BenchProcess[]): void {
  for (const { pid } of processes) writeFileSync(`/proc/${pid}/clear_refs`, RESET_MOST);
}

/** From /proc/PID/status, which counts in KiB. */
export function mebibytesIn(status: string, figure: MemoryFigure): number {
  const [, kibibytes] = new RegExp(`^${FIELDS[figure]}:\\s+(\\d+) kB$`, 'm').exec(status) ?? [];
  return Number(kibibytes) / 1024;
}
